// Draws what has published: entities light up, vehicles move and leave trails. It paints a canvas of its own, since a
// vector layer would index and style thousands of features anew for each frame.

import { h } from './dom.js';
import { map } from './map.js';
import { colour } from './styles.js';

/** From low to high, with rising lightness. */
export const RAMP = ['#5b3fc4', '#4560d2', '#2a82d0', '#14a0bc', '#1fb799', '#62c765', '#aed03c', '#f2c822'];

const MAX_THINGS = 20_000;
const TRAIL = 8;
const ANIMATION_MILLIS = 900;

/** With more in sight, they are drawn smaller and only when they change. */
const CROWD = 600;

/** By id, in the order of their last messages. */
export const things = new Map();

const canvas = h('canvas.things');
const context = canvas.getContext('2d');
const calm = matchMedia('(prefers-reduced-motion: reduce)');
let frame;
let scheduled;
let colourOf = () => colour('accent');

map.addLayer(
    new ol.layer.Layer({
        zIndex: 3,
        render({ size, pixelRatio, coordinateToPixelTransform }) {
            frame = { size, pixelRatio, transform: coordinateToPixelTransform };
            paint();
            return canvas;
        },
    }),
);

function toPixel([x, y]) {
    const [scaleX, , , scaleY, left, top] = frame.transform;
    return [x * scaleX + left, y * scaleY + top];
}

const progress = (thing, now) => Math.min(1, (now - thing.at) / ANIMATION_MILLIS);
const between = ({ from, to }, part) => from.map((start, axis) => start + (to[axis] - start) * part);

export function place(updates) {
    const at = performance.now();
    for (const { id, lon, lat, moving, values } of updates) {
        const before = things.get(id);
        const to = ol.proj.fromLonLat([lon, lat]);
        const from = before ? between(before, progress(before, at)) : to;
        // a sensor may send its location too; a vehicle is what has moved
        const [east, north] = before ? [to[0] - before.to[0], to[1] - before.to[1]] : [];
        const heading = east || north ? Math.atan2(-north, east) : before?.heading;
        things.delete(id);
        things.set(id, {
            id,
            moving,
            values,
            at,
            from,
            to,
            heading,
            trail: heading != null ? [...before.trail.slice(1 - TRAIL), from] : [],
        });
    }
    for (const oldest of things.keys()) {
        if (things.size <= MAX_THINGS) break;
        things.delete(oldest);
    }
}

/** Paints them, coloured by a payload field; returns its range, if any has it. */
export function colourBy(field) {
    const values = [...things.values()].map((thing) => Number(thing.values[field])).filter(Number.isFinite);
    const [min, max] = [Math.min(...values), Math.max(...values)];
    colourOf = (thing) =>
        RAMP[Math.round(((thing.values[field] - min) / (max - min || 1)) * (RAMP.length - 1))] ??
        colour(field ? 'text' : 'accent');
    schedule();
    return values.length ? [min, max] : null;
}

export function thingAt([x, y]) {
    const distance = ([left, top]) => Math.hypot(left - x, top - y);
    return [...things.values()].findLast(
        (thing) => distance(toPixel(between(thing, progress(thing, performance.now())))) < 9,
    );
}

function schedule() {
    scheduled ??= requestAnimationFrame(() => {
        scheduled = null;
        if (frame) paint();
    });
}

function paint() {
    const { size, pixelRatio } = frame;
    const now = performance.now();
    [canvas.width, canvas.height] = size.map((length) => length * pixelRatio);
    context.scale(pixelRatio, pixelRatio);
    const visible = [...things.values()].filter((thing) =>
        toPixel(thing.to).every((at, axis) => at > -50 && at < size[axis] + 50),
    );
    const crowded = visible.length > CROWD;
    for (const thing of visible) {
        const part = crowded || calm.matches ? 1 : progress(thing, now);
        const [x, y] = toPixel(between(thing, part));
        context.fillStyle = context.strokeStyle = colourOf(thing);
        const isVehicle = thing.heading != null;
        if (isVehicle) trail(thing.trail.slice(crowded ? -3 : 0), x, y, crowded ? 1 : 4);
        else if (part < 1) disc(x, y, 6 + 12 * part, 0.5 * (1 - part));
        if (isVehicle && !crowded) arrow(x, y, thing.heading);
        else disc(x, y, crowded ? 2.5 : 5.5, 1);
        if (!crowded) Object.assign(context, { strokeStyle: colour('surface'), lineWidth: 1.2 }).stroke();
        if (part < 1) schedule();
    }
}

function trail(points, x, y, lineWidth) {
    Object.assign(context, { globalAlpha: 0.5, lineWidth, lineJoin: 'round' }).beginPath();
    points.forEach((point) => context.lineTo(...toPixel(point)));
    context.lineTo(x, y);
    context.stroke();
}

function arrow(x, y, heading) {
    const corner = (angle, length) =>
        context.lineTo(x + length * Math.cos(heading + angle), y + length * Math.sin(heading + angle));
    context.globalAlpha = 1;
    context.beginPath();
    corner(0, 12);
    corner(2.4, 11);
    corner(Math.PI, 4);
    corner(-2.4, 11);
    context.closePath();
    context.fill();
}

function disc(x, y, radius, alpha) {
    context.globalAlpha = alpha;
    context.beginPath();
    context.arc(x, y, radius, 0, 2 * Math.PI);
    context.fill();
}
