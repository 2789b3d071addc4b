// Decides which fields of a payload matter to a reader, and which of them can color the map.

import { timeOfField } from './time.js';

/** @import { Field } from './readings.js' */

/** @typedef {number | string | boolean} MapValue a value that can color the map */

/** A text field can color the map if it has at most this many values. The server sends one more as a sample. */
export const MAX_TEXTS = 8;

/** A longer text is a sentence, and not a state such as `loaded`. The server has the same limit. */
const MAX_TEXT_LENGTH = 40;

/**
 * The number of fields from which no further text is offered for coloring. One entity can fill only a part of that
 * list. Numbers have twice these limits, so that texts cannot displace them.
 */
const MAX_FIELDS = 500;
const MAX_FIELDS_PER_ENTITY = 100;

const ID = /(^|[._-])(id|uuid|guid|imei|vin)$/i;
const CAMEL_CASE_ID = /[a-z](Id|ID)$/;
const TIME = /(^|[._-])(timestamp|ts|tst|tsi)$/i;
const COORDINATE = /(^|[._-])(lat|latitude|lon|lng|long|longitude|coordinates)$/i;
const CAMEL_CASE_COORDINATE = /[a-z](Lat|Latitude|Lon|Lng|Longitude)$/;

/**
 * Returns 0 for a value that an entity reports, 1 for an id, 2 for a time, and 3 for a coordinate.
 *
 * @param {Field} field
 */
export function rankOf([path, value]) {
    if (COORDINATE.test(path) || CAMEL_CASE_COORDINATE.test(path)) return 3;
    if (TIME.test(path) || timeOfField(path, value) !== undefined) return 2;
    return ID.test(path) || CAMEL_CASE_ID.test(path) ? 1 : 0;
}

/** Excludes the texts in brackets that `fieldsOf` makes of arrays, empty objects and omitted payloads. */
const isShortText = (/** @type {string} */ text) => text.length <= MAX_TEXT_LENGTH && /^[^[{(]/.test(text);

const DECIMAL = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i;

/**
 * Returns a quoted number as that number, a boolean as 0 or 1, and any other value unchanged.
 *
 * @param {MapValue} value
 */
export const unquoted = (value) =>
    typeof value === 'string' && !(DECIMAL.test(value.trim()) && Number.isFinite(Number(value)))
        ? value
        : Number(value);

/**
 * Returns whether the values of a field are a few names, such as the bus lines `7` and `M41`, or `true` and `false`.
 * The quoted numbers among them then stay texts, so that each name gets a color.
 *
 * @param {MapValue[]} values
 */
export const areNames = (values) =>
    values.every((value) => typeof value !== 'number') &&
    values.some((value) => typeof value === 'boolean' || typeof unquoted(value) === 'string') &&
    new Set(values).size <= MAX_TEXTS;

/**
 * Returns the numbers, the booleans and the short texts among the fields, by their paths.
 *
 * @param {Field[]} fields
 */
export function mapValuesOf(fields) {
    /** @type {Map<string, MapValue>} */
    const values = new Map();
    for (const [path, value] of fields) {
        if (typeof value === 'boolean' || (typeof value === 'number' && Number.isFinite(value)))
            values.set(path, value);
        else if (typeof value === 'string' && path !== 'Base64' && isShortText(value)) values.set(path, value);
    }
    return values;
}

/** The fields that have appeared on the map since the page opened. */
export class SeenFields {
    /** @type {Map<string, {isDetail: boolean, hasNumber: boolean, texts: Set<string>}>} */
    #fields = new Map();

    /**
     * The number of paths that each entity has added.
     *
     * @type {Map<string, number>}
     */
    #added = new Map();

    /**
     * @param {string} path
     * @param {MapValue} sent
     * @param {string} [entity] the id of the entity, unless the server has limited its fields already
     */
    add(path, sent, entity) {
        const value = unquoted(sent);
        let field = this.#fields.get(path);
        if (!field) {
            const added = entity == null ? 0 : (this.#added.get(entity) ?? 0);
            const factor = typeof value === 'number' ? 2 : 1;
            if (this.#fields.size >= factor * MAX_FIELDS || added >= factor * MAX_FIELDS_PER_ENTITY) return;
            if (entity != null) this.#added.set(entity, added + 1);
            field = { isDetail: rankOf([path, value]) > 0, hasNumber: false, texts: new Set() };
            this.#fields.set(path, field);
        }
        if (typeof value === 'number') field.hasNumber = true;
        else if (field.texts.size <= MAX_TEXTS) field.texts.add(value);
    }

    /** Returns the paths of the numbers and of the texts with few values, without ids, times and coordinates. */
    offered() {
        return [...this.#fields]
            .filter(([, { isDetail, hasNumber, texts }]) => !isDetail && (hasNumber || texts.size <= MAX_TEXTS))
            .map(([path]) => path);
    }
}
