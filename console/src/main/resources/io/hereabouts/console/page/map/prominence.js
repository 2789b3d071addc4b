// Decides which categories the map draws at every zoom level. The others have details, such as the shops of a city in
// OpenStreetMap, which appear only when the map is zoomed in.

import { colourIndex, kindOf, SITE_COLOURS } from './kinds.js';

/** With at most this many entities, a category is too small to clutter the map. */
const FEW_ENTITIES = 2000;

/** If at most this many top-level categories are shown, they are all that there is to see. */
const FEW_CATEGORIES = 3;

/** If the world model also has at most this many entities, its sites have their names at every zoom level. */
const FEW_NAMES = 500;

/** @param {string} category */
const topOf = (category) => category.split('/')[0];

/**
 * Returns what the categories of one color have in common, which is their first two levels.
 *
 * @param {string} category
 */
const groupOf = (category) => category.split('/', 2).join('');

/**
 * Gives each of the user's largest categories a color of its own, as long as there are colors. A category keeps the
 * color that its name suggests unless a larger one has taken it.
 *
 * @param {{name: string, count: number}[]} categories
 */
function distinctColours(categories) {
    const own = categories.filter(({ name }) =>
        ['site', ...(name.includes('/') ? [] : ['detail'])].includes(kindOf(name).name),
    );
    /** @type {Map<string, number>} */
    const colours = new Map();
    for (const group of new Set(own.toSorted((a, b) => b.count - a.count).map(({ name }) => groupOf(name)))) {
        if (colours.size === SITE_COLOURS) break;
        let index = colourIndex(group);
        while ([...colours.values()].includes(index)) index = (index + 1) % SITE_COLOURS;
        colours.set(group, index);
    }
    return colours;
}

export class Prominence {
    /** @type {Map<string, number>} */
    #counts = new Map();
    /** @type {Set<string>} */
    #imported = new Set();
    /** @type {Map<string, number>} */
    #colours = new Map();
    #showsFew = false;
    #hasFewDetails = false;

    namesSites = false;

    /**
     * @param {{entities: number, categories: {name: string, count: number}[]}} world
     * @param {(category: string) => boolean} isShown
     */
    update({ entities, categories }, isShown) {
        const shown = categories.filter(({ name }) => isShown(name));
        /** @type {Map<string, number>} */
        const tops = new Map();
        for (const { name, count } of shown) tops.set(topOf(name), (tops.get(topOf(name)) ?? 0) + count);
        const details = [...tops].filter(([name]) => kindOf(name).name === 'detail');
        this.#showsFew = tops.size <= FEW_CATEGORIES;
        this.#hasFewDetails = details.reduce((sum, [, count]) => sum + count, 0) <= FEW_ENTITIES;
        // OpenStreetMap has many small subcategories, so the size of one says little. It has no plain `shop`, though.
        this.#counts = new Map(
            shown.map(({ name, count }) => [name, name.includes('/') ? (tops.get(topOf(name)) ?? 0) : count]),
        );
        this.namesSites = this.#showsFew && entities <= FEW_NAMES;
        this.#colours = distinctColours(categories);
    }

    /**
     * Makes the categories of an import prominent, until the next import.
     *
     * @param {string[]} categories
     */
    showImported(categories) {
        this.#imported = new Set(categories);
    }

    /**
     * Returns the index of a category's color among `--map-site-…`.
     *
     * @param {string} category
     */
    colourOf(category) {
        return this.#colours.get(groupOf(category)) ?? colourIndex(groupOf(category));
    }

    /** @param {string} category */
    has(category) {
        if (this.#showsFew || this.#imported.has(category)) return true;
        const isSmall = (this.#counts.get(category) ?? Infinity) <= FEW_ENTITIES;
        return isSmall && (this.#hasFewDetails || !category.includes('/'));
    }
}
