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

const NUMBER = new Intl.NumberFormat('en', { maximumFractionDigits: 2 });

/** @param {number | null | undefined} value */
export function number(value) {
    if (value == null) return '–';
    return Math.abs(value) < 1e21 ? NUMBER.format(value) : value.toPrecision(3);
}

/**
 * @param {number | undefined} value
 * @param {string} one
 * @param {string} [many]
 */
export const count = (value, one, many = `${one}s`) => `${number(value)} ${value === 1 ? one : many}`;
