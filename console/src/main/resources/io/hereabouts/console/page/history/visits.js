// The tables of a card: the visits of a vehicle or to a site, and the entities that had a fix at a site.

import { get, session } from '../common/api.js';
import { h } from '../common/dom.js';
import { downloadButton } from './download.js';
import { rangeQuery } from './range.js';
import { isBehind } from './recording.js';
import { clock, duration, shortClock } from '../common/time.js';
import { number } from '../common/values.js';

/** @import { Entity, Visits } from '#api' */
/** @import { Child } from '#elements' */
/** @import { Range } from './range.js' */

const MAX_ROWS = 500;

/** The meters around a point or a line within which an entity counts as having been there. */
const DISTANCE = 50;

/**
 * @param {{title: string, download: Child, isCut: boolean}} heading
 * @param {string[]} columns
 * @param {Child[][]} rows
 */
const table = ({ title, download, isCut }, columns, rows) => [
    h('div.heading', h('h3', title), h('span.hint', isCut && 'the first ', number(rows.length)), download),
    h(
        'div.rows',
        h(
            'table',
            { ariaLabel: title },
            h(
                'thead',
                h(
                    'tr',
                    columns.map((name) => h('th', name)),
                ),
            ),
            h(
                'tbody',
                rows.map((cells) =>
                    h(
                        'tr',
                        cells.map((cell) => h('td', cell)),
                    ),
                ),
            ),
        ),
    ),
];

/**
 * @param {string} id
 * @param {'visits' | 'entities'} list
 * @param {object} query
 * @param {Range} range
 */
const csvButton = (id, list, query, range) =>
    downloadButton(`${id} ${list}`, range, { path: `history/${list}`, query });

/** @param {Visits} answer */
function noticeOf({ visits, recording }) {
    if (isBehind(recording)) return h('p.warning', 'Visits may be missing, because the recorder is behind.');
    const none = session.limited ? 'No visits by the entities that you may see' : 'No visits';
    return !visits.length && h('p.hint', `${none}: no rule for arrivals has recorded one in this period.`);
}

/**
 * Fetches the visits of an entity or to a geofence. Returns the answer, and its table as `content`.
 *
 * @param {'entity' | 'geofence'} role
 * @param {string} id
 * @param {Range} range
 * @param {{open: (id: string) => unknown, seek?: (time: number) => unknown}} actions for a click on a name or a time
 * @param {AbortSignal} [signal]
 */
export async function loadVisits(role, id, range, { open, seek }, signal) {
    const query = { [role]: id, ...rangeQuery(range) };
    const answer = await get('history/visits', { ...query, limit: MAX_ROWS }, signal);
    /** @param {string} at */
    const time = (at) =>
        seek
            ? h(
                  'button.link',
                  { onclick: () => seek(Date.parse(at)), title: `Show the map at ${clock(at)}` },
                  shortClock(at, range),
              )
            : h('time', { title: clock(at) }, shortClock(at, range));
    const rows = answer.visits.map((visit) => {
        const { entity, entityName, geofence, geofenceName, collection, entered, left, seconds } = visit;
        const [other, name] = role === 'entity' ? [geofence, geofenceName] : [entity, entityName];
        return [
            h(
                'button.link',
                { onclick: () => open(other), title: `${other}, by the rule ${collection}` },
                name ?? other,
            ),
            time(entered),
            left ? time(left) : '–',
            seconds == null ? h('span.badge.good', 'inside') : duration(seconds),
        ];
    });
    const heading = { title: 'Visits', download: csvButton(id, 'visits', query, range), isCut: answer.next != null };
    const columns = [role === 'entity' ? 'Where' : 'Who', 'Arrived', 'Left', 'Stayed'];
    return { ...answer, content: [rows.length > 0 && table(heading, columns, rows), noticeOf(answer)] };
}

/**
 * Fetches the entities that had a fix at a site. Unlike visits, these need no geofence collection, so they are also
 * known for a site that was drawn later. Returns the answer, and its table as `content`.
 *
 * @param {Entity} site
 * @param {Range} range
 * @param {(id: string) => unknown} open
 * @param {AbortSignal} [signal]
 */
export async function loadPresence({ id, geometry }, range, open, signal) {
    const isArea = geometry?.type.endsWith('Polygon');
    const query = { within: isArea ? `ENTITY (${id})` : `AROUND (${id}, ${DISTANCE})`, ...rangeQuery(range) };
    const answer = await get('history/entities', { ...query, limit: MAX_ROWS }, signal);
    const rows = [...answer.entities]
        .sort((a, b) => Date.parse(a.first) - Date.parse(b.first))
        .map(({ entity, entityName, first, last, fixes }) => [
            h('button.link', { onclick: () => open(entity), title: entity }, entityName ?? entity),
            shortClock(first, range),
            shortClock(last, range),
            number(fixes),
        ]);
    const title = isArea ? 'Who was here' : `Who was within ${DISTANCE} m`;
    const heading = { title, download: csvButton(id, 'entities', query, range), isCut: answer.next != null };
    return { ...answer, content: rows.length > 0 && table(heading, ['Who', 'First', 'Last', 'Fixes'], rows) };
}
