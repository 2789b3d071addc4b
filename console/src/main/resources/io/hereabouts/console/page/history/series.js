// Chooses the fields that a chart offers, asks `api/history/series`, and prepares the answers for drawing.

import { queryString, read } from '../common/api.js';
import { inLocalZone, rangeQuery } from './range.js';
import { mapValuesOf, rankOf, unquoted } from '../common/fields.js';
import { fieldsOf } from '../common/readings.js';
import { required } from '../common/values.js';

/** @import { Payload, Series } from '#api' */
/** @import { Range } from './range.js' */

/** @typedef {{entity: string, descriptor?: undefined} | {entity?: undefined, descriptor: object}} Source */
/** @typedef {Series['series'][number]} Step */
/** @typedef {{field: string, topic?: string}} Measure the parameters that select a number in the payloads */

const MAX_MEASURES = 200;

/** A line is interrupted where two values are this many times further apart than most others. */
const GAP_FACTOR = 5;

const HOUR_SECONDS = 3600;

/**
 * Formats a tick of the axis of values, such as `12.5K`. Ticks are round numbers, so they stay short unless they differ
 * only in a late digit.
 */
export const valueLabel = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 15 }).format;

/**
 * Returns the numbers in some payloads by their labels, with the most interesting first.
 *
 * @param {Omit<Payload, 'time'>[]} payloads
 * @param {boolean} byTopic whether a field that is on several topic names is offered for each of them as well
 * @returns {Map<string, Measure>}
 */
export function measuresOf(payloads, byTopic) {
    /** @type {Map<string, Set<string>>} */
    const topics = new Map();
    /** @type {Map<string, number>} */
    const ranks = new Map();
    for (const each of payloads)
        for (const [path, sent] of mapValuesOf(fieldsOf(each))) {
            const value = unquoted(sent);
            if (typeof value !== 'number') continue;
            const field = typeof each.payload === 'object' ? path : '.';
            ranks.set(field, rankOf([path, value]));
            topics.set(field, (topics.get(field) ?? new Set()).add(each.topic));
        }
    /** @param {string} field */
    const rank = (field) => (/speed/i.test(field) ? -1 : (ranks.get(field) ?? 0));
    /** @type {Map<string, Measure>} */
    const measures = new Map();
    for (const [field, names] of [...topics].sort(([a], [b]) => rank(a) - rank(b))) {
        const name = field === '.' ? 'payload' : field;
        const isAmbiguous = byTopic && names.size > 1;
        // Bare numbers on different topic names are different quantities, so their mean has no meaning.
        if (field !== '.' || !isAmbiguous) measures.set(name, { field });
        if (isAmbiguous) for (const topic of [...names].sort()) measures.set(`${name} on ${topic}`, { field, topic });
    }
    return new Map([...measures].slice(0, MAX_MEASURES));
}

/**
 * Returns the path, the query and the body of a request for a series.
 *
 * @param {Source} source
 * @param {Range} range
 * @param {object} parameters
 */
export const seriesRequest = ({ descriptor, ...entity }, range, parameters) => ({
    path: 'history/series',
    query: { ...entity, ...rangeQuery(range), ...parameters },
    body: descriptor,
});

/**
 * Requests a series whose steps follow the browser's clock.
 *
 * @param {Source} source
 * @param {Range} range
 * @param {object} parameters
 * @param {AbortSignal} [signal]
 */
export function askForSeries(source, range, parameters, signal) {
    const { path, query, body } = seriesRequest(source, range, parameters);
    return inLocalZone((timeZone) =>
        read(body ? 'POST' : 'GET', `${path}?${queryString({ ...query, timeZone })}`, body, signal),
    );
}

/**
 * Returns the part of a range that has values, if that part is short enough to be worth a request with finer steps.
 *
 * @param {Range} range
 * @param {Pick<Series, 'series' | 'step'>} answer
 */
export function narrowed(range, { series, step }) {
    if (!series.length || step === 1) return null;
    const from = Math.max(range.from, Date.parse(series[0].time));
    // Steps follow the local clock, so a long step has an extra hour when summer time ends.
    const longest = step < HOUR_SECONDS ? step : step + HOUR_SECONDS;
    const to = Math.min(range.to, Date.parse(required(series.at(-1)).time) + 1000 * longest);
    return 2 * (to - from) < range.to - range.from ? { from, to } : null;
}

/**
 * Returns the times, maxima, minima and means of samples as columns for uPlot. A null interrupts the line at a gap.
 *
 * @param {Series['series']} series
 * @returns {[number[], ...(number | null)[][]]}
 */
export function columnsOf(series) {
    const times = series.map(({ time }) => Date.parse(time));
    const pauses = times.slice(1).map((time, index) => time - times[index]);
    const usual = [...pauses].sort((a, b) => a - b)[Math.floor(pauses.length / 2)];
    const rows = series.flatMap((values, index) => [
        { ...values, time: times[index] },
        ...(pauses[index] > GAP_FACTOR * usual
            ? [{ time: times[index] + usual, max: null, min: null, mean: null }]
            : []),
    ]);
    return transposed(rows);
}

/**
 * Returns the columns of a level or a counter, in which each step is a horizontal line from its start to its end. The
 * band of a counter reaches down to 0, so that its steps look like bars.
 *
 * @param {Pick<Series, 'series' | 'step'>} answer
 * @param {Range} range the times beyond which nothing is drawn
 */
export function stairsOf({ series, step }, range) {
    const times = series.map(({ time }) => Date.parse(time));
    const rows = series.flatMap(({ increase, max = increase, min = 0, mean = increase }, index) => {
        // A step can be somewhat longer or shorter than usual when the clock is changed.
        const isJoined = times[index + 1] - times[index] <= 1500 * step;
        const end = isJoined ? times[index + 1] : Math.min(range.to, times[index] + 1000 * step);
        const line = [Math.max(range.from, times[index]), end - 1].map((time) => ({ time, max, min, mean }));
        return isJoined ? line : [...line, { time: end }];
    });
    return transposed(rows);
}

/**
 * @param {{time: number, max?: number | null, min?: number | null, mean?: number | null}[]} rows
 * @returns {[number[], ...(number | null)[][]]}
 */
const transposed = (rows) => [
    rows.map(({ time }) => time),
    rows.map(({ max }) => max ?? null),
    rows.map(({ min }) => min ?? null),
    rows.map(({ mean }) => mean ?? null),
];

/**
 * Returns the weighted mean, the minimum, the maximum and the sum of all values in some steps. The sum of a counter is
 * its increase.
 *
 * @param {Step[]} series at least one step
 */
export function totalOf(series) {
    /** @param {(step: Step) => number} term */
    const sumOf = (term) => series.reduce((total, step) => total + term(step), 0);
    /** @param {Step} step */
    const weightOf = ({ weight, seconds }) => weight ?? seconds ?? 1;
    return {
        mean: sumOf((step) => (step.mean ?? 0) * weightOf(step)) / sumOf(weightOf),
        min: Math.min(...series.map(({ min = 0 }) => min)),
        max: Math.max(...series.map(({ max = 0 }) => max)),
        sum: sumOf(({ sum, increase }) => sum ?? increase ?? 0),
    };
}
