// The search field of the Now view: the places that match it, and the card that Enter opens.

import { get, latest, session } from '../common/api.js';
import { fold } from '../map/categories.js';
import { $, fill, h } from '../common/dom.js';
import { inspect, searchResult } from '../card/inspector.js';
import { entityHint } from '../common/picker.js';
import { atParameter, shownTime } from '../common/time.js';

const MAX_PLACES = 4;

/** Enter looks for an exact match among this many entities. */
const MAX_COMPARED = 1000;

/** Returns the parameters of `api/overview` for what the user has typed and ticked. */
export const searchQuery = () => ({
    q: $('now-search').value.trim(),
    silent: $('now-silent').checked,
    alarmed: $('now-alarmed').checked,
});

/**
 * @param {string} q
 * @param {AbortSignal} signal
 */
const fetchPlaces = async (q, signal) =>
    q && session.permissions.readWorld ? (await get('entities', { q, limit: MAX_PLACES }, signal)).entities : [];

/** @param {Error} error */
const failed = (error) => fill($('now-places'), h('p.error', error.message));

/** Lists the entities of the world model, such as districts or stops, that match the search text. */
export const findPlaces = latest(
    150,
    async (signal) => {
        const found = await fetchPlaces(searchQuery().q, signal);
        const rows = found.map((each) => searchResult(each.id, each.name, entityHint(each)));
        fill($('now-places'), found.length > 0 && [h('h2', 'Places'), h('div.list', rows)]);
    },
    failed,
);

/**
 * Opens the entity that has the search text as its id or name, or else the first result. It asks the server, because
 * the lists on the page may still belong to an earlier text.
 */
export const openBestMatch = latest(
    0,
    async (signal) => {
        const query = searchQuery();
        const { list } = await get('overview', { ...query, limit: MAX_COMPARED, ...atParameter(shownTime) }, signal);
        const published = list.map(({ id, properties: { name } }) => ({ id, name }));
        /** @param {{id: string, name: string | null}[]} found */
        const exact = (found) =>
            found.find(({ id }) => id === query.q) ??
            found.find(({ id, name }) => [id, name].some((text) => text && fold(text) === fold(query.q)));
        const found = [...published, ...(exact(published) ? [] : await fetchPlaces(query.q, signal))];
        const best = exact(found) ?? found.at(0);
        if (best && query.q === searchQuery().q) inspect({ id: best.id, zoom: true });
    },
    failed,
);
