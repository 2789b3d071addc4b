// Reads the document of rules: its rules, and how they relate to sites, events and each other. The document may come
// from another release, so no function here relies on a rule having the expected shape.

import { isWithin } from '../map/categories.js';

/** @import { Entity, TrackerEvent } from '#api' */

/** @typedef {Record<string, unknown>} Keys the keys and values of one rule */

/**
 * @typedef {object} Rule
 * @property {string} key the key of the document under which the rule is, such as `alarms`
 * @property {string} name for a publish rule, its topic pattern
 * @property {Keys} keys
 */

/**
 * @typedef {object} Change
 * @property {string} key
 * @property {string} name
 * @property {Keys | null} keys the new rule, or null to delete the rule
 * @property {Keys} [before] the rule as the user has seen it; absent for a new rule
 */

/** @typedef {{categories: string[], filter?: string}} Stage all entities of some categories, or one of them */

/** The events that the rules under each key cause. */
const EVENTS = new Map([
    ['collections', ['enter', 'exit', 'dwell', 'cross', 'inside']],
    ['silence', ['silent', 'resumed']],
    ['alarms', ['raised', 'cleared']],
]);

/**
 * @param {unknown} value
 * @returns {value is Keys}
 */
export const isMapping = (value) => typeof value === 'object' && value !== null && !Array.isArray(value);

/**
 * Returns the value at a path such as `location.lon` or `blocks.0.text`, or undefined if there is none.
 *
 * @param {unknown} value
 * @param {string} path
 * @returns {unknown}
 */
export const valueAt = (value, path) =>
    path.split('.').reduce((inner, step) => /** @type {Keys | undefined} */ (inner)?.[step], value);

/**
 * Returns the value at a path as a text, which is empty if there is no value.
 *
 * @param {Keys} keys
 * @param {string} path
 */
export function textAt(keys, path) {
    const value = valueAt(keys, path) ?? '';
    return typeof value === 'object' ? JSON.stringify(value) : String(value);
}

/**
 * @param {unknown} one
 * @param {unknown} other
 */
export const isSame = (one, other) => JSON.stringify(one) === JSON.stringify(other);

/**
 * Returns all rules of a document, in its order.
 *
 * @param {Keys} document
 * @returns {Rule[]}
 */
export const rulesOf = (document) =>
    Object.entries(document).flatMap(([key, rules]) =>
        Object.entries(rules ?? {}).flatMap(([name, keys]) =>
            isMapping(keys) ? [{ key, name: key === 'publish' ? textAt(keys, 'topic') : name, keys }] : [],
        ),
    );

/**
 * @param {Rule[]} rules
 * @param {{key: string, name: string}} wanted
 */
export const findRule = (rules, { key, name }) => rules.find((rule) => rule.key === key && rule.name === name);

/**
 * Turns a text into a name that no rule has yet, such as `depot-north-2` for `depot/north`.
 *
 * @param {Rule[]} rules
 * @param {string} text
 */
export function freeName(rules, text) {
    const words = text.slice(0, 100).match(/[\p{L}\p{M}\p{N}_]+/gu) ?? ['rule'];
    const taken = new Set(rules.map(({ name }) => name));
    let name = words.join('-');
    for (let number = 2; taken.has(name); number++) name = [...words, number].join('-');
    return name;
}

/**
 * Returns the body of `PATCH api/rules` for some changes.
 *
 * @param {Change[]} changes
 */
export function patchOf(changes) {
    /** @param {string} key */
    const under = (key) => changes.filter((each) => each.key === key).map(({ name, keys }) => [name, keys]);
    return Object.fromEntries(changes.map(({ key }) => [key, Object.fromEntries(under(key))]));
}

/**
 * Returns the first change whose rule is no longer as the user has seen it. Changes of other rules are no conflict.
 *
 * @param {Rule[]} rules
 * @param {Change[]} changes
 */
export const conflictIn = (rules, changes) =>
    changes.find((change) => !isSame(findRule(rules, change)?.keys, change.before));

/**
 * Returns whether some rules already contain all changes.
 *
 * @param {Rule[]} rules
 * @param {Change[]} changes
 */
export const areStored = (rules, changes) =>
    changes.every((change) => isSame(findRule(rules, change)?.keys ?? null, change.keys));

/**
 * Returns the stage of a descriptor that selects one entity.
 *
 * @param {{id: string, categories: string[]}} entity
 * @returns {Stage}
 */
export const stageOf = ({ id, categories }) => ({
    categories: categories.slice(0, 1),
    filter: `id == '${id.replace(/['\\]/g, '\\$&')}'`,
});

/**
 * Returns the id of the entity that a stage from `stageOf` selects, or undefined for any other stage.
 *
 * @param {{filter?: unknown}} stage
 */
export const idOf = ({ filter }) => /^id == '((?:[^'\\]|\\['\\])*)'$/.exec(String(filter))?.[1].replace(/\\(.)/g, '$1');

/**
 * Returns the stages of a descriptor that only lists categories and single entities, or null for any other value.
 *
 * @param {unknown} descriptor
 * @returns {Stage[] | null}
 */
export function stagesOf(descriptor) {
    /** @param {unknown} stage */
    const isSimple = (stage) =>
        isMapping(stage) &&
        Array.isArray(stage.categories) &&
        stage.categories.every((category) => typeof category === 'string') &&
        Object.keys(stage).every((key) => key === 'categories' || (key === 'filter' && idOf(stage)));
    if (!isMapping(descriptor) || Object.keys(descriptor).length > 1) return null;
    return Array.isArray(descriptor.stages) && descriptor.stages.every(isSimple) ? descriptor.stages : null;
}

/**
 * Returns the descriptor of an aggregate's members: the entities of some stages that are in the place, or near it.
 *
 * @param {Stage[]} stages
 * @param {unknown} [distance] in meters
 */
export const membersOf = (stages, distance) => ({
    stages: stages.map((stage) => ({
        references: ['{id}'],
        ...stage,
        ...(distance ? { where: { relation: 'dwithin', distance } } : {}),
    })),
});

/**
 * Returns the arguments from which `membersOf` makes a descriptor, or null if it cannot make this descriptor.
 *
 * @param {unknown} descriptor
 */
export function partsOfMembers(descriptor) {
    if (!isMapping(descriptor) || !Array.isArray(descriptor.stages)) return null;
    const distance = valueAt(descriptor, 'stages.0.where.distance');
    const plain = descriptor.stages.map((stage) => {
        const { references, where, ...rest } = Object(stage);
        const isNear = where?.relation === 'dwithin' && where.distance === distance && Object.keys(where).length === 2;
        return isSame(references, ['{id}']) && (distance ? isNear : !where) ? rest : null;
    });
    const stages = stagesOf({ ...descriptor, stages: plain });
    return stages && { stages: stages.filter(({ categories }) => categories.length), distance };
}

/**
 * Returns the alarms that are tested inside or outside the geofences of some collections.
 *
 * @param {Rule[]} rules
 * @param {string[]} collections their names
 */
const alarmsIn = (rules, collections) =>
    rules.filter(
        ({ key, keys }) =>
            key === 'alarms' && collections.includes(textAt(keys, 'collection') || textAt(keys, 'outside')),
    );

/**
 * Returns the collections that name a site or one of its categories, and the alarms that use these collections.
 *
 * @param {Rule[]} rules
 * @param {Pick<Entity, 'id' | 'categories'>} site
 */
export function rulesAbout(rules, site) {
    /** @param {Stage} stage */
    const selects = (stage) =>
        (idOf(stage) ?? site.id) === site.id &&
        stage.categories.some((parent) => site.categories.some((category) => isWithin(category, parent)));
    const collections = rules.filter(
        ({ key, keys }) => key === 'collections' && stagesOf(keys.geofences)?.some(selects),
    );
    const names = collections.map(({ name }) => name);
    return [...collections, ...alarmsIn(rules, names)];
}

/**
 * Returns whether the rules under a key cause events.
 *
 * @param {string} key
 */
export const causesEvents = (key) => EVENTS.has(key);

/** @param {Rule} webhook */
const levelsOf = ({ keys }) => textAt(keys, 'events').split('/');

/**
 * Returns whether the levels of a topic filter match the levels of a topic name.
 *
 * @param {string[]} filter
 * @param {string[]} topic
 */
function matches(filter, topic) {
    if (topic[0].startsWith('$') && filter[0] !== topic[0]) return false;
    const fixed = filter.at(-1) === '#' ? filter.slice(0, -1) : filter;
    const fits = fixed === filter ? topic.length === fixed.length : topic.length >= fixed.length;
    return fits && fixed.every((level, index) => level === '+' || level === topic[index]);
}

/**
 * Returns the names of the history rules that record one of some topic names, or of all if no topic name is known.
 *
 * @param {Rule[]} rules
 * @param {string[]} topics
 */
export function historyRulesFor(rules, topics) {
    /** @param {Keys} keys */
    const covers = (keys) =>
        topics.some((topic) => matches((textAt(keys, 'topic') || '#').split('/'), topic.split('/')));
    return rules
        .filter(({ key, keys }) => key === 'history' && (!topics.length || covers(keys)))
        .map(({ name }) => name);
}

/**
 * Returns whether a rule has caused an event or, for a webhook, whether it sends the event.
 *
 * @param {Rule} rule
 * @param {Pick<TrackerEvent, 'rule' | 'event' | 'geofence' | 'replayed'>} event
 */
export function concerns(rule, { rule: name, event, geofence, replayed }) {
    if (rule.key !== 'webhooks') return rule.name === name && Boolean(EVENTS.get(rule.key)?.includes(event));
    const site = EVENTS.get('collections')?.includes(event) ? geofence?.replace(/[+#%]/g, encodeURIComponent) : null;
    const topic = [name, event, ...(site?.split('/') ?? [])];
    return (!replayed || rule.keys.replayed === true) && matches(levelsOf(rule), topic);
}

/**
 * Returns the webhooks that send some of a rule's events.
 *
 * @param {Rule[]} rules
 * @param {{key: string, name: string}} rule
 */
export const webhooksOf = (rules, { key, name }) =>
    rules.filter((webhook) => {
        if (webhook.key !== 'webhooks') return false;
        return EVENTS.get(key)?.some((event) => matches(levelsOf(webhook).slice(0, 2), [name, event]));
    });

/**
 * Returns the webhooks that have nothing left to send once a rule is deleted.
 *
 * @param {Rule[]} rules
 * @param {Rule} rule
 */
export function orphansOf(rules, rule) {
    const namesakes = rules.filter(({ key, name }) => name === rule.name && key !== rule.key);
    const shared = namesakes.flatMap((other) => webhooksOf(rules, other));
    return webhooksOf(rules, rule).filter((each) => levelsOf(each)[0] === rule.name && !shared.includes(each));
}

/**
 * Returns a publish rule with the keys for the time beside `location`, where the form edits them. If the rule has
 * both times, the one inside `location` is that of the fix, and stays there.
 *
 * @param {Keys} rule
 * @returns {Keys}
 */
export function withTimeOutside(rule) {
    if (valueAt(rule, 'location.time') == null || rule.time != null) return rule;
    const inside = Object.entries(Object(rule.location));
    const isTime = (/** @type {[string, unknown]} */ [name]) => name.startsWith('time');
    const location = Object.fromEntries(inside.filter((entry) => !isTime(entry)));
    return { ...rule, location, ...Object.fromEntries(inside.filter(isTime)) };
}
