// The payloads that have arrived since the page opened, from the latest state and from the subscription. For each
// entity and topic name it keeps the last payload, and the numbers of the earlier ones.

import { now } from './time.js';

const MAX_ENTITIES = 20_000;
const MAX_TOPICS = 16;

/** The most values in all samples together. Beyond that, the entities that changed longest ago are forgotten. */
const MAX_VALUES = 1_000_000;

/** By entity id, in the order of their last changes. */
const entities = new Map();
let storedValues = 0;

const valuesIn = (topics) =>
    [...topics.values()].reduce((sum, { fields, samples }) => sum + fields.length * samples.length, 0);

/** The fields of a JSON value, as pairs of a path such as `engine.temperature` and a value. */
function flatten(value, path) {
    const isNested = (each) => each !== null && typeof each === 'object';
    // an array of plain values, such as a pair of coordinates, reads best on one line
    const hasParts = isNested(value) && Object.values(value).some(Array.isArray(value) ? isNested : () => true);
    if (!hasParts) return [[path ?? 'value', isNested(value) ? JSON.stringify(value) : value]];
    return Object.entries(value).flatMap(([name, part]) => flatten(part, path == null ? name : `${path}.${name}`));
}

/** The fields of a `Payload` of the HTTP API. */
export function fieldsOf({ encoding, payload }) {
    if (encoding === 'omitted') return [['value', '(too large to show)']];
    return encoding === 'base64' ? [['Base64', payload]] : flatten(payload);
}

/** The fields that can be charted. Booleans count as 0 and 1. */
const numbersOf = (fields) =>
    new Map(
        fields
            .filter(([, value]) => typeof value === 'boolean' || Number.isFinite(value))
            .map(([name, value]) => [name, Number(value)]),
    );

/**
 * Notes the last payloads of an entity. An older payload does not replace a newer one, unless the tracker has heard it
 * later: that happens when the entity was forgotten, and its history is replayed.
 *
 * `lastHeard` is from the latest state, and is absent for the payloads of a subscription.
 */
export function record(id, payloads, lastHeard) {
    const topics = entities.get(id) ?? new Map();
    const heard = lastHeard ? Date.parse(lastHeard) : now();
    storedValues -= valuesIn(topics);
    for (const payload of payloads) {
        const last = topics.get(payload.topic);
        const time = Date.parse(payload.time);
        if (last && time <= last.time && (lastHeard ? heard <= last.heard : time < last.time)) continue;
        const fields = fieldsOf(payload);
        const numbers = numbersOf(fields);
        // Half of MAX_VALUES is shared out, which leaves the rest to entities that are new or have stopped publishing.
        const share = MAX_VALUES / 2 / (entities.size * topics.size * fields.length);
        const kept = Math.min(600, Math.max(10, Math.floor(share)));
        const earlier = last?.samples.filter((sample) => sample.time < time).slice(-kept) ?? [];
        topics.delete(payload.topic);
        topics.set(payload.topic, { time, heard, fields, numbers, samples: [...earlier, { time, numbers }] });
        entities.delete(id);
        entities.set(id, topics);
    }
    while (topics.size > MAX_TOPICS) topics.delete(topics.keys().next().value);
    storedValues += valuesIn(topics);
    while (entities.size > MAX_ENTITIES || storedValues > MAX_VALUES) {
        const [[oldest, itsTopics]] = entities;
        storedValues -= valuesIn(itsTopics);
        entities.delete(oldest);
    }
}

/** By topic name, the readings `{time, fields, numbers, samples}` of an entity. */
export const readingsOf = (id) => entities.get(id) ?? new Map();

/** The newest number that an entity has published in a field, on any topic name. */
export function numberOf(id, field) {
    let newest;
    for (const reading of readingsOf(id).values())
        if (reading.numbers.has(field) && !(newest?.time > reading.time)) newest = reading;
    return newest?.numbers.get(field);
}
