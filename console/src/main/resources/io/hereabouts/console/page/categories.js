// The categories of the world, and which of them the map hides.

import { number } from './dom.js';
import { state, update } from './state.js';

const MAX_SUGGESTIONS = 100;

/** The number of entities by category, including the parents of categories. */
export const categories = new Map();

export const isWithin = (name, parent) => name === parent || name.startsWith(`${parent}/`);
const parentOf = (name) => name.slice(0, Math.max(0, name.lastIndexOf('/')));

/** The sorted subcategories by parent. The parent of a top-level category is the empty string. */
const children = new Map();
export const childrenOf = (parent) => children.get(parent) ?? [];

/** Takes the counts `[{name, count}]` of `api/world`. */
export function setCategories(counts) {
    categories.clear();
    for (const category of counts) {
        for (let name = category.name; name; name = parentOf(name))
            categories.set(name, (categories.get(name) ?? 0) + category.count);
    }
    children.clear();
    for (const name of [...categories.keys()].sort()) {
        if (!children.has(parentOf(name))) children.set(parentOf(name), []);
        children.get(parentOf(name)).push(name);
    }
}

/** Each hidden category hides its subcategories too. */
export const hidden = () => state.hide.split('\n').filter(Boolean);

/** The query parameters that leave out the hidden categories. */
export const hideParameters = () => hidden().map((name) => ['hide', name]);

/** The categories that cover all of `parent` except `name`. */
const without = (name, parent) =>
    isWithin(parent, name)
        ? []
        : isWithin(name, parent)
          ? childrenOf(parent).flatMap((child) => without(name, child))
          : [parent];

export function show(name, visible) {
    update({ hide: [...hidden().flatMap((each) => without(name, each)), ...(visible ? [] : [name])].join('\n') });
}

export function showOnly(name) {
    const others = childrenOf('').flatMap((each) => without(name, each));
    update({ hide: others.join('\n') });
}

/** The text in lower case and without diacritics. */
export const fold = (text) =>
    text
        .normalize('NFKD')
        .toLowerCase()
        .replace(/\p{Mn}/gu, '')
        .replaceAll('ß', 'ss');

/** Suggests the categories that have each word of the text, for `picker`. The best and then the largest come first. */
export function suggestCategories(text) {
    const typed = fold(text);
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
