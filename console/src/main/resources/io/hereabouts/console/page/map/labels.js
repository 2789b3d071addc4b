// Paints the texts beside the markers: their labels, and the numbers of stacks.

import { standingBoxes } from './areas.js';
import { coveredBoxes } from './freearea.js';
import { valueText } from './legend.js';
import { hasShape } from './places.js';
import { isShapeOnly, rank } from './scene.js';
import { colour } from './styles.js';
import { isChosen } from './things.js';
import { age, shownNow } from '../common/time.js';

/** @import { Extent } from 'ol/extent.js' */
/** @import { Colouring } from './colouring.js' */
/** @import { Frame, Marker, Scene } from './scene.js' */
/** @import { Thing } from './things.js' */

const FONT = '600 11px Inter, system-ui, sans-serif';

/** The map shows at most one label for this many square pixels, but a small map may show `MIN_LABELS`. */
const AREA_PER_LABEL = 20_000;
const MIN_LABELS = 10;

/** On a map narrower than this, a place among colored points shows only its value, to leave them visible. */
const NARROW = 500;

/** The number of a smaller stack is left out on a crowded map, and where it would hide another marker. */
const LARGE_STACK = 5;
const MAX_NUMBERS = 100;

/** How many pixels below its stack a number can be, the best position first. */
const NUMBER_SHIFTS = [-16, 17, -26, 27];

/** A marker's label includes its age if its last event time is older than this. */
const OLD_MILLIS = 60_000;

/**
 * Returns whether a pixel box covers a label of another layer, such as the name of a depot or a standing message.
 *
 * @param {Frame} frame
 * @param {Extent} box
 */
function coversLabel({ labels, pixelRatio }, box) {
    // The boxes of those labels include a margin, which may be covered.
    const [minX, minY, maxX, maxY] = ol.extent.buffer(box, -4).map((pixels) => pixels * pixelRatio);
    return Object.values(labels ?? {}).some((tree) => tree.collides({ minX, minY, maxX, maxY }));
}

/**
 * Paints the number of markers at each stack, the largest stack first. No number hides another number, an alarm, a
 * silent entity, or the chosen entity or its label. A number covers a label of another layer only if all its free
 * positions would. The markers' other labels are painted later, and avoid the numbers.
 *
 * @param {Scene} scene
 */
export function paintNumbers(scene) {
    const { context, frame, symbols: markers, stacks, numberBoxes, isCrowded } = scene;
    const urgent = markers.filter(({ thing }) => rank(thing) >= 2);
    const wanted = stacks.filter(({ length }) => length >= (isCrowded ? LARGE_STACK : 2));
    Object.assign(context, { globalAlpha: 1, font: FONT, textBaseline: 'middle' });
    const chosen = urgent.filter(({ thing }) => isChosen(thing.id)).map((marker) => labelsFor(scene, marker)[0].box);
    for (const stack of wanted.sort((a, b) => b.length - a.length).slice(0, MAX_NUMBERS)) {
        const [{ x, y: middle }, text] = [stack[0], String(stack.length)];
        const half = 3.5 + 3.5 * text.length;
        const boxAt = (/** @type {number} */ y) => [x - half, y - 7, x + half, y + 6];
        const spared = stack.length < LARGE_STACK ? markers : urgent;
        const free = NUMBER_SHIFTS.map((shift) => middle + shift).filter((each) => {
            const around = ol.extent.buffer(boxAt(each), 2);
            // A number would seem to belong to a marker between it and its stack.
            const near = middle + 8 * Math.sign(each - middle);
            ol.extent.extend(around, [x, near, x, near]);
            return (
                !spared.some((other) => ol.extent.containsXY(around, other.x, other.y)) &&
                ![...numberBoxes.values()].some((other) => ol.extent.intersects(around, other)) &&
                !chosen.some((label) => ol.extent.intersects(boxAt(each), label))
            );
        });
        const y = free.find((each) => !coversLabel(frame, boxAt(each))) ?? free.at(0);
        if (y === undefined) continue;
        numberBoxes.set(stack, boxAt(y));
        const toStack = Math.sign(middle - y);
        Object.assign(context, { fillStyle: colour('text') }).beginPath();
        context.roundRect(x - half, y - 7, 2 * half, 14, 7);
        context.moveTo(x + 3 * toStack, y + 6 * toStack);
        context.lineTo(x, y + 11 * toStack);
        context.lineTo(x - 3 * toStack, y + 6 * toStack);
        context.fill();
        context.fillStyle = colour('surface');
        context.fillText(text, x - context.measureText(text).width / 2, y + 0.5);
    }
}

/**
 * Returns the texts that follow an entity's name, such as its value and its age.
 *
 * @param {Thing} thing
 * @param {Colouring} colouring
 */
export function detailsOf(thing, colouring) {
    const { time, value, isAlarmed, isSilent } = thing;
    const when = shownNow() - time > OLD_MILLIS && age(time);
    return [
        value != null && valueText(value, colouring.scaleOf(thing)),
        isAlarmed && 'alarm',
        isSilent ? `silent, ${Number.isNaN(time) ? 'never heard' : age(time)}` : when,
    ].filter(Boolean);
}

/**
 * @param {Thing} thing
 * @param {Colouring} colouring
 */
function labelOf(thing, colouring) {
    const title = thing.name ?? thing.id;
    return [title.length > 32 ? `${title.slice(0, 31)}…` : title, ...detailsOf(thing, colouring)].join(' · ');
}

/**
 * Returns the possible labels of a marker with their pixel boxes, the best first. A label that is moved away from the
 * middle of its place always has the name, because a bare value could seem to belong to another road.
 *
 * @param {Scene} scene
 * @param {Marker} marker
 */
function labelsFor({ context, frame, colouring }, { thing, x, y }) {
    /** @type {(text: string, leftOf: (width: number) => number, middle: number) => {text: string, box: Extent}} */
    const label = (text, leftOf, middle) => {
        const width = context.measureText(text).width + 10;
        return { text, box: [leftOf(width), middle - 9, leftOf(width) + width, middle + 9] };
    };
    const text = labelOf(thing, colouring);
    if (!isShapeOnly(thing)) return [label(text, () => x + 13, y), label(text, (width) => x - 13 - width, y)];
    const centred = (/** @type {number} */ width) => Math.max(0, Math.min(frame.size[0] - width, x - width / 2));
    const isBrief = frame.size[0] < NARROW && colouring.scales.points;
    const brief = thing.value != null && isBrief ? valueText(thing.value, colouring.scaleOf(thing)) : text;
    return [0, -20, 20, -40, 40].map((shift) => label(shift ? text : brief, centred, y + shift));
}

/**
 * Paints the markers' labels, omitting those that would cover another label or a marker. Fixed sensors get labels only
 * if the map is zoomed in or has few markers. The label of a place with a value covers ordinary markers if it must,
 * because the place would otherwise lose it among many points.
 *
 * @param {Scene} scene
 */
export function paintLabels(scene) {
    const { context, frame, markers, stacks, numberBoxes } = scene;
    const isCrowded = scene.isCrowded || scene.circles.length > 0;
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
        ...coveredBoxes(),
        ...standingBoxes(context, (coordinate) => scene.toPixel(coordinate)),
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
        const labels = labelsFor(scene, marker);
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
