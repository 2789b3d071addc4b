// Converts between an entity's id, categories and properties, and the fields of the form that edits them.

import { categories, fold } from '../map/categories.js';

/** @import { Entity } from '#api' */

/** @typedef {{key: string, value: string}} PropertyRow */

/**
 * Divides an entity's properties between the Name field and the other rows. The Name field edits the property
 * `nameKey`, which supplies the display name, such as stop_name.
 *
 * @param {Entity | undefined} stored undefined for a new entity
 */
export function splitProperties(stored) {
    const entries = Object.entries(stored?.properties ?? {});
    const naming = entries.filter(([, value]) => value === stored?.name).map(([key]) => key);
    const nameKey = ['name', ...naming].find((key) => naming.includes(key) && /name|title|label/i.test(key)) ?? 'name';
    const properties = entries.filter(([key]) => key !== nameKey).map(([key, value]) => ({ key, value }));
    return { nameKey, properties };
}

/**
 * Returns the categories and properties to save. Throws an Error for the user if something is missing or invalid.
 *
 * @param {{name: string, nameKey: string, properties: PropertyRow[], categories: string[]}} fields
 */
export function attributesOf({ name, nameKey, properties, categories }) {
    const entries = properties.map(({ key, value }) => [key.trim(), value]).filter(([key, value]) => key || value);
    if (name.trim()) entries.push([nameKey, name.trim()]);
    entries.forEach(([key, value], index) => {
        if (!key) throw new Error(`Give the property with the value "${value}" a name.`);
        if (!value) throw new Error(`Give the property ${key} a value, or remove it.`);
        if (key === 'categories') throw new Error('A property cannot be called categories.');
        if (entries.findIndex(([other]) => other === key) < index) throw new Error(`The property ${key} occurs twice.`);
    });
    if (!categories.length) throw new Error('Add a category, such as zone or site/depot.');
    return { categories, properties: Object.fromEntries(entries) };
}

/**
 * Returns an id for a new entity, such as `depot/north-yard` for "North Yard" in `site/depot`. An entity without a name
 * gets the next number in its category.
 *
 * @param {string} name
 * @param {string | undefined} category
 */
export function suggestedId(name, category) {
    const slug = fold(name)
        .normalize()
        .match(/[\p{L}\p{M}\p{N}]+/gu)
        ?.join('-');
    const own = slug ?? (category && (categories.get(category) ?? 0) + 1);
    return [category?.split('/').pop(), own].filter(Boolean).join('/');
}
