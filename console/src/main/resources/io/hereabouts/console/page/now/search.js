// The search field of the Now view: the places that match it, and the card that Enter opens.

import { get, latest, session } from '../common/api.js';
import { fold } from '../map/categories.js';
import { $, fill, h } from '../common/dom.js';
import { inspect, searchResult } from '../card/inspector.js';
import { entityHint } from '../common/picker.js';
import { outdated } from '../common/outdated.js';
import { atParameter, shownTime } from '../common/time.js';
import { messageOf } from '../common/values.js';

const MAX_PLACES = 4;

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

/** @type {(error: Error) => void} */
const failed = (error) => fill($('now-places'), h('p.error', outdated('Cannot search.', error, findPlaces)));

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
        const { exact, list } = await get('overview', { ...query, limit: 1, ...atParameter(shownTime) }, signal);
        // The server puts a place with exactly this id or name first.
        const [place] = exact ? [] : await fetchPlaces(query.q, signal);
        const isExact = place && [place.id, place.name].some((text) => text && fold(text) === fold(query.q));
        const best = exact ?? (isExact ? place : (list.at(0) ?? place))?.id;
        if (best && query.q === searchQuery().q) inspect({ id: best, zoom: true });
    },
    // A retry would open a card long after the user has pressed Enter.
    (error) => fill($('now-places'), h('p.error', `Nothing was opened. ${messageOf(error)}`)),
);
