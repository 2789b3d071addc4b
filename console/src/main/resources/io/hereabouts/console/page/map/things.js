// The "things" that have a marker: entities that have published, and topic names whose messages have a location.

import { SeenFields } from '../common/fields.js';
import { valuesOfEntity } from '../common/readings.js';
import { state } from '../common/state.js';
import { required } from '../common/values.js';

/** @import { Coordinate } from 'ol/coordinate.js' */
/** @import { MapValue } from '../common/fields.js' */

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

export const MOVE_MILLIS = 1000;

const MAX_THINGS = 20_000;
const TRAIL = 8;

/**
 * If two fixes are more than this far apart in time, the path between them is unknown, so no trail or heading is drawn.
 */
const MAX_GAP_MILLIS = 300_000;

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

/** The fields that the things have had. */
export const seenFields = new SeenFields();

/**
 * @param {number} east
 * @param {number} north
 */
const headingOf = (east, north) => (east || north ? Math.atan2(-north, east) : null);

/** @param {Thing} thing */
export const progress = (thing) => Math.min(1, (performance.now() - thing.changed) / MOVE_MILLIS);

/**
 * @param {Thing} thing
 * @param {number} part
 */
export const between = ({ from, to }, part) => from.map((start, axis) => start + (to[axis] - start) * part);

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
    for (const [path, value] of valuesOfEntity(id)) seenFields.add(path, value, id);
}

/** @param {string} id */
export const isChosen = (id) => id === state.entity || id === state.follow;
