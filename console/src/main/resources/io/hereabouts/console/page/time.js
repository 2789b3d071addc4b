// Times and ages. Ages count by the console's clock, because the clock of the user's device may be wrong.

export const CLOCK = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' });
const DATE = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'medium' });
const UNITS = Object.entries({ y: 31_557_600, d: 86_400, h: 3_600, min: 60, s: 1 });

let skew = 0;

/** Takes the Date header of a response. That header has whole seconds, so a small difference is ignored. */
export function synchronize(date) {
    const difference = Date.parse(date) - Date.now();
    skew = Math.abs(difference) > 3_000 ? difference : 0;
}

export const now = () => Date.now() + skew;

/** The time of day, with the date unless that is today. */
export function clock(time) {
    const date = new Date(time);
    // Intl would throw, and one bad time would then hide a whole list.
    if (Number.isNaN(date.getTime())) return 'an unknown time';
    return (date.toDateString() === new Date(now()).toDateString() ? CLOCK : DATE).format(date);
}

/** The time that has passed, in its largest unit: `12 s`, `5 min` or `3 d`. */
export function age(time) {
    const seconds = Math.max(0, (now() - new Date(time)) / 1000);
    const [unit, length] = UNITS.find(([, length]) => seconds >= length) ?? UNITS.at(-1);
    return `${Math.floor(seconds / length)}\u00a0${unit}`;
}

/** Both: `12:00:03, 5 min ago`. */
export const moment = (time) => `${clock(time)}, ${age(time)} ago`;
