// Fetches the recorded fixes of a vehicle, and finds its place at a time.

import { ApiError, get } from '../common/api.js';
import { rangeQuery } from './range.js';
import { number } from '../common/values.js';

/** @import { Payload } from '#api' */
/** @import { Range } from './range.js' */

/** @typedef {{time: number, position: number[], message: Payload}} Fix */

/** The server simplifies a track after this many fixes, so that a month of driving does not have to be transferred. */
const EXACT_FIXES = 3000;
const SIMPLIFIED_PAGE = { limit: 10_000, simplify: 10 };
const MAX_PAGES = 10;

/** If two fixes are further apart than this, the way between them counts as unknown. */
const MAX_GAP_MILLIS = 900_000;

/**
 * @param {string} id
 * @returns {`history/track/${string}`}
 */
export const trackPath = (id) => `history/track/${encodeURIComponent(id)}`;

/**
 * Fetches a track. `isCut` says that the range has more fixes than the page reads.
 *
 * @param {string} id
 * @param {Range} range
 * @param {AbortSignal} signal
 */
export async function fetchTrack(id, range, signal) {
    const pages = [await get(trackPath(id), { ...rangeQuery(range), limit: EXACT_FIXES }, signal)];
    for (let after; (after = pages.at(-1)?.next) && pages.length < MAX_PAGES;)
        pages.push(await get(trackPath(id), { ...rangeQuery(range), ...SIMPLIFIED_PAGE, after }, signal));
    /** @type {Fix[]} */
    const fixes = pages
        .flatMap(({ features }) => features)
        .map(({ geometry, properties }) => ({
            time: Date.parse(properties.time),
            position: geometry.coordinates,
            message: properties,
        }));
    return { fixes, isCut: Boolean(pages.at(-1)?.next), recording: pages[0].recording };
}

/**
 * Fetches the distance that a vehicle has traveled, as a text. The text is empty if the range exceeds the limits of a
 * query, because the beginning of the track can still be shown.
 *
 * @param {string} entity
 * @param {Range} range
 * @param {AbortSignal} signal
 */
export async function fetchLength(entity, range, signal) {
    try {
        const { series } = await get('history/series', { entity, kind: 'distance', ...rangeQuery(range) }, signal);
        const metres = series.reduce((sum, { distance = 0 }) => sum + distance, 0);
        return `${number(Math.round(metres / 100) / 10)} km`;
    } catch (error) {
        if (error instanceof ApiError && error.status === 422) return '';
        throw error;
    }
}

/**
 * Returns the index of the last fix at or before a time, or 0 for a time before the first fix.
 *
 * @param {Fix[]} fixes
 * @param {number} time
 */
export const indexAt = (fixes, time) =>
    Math.max(
        0,
        fixes.findLastIndex((fix) => fix.time <= time),
    );

/**
 * Splits a track into the lines along which the vehicle has reported, and the gaps between these lines.
 *
 * @param {Fix[]} fixes
 */
export function linesOf(fixes) {
    /** @type {Record<'lines' | 'gaps', number[][][]>} */
    const { lines, gaps } = { lines: [], gaps: [] };
    fixes.forEach(({ time, position }, index) => {
        const before = fixes[index - 1];
        if (before && time - before.time <= MAX_GAP_MILLIS) return lines.at(-1)?.push(position);
        lines.push([position]);
        if (before) gaps.push([before.position, position]);
    });
    return { lines, gaps };
}
