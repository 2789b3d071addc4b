// The categories of the world model, and the user's choice of which categories the map hides.

import { state, update } from '../common/state.js';
import { number } from '../common/values.js';

/** @import { Answer } from '#api' */

const MAX_SUGGESTIONS = 100;

/**
 * The number of entities in each category. A parent category includes the entities of its subcategories.
 *
 * @type {Map<string, number>}
 */
export const categories = new Map();

/**
 * @param {string} name
 * @param {string} parent
 */
export const isWithin = (name, parent) => name === parent || name.startsWith(`${parent}/`);
/** @param {string} name */
const parentOf = (name) => name.slice(0, Math.max(0, name.lastIndexOf('/')));

/**
 * The sorted subcategories of each category. The top-level categories are stored under the empty string.
 *
 * @type {Map<string, string[]>}
 */
const children = new Map();
/** @param {string} parent */
export const childrenOf = (parent) => children.get(parent) ?? [];

/** Returns whether the categories have been read, which needs the permission `read-world`. */
export const areKnown = () => children.has('');

/** The hint for a typed category while the categories are not known. */
export const UNCHECKED = 'not checked against the world';

/**
 * Replaces the categories with the counts from `api/world`.
 *
 * @param {Answer<'get', 'world'>['categories']} counts
 */
export function setCategories(counts) {
    categories.clear();
    for (const category of counts) {
        for (let name = category.name; name; name = parentOf(name))
            categories.set(name, (categories.get(name) ?? 0) + category.count);
    }
    children.clear();
    children.set('', []);
    for (const name of [...categories.keys()].sort()) {
        if (!children.has(parentOf(name))) children.set(parentOf(name), []);
        childrenOf(parentOf(name)).push(name);
    }
}

/** Returns the categories that the user has hidden. Their subcategories are hidden too. */
export const hidden = () => state.hide.split('\n').filter(Boolean);

/** @param {string} name */
export const isHidden = (name) => hidden().some((each) => isWithin(name, each));

/**
 * Returns the categories that together cover all of `parent` except its subcategory `name`.
 *
 * @param {string} name
 * @param {string} parent
 * @returns {string[]}
 */
const without = (name, parent) =>
    isWithin(parent, name)
        ? []
        : isWithin(name, parent)
          ? childrenOf(parent).flatMap((child) => without(name, child))
          : [parent];

/**
 * @param {string} name
 * @param {boolean} visible
 */
export function show(name, visible) {
    update({ hide: [...hidden().flatMap((each) => without(name, each)), ...(visible ? [] : [name])].join('\n') });
}

/** @param {string} name */
export function showOnly(name) {
    const others = childrenOf('').flatMap((each) => without(name, each));
    update({ hide: others.join('\n') });
}

/**
 * Normalizes a text for searching: converts it to lower case, and removes diacritics.
 *
 * @param {string} text
 */
export const fold = (text) =>
    text
        .normalize('NFKD')
        .toLowerCase()
        .replace(/\p{Mn}/gu, '')
        .replaceAll('ß', 'ss');

/**
 * Returns suggestions for a `picker`: the categories that contain every word of the text. They are sorted by the
 * quality of the match, and then by their number of entities.
 *
 * @param {string} text
 */
export function suggestCategories(text) {
    if (!areKnown())
        return { options: text ? [{ value: text, hint: UNCHECKED }] : [], note: !text && 'Type a category.' };
    const typed = fold(text);
    /** @param {string} name */
    const rank = (name) =>
        [name === typed, name.split('/').includes(typed), `/${name}`.includes(`/${typed}`), true].indexOf(true);
    const matches = [...categories]
        .filter(([name]) => typed.split(/\s+/).every((word) => fold(name).includes(word)))
        .map(([value, entities]) => ({ value, entities, hint: number(entities), rank: rank(fold(value)) }))
        .sort((a, b) => a.rank - b.rank || b.entities - a.entities || a.value.length - b.value.length);
    const more = matches.length - MAX_SUGGESTIONS;
    return {
        options: matches.slice(0, MAX_SUGGESTIONS),
        note: !matches.length ? 'No category matches.' : more > 0 && `Type to find one of ${number(more)} more.`,
    };
}
