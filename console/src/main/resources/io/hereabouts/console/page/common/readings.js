// Stores the values that have arrived since the page opened, from the latest state and from the live subscription. For
// each entity and topic name, a "reading" has the top-level fields with their times. As in the latest state, a message
// changes only the fields that it contains.

import { mapValuesOf } from './fields.js';
import { timeShown } from './signals.js';
import { now, shownTime } from './time.js';
import { required, textOf } from './values.js';

/** @import { Payload } from '#api' */
/** @import { MapValue } from './fields.js' */

/** @typedef {[path: string, value: unknown]} Field */
/** @typedef {{value: unknown, time: number}} Measured a top-level field, whose value is null if it was removed */

/**
 * @typedef {object} Reading
 * @property {number} time the event time of the newest message
 * @property {number} heard
 * @property {boolean} isMergeable false if the next message replaces all fields
 * @property {Map<string, Measured>} fields
 */

const MAX_ENTITIES = 20_000;

/** The limits on the topic names and top-level fields of one entity. The latest state never has more. */
const MAX_TOPICS = 100;
const MAX_FIELDS = 4_000;

/** The maximum number of values in all readings. Beyond it, the least recently changed entities are evicted. */
const MAX_VALUES = 1_000_000;

/**
 * @typedef {object} Store
 * @property {Map<string, {topics: Map<string, Reading>, values: Map<string, MapValue>, size: number}>} entities by id,
 *     with the least recently changed first; `topics` has the readings by topic name
 * @property {number} size the number of values
 */

/** @returns {Store} */
const emptyStore = () => ({ entities: new Map(), size: 0 });

// A past time has its own readings, because a live subscription continues meanwhile.
const present = emptyStore();
let past = emptyStore();
timeShown.listen(() => (past = emptyStore()));

const shown = () => (shownTime == null ? present : past);

/**
 * Returns the name of the aggregate whose results have this topic name or topic filter, or undefined for any other.
 *
 * @param {string} topic
 */
export const aggregateOf = (topic) => /^\$hereabouts\/aggregates\/([^/+#]+)\//.exec(topic)?.[1];

/**
 * @param {unknown} value
 * @returns {value is object}
 */
const isNested = (value) => value !== null && typeof value === 'object';

/**
 * @param {unknown} value
 * @returns {value is object}
 */
const isObject = (value) => isNested(value) && !Array.isArray(value);

/**
 * Flattens a JSON value into `[path, value]` pairs, with paths such as `engine.temperature`.
 *
 * @param {unknown} value
 * @param {string} [path]
 * @returns {Field[]}
 */
export function flatten(value, path) {
    if (!isNested(value)) return [[path ?? 'value', value]];
    // An array of plain values, such as a pair of coordinates, is kept as one field, because it reads best on one line.
    const hasParts = Object.values(value).some(Array.isArray(value) ? isNested : () => true);
    if (!hasParts) return [[path ?? 'value', textOf(value)]];
    return Object.entries(value).flatMap(([name, part]) => flatten(part, path == null ? name : `${path}.${name}`));
}

/**
 * Returns the fields of a `Payload` of the HTTP API as `[path, value]` pairs.
 *
 * @param {Pick<Payload, 'encoding' | 'payload'>} payload
 * @returns {Field[]}
 */
export function fieldsOf({ encoding, payload }) {
    if (encoding === 'omitted') return [['value', '(too large to show)']];
    return encoding === 'base64' ? [['Base64', payload]] : flatten(payload);
}

/**
 * @param {Payload} message
 * @returns {Reading}
 */
function readingOf(message, heard = 0) {
    const { topic, payload, fieldTimes = {} } = message;
    const time = Date.parse(message.time);
    /** @type {Field[]} */
    const entries = isObject(payload) ? Object.entries(payload) : fieldsOf(message);
    const fields = new Map(entries.map(([name, value]) => [name, { value, time }]));
    for (const [name, set] of Object.entries(fieldTimes))
        fields.set(name, { value: fields.get(name)?.value ?? null, time: Date.parse(set) });
    // The tracker's results and events are complete.
    return { time, heard, isMergeable: isObject(payload) && !topic.startsWith('$'), fields };
}

/**
 * @param {unknown} older
 * @param {unknown} newer
 * @returns {unknown}
 */
function mergeNested(older, newer) {
    if (!isObject(older) || !isObject(newer)) return newer;
    const merged = new Map(Object.entries(older));
    for (const [name, value] of Object.entries(newer)) merged.set(name, mergeNested(merged.get(name), value));
    return Object.fromEntries(merged);
}

/**
 * Returns the values on all topic names, as a filter on the latest state sees them: the newest value or removal of a
 * field hides the older ones. The order does not depend on the times, so that a line of values stays still.
 *
 * @param {Map<string, Reading>} topics
 */
function newestIn(topics) {
    const byName = [...topics].sort(([a], [b]) => (a < b ? -1 : 1)).flatMap(([, { fields }]) => [...fields]);
    /** @type {Map<string, unknown>} */
    const values = new Map(byName.map(([name]) => [name, null]));
    for (const [name, { value }] of byName.sort(([, a], [, b]) => a.time - b.time))
        values.set(name, mergeNested(values.get(name), value));
    return [...values].flatMap(([name, value]) => (value === null ? [] : flatten(value, name)));
}

/**
 * Returns the values of an entity, given its payloads in the latest state.
 *
 * @param {Payload[] | null} payloads
 */
export const stateValues = (payloads) => newestIn(new Map(payloads?.map((each) => [each.topic, readingOf(each)])));

/**
 * Returns the reading of a topic name after a payload. The latest state is complete, so it replaces the reading unless
 * the live subscription is ahead. It does so even with an older event time, which it has if the entity's state was
 * deleted and its history is then replayed.
 *
 * @param {Reading | undefined} last
 * @param {Payload} payload
 * @param {string | null} [lastHeard]
 * @returns {Reading}
 */
function readingAfter(last, payload, lastHeard) {
    const next = readingOf(payload, lastHeard ? Date.parse(lastHeard) : now());
    if (!last || (lastHeard ? next.time > last.time || next.heard > last.heard : aggregateOf(payload.topic)))
        return next;
    // A busy live subscription omits payloads, which says nothing about their fields.
    if (last.isMergeable && payload.encoding === 'omitted') return last;
    if (!last.isMergeable || !next.isMergeable) return lastHeard || next.time < last.time ? last : next;
    const fields = new Map(last.fields);
    for (const [name, field] of next.fields) {
        const known = fields.get(name)?.time ?? -Infinity;
        if (field.time > known || (field.time === known && !lastHeard)) fields.set(name, field);
    }
    const [time, heard] = [Math.max(last.time, next.time), Math.max(last.heard, next.heard)];
    return fields.size > MAX_FIELDS ? next : { time, heard, isMergeable: true, fields };
}

/**
 * Stores payloads of an entity.
 *
 * @param {string} id
 * @param {Payload[]} payloads
 * @param {string | null} [lastHeard] the entity's `lastHeard` in the state at the shown time; absent for live payloads
 */
export function record(id, payloads, lastHeard) {
    if (!payloads.length) return;
    const store = lastHeard === undefined ? present : shown();
    const { entities } = store;
    const topics = readingsOf(id, store);
    for (const payload of payloads) {
        const reading = readingAfter(topics.get(payload.topic), payload, lastHeard);
        topics.delete(payload.topic);
        topics.set(payload.topic, reading);
    }
    let count = [...topics.values()].reduce((sum, { fields }) => sum + fields.size, 0);
    for (const [topic, { fields }] of topics) {
        if (topics.size <= MAX_TOPICS && count <= MAX_FIELDS) break;
        topics.delete(topic);
        count -= fields.size;
    }
    const values = newestIn(topics);
    const size = Math.max(topics.size, count, values.length);
    removeReadings(id, store);
    entities.set(id, { topics, values: mapValuesOf(values), size });
    store.size += size;
    while (entities.size > MAX_ENTITIES || store.size > MAX_VALUES)
        removeReadings(required(entities.keys().next().value), store);
}

/** @param {string} id */
export function removeReadings(id, store = shown()) {
    store.size -= store.entities.get(id)?.size ?? 0;
    store.entities.delete(id);
}

/**
 * Returns the readings of an entity by topic name.
 *
 * @param {string} id
 * @returns {Map<string, Reading>}
 */
export const readingsOf = (id, store = shown()) => store.entities.get(id)?.topics ?? new Map();

/**
 * Returns those values of an entity that can color the map, by their paths.
 *
 * @param {string} id
 * @returns {Map<string, MapValue>}
 */
export const valuesOfEntity = (id) => shown().entities.get(id)?.values ?? new Map();
