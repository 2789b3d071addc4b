// Paints the symbols of markers and of a crowd's dots on a canvas.

import { colour } from './styles.js';
import { isChosen } from './things.js';

/** @import { Pixel } from 'ol/pixel.js' */
/** @import { Dot } from './nowthings.js' */
/** @import { Marker, Scene } from './scene.js' */

/** @typedef {CanvasRenderingContext2D} Context */

/**
 * @param {Scene} scene
 * @param {Marker} marker
 */
export function paintMarker(scene, { thing, x, y, part }) {
    const { context, colouring, isCrowded, scale } = scene;
    const { id, heading, isAlarmed, isSilent, isVehicle } = thing;
    context.fillStyle = context.strokeStyle = colouring.colourOf(thing);
    if (isChosen(id)) disc(context, x, y, 18, 0.25);
    if (heading != null)
        trail(
            context,
            thing.trail.slice(isCrowded ? -3 : 0).map((point) => scene.toPixel(point)),
            x,
            y,
            isCrowded ? 1 : 3,
        );
    else if (part < 1) disc(context, x, y, 5 + 10 * part, 0.4 * (1 - part));

    if (isAlarmed) {
        alarmSign(context, x, y, isCrowded ? 7 : 11);
    } else if (isSilent) {
        context.fillStyle = colour('surface');
        disc(context, x, y, isCrowded ? 3.5 : 5.5, 1);
        Object.assign(context, { strokeStyle: colour('bad'), lineWidth: isCrowded ? 2 : 3 }).stroke();
    } else {
        if (isCrowded) disc(context, x, y, 3, 1);
        else if (heading != null) arrow(context, x, y, heading, scale);
        else disc(context, x, y, (isVehicle || thing.value != null ? 6.5 : 4.5) * scale, 1);
        // No scale has the color of the text, so this outline shows a marker on a road or an area of its own color.
        const isColoured = thing.value != null && colouring.hasScale;
        if (isCrowded && !isColoured) return;
        const outline = {
            strokeStyle: colour(isColoured ? 'text' : 'surface'),
            lineWidth: isCrowded ? 0.75 : 1.5 * scale,
        };
        Object.assign(context, outline, { lineJoin: 'round' }).stroke();
    }
}

/**
 * Paints the dot of a crowd's cell, whose area shows the number of entities and whose color shows their median. If
 * alarms or silent entities are too many for markers, their cells get a red triangle or a red ring.
 *
 * @param {Context} context
 * @param {Dot} dot
 * @param {{x: number, y: number, radius: number}} circle
 * @param {string} fillStyle
 */
export function paintDot(context, { isAlarmed, isSilent }, { x, y, radius }, fillStyle) {
    if (isAlarmed) return alarmSign(context, x, y, Math.max(5, radius));
    context.fillStyle = fillStyle;
    disc(context, x, y, radius, 1);
    if (isSilent) Object.assign(context, { strokeStyle: colour('bad'), lineWidth: 1.5 }).stroke();
}

/**
 * @param {Context} context
 * @param {Pixel[]} points
 * @param {number} x
 * @param {number} y
 * @param {number} lineWidth
 */
function trail(context, points, x, y, lineWidth) {
    Object.assign(context, { globalAlpha: 0.35, lineWidth, lineJoin: 'round', lineCap: 'round' }).beginPath();
    points.forEach(([left, top]) => context.lineTo(left, top));
    context.lineTo(x, y);
    context.stroke();
}

/**
 * @param {Context} context
 * @param {number} x
 * @param {number} y
 * @param {number} heading
 * @param {number} scale
 */
function arrow(context, x, y, heading, scale) {
    /**
     * @param {number} angle
     * @param {number} length
     */
    const corner = (angle, length) =>
        context.lineTo(x + scale * length * Math.cos(heading + angle), y + scale * length * Math.sin(heading + angle));
    context.globalAlpha = 1;
    context.beginPath();
    corner(0, 11);
    corner(2.4, 10);
    corner(Math.PI, 4);
    corner(-2.4, 10);
    context.closePath();
    context.fill();
}

/**
 * Paints a red triangle, whose shape tells an alarm from other markers even without its color.
 *
 * @param {Context} context
 * @param {number} x
 * @param {number} y
 * @param {number} radius
 */
function alarmSign(context, x, y, radius) {
    Object.assign(context, { globalAlpha: 1, fillStyle: colour('bad') }).beginPath();
    context.lineTo(x, y - radius);
    context.lineTo(x + 0.9 * radius, y + 0.6 * radius);
    context.lineTo(x - 0.9 * radius, y + 0.6 * radius);
    context.closePath();
    context.fill();
    Object.assign(context, { strokeStyle: colour('surface'), lineWidth: 1.5, lineJoin: 'round' }).stroke();
}

/**
 * @param {Context} context
 * @param {number} x
 * @param {number} y
 * @param {number} radius
 * @param {number} alpha
 */
function disc(context, x, y, radius, alpha) {
    context.globalAlpha = alpha;
    context.beginPath();
    context.arc(x, y, radius, 0, 2 * Math.PI);
    context.fill();
}
