// Formats times and ages. Ages use the server's clock, because the clock of the user's device may be wrong.

/** @typedef {string | number} Time a timestamp in ISO 8601, or milliseconds since 1970 */

export const CLOCK = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' });
const DATE = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'medium' });
export const DAY = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium' });
const MINUTE = new Intl.DateTimeFormat('en-GB', { timeStyle: 'short' });
const DAY_OF_YEAR = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' });
const UNITS = Object.entries({ y: 31_557_600, d: 86_400, h: 3_600, min: 60, s: 1 });

let skew = 0;

/**
 * Sets the offset to the server's clock from the Date header of a response. Differences of up to 3 s are ignored,
 * because that header has only whole seconds.
 *
 * @param {string | null} date
 */
export function synchronize(date) {
    const difference = Date.parse(date ?? '') - Date.now();
    skew = Math.abs(difference) > 3_000 ? difference : 0;
}

export const now = () => Date.now() + skew;

/**
 * Formats a time as the time of day, including the date unless it is today.
 *
 * @param {Time} time
 */
export function clock(time) {
    const date = new Date(time);
    // Intl throws for an invalid date, which would prevent a whole list from being rendered.
    if (Number.isNaN(date.getTime())) return 'an unknown time';
    return (date.toDateString() === new Date(now()).toDateString() ? CLOCK : DATE).format(date);
}

/**
 * Formats the time elapsed since `time` in its largest unit, such as `12 s`, `5 min` or `3 d`. Without a valid time,
 * the result is `never`.
 *
 * @param {Time} time
 */
export function age(time) {
    const seconds = Math.max(0, (now() - new Date(time).getTime()) / 1000);
    if (Number.isNaN(seconds)) return 'never';
    const [unit, length] = UNITS.find(([, length]) => seconds >= length) ?? ['s', 1];
    return `${Math.floor(seconds / length)}\u00a0${unit}`;
}

/**
 * Formats a time together with its age, such as `12:00:03, 5 min ago`.
 *
 * @param {Time} time
 */
export const moment = (time) => `${clock(time)}, ${age(time)} ago`;

/**
 * Formats a time for a reader who knows the time range: `08:30:15` if the range is within the same day as the time, and
 * otherwise `21 Mar 08:30`.
 *
 * @param {Time} time
 * @param {{from: number, to: number}} range
 */
export function shortClock(time, { from, to }) {
    const date = new Date(time);
    const isSameDay = [from, to - 1].every((end) => new Date(end).toDateString() === date.toDateString());
    return isSameDay ? CLOCK.format(date) : `${DAY_OF_YEAR.format(date)} ${MINUTE.format(date)}`;
}

/**
 * Formats one of the ticks of a time axis. Midnight is shown as its date.
 *
 * @param {number} time
 * @param {number[]} ticks
 */
export function tickLabel(time, ticks) {
    if (ticks.some((tick) => tick % 60_000)) return CLOCK.format(time);
    return (MINUTE.format(time) === '00:00' ? DAY_OF_YEAR : MINUTE).format(time);
}

/**
 * Formats a duration in its two largest units, such as `45 s`, `12 min 5 s` or `2 h`.
 *
 * @param {number} seconds
 */
export function duration(seconds) {
    const whole = Math.round(seconds);
    const parts = UNITS.filter(([, length]) => whole >= length)
        .slice(0, 2)
        .map(([unit, length], index, [[, largest]]) => [Math.floor((index ? whole % largest : whole) / length), unit]);
    return (
        parts
            .filter(([amount]) => amount)
            .flat()
            .join(' ') || '0 s'
    );
}
