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
 * integer beyond 2^53 becomes a string, so that it is not rounded.
 *
 * @param {string} text
 * @returns {unknown}
 */
export const parseForeign = (text) => JSON.parse(text, revive);

/**
 * @param {string} _
 * @param {unknown} value
 * @param {{source?: string}} [context] the value's text in the JSON, which older browsers do not provide
 */
function revive(_, value, { source = '' } = {}) {
    if (isPlainObject(value)) return Object.setPrototypeOf(value, FOREIGN);
    const isRounded = Number.isInteger(value) && !Number.isSafeInteger(value) && /^-?\d+$/.test(source);
    return isRounded ? source : value;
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
export const number = (value) => (value == null ? '–' : NUMBER.format(value));

/**
 * @param {number | undefined} value
 * @param {string} one
 * @param {string} [many]
 */
export const count = (value, one, many = `${one}s`) => `${number(value)} ${value === 1 ? one : many}`;
