// Colors the lines and areas that have published, such as roads with an aggregate. The geometries come from the tiles of
// the world model. They have a layer of their own, so that a new value does not redraw the base map.

import { cachedKind, worldStyle } from './basemap.js';
import { map, mapResolution } from './map.js';
import { cached, colour, dimension, faded } from './styles.js';
import { tiles } from './tiles.js';
import { required } from '../common/values.js';

/** @import { FeatureLike } from 'ol/Feature.js' */

const { Fill, Stroke, Style } = ol.style;

/** A place of fewer pixels than this is hard to see, so it keeps its marker. */
const MIN_PIXELS = 12;

/** @type {Map<string, string | null>} */
let colours = new Map();
let look = { isCrowded: false, hasLabels: false };

/**
 * The size in map units of each place that was found in the tiles.
 *
 * @type {Map<string, number>}
 */
const sizes = new Map();
tiles.on('change', () => sizes.clear());

/**
 * @param {string} color
 * @param {number} width
 */
const lineStyles = (color, width) => [
    new Style({ zIndex: 2, stroke: new Stroke({ color: colour('surface'), width: width + 2.5 }) }),
    new Style({ zIndex: 3, stroke: new Stroke({ color, width }) }),
];

/** @param {string} color */
const areaStyles = (color) => [
    new Style({ zIndex: 0, fill: new Fill({ color: faded(color, look.isCrowded ? 0.14 : 0.4) }) }),
    new Style({ zIndex: 1, stroke: new Stroke({ color, width: 3 }) }),
];

/**
 * Returns an invisible copy of a label. It displaces the label of the base map, which a colored line would half cover,
 * or which the label of an area's value or of a marker would repeat.
 *
 * @param {import('ol/style/Style.js').default} label
 */
function invisible(label) {
    const copy = label.clone();
    copy.getText()?.setFill(new Fill({ color: 'transparent' }));
    copy.getText()?.setStroke(null);
    return copy;
}

/**
 * @param {FeatureLike} feature
 * @param {number} resolution
 */
function style(feature, resolution) {
    const id = feature.get('id');
    const names = () => [worldStyle(feature, resolution) ?? []].flat().filter((each) => each.getText());
    if (feature.get('layer') === 'labels') {
        if (look.hasLabels && colours.get(id)) return names().map(invisible);
        // The invisible labels of this layer would displace the name of a district from the base map.
        return cachedKind(feature.get('category')).name === 'district' ? names() : undefined;
    }
    if (!colours.has(id)) return undefined;
    const size = ol.extent.getSize(required(feature.getGeometry()).getExtent());
    sizes.set(id, Math.max(sizes.get(id) ?? 0, ...size));
    if (dimension(feature) === 0) return names().map(invisible);
    const color = colours.get(id);
    if (!color) return undefined;
    if (dimension(feature) === 2) return cached(`area ${color} ${look.isCrowded}`, () => areaStyles(color));
    const width = resolution < 5 ? 7 : resolution < 20 ? 5 : 3;
    return [...cached(`line ${color} ${width}`, () => lineStyles(color, width)), ...names().map(invisible)];
}

const layer = new ol.layer.VectorTile({ source: tiles, style, declutter: true, visible: false });
map.addLayer(layer);

/**
 * Sets the colors of the fixed entities by id. A place whose color is null looks as on the base map. A point only loses
 * its name there.
 *
 * @param {Map<string, string | null>} next
 * @param {typeof look} nextLook whether the areas must be pale, because many points are on them, and whether the places
 *     get labels with their values
 */
export function colourPlaces(next, nextLook) {
    const differs = (/** @type {string} */ id) => next.get(id) !== colours.get(id);
    const hasChanged = [...next.keys()].some((id) => !colours.has(id)) || [...sizes.keys()].some(differs);
    colours = next;
    for (const id of sizes.keys()) if (!next.has(id)) sizes.delete(id);
    layer.setVisible(next.size > 0);
    if (hasChanged || JSON.stringify(look) !== JSON.stringify(nextLook)) layer.changed();
    look = nextLook;
}

/**
 * Returns whether an entity is a line or an area that is large enough on the screen to need no marker.
 *
 * @param {string} id
 */
export const hasShape = (id) => (sizes.get(id) ?? 0) >= MIN_PIXELS * mapResolution();
