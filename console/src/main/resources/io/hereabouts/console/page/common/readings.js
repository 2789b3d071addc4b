// Stores the payloads that have arrived since the page opened, from the latest state and from the live subscription.
// For each entity and topic name, a "reading" has the fields of the last payload.

import { now } from './time.js';
import { required } from './values.js';

/** @import { Payload } from '#api' */

/** @typedef {[path: string, value: unknown]} Field */
/** @typedef {{time: number, heard: number, fields: Field[], numbers: Map<string, number>}} Reading */

const MAX_ENTITIES = 20_000;
const MAX_TOPICS = 16;

/** The maximum number of values in all readings. Beyond it, the least recently changed entities are evicted. */
const MAX_VALUES = 1_000_000;

/**
 * The readings by entity id and then by topic name, with the least recently changed entity first.
 *
 * @type {Map<string, Map<string, Reading>>}
 */
const entities = new Map();
let storedValues = 0;

/**
 * Returns the name of the aggregate whose results have this topic name or topic filter, or undefined for any other.
 *
 * @param {string} topic
 */
export const aggregateOf = (topic) => /^\$hereabouts\/aggregates\/([^/+#]+)\//.exec(topic)?.[1];

/** @param {Map<string, Reading>} topics */
const valuesIn = (topics) => [...topics.values()].reduce((sum, { fields }) => sum + fields.length, 0);

/**
 * @param {unknown} value
 * @returns {value is object}
 */
const isNested = (value) => value !== null && typeof value === 'object';

/**
 * Flattens a JSON value into `[path, value]` pairs, with paths such as `engine.temperature`.
 *
 * @param {unknown} value
 * @param {string} [path]
 * @returns {Field[]}
 */
function flatten(value, path) {
    if (!isNested(value)) return [[path ?? 'value', value]];
    // An array of plain values, such as a pair of coordinates, is kept as one field, because it reads best on one line.
    const hasParts = Object.values(value).some(Array.isArray(value) ? isNested : () => true);
    if (!hasParts) return [[path ?? 'value', JSON.stringify(value)]];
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
 * Returns the fields that can color a marker, as a Map from name to number. Booleans become 0 and 1.
 *
 * @param {Field[]} fields
 */
export const numbersOf = (fields) =>
    new Map(
        fields
            .filter(([, value]) => typeof value === 'boolean' || Number.isFinite(value))
            .map(([name, value]) => [name, Number(value)]),
    );

/**
 * Stores the last payloads of an entity. A payload with an older event time replaces a newer payload only if the
 * tracker has received it later. That happens if the entity's state was deleted and its history is then replayed.
 *
 * @param {string} id
 * @param {Payload[]} payloads
 * @param {string | null} [lastHeard] the entity's `lastHeard` in the latest state; absent for live payloads
 */
export function record(id, payloads, lastHeard) {
    const topics = readingsOf(id);
    const heard = lastHeard ? Date.parse(lastHeard) : now();
    storedValues -= valuesIn(topics);
    for (const payload of payloads) {
        const last = topics.get(payload.topic);
        const time = Date.parse(payload.time);
        if (last && time <= last.time && (lastHeard ? heard <= last.heard : time < last.time)) continue;
        const fields = fieldsOf(payload);
        topics.delete(payload.topic);
        topics.set(payload.topic, { time, heard, fields, numbers: numbersOf(fields) });
        entities.delete(id);
        entities.set(id, topics);
    }
    while (topics.size > MAX_TOPICS) topics.delete(required(topics.keys().next().value));
    storedValues += valuesIn(topics);
    while (entities.size > MAX_ENTITIES || storedValues > MAX_VALUES)
        removeReadings(required(entities.keys().next().value));
}

/** @param {string} id */
export function removeReadings(id) {
    storedValues -= valuesIn(readingsOf(id));
    entities.delete(id);
}

/**
 * Returns the readings of an entity by topic name.
 *
 * @param {string} id
 * @returns {Map<string, Reading>}
 */
export const readingsOf = (id) => entities.get(id) ?? new Map();

/**
 * Returns the newest value that an entity has published in a field, on any topic name, if it is a number.
 *
 * @param {string} id
 * @param {string} field
 */
export function numberOf(id, field) {
    /** @type {Reading | undefined} */
    let newest;
    for (const reading of readingsOf(id).values())
        if (!(newest && newest.time > reading.time) && reading.fields.some(([name]) => name === field))
            newest = reading;
    return newest?.numbers.get(field);
}
