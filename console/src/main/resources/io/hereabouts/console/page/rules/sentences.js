// Says in a sentence what a rule does.

import { bodyOf, PRESETS } from './bodies.js';
import { h } from '../common/dom.js';
import { canGuard, NO_VALUE, splitGuards, unguardedFields } from './guards.js';
import { splitHours } from './hours.js';
import { aggregateOf } from '../common/readings.js';
import { OPERATIONS } from './ruleforms.js';
import { idOf, partsOfMembers, stagesOf, textAt, valueAt } from './ruleset.js';
import { count, number } from '../common/values.js';

/** @import { Child } from '#elements' */
/** @import { Keys, Rule } from './ruleset.js' */

const MAX_CODE = 160;
const MAX_STAGES = 5;

/**
 * A template tag whose values can be elements.
 *
 * @param {TemplateStringsArray} texts
 * @param {...Child} values
 * @returns {Child}
 */
const say = (texts, ...values) => texts.map((text, index) => [text, values[index]]);

/** @param {string} text */
const code = (text) => h('code', text.length > MAX_CODE ? `${text.slice(0, MAX_CODE)}…` : text || '…');

/**
 * @param {Child[]} items
 * @param {string} conjunction
 */
const series = (items, conjunction) =>
    items.map((item, index) => [index > 0 && (index < items.length - 1 ? ', ' : ` ${conjunction} `), item]);

/** @param {string} seconds */
function duration(seconds) {
    if (!(Number(seconds) > 0)) return code('');
    const units = Object.entries({ d: 86_400, h: 3_600, min: 60 });
    const [unit, length] = units.find(([, length]) => Number(seconds) % length === 0) ?? ['s', 1];
    return `${number(Number(seconds) / length)}\u00a0${unit}`;
}

/** @param {string} text a number or an expression */
const metres = (text) => (Number(text) > 0 ? `${number(Number(text))}\u00a0m` : [code(text), '\u00a0m']);

/** @param {Keys} keys */
function onTopic(keys) {
    const topic = textAt(keys, 'topic');
    const aggregate = aggregateOf(topic);
    if (aggregate && topic.endsWith(`/${aggregate}/#`)) return say` in the aggregate ${code(aggregate)}`;
    return !['', '#'].includes(topic) && say` on ${code(topic)}`;
}

/** @param {unknown} descriptor */
function selection(descriptor) {
    if (descriptor == null) return code('');
    const stages = stagesOf(descriptor);
    if (!stages) return 'an entity of its neighborhood';
    const all = stages.flatMap((stage) => {
        const id = idOf(stage);
        return id ? [code(id)] : stage.categories.map((category) => say`any ${code(category)}`);
    });
    return series(all.length > MAX_STAGES ? [...all.slice(0, MAX_STAGES), 'others'] : all, 'or');
}

/** @param {Keys} keys */
function collection(keys) {
    const isMoving = valueAt(keys, 'geofences.moving') != null;
    const stays = say`stays ${duration(textAt(keys, 'dwell'))}`;
    const verbs = isMoving
        ? {
              enter: 'comes near',
              dwell: say`${stays} near`,
              inside: 'is near',
              cross: 'passes',
              exit: 'moves away from',
          }
        : { enter: 'arrives at', dwell: say`${stays} at`, inside: 'is at', cross: 'passes through', exit: 'leaves' };
    const detect = textAt(keys, 'detect') || 'enter,exit';
    const does = Object.entries(verbs).flatMap(([event, verb]) => (detect.includes(event) ? [verb] : []));
    const place = isMoving ? code(textAt(keys, 'geofences.moving')) : selection(keys.geofences);
    const distance = textAt(keys, 'distance');
    const within = !['', '0'].includes(distance) && say`, within ${metres(distance)}`;
    return say`Reports when an entity${onTopic(keys)} ${series(does, 'or')} ${place}${within}.`;
}

/** @param {Keys} stored */
function alarm(stored) {
    const keys = splitGuards(stored);
    const missing = unguardedFields(keys).map(code);
    const isOnState = keys.test === 'state';
    const outcome = isOnState || (canGuard(keys) && !keys[NO_VALUE]) ? 'is cleared' : 'stays as it is';
    const { raise, from, until, zone } = splitHours(textAt(keys, 'raise'));
    const [clear, seconds, sites, outside] = ['clear', 'for', 'collection', 'outside'].map((key) => textAt(keys, key));
    return [
        say`Raises an alarm ${isOnState ? 'while' : 'when'} ${code(raise)}${onTopic(keys)}`,
        Number(seconds) > 0 && say` for ${duration(seconds)}`,
        from && ` between ${from} and ${until} (${zone})`,
        sites && say` inside a geofence of ${code(sites)}`,
        outside && say` outside all geofences of ${code(outside)}`,
        clear ? say`, and clears it when ${code(clear)}.` : ', and clears it when that ends.',
        missing.length > 0 && say` If a result lacks ${series(missing, 'or')}, the alarm ${outcome}.`,
    ];
}

/** @param {Keys} keys */
function aggregate(keys) {
    const results = Object.values(Object(keys.fields)).flatMap((field) =>
        Object.entries(OPERATIONS)
            .filter(([operation]) => valueAt(field, operation) != null)
            .map(([operation, word]) => say`the ${word} of ${code(textAt(field, operation))}`),
    );
    const what = results.length ? say`${series(results, 'and')} over` : 'the number of';
    if (keys.collection != null)
        return say`Gives each geofence of ${code(textAt(keys, 'collection'))} ${what} the entities inside${onTopic(keys)}.`;
    const parts = partsOfMembers(keys.members);
    const where = parts?.distance ? say`within ${metres(String(parts.distance))}` : 'in it';
    const members = parts?.stages.length ? say`: ${selection({ stages: parts.stages })} ${where}` : '';
    return say`Gives ${selection(keys.for)} ${what} its members${onTopic(keys)}${members}.`;
}

/** @param {Keys} keys */
function silence(keys) {
    const who = keys.entities == null ? 'an entity' : selection(keys.entities);
    return say`Reports when ${who} has sent nothing${onTopic(keys)} for ${duration(textAt(keys, 'after'))}.`;
}

/** @param {Keys} keys */
function history(keys) {
    const keep = textAt(keys, 'keep') || '90d';
    const days = /^\d+d$/.test(keep) ? count(parseInt(keep), 'day') : code(keep);
    return say`Records the messages of all entities${onTopic(keys)}, and keeps them for ${days}.`;
}

/** @param {Keys} keys */
function webhook(keys) {
    // The path of a URL often contains a token, which should not be on the screen.
    const host = /^\w+:\/\/([^/?#]*)/.exec(textAt(keys, 'url'))?.[1] ?? '';
    const target = keys['url-file'] ? say`the URL in the file ${code(textAt(keys, 'url-file'))}` : code(host);
    const format = bodyOf(keys)?.format;
    const as = format === 'json' ? 'as JSON' : format ? `for ${PRESETS[format].title}` : 'with its own template';
    const signed = keys['secret-file'] != null && ', and signs them';
    return say`Posts the events ${code(textAt(keys, 'events'))} to ${target}, ${as}${signed}.`;
}

/** @param {Keys} keys */
function publish(keys) {
    const [topic, entity, lat, lon] = ['topic', 'entity', 'location.lat', 'location.lon'].map((key) =>
        textAt(keys, key),
    );
    const reads = [entity && say`the entity ${code(entity)}`, lat && say`the position ${code(lat)}, ${code(lon)}`];
    if (keys.to != null) {
        const source =
            keys.each == null ? 'each message' : say`each item of ${code(textAt(keys, 'each'))} in the messages`;
        const about = entity && say`, about the entity ${code(entity)}`;
        return say`Publishes ${source} on ${code(topic)} as JSON on ${code(textAt(keys, 'to'))}${about}.`;
    }
    return entity || lat
        ? say`Reads ${series(reads.filter(Boolean), 'and')} from the messages on ${code(topic)}.`
        : say`Leaves the messages on ${code(topic)} without an entity.`;
}

/**
 * @param {Keys} keys
 * @param {string} name
 */
function subscription(keys, name) {
    const conditions = [
        keys.neighborhood != null && say`of ${selection(keys.neighborhood)}`,
        keys.geofence != null && say`in ${code(textAt(keys, 'geofence'))}`,
        keys['content-filter'] != null && say`with ${code(textAt(keys, 'content-filter'))}`,
    ].map((condition) => condition && [' ', condition]);
    const what = keys.detect == null ? 'messages' : say`events ${code(textAt(keys, 'detect'))}`;
    return say`Gives the subscribers of ${code(`hereabouts/in/${name}/#`)} the ${what}${conditions}.`;
}

/** @type {Map<string, (keys: Keys, name: string) => Child>} */
const KINDS = new Map(
    Object.entries({
        collections: collection,
        aggregates: aggregate,
        alarms: alarm,
        silence,
        history,
        webhooks: webhook,
        publish,
        subscriptions: subscription,
    }),
);

/**
 * Returns the sentence for a rule, which may be incomplete. A rule of an unknown kind is shown as JSON.
 *
 * @param {Rule} rule
 */
export const sentence = ({ key, name, keys }) =>
    h('span.sentence', KINDS.get(key)?.(keys, name) ?? code(JSON.stringify(keys)));
