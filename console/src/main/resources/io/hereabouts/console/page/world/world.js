// The World view: the search for entities and the tree of categories. It also reloads the map tiles when the world
// version changes.

import { get, latest, poll, queryString, session } from '../common/api.js';
import './background.js';
import { categoryColour, prominence } from '../map/basemap.js';
import {
    categories,
    childrenOf,
    hidden,
    isHidden,
    isWithin,
    setCategories,
    show,
    showOnly,
} from '../map/categories.js';
import { $, fill, h, patch } from '../common/dom.js';
import { outdated } from '../common/outdated.js';
import './drawing.js';
import { inspect, searchResult } from '../card/inspector.js';
import { fitDegrees, isPlaced, map } from '../map/map.js';
import { idsOutsideWorld } from '../common/overview.js';
import { entityHint } from '../common/picker.js';
import { worldChanged, worldImported, worldWritten } from '../common/signals.js';
import { state, update, watch } from '../common/state.js';
import { scheme } from '../map/styles.js';
import { tiles } from '../map/tiles.js';
import { count, number } from '../common/values.js';

/** @import { Answer, Entity } from '#api' */
/** @import { Child } from '#elements' */

/** With at most this many categories, the category tree is initially expanded. */
const FEW = 20;
const PAGE = 12;
const MAX_FOUND = 1000;

/**
 * The maximum number of subcategories listed under one parent. An import can create a category for each row, and
 * listing them all would freeze the page.
 */
const MAX_BRANCHES = 500;

/** @type {Set<string>} */
const toggled = new Set();
/**
 * The last summary of the world model. It is undefined before the first request, and null after a failed one.
 *
 * @type {Answer<'get', 'world'> | null | undefined}
 */
let world;

/** The category and the index of the cluster that "Zoom to" showed last. */
let zoomed = { category: '', index: 0 };

/** @param {Error} error */
const notify = (error) => fill($('map-notice'), error.message);

/**
 * Zooms to the largest cluster of a category's entities. Each further call for the same category zooms to the next
 * cluster.
 *
 * @param {string} category
 */
async function zoomTo(category) {
    const { clusters } = await get('world/clusters', { category });
    if (!clusters.length)
        throw new Error(`The entities of ${category} move, so the world model has no place for them.`);
    zoomed = { category, index: zoomed.category === category ? (zoomed.index + 1) % clusters.length : 0 };
    fitDegrees(clusters[zoomed.index].bbox);
}

/** Zooms to the largest cluster of entities, unless the map has already been positioned. */
async function showFirstView() {
    const isWanted = () => world?.bbox && !isPlaced() && !['rules', 'operations'].includes(state.view);
    if (!isWanted()) return;
    const { clusters } = await get('world/clusters');
    if (clusters.length && isWanted()) fitDegrees(clusters[0].core);
}

/**
 * @param {string} parent
 * @returns {Child}
 */
function branches(parent) {
    const names = childrenOf(parent);
    const more = names.length - MAX_BRANCHES;
    return [names.slice(0, MAX_BRANCHES).map(branch), more > 0 && h('p.hint', `${number(more)} more are not listed.`)];
}

/**
 * @param {string} name
 * @returns {Child}
 */
function branch(name) {
    const expanded = toggled.has(name) === categories.size > FEW;
    const checked = !isHidden(name);
    const indeterminate = checked && hidden().some((each) => isWithin(each, name));
    const expand = () => {
        if (!toggled.delete(name)) toggled.add(name);
        render();
    };
    return [
        h(
            'label.item.category',
            h('input', {
                type: 'checkbox',
                ariaLabel: name,
                checked,
                indeterminate,
                onchange: () => show(name, !checked || indeterminate),
            }),
            h('i.swatch', { colour: categoryColour(name) }),
            name.split('/').pop(),
            childrenOf(name).length > 0 &&
                h(
                    'button.quiet',
                    { ariaLabel: `Subcategories of ${name}`, ariaExpanded: expanded, onclick: expand },
                    '›',
                ),
            h(
                'span.shortcuts',
                h(
                    'button.link',
                    { ariaLabel: `Zoom to ${name}`, onclick: () => zoomTo(name).catch(notify) },
                    'Zoom to',
                ),
                h('button.link', { ariaLabel: `Show only ${name}`, onclick: () => showOnly(name) }, 'Only this'),
            ),
            h('span.hint', number(categories.get(name))),
        ),
        expanded && h('div.branch', branches(name)),
    ];
}

function render() {
    if (!world) return;
    prominence.update(world, (name) => !isHidden(name));
    // A new URL makes OpenLayers reload the tiles. The world version is in the fragment, so it is not sent to the
    // server.
    tiles.setUrl(`api/tiles/{z}/{x}/{y}?${queryString({ hide: hidden() })}#${world.version}`);
    $('world-size').textContent = count(world.entities, 'entity', 'entities');
    $('show-all').hidden = !state.hide;
    fill(
        $('categories'),
        world.entities
            ? branches('')
            : !session.permissions.writeWorld
              ? h('p.empty', 'The world is empty.')
              : h(
                    'p.empty',
                    'The world is empty. Drop a CSV, GeoJSON, GTFS or OpenStreetMap file on this page, or run ',
                    h('code', 'hereabouts world import FILE'),
                    '. Geofences work without one.',
                ),
    );
}

/** Loads the summary of the world model. If the world version has changed, it emits `worldChanged`. */
async function load() {
    const before = world;
    try {
        world = await get('world');
    } catch (error) {
        world = null;
        return patch($('map-notice'), outdated('The places are not up to date.', error));
    }
    fill($('map-notice'));
    showFirstView().catch(notify);
    if (world.version === before?.version) return;
    setCategories(world.categories);
    // The previous request failed, so tiles may have failed to load too.
    if (before === null) tiles.refresh();
    render();
    search(PAGE);
    worldChanged.emit();
}

/**
 * Returns the ids of matching entities that have published, but are not in the world model.
 *
 * @param {string} q
 * @param {AbortSignal} signal
 */
async function findVehicles(q, signal) {
    if (!session.permissions.readState) return [];
    // A failure is ignored, so that the world model can be searched while the latest state is unavailable.
    const { list } = await get('overview', { q, limit: PAGE / 2 }, signal).catch(() => ({ list: [] }));
    return idsOutsideWorld(list);
}

const search = latest(
    150,
    /** @param {number} limit */
    async (signal, limit) => {
        const q = $('search').value.trim();
        if (!q) return fill($('found'));
        if (!$('found').hasChildNodes()) fill($('found'), h('p.empty', 'Searching…'));
        const [{ total, entities }, vehicles] = await Promise.all([
            get('entities', { q, limit }, signal),
            findVehicles(q, signal),
        ]);
        const more = total - entities.length;
        fill(
            $('found'),
            vehicles.map((id) => searchResult(id, null, 'vehicle')),
            entities.map((entity) => searchResult(entity.id, entity.name, entityHint(entity))),
            total + vehicles.length === 0 &&
                h('p.empty', 'No entity has that text in its id, name, categories or properties.'),
            more > 0 &&
                h(
                    'button.item.more',
                    { disabled: limit === MAX_FOUND, onclick: () => search(Math.min(4 * limit, MAX_FOUND)) },
                    `${number(more)} more…`,
                ),
        );
    },
    (error) => {
        fill(
            $('found'),
            h(
                'p.error',
                outdated('Cannot search.', error, () => search(PAGE)),
            ),
        );
    },
);

$('search').oninput = () => search(PAGE);
$('show-all').onclick = () => {
    update({ hide: '' });
    $('categories').querySelector('input')?.focus();
};

/**
 * Opens the card of an entity that the user has saved, and shows its category if the map hides the entity.
 *
 * @param {Entity | null} entity
 */
function showSaved(entity) {
    if (!entity) return;
    if (entity.categories.every(isHidden)) show(entity.categories[0], true);
    inspect({ id: entity.id });
}

/** @param {string[]} names the categories of an import, which the map then shows at every zoom level */
function showImported(names) {
    prominence.showImported(names);
    names.filter(isHidden).forEach((name) => show(name, true));
    // An import that has changed nothing causes no new tiles.
    tiles.changed();
}

if (session.permissions.readWorld) {
    const title = 'Show the whole world';
    map.addControl(
        new ol.control.Control({
            element: h(
                'div.ol-control.ol-zoom-extent',
                h('button', { title, ariaLabel: title, onclick: () => world?.bbox && fitDegrees(world.bbox) }, '⌂'),
            ),
        }),
    );
    watch(['hide'], render);
    watch(['view'], () => showFirstView().catch(notify));
    scheme.addEventListener('change', render);
    const refresh = poll(3000, load);
    worldWritten.listen(refresh);
    worldWritten.listen(showSaved);
    worldImported.listen(showImported);
} else {
    $('search').hidden = true;
    fill($('categories'), h('p.empty', 'To see the world, ask for the permission read-world.'));
}
