// Shows what a publish rule reads from a message.

import { latest, post } from '../common/api.js';
import { fill, h, pairs } from '../common/dom.js';
import { clock } from '../common/time.js';
import { count, number } from '../common/values.js';

/** @import { DerivedReport, RulePreview, SampleMessage } from '#api' */
/** @import { Keys } from './ruleset.js' */

/** @param {DerivedReport['publications'][number]} publication */
const publication = ({ item, topic, entity, location, time, payload, missing }) =>
    h(
        'div.stack.divided',
        pairs([
            ['Item', item == null ? null : String(item)],
            ['Topic name', topic],
            ['Entity', entity ?? 'none'],
            ['Position', location ?? 'none'],
            ['Time', time && clock(time)],
            ['Payload', payload],
        ]),
        missing.map((reason) => h('p.hint', `Without ${reason}`)),
    );

/**
 * @param {DerivedReport} report
 * @param {number} limit how many publications and problems to show
 */
function derivation({ count: total, publications, leftOut, problems }, limit) {
    const [shown, reasons] = [publications.slice(0, limit), problems.slice(0, limit)];
    const rest = total > shown.length && ` The first ${number(shown.length)} follow.`;
    return [
        h('p', `The message stays as it is, and gives ${count(total, 'new publication')}.`, rest),
        reasons.map((problem) => h('p.warning', `Left out: ${problem}`)),
        leftOut > reasons.length && h('p.warning', `${count(leftOut, 'item')} are left out in all.`),
        shown.map(publication),
    ];
}

/**
 * @param {RulePreview} preview
 * @param {number} [limit] how many derived publications to show
 */
export const reading = ({ matches, entity, position, accuracy, time, problems, derived }, limit = Infinity) => [
    matches &&
        !derived &&
        pairs([
            ['Entity', entity ?? 'none'],
            ['Position', position ?? 'none'],
            ['Accuracy', accuracy == null ? null : `±${number(accuracy)} m`],
            ['Time', time && clock(time)],
        ]),
    !matches && !problems.length && h('p.warning', 'The topic pattern does not match this message.'),
    problems.map((problem) => h('p.warning', problem)),
    derived && derivation(derived, limit),
];

/**
 * Creates the part of a publish rule's form that tries the rule on a message. Call `update` when the rule has changed.
 *
 * @param {() => Keys} rule
 * @param {SampleMessage} [sample] a message of the device; without it, the user can type one
 */
export function trial(rule, sample) {
    const result = h('div.stack', { role: 'status' });
    const update = latest(
        250,
        async (signal) => {
            if (!topic.value || !rule().topic)
                return fill(result, h('p.hint', 'Enter a topic pattern and a topic name.'));
            const message = { ...sample, topic: topic.value, payload: payload.value, binary: binary.checked };
            fill(result, reading(await post('devices/preview', { rule: rule(), message }, signal)));
        },
        (error) => fill(result, h('p.warning', error.message)),
    );
    const plain = { spellcheck: false, autocapitalize: 'off', oninput: () => update() };
    /** @type {HTMLInputElement} */
    const topic = h('input.code', { ...plain, value: sample?.topic ?? '', placeholder: 'gps/7' });
    /** @type {HTMLTextAreaElement} */
    const payload = h('textarea', {
        ...plain,
        value: sample?.payload ?? '',
        placeholder: '{"lat": 49.4, "lon": 8.6}',
        rows: 3,
    });
    /** @type {HTMLInputElement} */
    const binary = h('input', { type: 'checkbox', checked: Boolean(sample?.binary), onchange: () => update() });
    const element = h(
        'section.stack.reading',
        h('h3', 'Try it on a message'),
        h('label', 'Topic name', topic),
        h('label', 'Payload', payload),
        h('label.check', binary, 'The payload is binary, in Base64'),
        result,
    );
    return { element, update };
}
