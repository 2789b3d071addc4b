// Creates and names the references of a stage.

import { circleIn, DEFAULT_RADIUS, polygonOf } from '../common/circles.js';
import { number, required } from '../common/values.js';

/** @import { GeoJson } from '#api' */
/** @import { Circle } from '../common/circles.js' */
/** @import { Reference } from './draft.js' */

const [wkt, geoJson] = [new ol.format.WKT(), new ol.format.GeoJSON()];

/**
 * Returns a circle as a polygon. A point with `dwithin` would be shorter, but that distance applies to all references
 * of the stage.
 *
 * @param {Circle} circle
 * @returns {Reference}
 */
export const circleReference = ({ centre, metres }) => ({
    wkt: wkt.writeGeometry(geoJson.readGeometry(polygonOf({ centre, metres: metres || DEFAULT_RADIUS }))),
});

/** @param {string | undefined} text */
function circleInWkt(text) {
    try {
        return circleIn(/** @type {GeoJson} */ (geoJson.writeGeometryObject(wkt.readGeometry(text))));
    } catch {
        // The server explains what is wrong with the text.
        return null;
    }
}

/**
 * Returns the text of a reference's chip, such as `zone/1`, `polygon` or `circle, 297 m`.
 *
 * @param {Reference} reference
 */
export function nameOf(reference) {
    if (typeof reference === 'string') return reference;
    const circle = circleInWkt(reference.wkt);
    if (circle) return `circle, ${number(Math.round(circle.metres))} m`;
    return (reference.geometry?.type ?? required(reference.wkt).split('(')[0]).toLowerCase();
}
