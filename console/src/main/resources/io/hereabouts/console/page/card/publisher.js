// The form on a card for testing a message from an entity or a position. It can publish the message, or only explain
// whether the Live view's subscription would receive it ("Why not?").

import { post } from '../common/api.js';
import { h, valuesOf } from '../common/dom.js';
import { liveClient } from '../live/live.js';
import { state } from '../common/state.js';
import { answerIn, exampleTopic, whyNot } from '../operations/why.js';

/** @import { Publication, RequestBody } from '#api' */
/** @import { EventOf } from '#elements' */

const draft = { topic: '', payload: '{"value": 1}' };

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
    const input = /** @type {HTMLInputElement} */ (card.querySelector('[name=location]'));
    // Setting the default value leaves a location that the user has typed unchanged.
    if (input !== document.activeElement) input.defaultValue = point(at);
}

/** @param {Publication} publication */
const explain = (publication) => whyNot(liveClient, publication);

/** @param {RequestBody<'publish'>} publication */
async function publish(publication) {
    await post('publish', { ...publication, qos: 1, retain: false });
    return h('p', h('span.badge.good', 'Published'));
}

/**
 * Returns the collapsed form for the entity `id` or the position `at`. Enter in a field only asks "Why not?".
 * Publishing needs a click on its own button, because it changes the state of a real vehicle for all subscribers.
 *
 * @param {string | undefined} id
 * @param {number[] | null | undefined} at
 */
export function publisher(id, at) {
    const outcome = h('div.list', { role: 'status' });
    /**
     * @param {string} label
     * @param {string} name
     * @param {string} value
     */
    const field = (label, name, value) =>
        h('label', label, h('input.code', { name, defaultValue: value, required: name === 'topic' }));
    const show = answerIn(outcome);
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
            h('div.row', h('button.primary', 'Why not?'), h('button', { value: 'publish' }, 'Publish')),
            outcome,
        ),
    );
}
