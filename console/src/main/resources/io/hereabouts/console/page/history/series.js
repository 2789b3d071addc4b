// Chooses the fields that a chart offers, and prepares the answers of `api/history/series` for drawing.

import { fieldsOf } from '../common/readings.js';
import { required } from '../common/values.js';

/** @import { Payload, Series } from '#api' */
/** @import { Range } from './range.js' */

/** @typedef {{field: string, topic?: string}} Measure the parameters that select a number in the payloads */

const MAX_MEASURES = 200;

/** A line is interrupted where two values are this many times further apart than most others. */
const GAP_FACTOR = 5;

/** Ids, coordinates and timestamps are numbers too, but rarely the ones that a user wants to see first. */
const UNINTERESTING = /(^|[._])(id|ID|lat|latitude|lon|lng|long|longitude|time|timestamp|ts|tst)$|[a-z]I[dD]$/;

/**
 * Returns whether a value is a number, or a string with a number, as many devices send it.
 *
 * @param {unknown} value
 */
const isNumeric = (value) => Number.isFinite(value) || (typeof value === 'string' && /^-?\d+(\.\d+)?$/.test(value));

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
    for (const each of payloads)
        for (const [path, value] of fieldsOf(each)) {
            const field = typeof each.payload === 'object' ? path : '.';
            if (isNumeric(value)) topics.set(field, (topics.get(field) ?? new Set()).add(each.topic));
        }
    /** @param {string} field */
    const rank = (field) => (/speed/i.test(field) ? 0 : UNINTERESTING.test(field) ? 2 : 1);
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
 * Returns the part of a range that has values, if that part is short enough to be worth a request with finer steps.
 *
 * @param {Range} range
 * @param {Pick<Series, 'series' | 'step'>} answer
 */
export function narrowed(range, { series, step }) {
    if (!series.length || step === 1) return null;
    const from = Math.max(range.from, Date.parse(series[0].time));
    const to = Math.min(range.to, Date.parse(required(series.at(-1)).time) + 1000 * step);
    return 2 * (to - from) < range.to - range.from ? { from, to } : null;
}

/**
 * Returns the times, maxima, minima and means as columns for uPlot. A null interrupts the line at a gap.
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
    return [
        rows.map(({ time }) => time),
        rows.map(({ max }) => max),
        rows.map(({ min }) => min),
        rows.map(({ mean }) => mean),
    ];
}

/**
 * Returns the mean, the minimum and the maximum of all values in some steps.
 *
 * @param {Series['series']} series at least one step
 */
export const totalOf = (series) => ({
    mean:
        series.reduce((sum, { mean, count }) => sum + mean * count, 0) /
        series.reduce((sum, { count }) => sum + count, 0),
    min: Math.min(...series.map(({ min }) => min)),
    max: Math.max(...series.map(({ max }) => max)),
});
