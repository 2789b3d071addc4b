// The view World: search and categories. It keeps the tiles at the newest world version.

import { get, latest, poll, session } from './api.js';
import { categoryColour } from './basemap.js';
import { $, count, fill, h, number } from './dom.js';
import { inspect } from './inspector.js';
import { fit, map, tiles } from './map.js';
import { state, update, watch } from './state.js';
import { scheme } from './styles.js';

/** Up to so many categories, the tree begins expanded. */
const FEW = 20;

/** Entities by category, with the parents of categories. The map dispatches `world` when it has changed. */
export const categories = new Map();

const toggled = new Set();
let world;

const hidden = () => state.hide.split('\n').filter(Boolean);
const isWithin = (name, parent) => name === parent || name.startsWith(`${parent}/`);
const parentOf = (name) => name.slice(0, Math.max(0, name.lastIndexOf('/')));
const childrenOf = (parent) => [...categories.keys()].filter((name) => parentOf(name) === parent).sort();

function show(name, visible) {
    // a hidden parent gives way to its other children
    const without = (each) =>
        isWithin(each, name) ? [] : isWithin(name, each) ? childrenOf(each).flatMap(without) : [each];
    update({ hide: [...hidden().flatMap(without), ...(visible ? [] : [name])].join('\n') });
}

function branch(name) {
    const children = childrenOf(name);
    const expanded = toggled.has(name) === categories.size > FEW;
    const checked = !hidden().some((each) => isWithin(name, each));
    const indeterminate = checked && hidden().some((each) => isWithin(each, name));
    const expand = () => {
        if (!toggled.delete(name)) toggled.add(name);
        render();
    };
    return [
        h(
            'label.item',
            h('input', {
                type: 'checkbox',
                ariaLabel: name,
                checked,
                indeterminate,
                onchange: () => show(name, !checked || indeterminate),
            }),
            h('i.swatch', { colour: categoryColour(name) }),
            name.split('/').pop(),
            children.length > 0 &&
                h(
                    'button.quiet',
                    { ariaLabel: `Subcategories of ${name}`, ariaExpanded: expanded, onclick: expand },
                    '›',
                ),
            h('span.hint', number(categories.get(name))),
        ),
        expanded && h('div.branch', children.map(branch)),
    ];
}

function render() {
    if (!world) return;
    const query = new URLSearchParams([['v', world.version], ...hidden().map((name) => ['hide', name])]);
    tiles.setUrl(`api/tiles/{z}/{x}/{y}?${query}`);
    $('world-size').textContent = count(world.entities, 'entity', 'entities');
    fill(
        $('categories'),
        world.entities
            ? childrenOf('').map(branch)
            : h(
                  'p.empty',
                  'The world is empty. Add a GeoJSON, CSV or OpenStreetMap file with ',
                  h('code', 'hereabouts world import FILE'),
                  '. Geofences work without one.',
              ),
    );
}

function showAll() {
    if (world?.bbox) fit(ol.proj.transformExtent(world.bbox, 'EPSG:4326', 'EPSG:3857'));
}

async function refresh() {
    const before = world;
    try {
        world = await get('world');
    } catch (error) {
        world = null;
        return fill($('map-notice'), `${error.message} Trying again…`);
    }
    fill($('map-notice'));
    if (!state.map && state.view !== 'operations') showAll();
    if (world.version === before?.version) return;
    categories.clear();
    for (const category of world.categories) {
        for (let name = category.name; name; name = parentOf(name))
            categories.set(name, (categories.get(name) ?? 0) + category.count);
    }
    // tiles may have failed meanwhile
    if (before === null) tiles.refresh();
    render();
    map.dispatchEvent('world');
}

$('search').oninput = latest(
    150,
    async (signal) => {
        const q = $('search').value.trim();
        if (!q) return fill($('found'));
        const { total, entities } = await get('entities', { q, limit: 12 }, signal);
        fill(
            $('found'),
            entities.map(({ id, name, categories }) =>
                h(
                    'button.item',
                    { onclick: () => inspect({ id, zoom: true }) },
                    name ?? id,
                    h('span.hint', name ? id : categories[0]),
                ),
            ),
            total === 0 && h('p.empty', 'No entity has that in its id or name.'),
            total > entities.length &&
                h('p.empty', `${number(total - entities.length)} more. Go on typing to narrow it down.`),
        );
    },
    (error) => fill($('found'), h('p.error', error.message)),
);

if (session.permissions.readWorld) {
    const title = 'Show the whole world';
    map.addControl(
        new ol.control.Control({
            element: h(
                'div.ol-control.ol-zoom-extent',
                h('button', { title, ariaLabel: title, onclick: showAll }, '⌂'),
            ),
        }),
    );
    watch(['hide'], render);
    watch(['view'], () => !state.map && state.view !== 'operations' && showAll());
    scheme.addEventListener('change', render);
    poll(3000, refresh);
} else {
    $('search').disabled = true;
    fill($('categories'), h('p.empty', 'To see the world, ask for the permission read-world. Live works without it.'));
}
