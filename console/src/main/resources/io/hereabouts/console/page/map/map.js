// The OpenLayers map, and the handling of its clicks. At most one tool, such as drawing, receives the clicks at a time.

import { get, session } from '../common/api.js';
import { worldStyle } from './basemap.js';
import { hidden } from './categories.js';
import { likeliestFirst } from './choices.js';
import { $, fill, h } from '../common/dom.js';
import { coveredBoxes, freeArea } from './freearea.js';
import { mapClicked } from '../common/signals.js';
import { state, update, watch } from '../common/state.js';
import { overlayStyle, scheme } from './styles.js';
import { tiles } from './tiles.js';
import { number, required } from '../common/values.js';

/** @import { Feature } from 'ol' */
/** @import { Coordinate } from 'ol/coordinate.js' */
/** @import { Extent } from 'ol/extent.js' */
/** @import { Circle as CircleGeometry } from 'ol/geom.js' */
/** @import { Pixel } from 'ol/pixel.js' */

/** @typedef {{pixel: Pixel, at: number[]}} Place a clicked position, on the screen and as `[lon, lat]` */
/** @typedef {{centre: number[], metres: number}} DrawnCircle */

/**
 * @typedef {object} Tool
 * @property {string} [hint] the text in the toolbar `#tool`; a tool without a hint fills the toolbar itself
 * @property {(place: Place) => unknown} [click]
 * @property {() => unknown} [enter] handles Enter, which by default acts as a click at the map's center
 * @property {() => unknown} [escape] handles Escape, which by default ends the tool
 * @property {() => unknown} [end] is called when the tool ends
 */

export const geoJson = new ol.format.GeoJSON({ featureProjection: 'EPSG:3857' });

const world = new ol.layer.VectorTile({ source: tiles, style: worldStyle, declutter: true });
const view = new ol.View({ center: [0, 0], zoom: 2, maxZoom: 22, enableRotation: false });

export const map = new ol.Map({
    target: 'map',
    view,
    layers: [world],
    // A browser opens at most six connections to the console. Some must stay free for clicks and searches while tiles
    // load.
    maxTilesLoading: 3,
    controls: [new ol.control.Zoom(), new ol.control.ScaleLine()],
    interactions: ol.interaction.defaults.defaults({ onFocusOnly: false, doubleClickZoom: false }),
});

scheme.addEventListener('change', () => map.getLayers().forEach((layer) => layer.changed()));

/**
 * Converts map coordinates to `[lon, lat]` in degrees, rounded to about 10 cm.
 *
 * @param {Coordinate} coordinate
 */
export const lonLat = (coordinate) => ol.proj.toLonLat(coordinate).map((degrees) => +degrees.toFixed(6));

// OpenLayers has none of these values until a view is configured and its map is laid out. This map always has them.
export const mapZoom = () => required(view.getZoom());
export const mapCentre = () => required(view.getCenter());
export const mapResolution = () => required(view.getResolution());
export const mapSize = () => required(map.getSize());

const position = () => [+mapZoom().toFixed(2), ...lonLat(mapCentre())].join('_');
const unplaced = position();

/** Returns whether the map has been moved from its initial position, by a link, by the user or by a view. */
export const isPlaced = () => position() !== unplaced;

map.on('moveend', () => isPlaced() && update({ map: position() }));
watch(['map'], () => {
    const [zoom, lon, lat] = state.map.split('_').map(Number);
    if (state.map !== position() && Number.isFinite(zoom + lon + lat)) {
        view.setCenter(ol.proj.fromLonLat([lon, lat]));
        view.setZoom(zoom);
    }
});

/** The pixels that stay free around what the map moves to, so that a marker and a part of its label fit. */
const MARGIN = 40;

/**
 * Moves the map so that an extent is in its free area.
 *
 * @param {Extent} extent
 */
export function fit(extent, maxZoom = 17) {
    map.updateSize();
    const [[left, top, right, bottom], [width, height]] = [freeArea(), mapSize()];
    const margin = Math.min(MARGIN, (right - left) / 8, (bottom - top) / 8);
    view.fit(extent, { padding: [top, width - right, height - bottom, left].map((side) => side + margin), maxZoom });
}

/**
 * Returns the center that the map needs for a coordinate to be in the middle of its free area.
 *
 * @param {Coordinate} coordinate
 */
export function centreFor([x, y], resolution = mapResolution()) {
    const [[column, row], [width, height]] = [ol.extent.getCenter(freeArea()), mapSize()];
    return [x + (width / 2 - column) * resolution, y - (height / 2 - row) * resolution];
}

/**
 * Moves the map if a coordinate is covered or out of view.
 *
 * @param {Coordinate} coordinate
 */
export function keepInSight([x, y]) {
    const [[centreX, centreY], size] = [mapCentre(), mapSize()];
    const pixel = [size[0] / 2 + (x - centreX) / mapResolution(), size[1] / 2 - (y - centreY) / mapResolution()];
    /** @type {(box: Extent, margin: number) => boolean} */
    const isIn = (box, margin) => ol.extent.containsCoordinate(ol.extent.buffer(box, margin), pixel);
    if (!isIn([0, 0, ...size], -MARGIN / 4) || coveredBoxes().some((box) => isIn(box, MARGIN / 4)))
        view.setCenter(centreFor([x, y]));
}

/**
 * Returns whether a coordinate is within the borders of the map, where it may be covered.
 *
 * @param {Coordinate} coordinate
 */
export const isInView = (coordinate) => ol.extent.containsCoordinate(view.calculateExtent(), coordinate);

/**
 * Fits the map to a box `[west, south, east, north]` in degrees.
 *
 * @param {number[]} box
 */
export const fitDegrees = (box) => fit(ol.proj.transformExtent(box, 'EPSG:4326', 'EPSG:3857'));

/**
 * Adds a vector layer above the world model. Returns a function that replaces the layer's features.
 *
 * @param {number} zIndex
 * @returns {(features: Feature[]) => void}
 */
export function overlay(zIndex) {
    const source = new ol.source.Vector();
    map.addLayer(new ol.layer.Vector({ source, zIndex, style: overlayStyle }));
    return (features) => {
        source.clear(true);
        source.addFeatures(features);
    };
}

/**
 * Fetches the entities at a pixel, sorted by how likely the user meant them.
 *
 * @param {Pixel} pixel
 * @param {AbortSignal} [signal]
 */
export async function entitiesAt(pixel, signal) {
    if (!session.permissions.readWorld) return [];
    const coordinate = map.getCoordinateFromPixel(pixel);
    const [lon, lat] = lonLat(coordinate);
    const pixels = matchMedia('(pointer: coarse)').matches ? 14 : 6;
    const metres = pixels * ol.proj.getPointResolution('EPSG:3857', mapResolution(), coordinate);
    const query = { lon, lat, radius: Math.min(Math.ceil(metres), 10_000), limit: 100, hide: hidden() };
    return likeliestFirst((await get('world/at', query, signal)).entities, metres);
}

/** @type {Tool | null} */
let tool = null;

/**
 * Passes a click to the active tool. If no tool is active, it emits `mapClicked` instead.
 *
 * @param {Pixel} pixel
 */
function click(pixel) {
    const place = { pixel, at: lonLat(map.getCoordinateFromPixel(pixel)) };
    if (tool) tool.click?.(place);
    else mapClicked.emit(place);
}

map.on('click', ({ pixel }) => click(pixel));
$('map').addEventListener('keydown', (event) => {
    if (event.key !== 'Enter' || event.target !== $('map')) return;
    event.preventDefault();
    if (tool?.enter) tool.enter();
    else click(mapSize().map((size) => size / 2));
});
addEventListener('keydown', ({ key }) => key === 'Escape' && (tool?.escape ? tool.escape() : use(null)));
watch(['view'], () => use(null));

/**
 * Activates a tool, which then receives the map's clicks. With null, it only ends the active tool.
 *
 * @param {Tool | null} next
 */
export function use(next) {
    tool?.end?.();
    tool = next;
    fill($('tool'), next?.hint && [h('span', next.hint), h('button', { onclick: () => use(null) }, 'Cancel')]);
}

/** @param {Feature} feature */
function circleOf(feature) {
    const geometry = /** @type {CircleGeometry} */ (feature.getGeometry());
    const centre = lonLat(geometry.getCenter());
    return { centre, metres: Math.round(ol.sphere.getDistance(centre, lonLat(geometry.getLastCoordinate()))) };
}

/**
 * @param {'Circle' | 'LineString' | 'Polygon'} type
 * @param {string} hint
 * @param {(feature: Feature) => unknown} done
 */
function draw(type, hint, done) {
    const interaction = new ol.interaction.Draw({ type, style: overlayStyle, stopClick: true });
    interaction.on('drawend', ({ feature }) => {
        use(null);
        done(feature);
    });
    use({ hint, end: () => map.removeInteraction(interaction) });
    map.addInteraction(interaction);
    return interaction;
}

/**
 * Lets the user draw a circle, and shows its radius meanwhile.
 *
 * @param {(circle: DrawnCircle) => unknown} done
 */
export function drawCircle(done) {
    const interaction = draw('Circle', 'Click the center, then the border.', (feature) => done(circleOf(feature)));
    interaction.on('drawstart', ({ feature }) =>
        feature.on('change', () => {
            required($('tool').firstChild).textContent = `Radius ${number(circleOf(feature).metres)} m`;
        }),
    );
}

/**
 * Lets the user draw a line or a polygon.
 *
 * @param {'LineString' | 'Polygon'} type
 * @param {(shape: {wkt: string}) => unknown} done
 */
export function drawShape(type, done) {
    const options = { dataProjection: 'EPSG:4326', featureProjection: 'EPSG:3857', decimals: 6 };
    draw(type, 'Click each point, and the last one twice.', (feature) =>
        done({ wkt: new ol.format.WKT().writeFeature(feature, options) }),
    );
}
