// Draws the markers of "things": entities that have published, and topic names whose messages have a location. The
// module paints its own canvas, because a vector layer would index and style thousands of features again for each
// frame.

import { standingBoxes } from './areas.js';
import { $, findAll, h } from '../common/dom.js';
import { areNames, mapValuesOf, SeenFields, unquoted } from '../common/fields.js';
import { offerFields, showLegends, showTexts, valueText } from './legend.js';
import { map } from './map.js';
import { colourPlaces, hasShape } from './places.js';
import { aggregateOf, readingsOf, valuesOfEntity } from '../common/readings.js';
import { areSums, magnitude, PALETTE, parseLimits, rampColour, scaleOf } from '../common/scale.js';
import { stacksOf } from './stacks.js';
import { state, update, watch } from '../common/state.js';
import { colour } from './styles.js';
import { age, shownNow, shownTime } from '../common/time.js';
import { required } from '../common/values.js';

/** @import { Overview } from '#api' */
/** @import { Coordinate } from 'ol/coordinate.js' */
/** @import { Extent } from 'ol/extent.js' */
/** @import { Pixel } from 'ol/pixel.js' */
/** @import { Choice } from './choices.js' */
/** @import { MapValue } from '../common/fields.js' */
/** @import { Scale } from '../common/scale.js' */

/**
 * @typedef {object} Thing
 * @property {string} id
 * @property {string | null} [name]
 * @property {number} time the newest event time in milliseconds
 * @property {boolean} isVehicle whether the position is a fix
 * @property {boolean} isSilent
 * @property {boolean} [isAlarmed] whether an alarm is raised
 * @property {boolean} [isPlace] whether the entity is a line or an area
 * @property {Map<string, MapValue>} [values] the values by field, if they are not those of the entity's readings
 * @property {Coordinate} from where the marker's animation begins
 * @property {Coordinate} to the marker's position
 * @property {number} changed when the animation began, as by `performance.now`
 * @property {Coordinate[]} trail
 * @property {number | null} [heading] the direction on the screen, in radians clockwise from east
 * @property {MapValue} [value] the value of the field that colors the markers
 */

/**
 * @typedef {Pick<Thing, 'id' | 'time' | 'isVehicle'>
 *     & Partial<Pick<Thing, 'name' | 'isSilent' | 'isAlarmed' | 'isPlace' | 'values'>>} Facts
 */

/** @typedef {{thing: Thing, x: number, y: number}} Marker a thing at its pixel */

/**
 * The entities in one grid cell of a crowd.
 *
 * @typedef {object} Dot
 * @property {Coordinate} to their mean position
 * @property {number} size the diameter as a part of the cell's width
 * @property {boolean} isAlarmed
 * @property {boolean} isSilent
 * @property {MapValue} [value] their median, or their most frequent text
 */

/**
 * The entities of the Now view that are too many for markers.
 *
 * @typedef {object} Crowd
 * @property {Dot[]} dots
 * @property {number} cellWidth in map units
 * @property {string} field the field of the dots' values
 * @property {boolean} isPlace
 * @property {boolean} isVehicle
 * @property {number} time the newest fix
 * @property {Scale} counts the numbers of entities in the dots; from `max` on, a dot fills its cell
 */

export const MOVE_MILLIS = 1000;

const MAX_THINGS = 20_000;
const TRAIL = 8;
const FONT = '600 11px Inter, system-ui, sans-serif';

/** The map shows at most one label for this many square pixels, but a small map may show `MIN_LABELS`. */
const AREA_PER_LABEL = 20_000;
const MIN_LABELS = 10;

/** On a map narrower than this, a place among colored points shows only its value, to leave them visible. */
const NARROW = 500;

/** If more than this many markers are in view, they are drawn as small dots without animation. */
const MANY = 600;

/** Markers that are at most this many pixels apart cover each other, and form a stack. */
const STACK_PIXELS = 6;

/** The number of a smaller stack is left out among `MANY` dots, and where it would hide another marker. */
const LARGE_STACK = 5;
const MAX_NUMBERS = 100;

/** A dot of a crowd fills its cell only if it has at least this many entities. */
const MIN_FULL_DOT = 5;

/**
 * If two fixes are more than this far apart in time, the path between them is unknown, so no trail or heading is drawn.
 */
const MAX_GAP_MILLIS = 300_000;

/** A marker's label includes its age if its last event time is older than this. */
const OLD_MILLIS = 60_000;

/**
 * The markers of each view, as a Map by id with the least recently changed first.
 *
 * @type {Record<'now' | 'live', Map<string, Thing>>}
 */
export const things = { now: new Map(), live: new Map() };

/**
 * Returns the markers of the current view. The World view shares those of the Now view, and some views have none.
 *
 * @returns {Map<string, Thing>}
 */
export function thingsInView() {
    if (state.view === 'subscribe') return things.live;
    return state.view === 'now' || state.view === 'world' ? things.now : new Map();
}

const canvas = h('canvas.things');
const context = required(canvas.getContext('2d'));
const calm = matchMedia('(prefers-reduced-motion: reduce)');
const fields = new SeenFields();
/** The geometry of the map's last frame. Until the first frame, no marker is in view. */
let frame = { size: [0, 0], pixelRatio: 1, transform: [1, 0, 0, 1, 0, 0], resolution: 1 };
/** @type {number | undefined} */
let scheduled;
/** @type {{points: Scale | null, places: Scale | null}} */
let scales = { points: null, places: null };

/** The last scales that had values. In the past they only widen, so that a color keeps its meaning while time moves. */
let lastScales = scales;

/**
 * The largest magnitude of the field that any point has had, so that zooming in on a slow sensor splits no scale.
 *
 * @type {number | null}
 */
let largestPoint = null;

/**
 * The colors of the field's texts. A text keeps its color until the user chooses another field.
 *
 * @type {Map<string, string>}
 */
const textColours = new Map();
let hasTexts = false;

/**
 * The stacks of the last frame, each with the marker on top first. A marker that covers no other is a stack of one.
 *
 * @type {Marker[][]}
 */
let stacks = [];

/**
 * The pixel boxes of the numbers in the last frame, by their stacks.
 *
 * @type {Map<Marker[], Extent>}
 */
let numberBoxes = new Map();

/** @type {Crowd | null} */
let crowd = null;
/** @type {Overview['aggregatedField']} */
let aggregatedNow;

/**
 * Returns whether only vehicles are drawn, without labels and value colors. That is so in the World view, whose tiles
 * already show the fixed entities.
 */
const isPlain = () => state.view === 'world';

const shown = () => [...thingsInView().values()].filter(({ isVehicle }) => isVehicle || !isPlain());

const shownCrowd = () => (thingsInView() === things.now && (crowd?.isVehicle || !isPlain()) ? crowd : null);

/** Returns whether the Now view has any entity in view. */
export const hasThingsNow = () => things.now.size > 0 || crowd != null;

/** Returns the time of the newest fix that the Now view has in view, or 0. */
export const newestFixTime = () =>
    Math.max(crowd?.time || 0, ...[...things.now.values()].map((thing) => (thing.isVehicle && thing.time) || 0));

/**
 * @param {number} east
 * @param {number} north
 */
const headingOf = (east, north) => (east || north ? Math.atan2(-north, east) : null);

map.addLayer(
    new ol.layer.Layer({
        zIndex: 3,
        render({ size, pixelRatio, coordinateToPixelTransform, viewState }) {
            frame = { size, pixelRatio, transform: coordinateToPixelTransform, resolution: viewState.resolution };
            paint();
            return canvas;
        },
    }),
);

/**
 * @param {Coordinate} coordinate
 * @returns {[number, number]}
 */
function toPixel([x, y]) {
    const [scaleX, , , scaleY, left, top] = frame.transform;
    return [x * scaleX + left, y * scaleY + top];
}

/** @param {Thing} thing */
const progress = (thing) => Math.min(1, (performance.now() - thing.changed) / MOVE_MILLIS);
/**
 * @param {Thing} thing
 * @param {number} part
 */
const between = ({ from, to }, part) => from.map((start, axis) => start + (to[axis] - start) * part);

/**
 * Adds or updates a marker in `all`, which is one of the Maps in `things`. `position` is `[lon, lat]`.
 *
 * @param {Map<string, Thing>} all
 * @param {Facts & {position: number[]}} facts
 */
export function place(all, { id, position, time, isVehicle, name, isSilent = false, isAlarmed, isPlace, values }) {
    const before = all.get(id);
    const to = ol.proj.fromLonLat(position);
    const [east, north] = before ? [to[0] - before.to[0], to[1] - before.to[1]] : [0, 0];
    /** @type {Thing} */
    const thing = {
        changed: -Infinity,
        from: to,
        trail: [],
        ...before,
        id,
        to,
        time,
        isVehicle,
        name,
        isSilent,
        isAlarmed,
        isPlace,
        values,
    };
    if (before && (east || north || !Object.is(time, before.time))) {
        const isJump = Math.abs(time - before.time) > MAX_GAP_MILLIS;
        thing.from = isJump ? to : between(before, progress(before));
        thing.changed = performance.now();
        thing.trail = isJump ? [] : [...before.trail.slice(1 - TRAIL), thing.from];
        if (isVehicle && (east || north)) thing.heading = isJump ? null : headingOf(east, north);
    }
    all.delete(id);
    all.set(id, thing);
    if (all.size > MAX_THINGS) all.delete(required(all.keys().next().value));
    for (const [path, value] of valuesOfEntity(id)) fields.add(path, value, id);
}

export function clearOverview() {
    things.now.clear();
    crowd = null;
}

/**
 * Replaces the markers and the crowd of the Now view.
 *
 * @param {Overview} overview
 * @param {string} field the field that was requested
 */
export function showOverview({ markers, crowd: summary, samples = {}, aggregatedField }, field) {
    const ids = new Set(markers.map(({ id }) => id));
    [...things.now.keys()].filter((id) => !ids.has(id)).forEach((id) => things.now.delete(id));
    for (const { id, geometry, properties } of markers) {
        if (geometry?.type !== 'Point') continue;
        const { name, eventTime, fixTime, silent, value, alarmed: isAlarmed, shape: isPlace } = properties;
        const status = { isVehicle: fixTime != null, isSilent: silent.length > 0, isAlarmed, isPlace };
        const [position, time] = [geometry.coordinates, Date.parse(eventTime ?? '')];
        place(things.now, { id, position, time, name, ...status, values: mapValuesOf([[field, value]]) });
    }
    crowd = summary ? crowdOf(summary, field) : null;
    aggregatedNow = aggregatedField;
    for (const [path, values] of Object.entries(samples)) values.forEach((value) => fields.add(path, value));
}

/**
 * @param {NonNullable<Overview['crowd']>} summary
 * @param {string} field
 * @returns {Crowd}
 */
function crowdOf({ cells, cellWidth, shape, fixTime }, field) {
    const rows = /** @type {[number, number, number, number, number, MapValue | null][]} */ (cells);
    const numbers = rows.map(([, , count]) => count);
    const counts = required(scaleOf(numbers, [1, Math.max(MIN_FULL_DOT, required(scaleOf(numbers)).max)]));
    return {
        dots: rows.map(([lon, lat, count, alarmed, silent, value]) => ({
            to: ol.proj.fromLonLat([lon, lat]),
            size: Math.sqrt(Math.min(1, count / counts.max)),
            isAlarmed: alarmed > 0,
            isSilent: silent > 0,
            value: value ?? undefined,
        })),
        cellWidth: ol.proj.fromLonLat([cellWidth, 0])[0],
        field,
        isPlace: shape,
        isVehicle: fixTime != null,
        time: Date.parse(fixTime ?? ''),
        counts,
    };
}

/** Returns the first field of an aggregate among the readings, or undefined if no aggregate has members that report. */
const aggregatedLive = () =>
    shown()
        .flatMap(({ id }) => [...readingsOf(id)])
        .filter(([topic, reading]) => aggregateOf(topic) && reading.fields.get('reporting')?.value)
        .flatMap(([, reading]) => [...reading.fields.keys()])
        .at(0);

/**
 * Returns whether a thing needs no marker, because its line or area shows all that there is to see.
 *
 * @param {Thing} thing
 */
const isShapeOnly = ({ id, isAlarmed, isSilent }) => hasShape(id) && !isAlarmed && !isSilent;

/**
 * Computes the scales from the values of points and places. Both share one scale unless the places have sums.
 *
 * @param {number[]} points
 * @param {number[]} places
 */
function updateScales(points, places) {
    /**
     * @param {'points' | 'places'} kind
     * @param {number[]} values
     */
    const scale = (kind, values) =>
        scaleOf(values, parseLimits(state[kind]), shownTime == null ? null : lastScales[kind]);
    if (points.length) largestPoint = Math.max(largestPoint ?? 0, magnitude(points));
    const isShared = largestPoint != null && places.length > 0 && !areSums(places, largestPoint);
    const first = scale('points', isShared ? [...points, ...places] : points);
    scales = { points: first, places: isShared ? first : scale('places', places) };
    lastScales = { points: scales.points ?? lastScales.points, places: scales.places ?? lastScales.places };
}

/** Updates the legends and the list of fields for coloring, and schedules a repaint of the markers. */
export function repaint() {
    offerFields(fields.offered(), () => (thingsInView() === things.now ? aggregatedNow : aggregatedLive()));
    const all = shown();
    for (const thing of all)
        thing.value = state.field ? (thing.values ?? valuesOfEntity(thing.id)).get(state.field) : undefined;
    const many = shownCrowd();
    const withValues = [...all, ...(many?.field === state.field ? many.dots : [])];
    if (!areNames(withValues.flatMap(({ value }) => value ?? [])))
        for (const each of withValues) if (each.value != null) each.value = unquoted(each.value);
    /** @param {boolean} ofPlaces */
    const valuesOf = (ofPlaces) => {
        const dots = many?.field === state.field && many.isPlace === ofPlaces ? many.dots : [];
        const coloured = isPlain() ? [] : [...all.filter(({ isPlace = false }) => isPlace === ofPlaces), ...dots];
        return coloured.flatMap(({ value }) => (typeof value === 'number' ? value : []));
    };
    updateScales(valuesOf(false), valuesOf(true));
    showLegends(scales, many?.counts);
    colourTexts(isPlain() || scales.points || scales.places ? [] : withValues);
    const places = all.filter(({ isPlace }) => isPlace);
    const isCrowded = many != null || all.length - places.length > MANY;
    const colours = new Map(places.map((each) => [each.id, hasScale() && each.value == null ? null : colourOf(each)]));
    if (state.labels && !isCrowded)
        for (const { id, isPlace, isVehicle } of all) if (!isPlace && !isVehicle) colours.set(id, null);
    colourPlaces(colours, { isCrowded, hasLabels: state.labels !== '' && hasScale() });
    schedule();
}

/**
 * Gives the free colors to the texts that are new, and shows the legend of those on the map.
 *
 * @param {(Thing | Dot)[]} coloured
 */
function colourTexts(coloured) {
    const texts = [...new Set(coloured.flatMap(({ value }) => (typeof value === 'string' ? value : [])))].sort();
    hasTexts = texts.length > 0;
    for (const text of texts)
        if (textColours.size < PALETTE.length && !textColours.has(text))
            textColours.set(text, PALETTE[textColours.size]);
    const entries = [...textColours].filter(([text]) => texts.includes(text));
    showTexts(entries.length < texts.length ? [...entries, ['others', colour('muted')]] : entries);
}

/**
 * Returns the entities of the stack nearest to a pixel, or none if no marker is close enough to have been clicked.
 *
 * @param {Pixel} pixel
 * @returns {Choice[]}
 */
export function stackAt([x, y]) {
    /** @type {Marker[]} */
    let nearest = [];
    let least = matchMedia('(pointer: coarse)').matches ? 20 : 11;
    for (const stack of stacks) {
        if (ol.extent.containsXY(numberBoxes.get(stack) ?? ol.extent.createEmpty(), x, y))
            [nearest, least] = [stack, -Infinity];
        for (const target of stack) {
            const distance = Math.hypot(target.x - x, target.y - y) - (stack[0].thing.isVehicle ? 2 : 0);
            if (distance <= least) [nearest, least] = [stack, distance];
        }
    }
    const { compare } = new Intl.Collator('en', { numeric: true });
    return nearest
        .map(({ thing }) => ({ id: thing.id, name: thing.name ?? null, category: detailsOf(thing).join(' · ') }))
        .sort((a, b) => compare(a.name ?? a.id, b.name ?? b.id));
}

/**
 * Returns whether a pixel is on a dot of the crowd.
 *
 * @param {Pixel} pixel
 */
export const isOnCrowd = ([x, y]) =>
    shownCrowd()?.dots.some((dot) => {
        const [left, top] = toPixel(dot.to);
        return Math.hypot(left - x, top - y) <= dotRadius(dot) + 2;
    });

/** @param {Dot} dot */
const dotRadius = ({ size }) => Math.max(1.5, size * Math.min(12, required(crowd).cellWidth / frame.resolution / 2));

function schedule() {
    scheduled ??= requestAnimationFrame(() => {
        scheduled = undefined;
        paint();
    });
}

const hasScale = () => hasTexts || scales.points != null || scales.places != null;

/** @param {Pick<Thing, 'value' | 'isVehicle' | 'isPlace'>} thing */
function colourOf({ value, isVehicle, isPlace }) {
    if (!hasScale()) return colour(isVehicle ? 'vehicle' : 'accent');
    if (typeof value === 'string') return (hasTexts && textColours.get(value)) || colour('muted');
    const scale = isPlace ? scales.places : scales.points;
    return scale && value != null ? rampColour(scale, value) : colour('muted');
}

/** @param {string} id */
const isChosen = (id) => id === state.entity || id === state.follow;

/**
 * Returns a marker's priority. Markers with a higher priority are painted on top, and get their labels first.
 *
 * @param {Thing} thing
 */
const rank = ({ id, isAlarmed, isSilent, isVehicle }) =>
    isChosen(id) ? 4 : isAlarmed ? 3 : isSilent ? 2 : Number(isVehicle || hasShape(id));

function paint() {
    const { size, pixelRatio } = frame;
    [canvas.width, canvas.height] = size.map((length) => length * pixelRatio);
    context.scale(pixelRatio, pixelRatio);
    const visible = shown()
        .filter((thing) => toPixel(thing.to).every((at, axis) => at > -50 && at < size[axis] + 50))
        .sort((a, b) => rank(a) - rank(b));
    const many = shownCrowd();
    if (many) paintCrowd(many);
    const isCrowded = visible.length > MANY;
    // Markers shrink as they get denser on the map.
    const scale = Math.min(1, Math.max(0.55, Math.sqrt((size[0] * size[1]) / visible.length) / 75));
    const markers = visible.map((thing) => {
        const part = isCrowded || calm.matches ? 1 : progress(thing);
        const [x, y] = toPixel(between(thing, part));
        if (part < 1) schedule();
        if (!isShapeOnly(thing)) paintMarker(thing, x, y, part, isCrowded, scale);
        return { thing, x, y };
    });
    // A bus that passes a sensor forms no stack with it.
    const topFirst = markers.filter(({ thing }) => !isShapeOnly(thing)).reverse();
    stacks = [true, false].flatMap((isVehicle) =>
        stacksOf(
            topFirst.filter(({ thing }) => thing.isVehicle === isVehicle),
            STACK_PIXELS * scale,
        ),
    );
    paintNumbers(topFirst, isCrowded);
    if (state.labels && !isPlain()) paintLabels(markers, isCrowded || many != null);
}

/**
 * Paints the number of markers above each stack, the largest stack first. No number hides another number, an alarm, a
 * silent entity or the chosen entity.
 *
 * @param {Marker[]} markers
 * @param {boolean} isCrowded
 */
function paintNumbers(markers, isCrowded) {
    numberBoxes = new Map();
    const urgent = markers.filter(({ thing }) => rank(thing) >= 2);
    const wanted = stacks.filter(({ length }) => length >= (isCrowded ? LARGE_STACK : 2));
    Object.assign(context, { globalAlpha: 1, font: FONT, textBaseline: 'middle' });
    for (const stack of wanted.sort((a, b) => b.length - a.length).slice(0, MAX_NUMBERS)) {
        const [x, y, text] = [stack[0].x, stack[0].y - 16, String(stack.length)];
        const half = 3.5 + 3.5 * text.length;
        const box = [x - half, y - 7, x + half, y + 6];
        const around = ol.extent.buffer(box, 2);
        const spared = stack.length < LARGE_STACK ? markers : urgent;
        if (spared.some((other) => ol.extent.containsXY(around, other.x, other.y))) continue;
        if ([...numberBoxes.values()].some((other) => ol.extent.intersects(around, other))) continue;
        numberBoxes.set(stack, box);
        Object.assign(context, { fillStyle: colour('text') }).beginPath();
        context.roundRect(x - half, y - 7, 2 * half, 14, 7);
        context.moveTo(x + 3, y + 6);
        context.lineTo(x, y + 11);
        context.lineTo(x - 3, y + 6);
        context.fill();
        context.fillStyle = colour('surface');
        context.fillText(text, x - context.measureText(text).width / 2, y + 0.5);
    }
}

/**
 * @param {Thing} thing
 * @param {number} x
 * @param {number} y
 * @param {number} part
 * @param {boolean} isCrowded
 * @param {number} scale
 */
function paintMarker(thing, x, y, part, isCrowded, scale) {
    const { id, heading, isAlarmed, isSilent, isVehicle } = thing;
    context.fillStyle = context.strokeStyle = colourOf(thing);
    if (isChosen(id)) disc(x, y, 18, 0.25);
    if (heading != null) trail(thing.trail.slice(isCrowded ? -3 : 0), x, y, isCrowded ? 1 : 3);
    else if (part < 1) disc(x, y, 5 + 10 * part, 0.4 * (1 - part));

    if (isAlarmed) {
        alarmSign(x, y, isCrowded ? 7 : 11);
    } else if (isSilent) {
        context.fillStyle = colour('surface');
        disc(x, y, isCrowded ? 3.5 : 5.5, 1);
        Object.assign(context, { strokeStyle: colour('bad'), lineWidth: isCrowded ? 2 : 3 }).stroke();
    } else {
        if (isCrowded) disc(x, y, 3, 1);
        else if (heading != null) arrow(x, y, heading, scale);
        else disc(x, y, (isVehicle || thing.value != null ? 6.5 : 4.5) * scale, 1);
        // No scale has the color of the text, so this outline shows a marker on a road or an area of its own color.
        const isColoured = thing.value != null && hasScale();
        if (isCrowded && !isColoured) return;
        const outline = {
            strokeStyle: colour(isColoured ? 'text' : 'surface'),
            lineWidth: isCrowded ? 0.75 : 1.5 * scale,
        };
        Object.assign(context, outline, { lineJoin: 'round' }).stroke();
    }
}

/**
 * Paints a dot for each cell of a crowd, whose area shows the number of entities and whose color shows their median. If
 * alarms or silent entities are too many for markers, their cells get a red triangle or a red ring.
 *
 * @param {Crowd} crowd
 */
function paintCrowd({ dots, field, isVehicle, isPlace }) {
    for (const dot of dots) {
        const [x, y] = toPixel(dot.to);
        const radius = dotRadius(dot);
        context.fillStyle = colourOf({ value: field === state.field ? dot.value : undefined, isVehicle, isPlace });
        if (dot.isAlarmed) {
            alarmSign(x, y, Math.max(5, radius));
            continue;
        }
        disc(x, y, radius, 1);
        if (dot.isSilent) Object.assign(context, { strokeStyle: colour('bad'), lineWidth: 1.5 }).stroke();
    }
}

/**
 * Returns the texts that follow an entity's name, such as its value and its age.
 *
 * @param {Thing} thing
 */
function detailsOf({ time, value, isAlarmed, isSilent }) {
    const when = shownNow() - time > OLD_MILLIS && age(time);
    return [
        value != null && valueText(value),
        isAlarmed && 'alarm',
        isSilent ? `silent, ${Number.isNaN(time) ? 'never heard' : age(time)}` : when,
    ].filter(Boolean);
}

/** @param {Thing} thing */
function labelOf(thing) {
    const title = thing.name ?? thing.id;
    return [title.length > 32 ? `${title.slice(0, 31)}…` : title, ...detailsOf(thing)].join(' · ');
}

/**
 * Returns the possible labels of a marker with their pixel boxes, the best first. A label that is moved away from the
 * middle of its place always has the name, because a bare value could seem to belong to another road.
 *
 * @param {Marker} marker
 */
function labelsFor({ thing, x, y }) {
    /** @type {(text: string, leftOf: (width: number) => number, middle: number) => {text: string, box: Extent}} */
    const label = (text, leftOf, middle) => {
        const width = context.measureText(text).width + 10;
        return { text, box: [leftOf(width), middle - 9, leftOf(width) + width, middle + 9] };
    };
    const text = labelOf(thing);
    if (!isShapeOnly(thing)) return [label(text, () => x + 13, y), label(text, (width) => x - 13 - width, y)];
    const centred = (/** @type {number} */ width) => Math.max(0, Math.min(frame.size[0] - width, x - width / 2));
    const brief = thing.value != null && frame.size[0] < NARROW && scales.points ? valueText(thing.value) : text;
    return [0, -20, 20, -40, 40].map((shift) => label(shift ? text : brief, centred, y + shift));
}

/** Returns the pixel boxes of the buttons and the legend on top of the map, which labels must avoid. */
const controlBoxes = () =>
    findAll($('viewport'), '#viewport > .card, .ol-control, .ol-scale-line').map(
        ({ offsetLeft: x, offsetTop: y, offsetWidth, offsetHeight }) => [x, y, x + offsetWidth, y + offsetHeight],
    );

/**
 * Paints the markers' labels, omitting those that would cover another label or a marker. Fixed sensors get labels only
 * if the map is zoomed in or has few markers. The label of a place with a value covers ordinary markers if it must,
 * because the place would otherwise lose it among many points.
 *
 * @param {Marker[]} markers
 * @param {boolean} isCrowded
 */
function paintLabels(markers, isCrowded) {
    const least = isCrowded ? 4 : frame.resolution < 2.5 || markers.length <= 30 ? 0 : 1;
    /** @param {Thing} thing */
    const isValuedPlace = ({ id, value }) => value != null && hasShape(id);
    // Places come before alarms, whose triangles are visible without a label.
    /** @param {Thing} thing */
    const priority = (thing) => (isChosen(thing.id) ? 10 : rank(thing) + (isValuedPlace(thing) ? 3 : 0));
    const wanted = markers
        .filter(({ x, y }) => x > 0 && x < frame.size[0] && y > 9 && y < frame.size[1] - 9)
        .filter(({ thing }) => priority(thing) >= least && (thing.value != null || !isShapeOnly(thing)))
        .sort((a, b) => priority(b.thing) - priority(a.thing) || (a.thing.id < b.thing.id ? -1 : 1));
    /**
     * @param {typeof markers} some
     * @param {number} radius
     */
    const boxesOf = (some, radius) =>
        some.filter(({ thing }) => !isShapeOnly(thing)).map(({ x, y }) => ol.extent.buffer([x, y, x, y], radius));
    const urgent = markers.filter(({ thing }) => rank(thing) >= 2);
    const taken = [
        ...controlBoxes(),
        ...standingBoxes(context, toPixel),
        ...numberBoxes.values(),
        ...boxesOf(urgent, 7),
    ];
    const ordinary = boxesOf(wanted, 5);
    // A stack is labeled only with an entity that stands out, because any other name would be an arbitrary choice.
    const covered = new Set(
        stacks.flatMap((stack) => (stack.length > 1 ? stack.slice(rank(stack[0].thing) < 2 ? 0 : 1) : [])),
    );
    const limit = taken.length + Math.max(MIN_LABELS, (frame.size[0] * frame.size[1]) / AREA_PER_LABEL);
    Object.assign(context, { font: FONT, textBaseline: 'middle' });
    for (const marker of wanted.filter((each) => !covered.has(each))) {
        const { thing } = marker;
        const labels = labelsFor(marker);
        /** @param {...Extent[]} obstacles */
        const free = (...obstacles) =>
            labels.find(
                ({ box }) =>
                    ol.extent.containsExtent([0, 0, ...frame.size], box) &&
                    !obstacles.some((others) => others.some((other) => ol.extent.intersects(box, other))),
            );
        const label =
            free(taken, ordinary) || (isValuedPlace(thing) && free(taken)) || (isChosen(thing.id) && labels[0]);
        if (!label) continue;
        const { text, box } = label;
        const [left, top, right] = box;
        Object.assign(context, { globalAlpha: 0.92, fillStyle: colour('surface') }).beginPath();
        context.roundRect(left, top, right - left, 18, 5);
        context.fill();
        Object.assign(context, {
            globalAlpha: 1,
            fillStyle: colour(thing.isAlarmed || thing.isSilent ? 'bad' : 'text'),
        });
        context.fillText(text, left + 5, top + 9.5);
        if (taken.push(box) >= limit) return;
    }
}

/**
 * @param {Coordinate[]} points
 * @param {number} x
 * @param {number} y
 * @param {number} lineWidth
 */
function trail(points, x, y, lineWidth) {
    Object.assign(context, { globalAlpha: 0.35, lineWidth, lineJoin: 'round', lineCap: 'round' }).beginPath();
    points.forEach((point) => context.lineTo(...toPixel(point)));
    context.lineTo(x, y);
    context.stroke();
}

/**
 * @param {number} x
 * @param {number} y
 * @param {number} heading
 * @param {number} scale
 */
function arrow(x, y, heading, scale) {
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
 * @param {number} x
 * @param {number} y
 * @param {number} radius
 */
function alarmSign(x, y, radius) {
    Object.assign(context, { globalAlpha: 1, fillStyle: colour('bad') }).beginPath();
    context.lineTo(x, y - radius);
    context.lineTo(x + 0.9 * radius, y + 0.6 * radius);
    context.lineTo(x - 0.9 * radius, y + 0.6 * radius);
    context.closePath();
    context.fill();
    Object.assign(context, { strokeStyle: colour('surface'), lineWidth: 1.5, lineJoin: 'round' }).stroke();
}

/**
 * @param {number} x
 * @param {number} y
 * @param {number} radius
 * @param {number} alpha
 */
function disc(x, y, radius, alpha) {
    context.globalAlpha = alpha;
    context.beginPath();
    context.arc(x, y, radius, 0, 2 * Math.PI);
    context.fill();
}

$('labels').onchange = () => update({ labels: $('labels').checked ? '1' : '' });
watch(['field'], () => {
    largestPoint = null;
    textColours.clear();
});
watch(['view', 'field', 'points', 'places'], () => (lastScales = { points: null, places: null }));
watch(['view', 'field', 'points', 'places', 'labels', 'entity', 'follow'], () => {
    $('labels').checked = state.labels !== '';
    repaint();
});
