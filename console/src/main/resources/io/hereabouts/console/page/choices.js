// The list of the entities at a place, from which the user chooses one.

import { $, closer, fill, h } from './dom.js';
import { update } from './state.js';

/** A button for each of the entities `{id, name, category}`, which passes its id to `chosen`. */
export const choices = (entities, chosen) =>
    h(
        'div.list.choices',
        entities.map(({ id, name, category }) =>
            h('button.item', { title: id, onclick: () => chosen(id) }, name ?? id, h('span.hint', category)),
        ),
    );

/** Passes on the id of one of the entities. If there are several, a card on the map asks which one. */
export function choose(entities, chosen) {
    const close = () => {
        $('map').focus({ preventScroll: true });
        fill($('inspector'));
    };
    const done = (id) => {
        close();
        chosen(id);
    };
    if (entities.length === 1) chosen(entities[0].id);
    if (entities.length <= 1) return;
    // the question takes the place of an entity's card
    update({ entity: '' });
    fill($('inspector'), h('div.row', h('h2', 'Which one?'), closer('Close', close)), choices(entities, done));
    $('inspector').focus({ preventScroll: true });
}
