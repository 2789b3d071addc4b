// The "Why not?" feature, which explains whether a client would receive a publication, without publishing anything.

import { post } from '../common/api.js';
import { fill, h, help, pairs, valuesOf } from '../common/dom.js';
import { number } from '../common/values.js';

/** @import { Answer, Explanation, Publication } from '#api' */
/** @import { EventOf, Properties } from '#elements' */

const MAX_SUBSCRIPTIONS = 25;

/** The CSS color class and the headline for each outcome of an explanation. */
const OUTCOMES = {
    delivered: ['good', 'Would be delivered'],
    queued: ['warn', 'Would be queued'],
    unknown: ['warn', 'Cannot tell'],
    'not-delivered': ['bad', 'Would not be delivered'],
};

/** The CSS color class and the badge text for each result of a check. */
const RESULTS = { passed: ['good', 'yes'], failed: ['bad', 'no'], unknown: ['warn', '?'], note: ['muted', 'note'] };

/**
 * Turns a text from the server into a sentence with a period. Only known first words are capitalized, because the text
 * may begin with an id, whose case must not change.
 *
 * @param {string} text
 */
const sentence = (text) =>
    `${text.replace(/^(the|no|none|in|each|checking|stage|edge) /, (word) => word[0].toUpperCase() + word.slice(1))}.`;

/** @param {Explanation['steps'][number]} step */
function step({ result, text }) {
    const [colour, word] = RESULTS[result];
    return h('li', h(`span.badge.${colour}`, word), sentence(text));
}

/** @param {Explanation} explanation */
function checks({ subscription, steps }) {
    /** @param {Explanation['steps'][number]} step */
    const isInternal = ({ check, result }) => check === 'routing' && result !== 'failed';
    const internal = steps.filter(isInternal);
    return [
        h('code', subscription),
        h('ul.checks', steps.filter((each) => !isInternal(each)).map(step)),
        internal.length > 0 &&
            h('details', h('summary', 'Edge, routers and Kafka'), h('ul.checks', internal.map(step))),
    ];
}

/** @param {NonNullable<Answer<'post', 'explain'>['deviceRule']>} report */
function deviceRule({ rule, entity, location, missing, derived }) {
    if (derived) {
        const topics = derived.publications.map(({ topic }) => topic).join(', ');
        return pairs(Object.entries({ 'Publish rule': rule, 'Also publishes on': topics || 'nothing' }));
    }
    const values = { 'Publish rule': rule, Entity: entity ?? missing.entity, Location: location ?? missing.location };
    return pairs(Object.entries(values));
}

/**
 * Asks the server whether a client would receive a publication, and returns an element with the verdict and the checks.
 *
 * @param {string | null} client
 * @param {Publication} publication
 */
export async function whyNot(client, publication) {
    if (!client) throw new Error('Start a subscription first, to test whether that subscription gets a message.');
    const { verdict, subscriptions, deviceRule: rule } = await post('explain', { client, ...publication });
    const [colour, headline] = OUTCOMES[verdict.outcome];
    const omitted = subscriptions.length - MAX_SUBSCRIPTIONS;
    return h(
        'div.stack.why',
        h(
            `div.verdict.${colour}`,
            h('h3', headline),
            h('p', sentence(verdict.reason)),
            verdict.notes.map((note) => h('p.hint', sentence(note))),
        ),
        rule && deviceRule(rule),
        subscriptions.length > 0 &&
            h(
                'details',
                h('summary', 'All checks'),
                subscriptions.slice(0, MAX_SUBSCRIPTIONS).map(checks),
                omitted > 0 && h('p.hint', `${number(omitted)} more subscriptions match less closely and are omitted.`),
            ),
    );
}

/**
 * Returns a topic name that matches the topic filter, by replacing each wildcard with `test`.
 *
 * @param {string} topicFilter
 */
export const exampleTopic = (topicFilter) => topicFilter.replace(/^\$share\/[^/]+\//, '').replace(/[+#]/g, 'test');

/**
 * Returns a function that takes a promise of an answer and displays the answer in the element. If the function is
 * called again before the promise resolves, the earlier answer is discarded.
 *
 * @param {HTMLElement} element
 * @returns {(answer: Promise<HTMLElement>) => Promise<void>}
 */
export function answerIn(element) {
    /** @type {Promise<HTMLElement>} */
    let newest;
    return async (answer) => {
        newest = answer;
        fill(element, h('p.hint', 'Asking the edge…'));
        const shown = await answer.catch((error) => h('p.error', error.message));
        if (answer !== newest) return;
        fill(element, shown);
        element.scrollIntoView({ block: 'nearest' });
    };
}

/**
 * Returns a form that asks whether the given client would receive a message. The default topic name is derived from
 * `topicFilter`.
 *
 * @param {string} client
 * @param {string} [topicFilter]
 */
export function whyNotForm(client, topicFilter = '') {
    const answer = h('div', { role: 'status' });
    /**
     * @param {string} label
     * @param {string} name
     * @param {Properties<HTMLInputElement>} [properties]
     */
    const field = (label, name, properties) => h('label', label, h('input.code', { name, ...properties }));
    const show = answerIn(answer);
    /** @param {EventOf<HTMLFormElement, 'submit'>} event */
    const onsubmit = (event) => {
        event.preventDefault();
        const { topic, ...others } = valuesOf(event.currentTarget);
        show(
            whyNot(client, {
                topic,
                ...Object.fromEntries(Object.entries(others).filter(([, value]) => value !== '')),
            }),
        );
    };
    return h(
        'form.stack',
        { onsubmit, ariaLabel: 'Why not?' },
        h('h3', 'Would this client get a message?', help('docs/guides/troubleshooting.md#missing-messages')),
        h(
            'div.fields',
            field('Topic name', 'topic', { value: exampleTopic(topicFilter), required: true }),
            field('Entity', 'entity'),
            field('Payload', 'payload'),
            field('Location', 'location', { placeholder: 'POINT (lon lat)' }),
            field('Geofence of the message', 'geofence', { placeholder: 'CIRCLE (lon lat, m)' }),
            field('Publisher, for its ACL', 'publisher', { placeholder: 'client id' }),
        ),
        h('div.row', h('p.hint', 'Nothing is published.'), h('button.primary', 'Why not?')),
        answer,
    );
}
