// Formats times and ages. Ages use the server's clock, because the clock of the user's device may be wrong.

/** @typedef {string | number} Time a timestamp in ISO 8601, or milliseconds since 1970 */

export const CLOCK = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' });
const DATE = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'medium' });
export const DAY = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium' });
const MINUTE = new Intl.DateTimeFormat('en-GB', { timeStyle: 'short' });
const DAY_OF_YEAR = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' });
const ZONED = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'long' });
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
 * The past time whose state the page shows, or null while it shows the present. Ages count from it.
 *
 * @type {number | null}
 */
export let shownTime = null;

/** @param {number | null} time */
export function setShownTime(time) {
    shownTime = time;
}

export const shownNow = () => shownTime ?? now();

/**
 * Returns the query parameter `at` for a past time, and no parameter for the present.
 *
 * @param {number | null} time
 */
export const atParameter = (time) => (time == null ? {} : { at: new Date(time).toISOString() });

/**
 * Formats a time with its date and the local time zone, such as `21 Mar 2017, 08:00:00 GMT-5`.
 *
 * @param {number} time
 */
export const zonedClock = (time) => ZONED.format(time);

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

const TIME_NAME = /\b(time(stamp)?|date(time)?|ts|tst|epoch|reported|updated?|modified|created|seen|since|until|at)$/;
const DURATION_NAME = /\b(up|run|running|idle|elapsed|total|operating) time$/;
const ISO_TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:?\d\d)$/;

/**
 * Returns the time in a field of a payload in milliseconds since 1970, or undefined if the field is no time. A text is
 * a time if it is in ISO 8601 with a time zone. A number needs a name such as `last_reported` or `createdAt`, and must
 * be the seconds or milliseconds of a time between the years 2001 and 2100, so that a meter reading stays a number.
 *
 * @param {string} path such as `position.timestamp`
 * @param {unknown} value
 */
export function timeOfField(path, value) {
    if (typeof value === 'string') return ISO_TIME.test(value) ? [Date.parse(value)].find(Number.isFinite) : undefined;
    if (typeof value !== 'number') return undefined;
    const time = [value * 1000, value].find((millis) => millis >= 1e12 && millis < Date.UTC(2100));
    if (time === undefined) return undefined;
    const words = path
        .replace(/(?<=[a-z])(?=[A-Z])|[^a-zA-Z]+/g, ' ')
        .toLowerCase()
        .replace(/ (ms|millis|s|seconds|utc|unix)$/, '');
    return TIME_NAME.test(words) && !DURATION_NAME.test(words) ? time : undefined;
}

/**
 * Formats a field of a payload like `clock` if it is a time, and returns undefined otherwise.
 *
 * @param {string} path
 * @param {unknown} value
 */
export function clockOfField(path, value) {
    const time = timeOfField(path, value);
    return time === undefined ? undefined : clock(time);
}

/**
 * Formats the time elapsed since `time` in its largest unit, such as `12 s`, `5 min` or `3 d`. Without a valid time,
 * the result is `never`.
 *
 * @param {Time} time
 */
export function age(time) {
    const seconds = Math.max(0, (shownNow() - new Date(time).getTime()) / 1000);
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
 * Formats one of the ticks of a time axis. Midnight is shown as its date, and New Year as its year. A tick between two
 * seconds gets no label, because it would repeat that of its neighbor.
 *
 * @param {number} time
 * @param {number[]} ticks
 */
export function tickLabel(time, ticks) {
    if (time % 1000) return null;
    if (ticks.some((tick) => tick % 60_000)) return CLOCK.format(time);
    if (MINUTE.format(time) !== '00:00') return MINUTE.format(time);
    const date = new Date(time);
    return date.getMonth() === 0 && date.getDate() === 1 ? String(date.getFullYear()) : DAY_OF_YEAR.format(time);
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
