// The map, and the one tool that has its clicks at a time.

import { get, session } from './api.js';
import { worldStyle } from './basemap.js';
import { hideParameters } from './categories.js';
import { $, fill, h, number } from './dom.js';
import { state, update, watch } from './state.js';
import { overlayStyle, scheme } from './styles.js';

export const geoJson = new ol.format.GeoJSON({ featureProjection: 'EPSG:3857' });
// Each tile is drawn once into an image. Between two zooms the map takes the finer tiles, which keeps lines sharp.
export const tiles = new ol.source.VectorTile({ format: new ol.format.MVT(), maxZoom: 18, zDirection: -1 });

const world = new ol.layer.VectorTile({ source: tiles, style: worldStyle, declutter: true });
const view = new ol.View({ center: [0, 0], zoom: 2, maxZoom: 22, enableRotation: false });

export const map = new ol.Map({
    target: 'map',
    view,
    layers: [world],
    // A browser opens six connections to the console, and clicks and searches must not wait behind slow tiles.
    maxTilesLoading: 3,
    controls: [new ol.control.Zoom(), new ol.control.ScaleLine()],
    interactions: ol.interaction.defaults.defaults({ onFocusOnly: false, doubleClickZoom: false }),
});

if (session.backgroundTiles) {
    const attributions = h('span', session.backgroundAttribution).outerHTML;
    map.addLayer(
        new ol.layer.Tile({
            zIndex: -1,
            opacity: 0.6,
            source: new ol.source.XYZ({ url: session.backgroundTiles, attributions }),
        }),
    );
    map.addControl(new ol.control.Attribution({ collapsible: false }));
}

scheme.addEventListener('change', () => map.getLayers().forEach((layer) => layer.changed()));

/** Degrees to about 10 cm. */
export const lonLat = (coordinate) => ol.proj.toLonLat(coordinate).map((degrees) => +degrees.toFixed(6));

const position = () => [+view.getZoom().toFixed(2), ...lonLat(view.getCenter())].join('_');
const unplaced = position();

/** False until a link, the user or a view has chosen what the map shows. */
export const isPlaced = () => position() !== unplaced;

map.on('moveend', () => isPlaced() && update({ map: position() }));
watch(['map'], () => {
    const [zoom, lon, lat] = state.map.split('_').map(Number);
    if (state.map !== position() && Number.isFinite(zoom + lon + lat)) {
        view.setCenter(ol.proj.fromLonLat([lon, lat]));
        view.setZoom(zoom);
    }
});

export function fit(extent) {
    map.updateSize();
    view.fit(extent, { padding: [32, 32, 32, 32], maxZoom: 17 });
}

/** Shows a box of west, south, east and north in degrees. */
export const fitDegrees = (box) => fit(ol.proj.transformExtent(box, 'EPSG:4326', 'EPSG:3857'));

/** Adds a layer above the world; returns a function that sets its features. */
export function overlay(zIndex) {
    const source = new ol.source.Vector();
    map.addLayer(new ol.layer.Vector({ source, zIndex, style: overlayStyle }));
    return (features) => {
        source.clear(true);
        source.addFeatures(features);
    };
}

/**
 * Asks for the entities `{id, name, category, dimension}` at a pixel, and orders them by what a click probably means:
 * the nearest three, the areas around the place from small to large, and then the others. In a crowd, the areas lead.
 */
export async function entitiesAt(pixel, signal) {
    if (!session.permissions.readWorld) return [];
    const coordinate = map.getCoordinateFromPixel(pixel);
    const [lon, lat] = lonLat(coordinate);
    const pixels = matchMedia('(pointer: coarse)').matches ? 14 : 6;
    const metres = pixels * ol.proj.getPointResolution('EPSG:3857', view.getResolution(), coordinate);
    const query = Object.entries({ lon, lat, radius: Math.min(Math.ceil(metres), 10_000), limit: 100 });
    const { entities } = await get('world/at', [...query, ...hideParameters()], signal);
    const near = entities.filter(({ contains }) => !contains);
    // In a crowd the user cannot have aimed at one entity, least of all on the map of a whole city.
    const aimed = near.length > (metres > 25 ? 3 : 12) ? [] : near.slice(0, 3).filter(({ dimension }) => dimension < 2);
    return [...aimed, ...entities.filter((each) => !aimed.includes(each))];
}

let tool = null;

/** Without a tool, the map dispatches a click as the event `inspect`. */
function click(pixel) {
    const place = { pixel, at: lonLat(map.getCoordinateFromPixel(pixel)) };
    if (tool) tool.click?.(place);
    else map.dispatchEvent({ type: 'inspect', ...place });
}

map.on('click', ({ pixel }) => click(pixel));
$('map').addEventListener('keydown', (event) => {
    if (event.key !== 'Enter' || event.target !== $('map')) return;
    event.preventDefault();
    if (tool?.enter) tool.enter();
    else click(map.getSize().map((size) => size / 2));
});
addEventListener('keydown', ({ key }) => key === 'Escape' && (tool?.escape ? tool.escape() : use(null)));
watch(['view'], () => use(null));

/**
 * Gives the clicks to a tool `{hint, click, enter, escape, end}`, or to none. By default, Enter is a click at the
 * centre, and Escape ends the tool. A tool without a hint fills the bar `#tool` itself.
 */
export function use(next) {
    tool?.end?.();
    tool = next;
    fill($('tool'), next?.hint && [h('span', next.hint), h('button', { onclick: () => use(null) }, 'Cancel')]);
}

function circleOf(geometry) {
    const centre = lonLat(geometry.getCenter());
    return { centre, metres: Math.round(ol.sphere.getDistance(centre, lonLat(geometry.getLastCoordinate()))) };
}

/** Lets the user draw a Circle, LineString or Polygon; passes on `{centre, metres}` or `{wkt}`. */
export function draw(type, done) {
    const isCircle = type === 'Circle';
    const interaction = new ol.interaction.Draw({ type, style: overlayStyle, stopClick: true });
    interaction.on(
        'drawstart',
        ({ feature }) =>
            isCircle &&
            feature.on('change', () => {
                $('tool').firstChild.textContent = `Radius ${number(circleOf(feature.getGeometry()).metres)} m`;
            }),
    );
    interaction.on('drawend', ({ feature }) => {
        use(null);
        const options = { dataProjection: 'EPSG:4326', featureProjection: 'EPSG:3857', decimals: 6 };
        done(isCircle ? circleOf(feature.getGeometry()) : { wkt: new ol.format.WKT().writeFeature(feature, options) });
    });
    use({
        hint: isCircle ? 'Click the centre, then the border.' : 'Click each point, and the last one twice.',
        end: () => map.removeInteraction(interaction),
    });
    map.addInteraction(interaction);
}
