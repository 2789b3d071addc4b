// The rules by which the form changes a subscription. The functions modify the draft that they are given.

import { required } from '../common/values.js';

/** @import { GeoJson } from '#api' */

/** @typedef {string | {wkt?: string, geometry?: GeoJson}} Reference an entity id, or a geometry */

/**
 * @typedef {object} Stage
 * @property {Reference[]} [references]
 * @property {number[]} [from]
 * @property {string[]} [categories]
 * @property {string} [filter]
 * @property {{relation?: string, distance?: number}} [where]
 * @property {string} [match]
 * @property {boolean} [moving]
 */

/**
 * The user properties of a subscription. They may come from a link or from the JSON editor, so their values can have
 * other types than these. The form then throws, and shows a note instead.
 *
 * @typedef {Partial<Record<TextProperty, string> & Record<'dwell' | 'hysteresis', number>> & Neighborhood} Draft
 */

/** @typedef {'geofence' | 'geofence-id' | 'neighborhood-id' | 'detect' | 'content-filter'} TextProperty */
/** @typedef {{neighborhood?: {stages?: Stage[], select?: number[]}}} Neighborhood */

const STAGE_KEYS = ['references', 'from', 'categories', 'filter', 'where', 'match', 'moving'];

/** @param {Draft} draft */
export const stagesOf = (draft) => draft.neighborhood?.stages ?? [];

/**
 * Returns the indexes of the stages whose entities the subscription covers.
 *
 * @param {Draft} draft
 */
export const selectedStages = (draft) => draft.neighborhood?.select ?? [...stagesOf(draft).keys()];

/**
 * Returns the list with or without an item.
 *
 * @template T
 * @param {T[] | undefined} list
 * @param {T} item
 * @param {boolean} included
 */
export const including = (list, item, included) => [
    ...(list ?? []).filter((each) => each !== item),
    ...(included ? [item] : []),
];

/**
 * @template T
 * @param {T[]} list
 */
export const orAbsent = (list) => (list.length ? list : undefined);

/** @param {Stage} stage */
export const isSpatial = (stage) => Boolean(stage.references || stage.from);

/** @param {Stage} stage */
export const isComplete = (stage) => (stage.moving ? isSpatial(stage) : Boolean(stage.categories));

/**
 * Returns the index of the first stage that the user has yet to complete, or -1. A stage with an unknown key does not
 * count, so that the server reports that key.
 *
 * @param {Draft} draft
 */
export function firstOpenStage(draft) {
    const stages = stagesOf(draft);
    if (!Array.isArray(stages)) return -1;
    return stages.findIndex(
        (stage) => stage && !isComplete(stage) && Object.keys(stage).every((key) => STAGE_KEYS.includes(key)),
    );
}

/**
 * Appends a stage and returns it. A later stage refers to its predecessor, and becomes the only selected stage.
 *
 * @param {Draft} draft
 */
export function appendStage(draft) {
    const index = stagesOf(draft).length;
    /** @type {Stage} */
    const stage = index ? { from: [index - 1] } : {};
    draft.neighborhood = { stages: [...stagesOf(draft), stage], select: index ? [index] : undefined };
    return stage;
}

/**
 * Removes a stage, and renumbers all mentions of the later stages.
 *
 * @param {Draft} draft
 * @param {number} index
 */
export function removeStage(draft, index) {
    /** @param {number[] | undefined} list */
    const renumbered = (list) =>
        orAbsent(including(list, index, false).map((each) => (each > index ? each - 1 : each)));
    const [stages, neighborhood] = [stagesOf(draft), required(draft.neighborhood)];
    stages.splice(index, 1);
    stages.forEach((stage) => (stage.from = renumbered(stage.from)));
    neighborhood.select = renumbered(neighborhood.select);
    if (!stages.length) delete draft.neighborhood;
}

/**
 * Removes the spatial condition from each stage without references, because such a stage cannot have one.
 *
 * @param {Draft} draft
 */
export function removeUnusableConditions(draft) {
    for (const stage of stagesOf(draft).filter((each) => !isSpatial(each))) stage.where = stage.match = undefined;
}

/**
 * Sets the events to detect. It also adds the properties that they need, and removes those that no longer apply.
 *
 * @param {Draft} draft
 * @param {string[]} events
 */
export function setEvents(draft, events) {
    draft.detect = events.join(',') || undefined;
    draft.dwell = events.includes('dwell') ? (draft.dwell ?? 60) : undefined;
    if (!draft.detect) draft.hysteresis = undefined;
    // Events carry the name of their geofence, so the form supplies a readable default.
    if (!draft['neighborhood-id']) draft['geofence-id'] = draft.detect && (draft['geofence-id'] ?? 'area');
}
