// The card on the map: what was clicked, publishing as it or from there, and "Why not?".

import { get, latest, post, session } from './api.js';
import { choices } from './choices.js';
import { $, closer, fill, h, pairs } from './dom.js';
import { liveClient } from './live.js';
import { fit, geoJson, map, overlay } from './map.js';
import { state, watch } from './state.js';
import { thingAt } from './things.js';
import { whyNot } from './why.js';

const highlight = overlay(2);
const draft = { topic: '', payload: '{"value": 1}' };

function open(title, ...content) {
    fill($('inspector'), h('div.row', h('h2', title), closer('Close', close)), content);
    $('inspector').focus({ preventScroll: true });
}

function close() {
    if ($('inspector').contains(document.activeElement)) $('map').focus({ preventScroll: true });
    fill($('inspector'));
    highlight([]);
}

const explain = (publication) => whyNot(liveClient, publication);

async function publish(publication) {
    await post('publish', { ...publication, qos: 1, retain: false });
    return h('p', h('span.badge.good', 'Published'));
}

function publisher(id, at) {
    const outcome = h('div.list', { role: 'status' });
    const field = (label, name, value) =>
        h('label', label, h('input.code', { name, value, required: name === 'topic' }));
    const onsubmit = async (event) => {
        event.preventDefault();
        const { topic, payload, entity, location } = Object.fromEntries(new FormData(event.target));
        Object.assign(draft, { topic, payload });
        fill(outcome, h('p.hint', 'Asking the edge…'));
        const action = event.submitter?.value === 'explain' ? explain : publish;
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
        { open: state.view === 'live' || !id },
        h('summary', id ? 'Publish as this entity' : 'Publish from here'),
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
            h('div.row', h('button.primary', 'Publish'), h('button', { value: 'explain' }, 'Why not?')),
            outcome,
        ),
    );
}

/** A vehicle need not be in the world. */
async function entityOf(id, thing, signal) {
    if (!id || !session.permissions.readWorld) return null;
    if (thing?.moving && (await get('entities', { q: id, limit: 1 }, signal)).entities[0]?.id !== id) return null;
    return get(`entities/${encodeURIComponent(id)}`, null, signal);
}

/** Shows the entity `id`, or else the place `at`, and the other `entities` there. */
export const inspect = latest(
    0,
    async (signal, { id, at, thing, zoom, entities = [] }) => {
        const entity = await entityOf(id, thing, signal);
        const geometry = entity?.geometry ?? (at && { type: 'Point', coordinates: at });
        const feature =
            geometry && new ol.Feature({ geometry: geoJson.readGeometry(geometry), colour: 'text', dashed: true });
        highlight(feature ? [feature] : []);
        if (zoom && feature) fit(feature.getGeometry().getExtent());
        const others = [
            ...entities.filter((each) => each.id !== id),
            ...(id && at ? [{ name: 'This place', category: at.join(', ') }] : []),
        ];
        open(
            id ?? at.join(', '),
            h(
                'div.chips',
                entity?.categories.map((category) => h('span.chip', category)),
            ),
            pairs(Object.entries({ ...entity?.properties, ...thing?.values })),
            publisher(id, entity?.geometry && !thing?.moving ? null : at),
            others.length > 0 &&
                h(
                    'div',
                    h('p.hint', 'Also here'),
                    choices(others, (other) => inspect({ id: other, at, entities })),
                ),
        );
    },
    (error) => open('Cannot show it', h('p.error', error.message)),
);

map.on('inspect', ({ pixel, at, entities }) => {
    const thing = thingAt(pixel);
    inspect({ id: thing?.id ?? entities[0]?.id, at, entities, thing });
});
addEventListener('keydown', ({ key }) => key === 'Escape' && close());
watch(['view'], close);
