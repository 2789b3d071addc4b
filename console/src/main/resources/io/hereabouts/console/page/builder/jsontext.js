// Formats, splits and parses the text of the Subscribe view's JSON editor.

/** @import { Draft } from './draft.js' */

/** @typedef {{text: string, index: number, className: string, path: string}} Token */

const TOKEN = /"(?:[^"\\\n]|\\.)*"(?:\s*:)?|[\w.+-]+|\s+|[^]/g;
const COLUMNS = 40;

/**
 * Formats a value as indented JSON. A short array or object stays on one line.
 *
 * @param {unknown} value
 * @param {string} [indent]
 * @returns {string}
 */
export function formatJson(value, indent = '') {
    if (typeof value !== 'object' || value === null) return JSON.stringify(value);
    const [open, close] = Array.isArray(value) ? '[]' : '{}';
    const items = Object.entries(value).map(
        ([key, item]) => (open === '[' ? '' : `${JSON.stringify(key)}: `) + formatJson(item, `${indent} `),
    );
    const line = open + items.join(', ') + close;
    return indent.length + line.length <= COLUMNS - 12
        ? line
        : `${open}\n${indent} ${items.join(`,\n${indent} `)}\n${indent}${close}`;
}

/**
 * Splits JSON text into tokens, each with its JSON path.
 *
 * @param {string} json
 * @returns {Token[]}
 */
export function tokensOf(json) {
    /** @type {(string | number)[]} */
    const steps = [];
    return [...json.matchAll(TOKEN)].map(({ 0: text, index }) => {
        const last = steps.at(-1);
        const isKey = text.length > 1 && text.endsWith(':');
        if (text === '{' || text === '[') steps.push(text === '[' ? 0 : '');
        else if (text === '}' || text === ']') steps.pop();
        else if (isKey) steps.splice(-1, 1, `.${text.slice(1, text.lastIndexOf('"'))}`);
        else if (text === ',') steps.splice(-1, 1, typeof last === 'number' ? last + 1 : '');
        const path = `$${steps.map((step) => (typeof step === 'number' ? `[${step}]` : step)).join('')}`;
        const className = isKey ? '' : text[0] === '"' ? 'string' : /\w/.test(text) ? 'literal' : '';
        return { text, index, className, path: path.replace('$.neighborhood.', '$.') };
    });
}

/**
 * Returns the longest of the JSON `paths` that equals `path` or is one of its parents.
 *
 * @param {string} path
 * @param {string[]} paths
 */
export const nearest = (path, paths) =>
    paths
        .filter((each) => path.startsWith(each) && /^($|[.[])/.test(path.slice(each.length)))
        .sort((a, b) => b.length - a.length)[0];

/**
 * Parses the editor's text into a subscription. A bare descriptor is accepted as the subscription's neighborhood.
 *
 * @param {string} text
 * @returns {Draft}
 */
export function parseSubscription(text) {
    const value = JSON.parse(text.trim() ? text : '{}');
    if (value?.constructor !== Object)
        throw new Error('Expected an object, such as {"geofence": "CIRCLE (13.4 52.5, 300)"}');
    return value.stages ? { neighborhood: value } : value;
}

/**
 * Returns whether an input event is a paste or a drop. Some on-screen keyboards report a paste as typing, but with the
 * whole text in one event.
 *
 * @param {Partial<Pick<InputEvent, 'inputType' | 'data'>>} event
 */
export const isPaste = ({ inputType = '', data }) =>
    inputType.startsWith('insertFrom') || (inputType === 'insertText' && (data ?? '').length > 1);
