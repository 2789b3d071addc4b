// A list of the entities at a position on the map, from which the user chooses one.

import { $, closer, fill, h } from '../common/dom.js';
import { update } from '../common/state.js';

/** @import { NearbyEntity } from '#api' */

/** @typedef {Pick<NearbyEntity, 'id' | 'name' | 'category'>} Choice an entity, with `category` as the hint beside it */

/**
 * Sorts the entities at a click by how likely the user meant them. Up to three nearby points or lines come first, then
 * the areas that contain the position from small to large, and then the rest. If many entities are nearby, the areas
 * come first.
 *
 * @param {NearbyEntity[]} entities in the order of `api/world/at`
 * @param {number} metres the radius that the click covers
 */
export function likeliestFirst(entities, metres) {
    const near = entities.filter(({ contains }) => !contains);
    // Among many nearby entities, the user cannot have aimed at a particular one, especially when the map is zoomed
    // out.
    const aimed = near.length > (metres > 25 ? 3 : 12) ? [] : near.slice(0, 3).filter(({ dimension }) => dimension < 2);
    return [...aimed, ...entities.filter((each) => !aimed.includes(each))];
}

/**
 * Returns a list with a button for each entity. A click calls `chosen` with the entity's id.
 *
 * @template {string | undefined} Id
 * @param {{id: Id, name: string | null, category: string}[]} entities
 * @param {(id: Id) => unknown} chosen
 */
export const choices = (entities, chosen) =>
    h(
        'div.list.choices',
        entities.map(({ id, name, category }) =>
            h('button.item', { title: id ?? '', onclick: () => chosen(id) }, name ?? id, h('span.hint', category)),
        ),
    );

/**
 * Calls `chosen` with the id of one of the entities. If there are several, a card on the map asks the user to choose.
 *
 * @param {Choice[]} entities
 * @param {(id: string) => unknown} chosen
 */
export function choose(entities, chosen) {
    const close = () => {
        $('map').focus({ preventScroll: true });
        fill($('inspector'));
    };
    /** @param {string} id */
    const done = (id) => {
        close();
        chosen(id);
    };
    if (entities.length === 1) chosen(entities[0].id);
    if (entities.length <= 1) return;
    // The question uses the same panel as an entity's card, so that card is closed.
    update({ entity: '', follow: '' });
    fill($('inspector'), h('div.row', h('h2', 'Which one?'), closer('Close', close)), choices(entities, done));
    $('inspector').focus({ preventScroll: true });
    // On a phone, the panel is directly below the map, so scrolling to the top brings it into view.
    $('workspace').scrollTop = 0;
}
