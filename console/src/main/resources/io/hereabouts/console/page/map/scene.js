// The markers and the crowd as one frame of the map shows them, at their pixels.

import { hasShape } from './places.js';
import { stacksOf } from './stacks.js';
import { between, isChosen, progress } from './things.js';

/** @import { Coordinate } from 'ol/coordinate.js' */
/** @import { Extent } from 'ol/extent.js' */
/** @import { Pixel } from 'ol/pixel.js' */
/** @import { Colouring } from './colouring.js' */
/** @import { Crowd } from './nowthings.js' */
/** @import { Thing } from './things.js' */

/**
 * @typedef {object} Frame
 * @property {number[]} size
 * @property {number} pixelRatio
 * @property {number[]} transform
 * @property {number} resolution
 * @property {import('ol/Map.js').FrameState['declutter']} labels the boxes of the other layers' labels in device pixels
 */

/** @typedef {{thing: Thing, x: number, y: number, part: number}} Marker a thing that has made `part` of its move */

/** If more than this many markers are in view, they are drawn as small dots without animation. */
export const MANY = 600;

/** Markers that are at most this many pixels apart cover each other, and form a stack. */
const STACK_PIXELS = 6;

const calm = matchMedia('(prefers-reduced-motion: reduce)');

/**
 * Returns whether a thing needs no marker, because its line or area shows all that there is to see.
 *
 * @param {Thing} thing
 */
export const isShapeOnly = ({ id, isAlarmed, isSilent }) => hasShape(id) && !isAlarmed && !isSilent;

/**
 * Returns a marker's priority. Markers with a higher priority are painted on top, and get their labels first.
 *
 * @param {Thing} thing
 */
export const rank = ({ id, isAlarmed, isSilent, isVehicle }) =>
    isChosen(id) ? 4 : isAlarmed ? 3 : isSilent ? 2 : Number(isVehicle || hasShape(id));

export class Scene {
    /**
     * The pixel boxes of the numbers that have been painted, by their stacks.
     *
     * @type {Map<Marker[], Extent>}
     */
    numberBoxes = new Map();

    /**
     * @param {CanvasRenderingContext2D} context
     * @param {Frame} frame
     * @param {Colouring} colouring
     * @param {Thing[]} things
     * @param {Crowd | null} crowd
     */
    constructor(context, frame, colouring, things, crowd) {
        this.context = context;
        this.frame = frame;
        this.colouring = colouring;
        const { size, resolution } = frame;
        const visible = things
            .filter((thing) => this.toPixel(thing.to).every((at, axis) => at > -50 && at < size[axis] + 50))
            .sort((a, b) => rank(a) - rank(b));
        this.isCrowded = visible.length > MANY;
        /** Markers shrink as they get denser on the map. */
        this.scale = Math.min(1, Math.max(0.55, Math.sqrt((size[0] * size[1]) / visible.length) / 75));
        /**
         * All things in view, from the bottom to the top.
         *
         * @type {Marker[]}
         */
        this.markers = visible.map((thing) => {
            const part = this.isCrowded || calm.matches ? 1 : progress(thing);
            const [x, y] = this.toPixel(between(thing, part));
            return { thing, x, y, part };
        });
        /** The markers that have a symbol. */
        this.symbols = this.markers.filter(({ thing }) => !isShapeOnly(thing));
        const topFirst = this.symbols.toReversed();
        /**
         * The stacks, each with the marker on top first. A marker that covers no other is a stack of one. A bus that
         * passes a sensor forms no stack with it.
         */
        this.stacks = [true, false].flatMap((isVehicle) =>
            stacksOf(
                topFirst.filter(({ thing }) => thing.isVehicle === isVehicle),
                STACK_PIXELS * this.scale,
            ),
        );
        /** The circles of the crowd's dots. */
        this.circles =
            crowd?.dots.map(({ to, size: part }) => {
                const [x, y] = this.toPixel(to);
                return { x, y, radius: Math.max(1.5, part * Math.min(12, crowd.cellWidth / resolution / 2)) };
            }) ?? [];
    }

    /**
     * @param {Coordinate} coordinate
     * @returns {[number, number]}
     */
    toPixel([x, y]) {
        const [scaleX, , , scaleY, left, top] = this.frame.transform;
        return [x * scaleX + left, y * scaleY + top];
    }

    /**
     * Returns the stack nearest to a pixel, which is empty if no marker is close enough to have been clicked.
     *
     * @param {Pixel} pixel
     */
    stackAt([x, y]) {
        /** @type {Marker[]} */
        let nearest = [];
        let least = matchMedia('(pointer: coarse)').matches ? 20 : 11;
        for (const stack of this.stacks) {
            if (ol.extent.containsXY(this.numberBoxes.get(stack) ?? ol.extent.createEmpty(), x, y))
                [nearest, least] = [stack, -Infinity];
            for (const target of stack) {
                const distance = Math.hypot(target.x - x, target.y - y) - (stack[0].thing.isVehicle ? 2 : 0);
                if (distance <= least) [nearest, least] = [stack, distance];
            }
        }
        return nearest;
    }

    /** @param {Pixel} pixel */
    isOnCrowd([left, top]) {
        return this.circles.some(({ x, y, radius }) => Math.hypot(left - x, top - y) <= radius + 2);
    }
}
