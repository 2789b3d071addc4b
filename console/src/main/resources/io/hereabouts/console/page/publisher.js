// The form on a card that publishes as an entity or from a place, and that asks "Why not?" without publishing.

import { post } from './api.js';
import { fill, h } from './dom.js';
import { liveClient } from './live.js';
import { state } from './state.js';
import { whyNot } from './why.js';

const draft = { topic: '', payload: '{"value": 1}' };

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
        h('label', label, h('input.code', { name, value, required: name === 'topic' }));
    const onsubmit = async (event) => {
        event.preventDefault();
        const { topic, payload, entity, location } = Object.fromEntries(new FormData(event.target));
        Object.assign(draft, { topic, payload });
        fill(outcome, h('p.hint', 'Asking the edge…'));
        const action = event.submitter?.value === 'publish' ? publish : explain;
        fill(
            outcome,
            await action({ topic, payload, entity: entity || null, location: location || null }).catch((error) =>
                h('p.error', error.message),
            ),
        );
        outcome.scrollIntoView({ block: 'nearest' });
    };
    return h(
        'details',
        h('summary', id ? 'Test a message as this entity' : 'Test a message from here'),
        h(
            'form.stack',
            { onsubmit },
            h(
                'div.row',
                field('Topic name', 'topic', draft.topic || state.topic.replace(/[+#]/g, 'test')),
                field('Entity', 'entity', id ?? ''),
            ),
            field('Payload', 'payload', draft.payload),
            field('Location', 'location', at ? `POINT (${at.join(' ')})` : ''),
            h('div.row', h('button.primary', 'Why not?'), h('button', { value: 'publish' }, 'Publish')),
            outcome,
        ),
    );
}
