// Downloads the entities of the Now view's list as a table.

import { get } from '../common/api.js';
import { parseRange, rangeAround } from '../history/range.js';
import { searchQuery } from './search.js';
import { state } from '../common/state.js';
import { offerTables } from '../history/tables.js';
import { atParameter, now, shownTime } from '../common/time.js';
import { number } from '../common/values.js';

/** @import { Overview } from '#api' */

/** The most ids that the API accepts in one selection. */
const MAX_IDS = 10_000;
const PAGE = 1000;

/**
 * Returns the ids of all entities that match a search, also those that the list has no room for.
 *
 * @param {ReturnType<typeof searchQuery> & {at?: string}} search
 * @param {AbortSignal} signal
 */
async function matchingIds(search, signal) {
    const ids = [];
    let after = '';
    do {
        /** @type {Overview} */
        const page = await get('overview', { ...search, limit: PAGE, ...(after && { after }) }, signal);
        if (page.matches > MAX_IDS)
            throw new Error(`More than ${number(MAX_IDS)} entities match. Narrow the search, or clear it to get all.`);
        ids.push(...page.list.map(({ id }) => id));
        after = page.next ?? '';
    } while (after);
    if (!ids.length) throw new Error('No entity matches the search.');
    return ids;
}

/** @param {Overview['list']} listed the first entities of the list, which suggest the fields and the day */
export function offerTablesOfList(listed) {
    const { q, silent, alarmed } = searchQuery();
    const search = { q, silent, alarmed, ...atParameter(shownTime) };
    const conditions = [q && `match “${q}”`, alarmed && 'have an alarm', silent && 'are silent'].filter(Boolean);
    const times = listed.map(({ properties }) => Date.parse(properties.eventTime ?? '')).filter(Number.isFinite);
    offerTables(
        {
            name: q || 'entities',
            description: conditions.length ? `All entities that ${conditions.join(' and ')}.` : 'All entities.',
            payloads: listed.flatMap(({ properties }) => properties.payloads ?? []),
            body: async (signal) => (conditions.length ? { entities: await matchingIds(search, signal) } : undefined),
        },
        parseRange(state.range) ?? rangeAround(shownTime ?? (times.length ? Math.max(...times) : now())),
    );
}
