// Converts between circles and polygons. Neither GeoJSON nor WKT has circles, so the page writes a regular polygon.

/** @import { GeoJson } from '#api' */

/** @typedef {{centre: number[], metres: number}} Circle its center is `[lon, lat]` */

const VERTICES = 64;

/** The radius that replaces the radius 0 of a circle that was drawn by a double click. */
export const DEFAULT_RADIUS = 50;

/**
 * @param {Circle} circle
 * @returns {GeoJson}
 */
export const polygonOf = ({ centre, metres }) =>
    /** @type {GeoJson} */ (
        new ol.format.GeoJSON().writeGeometryObject(ol.geom.Polygon.circular(centre, metres, VERTICES), {
            decimals: 7,
            rightHanded: true,
        })
    );

/**
 * Returns the circle that a geometry represents, or null if it is not a circle.
 *
 * @param {GeoJson} geometry
 * @returns {Circle | null}
 */
export function circleIn(geometry) {
    if (geometry.type !== 'Polygon') return null;
    const [ring, ...holes] = geometry.coordinates;
    if (holes.length || ring.length !== VERTICES + 1) return null;
    const centre = [0, 1].map((axis) => (ring[0][axis] + ring[VERTICES / 2][axis]) / 2);
    const metres = ol.sphere.getDistance(centre, ring[0]);
    const isRound = ring.every((vertex) => Math.abs(ol.sphere.getDistance(centre, vertex) - metres) < 0.2);
    return isRound ? { centre, metres } : null;
}
