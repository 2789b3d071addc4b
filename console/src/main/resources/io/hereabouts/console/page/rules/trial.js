// Shows what a publish rule reads from a message.

import { latest, post } from '../common/api.js';
import { fill, h, pairs } from '../common/dom.js';
import { clock } from '../common/time.js';
import { number } from '../common/values.js';

/** @import { RulePreview, SampleMessage } from '#api' */
/** @import { Keys } from './ruleset.js' */

/** @param {RulePreview} preview */
export const reading = ({ matches, entity, position, accuracy, time, problems }) => [
    matches &&
        pairs([
            ['Entity', entity ?? 'none'],
            ['Position', position ?? 'none'],
            ['Accuracy', accuracy == null ? null : `±${number(accuracy)} m`],
            ['Time', time && clock(time)],
        ]),
    !matches && !problems.length && h('p.warning', 'The topic pattern does not match this message.'),
    problems.map((problem) => h('p.warning', problem)),
];

/**
 * Creates the part of a device rule's form that tries the rule on a message. Call `update` when the rule has changed.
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
            const message = { ...sample, topic: topic.value, payload: payload.value };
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
    const element = h(
        'section.stack.reading',
        h('h3', 'Try it on a message'),
        h('label', 'Topic name', topic),
        h('label', sample?.binary ? 'Payload, in Base64' : 'Payload', payload),
        result,
    );
    return { element, update };
}
