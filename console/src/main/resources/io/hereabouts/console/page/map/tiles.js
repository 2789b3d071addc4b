// The vector tiles of the world model.

import { read, RETRY_MILLIS, statusOf } from '../common/api.js';

/** @import { VectorTile } from 'ol' */
/** @import { Extent } from 'ol/extent.js' */
/** @import { FeatureLike } from 'ol/Feature.js' */

const format = new ol.format.MVT();

/** The value of `ERROR` in `ol/TileState.js`, which the bundle of OpenLayers does not export. */
const FAILED = 3;

/** The statuses of a console that is busy or starting, and of a proxy that cannot reach it. */
const TEMPORARY = [429, 502, 503, 504];

/**
 * Fetches a tile, and goes on asking while the console does not answer. The loader of OpenLayers has no timeout, so a
 * few requests that hang would keep all other tiles from loading.
 *
 * @param {VectorTile<FeatureLike>} tile
 * @param {string} url
 * @param {Extent} extent
 */
async function load(tile, url, extent) {
    try {
        const bytes = await (await read('GET', url.slice('api/'.length))).arrayBuffer();
        tile.setFeatures(format.readFeatures(bytes, { extent, featureProjection: 'EPSG:3857' }));
    } catch (error) {
        const status = statusOf(error);
        if (status && !TEMPORARY.includes(status)) tile.setState(FAILED);
        else setTimeout(() => load(tile, url, extent), RETRY_MILLIS);
    }
}

// Each tile is rendered once into an image, so between two zoom levels the map uses the more detailed tiles
// (zDirection), which keeps lines sharp.
export const tiles = new ol.source.VectorTile({
    format,
    maxZoom: 18,
    zDirection: -1,
    tileLoadFunction(tile, url) {
        const vectors = /** @type {VectorTile<FeatureLike>} */ (tile);
        vectors.setLoader((extent) => void load(vectors, url, extent));
    },
});
