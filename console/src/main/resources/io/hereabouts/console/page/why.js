// "Why not?": whether a client would get a publication, and the reason. Nothing is published.

import { post } from './api.js';
import { fill, h, number, pairs } from './dom.js';

const MAX_SUBSCRIPTIONS = 25;

/** By outcome, the class for its colour and the headline. */
const OUTCOMES = {
    delivered: ['good', 'Would be delivered'],
    queued: ['warn', 'Would be queued'],
    unknown: ['warn', 'Cannot tell'],
    'not-delivered': ['bad', 'Would not be delivered'],
};

/** By result, the class for its colour and the word. */
const RESULTS = { passed: ['good', 'yes'], failed: ['bad', 'no'], unknown: ['warn', '?'], note: ['muted', 'note'] };

/** An id keeps its case, so only a sentence that begins with one of our own words gets a capital. */
const sentence = (text) =>
    `${text.replace(/^(the|no|none|in|each|checking|stage|edge) /, (word) => word[0].toUpperCase() + word.slice(1))}.`;

function step({ result, text }) {
    const [colour, word] = RESULTS[result];
    return h('li', h(`span.badge.${colour}`, word), sentence(text));
}

function checks({ subscription, steps }) {
    const isInternal = ({ check, result }) => check === 'routing' && result !== 'failed';
    const internal = steps.filter(isInternal);
    return [
        h('code', subscription),
        h('ul.checks', steps.filter((each) => !isInternal(each)).map(step)),
        internal.length > 0 &&
            h('details', h('summary', 'Edge, routers and Kafka'), h('ul.checks', internal.map(step))),
    ];
}

function deviceRule({ rule, entity, location, missing }) {
    const values = { 'Device rule': rule, Entity: entity ?? missing.entity, Location: location ?? missing.location };
    return pairs(Object.entries(values));
}

/**
 * Returns the elements that show the answer, with the verdict first. The publication has a `topic`, and may have
 * `payload`, `entity`, `location`, `geofence` and `publisher`.
 */
export async function whyNot(client, publication) {
    if (!client) throw new Error('Subscribe under Live first; this then explains what that subscription gets.');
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
                omitted > 0 && h('p.hint', `${number(omitted)} more come less close to delivering the message.`),
            ),
    );
}

/** A topic name that the topic filter matches. */
export const exampleTopic = (topicFilter) => topicFilter.replace(/^\$share\/[^/]+\//, '').replace(/[+#]/g, 'test');

/** Returns a function that shows a promised answer in the element, unless a later question has been asked by then. */
export function answerIn(element) {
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

/** A form that asks about a message to any client. The topic filter, if any, suggests the topic name. */
export function whyNotForm(client, topicFilter = '') {
    const answer = h('div', { role: 'status' });
    const field = (label, name, properties) => h('label', label, h('input.code', { name, ...properties }));
    const show = answerIn(answer);
    const onsubmit = (event) => {
        event.preventDefault();
        const publication = Object.fromEntries([...new FormData(event.target)].filter(([, value]) => value !== ''));
        show(whyNot(client, publication));
    };
    return h(
        'form.stack',
        { onsubmit, ariaLabel: 'Why not?' },
        h('h3', 'Would this client get a message?'),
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
