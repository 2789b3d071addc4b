// The time range of the history, and the controls that choose it. Days, weeks and months are those of the browser's
// time zone, so a day can have 23 or 25 hours.

import { ApiError } from '../common/api.js';
import { h } from '../common/dom.js';

/** @typedef {{from: number, to: number}} Range in milliseconds since 1970; `to` is exclusive */

const HOUR_MILLIS = 3_600_000;
const UNITS = ['Hour', 'Day', 'Week', 'Month'];
const CUSTOM = 'Custom';

/** Earlier times are ignored, because a date field reports the years 2, 20 and 201 while the user types 2017. */
const EARLIEST = Date.UTC(1900);

/**
 * Returns the hour, day, week or month that contains a time. A week begins on Monday.
 *
 * @param {number} time
 * @param {string} unit one of `UNITS`
 * @returns {Range}
 */
export function rangeAround(time, unit = 'Day') {
    const date = new Date(time);
    const [year, month] = [date.getFullYear(), date.getMonth()];
    if (unit === 'Month') return { from: +new Date(year, month), to: +new Date(year, month + 1) };
    if (unit === 'Hour') {
        const from = time - (date.getMinutes() * 60 + date.getSeconds()) * 1000 - date.getMilliseconds();
        return { from, to: from + HOUR_MILLIS };
    }
    const [first, days] = unit === 'Week' ? [date.getDate() - ((date.getDay() + 6) % 7), 7] : [date.getDate(), 1];
    return { from: +new Date(year, month, first), to: +new Date(year, month, first + days) };
}

/** @param {Range} range */
const unitOf = (range) => UNITS.find((unit) => formatRange(rangeAround(range.from, unit)) === formatRange(range));

/**
 * Returns the previous or the next range of the same kind.
 *
 * @param {Range} range
 * @param {-1 | 1} direction
 */
export function shifted({ from, to }, direction) {
    const unit = unitOf({ from, to });
    if (unit) return rangeAround(direction < 0 ? from - 1 : to, unit);
    return { from: from + direction * (to - from), to: to + direction * (to - from) };
}

/**
 * Returns the parameters `from` and `to` of the HTTP API.
 *
 * @param {Range} range
 */
export const rangeQuery = ({ from, to }) => ({ from: new Date(from).toISOString(), to: new Date(to).toISOString() });

/**
 * Sends a request with the browser's time zone, or with UTC if the server does not know that zone.
 *
 * @param {(timeZone: string) => Promise<Response>} ask
 */
export const inLocalZone = (ask) =>
    ask(Intl.DateTimeFormat().resolvedOptions().timeZone).catch((error) => {
        if (error instanceof ApiError && error.field === 'timeZone') return ask('UTC');
        throw error;
    });

/**
 * Formats a range as an ISO 8601 interval.
 *
 * @param {Range} range
 */
export const formatRange = (range) => Object.values(rangeQuery(range)).join('/').replaceAll(':00.000Z', 'Z');

/**
 * Parses an ISO 8601 interval. Returns null if the text is empty or invalid.
 *
 * @param {string} text
 */
export function parseRange(text) {
    const [from, to] = text.split('/').map(Date.parse);
    return from >= EARLIEST && from < to ? { from, to } : null;
}

/**
 * Formats a time for an input field, such as `2017-03-21T08:30`.
 *
 * @param {number} time
 */
export const localTime = (time) =>
    new Date(time - new Date(time).getTimezoneOffset() * 60_000).toISOString().slice(0, 16);

/**
 * Creates the controls that choose a range.
 *
 * @param {() => number} focus returns the time that a shorter range should contain
 * @param {(range: Range) => unknown} onChoice must lead to a call of `show`
 */
export function rangePicker(focus, onChoice) {
    let range = rangeAround(0);
    /** @param {Range | null} next */
    const choose = (next) => next && onChoice(next);
    const day = h('input', { type: 'date', ariaLabel: 'Day' });
    const [from, to] = ['From', 'To'].map((ariaLabel) => h('input', { type: 'datetime-local', ariaLabel }));
    const exact = h('div.row.exact', { hidden: true }, from, to);
    const unit = h(
        'select',
        { ariaLabel: 'Length of the time range' },
        [...UNITS, CUSTOM].map((name) => h('option', name)),
    );
    const previous = h('button', { onclick: () => choose(shifted(range, -1)) }, '‹');
    const next = h('button', { onclick: () => choose(shifted(range, 1)) }, '›');

    day.onchange = () => {
        const start = Date.parse(day.value + localTime(range.from).slice(10));
        if (!day.value || !(start >= EARLIEST)) return;
        choose(unitOf(range) ? rangeAround(start, unitOf(range)) : { from: start, to: start + range.to - range.from });
    };
    from.onchange = to.onchange = () => {
        const typed = parseRange(`${from.value}/${to.value}`);
        to.ariaInvalid = String(!typed);
        choose(typed);
    };
    unit.onchange = () => {
        if (unit.value === CUSTOM) exact.hidden = false;
        else show(rangeAround(Math.min(Math.max(range.from, focus()), range.to - 1), unit.value));
        choose(range);
    };

    /** @param {Range} shown */
    function show(shown) {
        range = shown;
        const isCustom = unit.value === CUSTOM && element.contains(document.activeElement);
        unit.value = (!isCustom && unitOf(range)) || CUSTOM;
        exact.hidden = !['Hour', CUSTOM].includes(unit.value);
        to.ariaInvalid = 'false';
        const name = unitOf(range)?.toLowerCase() ?? 'range';
        previous.title = previous.ariaLabel = `Previous ${name}`;
        next.title = next.ariaLabel = `Next ${name}`;
        const values = [localTime(range.from).slice(0, 10), localTime(range.from), localTime(range.to)];
        [day, from, to].forEach((input, index) => input === document.activeElement || (input.value = values[index]));
    }

    const element = h(
        'div.stack.range',
        { role: 'group', ariaLabel: 'Time range' },
        h('div.row', previous, day, next, unit),
        exact,
    );
    return { element, show };
}
