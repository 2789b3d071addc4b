// Functions that parse, check and format plain values.

const FOREIGN = {};

/**
 * Returns whether the value is an object literal of this page, and not an object from `parseForeign`.
 *
 * @param {unknown} value
 * @returns {value is Record<string, unknown>}
 */
export const isPlainObject = (value) => value != null && Object.getPrototypeOf(value) === Object.prototype;

/**
 * Parses untrusted JSON. Its objects get a special prototype, so that `h` never uses them as element properties. An
 * integer beyond 2^53 is not rounded, except in older browsers, which do not provide its digits.
 *
 * @param {string} text
 * @param {(digits: string) => unknown} [large] converts such an integer; by default, it becomes a string
 * @returns {unknown}
 */
export function parseForeign(text, large = String) {
    /** @type {(key: string, value: unknown, context?: {source?: string}) => unknown} */
    const revive = (_, value, { source = '' } = {}) => {
        if (isPlainObject(value)) return Object.setPrototypeOf(value, FOREIGN);
        const isRounded = Number.isInteger(value) && !Number.isSafeInteger(value) && /^-?\d+$/.test(source);
        return isRounded ? large(source) : value;
    };
    return JSON.parse(text, revive);
}

/**
 * Returns a value that cannot be absent unless the page has a bug. Throws a TypeError if it is null or undefined.
 *
 * @template T
 * @param {T | null | undefined} value
 * @returns {T}
 */
export function required(value) {
    if (value == null) throw new TypeError('A required value is missing.');
    return value;
}

/** @param {unknown} error */
export const messageOf = (error) => (error instanceof Error ? error.message : String(error));

/** The formats by their number of decimals. Each shows three significant digits even if that takes more decimals. */
const NUMBERS = Array.from(
    { length: 9 },
    (_, decimals) =>
        new Intl.NumberFormat('en', {
            maximumFractionDigits: decimals,
            maximumSignificantDigits: 3,
            roundingPriority: 'morePrecision',
        }),
);

/**
 * Formats a number with enough decimals to tell it from the other values of a range, as in `1.0003`.
 *
 * @param {number | null | undefined} value
 * @param {{min: number, max: number} | null} range
 */
export function numberIn(value, range) {
    if (value == null) return '–';
    if (value !== 0 && !(Math.abs(value) >= 1e-6 && Math.abs(value) < 1e21)) return value.toPrecision(3);
    const needed = range && range.max > range.min ? 1 - Math.floor(Math.log10(range.max - range.min)) : 0;
    return NUMBERS[Math.min(Math.max(2, needed), NUMBERS.length - 1)].format(value);
}

/**
 * Formats a number with two decimals, or with more if it is small, as in `0.0031`.
 *
 * @param {number | null | undefined} value
 */
export const number = (value) => numberIn(value, null);

/**
 * Returns a JSON value as text. A fraction loses a rounding error, such as the last digit of `30.270000000000003`, but
 * keeps all other digits.
 *
 * @param {unknown} value
 */
export function textOf(value) {
    /** @param {unknown} part */
    function rounded(part) {
        if (typeof part !== 'number' || Number.isInteger(part)) return part;
        const short = +part.toPrecision(15);
        return short === +part.toPrecision(12) ? short : part;
    }
    return typeof value === 'object' ? JSON.stringify(value, (_, part) => rounded(part)) : String(rounded(value));
}

/**
 * @param {number | undefined} value
 * @param {string} one
 * @param {string} [many]
 */
export const count = (value, one, many = `${one}s`) => `${number(value)} ${value === 1 ? one : many}`;
