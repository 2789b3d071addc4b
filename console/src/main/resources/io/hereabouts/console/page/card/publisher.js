// The forms on a card that publish. One sends a message to the clients in an area. The other tests a message from an
// entity or a position, and can also explain whether the running subscription would receive it ("Why not?").

import { session } from '../common/api.js';
import { h, valuesOf } from '../common/dom.js';
import { running } from '../live/live.js';
import { standingMessages } from './standing.js';
import { state } from '../common/state.js';
import { answerIn, exampleTopic, whyNot } from '../operations/why.js';
import { Writer } from '../common/writes.js';

/** @import { Publication, RequestBody } from '#api' */
/** @import { EventOf } from '#elements' */

const draft = { topic: '', payload: '{"value": 1}' };

/** The choices for how long a message to an area is retained, in seconds. */
const KEPT_FOR = {
    'Do not keep': 0,
    '15 minutes': 900,
    '1 hour': 3600,
    '6 hours': 21600,
    '1 day': 86400,
    '1 week': 604800,
};

/** @param {number[]} at */
const point = (at) => `POINT (${at.join(' ')})`;

/**
 * Updates the form's location to the vehicle's last fix, so that Publish does not move the vehicle back to an old
 * position.
 *
 * @param {HTMLElement} card
 * @param {number[]} at
 */
export function movePublisher(card, at) {
    const input = /** @type {HTMLInputElement | null} */ (card.querySelector('[name=location]'));
    // Setting the default value leaves a location that the user has typed unchanged.
    if (input && input !== document.activeElement) input.defaultValue = point(at);
}

/** @param {Publication} publication */
const explain = (publication) => whyNot(running.client, publication);

/**
 * Returns a function that publishes the messages of one form. A call while an equal message is on its way shares that
 * message's outcome.
 */
function publishing() {
    const writer = new Writer();
    /** @type {Map<string, Promise<unknown>>} */
    const underWay = new Map();
    /** @param {RequestBody<'publish'>} publication */
    return async (publication) => {
        const key = JSON.stringify(publication);
        const send = () => writer.send('POST', 'publish', { qos: 1, retain: false, ...publication });
        if (!underWay.has(key))
            underWay.set(
                key,
                send().finally(() => underWay.delete(key)),
            );
        await underWay.get(key);
        return h('p', h('span.badge.good', 'Published'));
    };
}

/**
 * @param {string} label
 * @param {string} name
 * @param {string} value
 */
const field = (label, name, value) =>
    h('label', label, h('input.code', { name, defaultValue: value, required: name === 'topic' }));

/**
 * Returns the collapsed form that sends a message to the clients whose location is in an area of the world model,
 * after the list of the messages that are kept there.
 *
 * @param {string} id
 */
export function sender(id) {
    const standing = standingMessages(id);
    const outcome = h('div.list', { role: 'status' });
    const show = answerIn(outcome);
    const publish = publishing();
    /** @param {EventOf<HTMLFormElement, 'submit'>} event */
    const onsubmit = (event) => {
        event.preventDefault();
        const { topic, payload, keep } = valuesOf(event.currentTarget);
        const expiryInterval = Number(keep);
        // A topic name has one retained message for each entity, so the entity lets each place keep its own.
        const kept = expiryInterval > 0 && { retain: true, expiryInterval, entity: id };
        const published = publish({ topic, payload, geofence: `ENTITY (${id})`, ...kept });
        show(
            published.finally(
                () => kept && standing.reload((one) => one.topic === topic && payload.startsWith(one.preview)),
            ),
        );
    };
    const form = h(
        'details.sender',
        h('summary', 'Send a message'),
        h(
            'form.stack',
            { onsubmit },
            h('p.hint', 'The subscribers of the topic name receive the message if their location is in this area.'),
            field('Topic name', 'topic', ''),
            field('Payload', 'payload', ''),
            h(
                'label',
                'Keep it for those who arrive later',
                h(
                    'select',
                    { name: 'keep' },
                    Object.entries(KEPT_FOR).map(([text, value]) => h('option', { value: `${value}` }, text)),
                ),
            ),
            h('div.row', h('button.primary', 'Send')),
            outcome,
        ),
    );
    return [standing.element, session.canPublish && form];
}

/**
 * Returns the collapsed form for the entity `id` or the position `at`. Enter in a field only asks "Why not?".
 * Publishing needs a click on its own button, because it changes the state of a real vehicle for all subscribers.
 * Returns null if the user may do neither.
 *
 * @param {string | undefined} id
 * @param {number[] | null | undefined} at
 */
export function publisher(id, at) {
    const subscribes = session.topicFilters.length > 0;
    if (!subscribes && !session.canPublish) return null;
    const outcome = h('div.list', { role: 'status' });
    const show = answerIn(outcome);
    const publish = publishing();
    /** @param {EventOf<HTMLFormElement, 'submit'>} event */
    const onsubmit = (event) => {
        event.preventDefault();
        const { topic, payload, entity, location } = valuesOf(event.currentTarget);
        Object.assign(draft, { topic, payload });
        const action = event.submitter?.getAttribute('value') === 'publish' ? publish : explain;
        show(action({ topic, payload, entity: entity || null, location: location || null }));
    };
    return h(
        'details',
        h('summary', id ? 'Test a message as this entity' : 'Test a message from here'),
        h(
            'form.stack',
            { onsubmit },
            h(
                'div.row',
                field('Topic name', 'topic', draft.topic || exampleTopic(state.topic)),
                field('Entity', 'entity', id ?? ''),
            ),
            field('Payload', 'payload', draft.payload),
            field('Location', 'location', at ? point(at) : ''),
            h(
                'div.row',
                h('button.primary', { hidden: !subscribes, disabled: !subscribes }, 'Why not?'),
                session.canPublish && h('button', { value: 'publish' }, 'Publish'),
            ),
            outcome,
        ),
    );
}
