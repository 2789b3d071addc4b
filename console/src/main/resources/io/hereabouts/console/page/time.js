// Formats times and ages. Ages use the server's clock, because the clock of the user's device may be wrong.

/** @typedef {string | number} Time a timestamp in ISO 8601, or milliseconds since 1970 */

export const CLOCK = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' });
const DATE = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'medium' });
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
