// Draws a dashed circle around each site that is a point, at the distance within which a vehicle counts as having
// arrived. The sites come from the tiles of the world model, and the distances from the collections that name them.

import { settled } from '../common/api.js';
import { map, mapCentre } from '../map/map.js';
import { tiles } from '../map/tiles.js';
import { book, fetchRules } from './rulebook.js';
import { isSame, rulesAbout } from './ruleset.js';
import { rulesLoaded } from '../common/signals.js';
import { colour } from '../map/styles.js';
import { required } from '../common/values.js';

/** @import { FeatureLike } from 'ol/Feature.js' */
/** @import { Rule } from './ruleset.js' */

/** A smaller circle would only blur the site's own dot. */
const MIN_PIXELS = 7;

/** @type {Rule[]} */
let collections = [];

/** @param {number} radius in map units */
const circle = (radius) =>
    new ol.style.Style({
        renderer(pixel, { context, pixelRatio, resolution }) {
            const [x, y] = /** @type {number[]} */ (pixel);
            context.save();
            Object.assign(context, { strokeStyle: colour('map-site-2'), lineWidth: 2 * pixelRatio }).beginPath();
            context.setLineDash([4 * pixelRatio, 3 * pixelRatio]);
            context.arc(x, y, (radius / resolution) * pixelRatio, 0, 2 * Math.PI);
            context.stroke();
            context.restore();
        },
    });

/**
 * @param {FeatureLike} feature
 * @param {number} resolution
 */
function style(feature, resolution) {
    if (required(feature.getGeometry()).getType() !== 'Point' || feature.get('layer') === 'labels') return undefined;
    // The features of a tile have no map coordinates, but the scale at the center holds for the whole view.
    const metresPerUnit = ol.proj.getPointResolution('EPSG:3857', 1, mapCentre());
    return rulesAbout(collections, { id: feature.get('id'), categories: [feature.get('category')] })
        .map(({ keys }) => Number(keys.distance) / metresPerUnit)
        .filter((radius) => radius >= MIN_PIXELS * resolution)
        .map(circle);
}

const layer = new ol.layer.VectorTile({ source: tiles, style, visible: false });
map.addLayer(layer);

/** @param {Rule[]} rules */
function show(rules) {
    const next = rules.filter(({ key, keys }) => key === 'collections' && Number(keys.distance) > 0);
    if (isSame(next, collections)) return;
    collections = next;
    layer.setVisible(next.length > 0);
    layer.changed();
}

rulesLoaded.listen(() => show(book.rules));
// The map is useful without the circles, and the Rules view reports a failure.
void settled(fetchRules()).then(({ value }) => value && book.version == null && show(value.rules));
