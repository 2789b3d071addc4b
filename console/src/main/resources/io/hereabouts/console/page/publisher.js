// The form on a card that publishes as an entity or from a place, and that asks "Why not?" without publishing.

import { post } from './api.js';
import { h } from './dom.js';
import { liveClient } from './live.js';
import { state } from './state.js';
import { answerIn, exampleTopic, whyNot } from './why.js';

const draft = { topic: '', payload: '{"value": 1}' };

const point = (at) => `POINT (${at.join(' ')})`;

/** Keeps the location in the form of a card at the last fix, so that Publish does not move the vehicle back. */
export function movePublisher(card, at) {
    const input = card.querySelector('[name=location]');
    // The default value of an input has no effect once the user has typed in it.
    if (input !== document.activeElement) input.defaultValue = point(at);
}

const explain = (publication) => whyNot(liveClient, publication);

async function publish(publication) {
    await post('publish', { ...publication, qos: 1, retain: false });
    return h('p', h('span.badge.good', 'Published'));
}

/**
 * The form is folded away, and Enter in a field only asks "Why not?". A publication changes the state of a real
 * vehicle for all subscribers, so it takes a press on its own button.
 */
export function publisher(id, at) {
    const outcome = h('div.list', { role: 'status' });
    const field = (label, name, value) =>
        h('label', label, h('input.code', { name, defaultValue: value, required: name === 'topic' }));
    const show = answerIn(outcome);
    const onsubmit = (event) => {
        event.preventDefault();
        const { topic, payload, entity, location } = Object.fromEntries(new FormData(event.target));
        Object.assign(draft, { topic, payload });
        const action = event.submitter?.value === 'publish' ? publish : explain;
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
