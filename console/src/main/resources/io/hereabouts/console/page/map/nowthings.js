// The content of the Now view's map, as `api/overview` describes it: markers, and the crowd of entities without one.

import { mapValuesOf } from '../common/fields.js';
import { scaleOf } from '../common/scale.js';
import { place, seenFields, things } from './things.js';
import { required } from '../common/values.js';

/** @import { Overview } from '#api' */
/** @import { Coordinate } from 'ol/coordinate.js' */
/** @import { MapValue } from '../common/fields.js' */
/** @import { Scale } from '../common/scale.js' */

/**
 * The entities in one grid cell of a crowd.
 *
 * @typedef {object} Dot
 * @property {Coordinate} to their mean position
 * @property {number} size the diameter as a part of the cell's width
 * @property {boolean} isPlace whether the whole crowd consists of lines and areas
 * @property {boolean} isAlarmed
 * @property {boolean} isSilent
 * @property {MapValue} [value] their median, or their most frequent text
 */

/**
 * The entities of the Now view that are too many for markers.
 *
 * @typedef {object} Crowd
 * @property {Dot[]} dots
 * @property {number} cellWidth in map units
 * @property {string} field the field of the dots' values
 * @property {boolean} isVehicle
 * @property {number} time the newest fix
 * @property {Scale} counts the numbers of entities in the dots; from `max` on, a dot fills its cell
 */

/** A dot of a crowd fills its cell only if it has at least this many entities. */
const MIN_FULL_DOT = 5;

/**
 * Returns a value of a marker or of a dot as it was published. The server sends a boolean as 0 or 1.
 *
 * @param {MapValue | null | undefined} value
 * @param {boolean} isBoolean
 */
const published = (value, isBoolean) => (isBoolean && typeof value === 'number' ? value >= 0.5 : (value ?? undefined));

/**
 * @param {NonNullable<Overview['crowd']>} summary
 * @param {string} field
 * @param {boolean} isBoolean
 * @returns {Crowd}
 */
function crowdOf({ cells, cellWidth, shape, fixTime }, field, isBoolean) {
    const rows = /** @type {[number, number, number, number, number, MapValue | null][]} */ (cells);
    const numbers = rows.map(([, , count]) => count);
    const counts = required(scaleOf(numbers, [1, Math.max(MIN_FULL_DOT, required(scaleOf(numbers)).max)]));
    return {
        dots: rows.map(([lon, lat, count, alarmed, silent, value]) => ({
            to: ol.proj.fromLonLat([lon, lat]),
            size: Math.sqrt(Math.min(1, count / counts.max)),
            isPlace: shape,
            isAlarmed: alarmed > 0,
            isSilent: silent > 0,
            value: published(value, isBoolean),
        })),
        cellWidth: ol.proj.fromLonLat([cellWidth, 0])[0],
        field,
        isVehicle: fixTime != null,
        time: Date.parse(fixTime ?? ''),
        counts,
    };
}

class NowThings {
    /** @type {Crowd | null} */
    crowd = null;

    /** @type {Overview['aggregatedField']} */
    aggregatedField;

    /**
     * Replaces the markers and the crowd.
     *
     * @param {Overview} overview
     * @param {string} field the field that was requested
     */
    show({ markers, crowd, samples = {}, aggregatedField, isBoolean = false }, field) {
        const ids = new Set(markers.map(({ id }) => id));
        [...things.now.keys()].filter((id) => !ids.has(id)).forEach((id) => things.now.delete(id));
        for (const { id, geometry, properties } of markers) {
            if (geometry?.type !== 'Point') continue;
            const { name, eventTime, fixTime, silent, value, alarmed: isAlarmed, shape: isPlace } = properties;
            const status = { isVehicle: fixTime != null, isSilent: silent.length > 0, isAlarmed, isPlace };
            const [position, time] = [geometry.coordinates, Date.parse(eventTime ?? '')];
            const values = mapValuesOf([[field, published(value, isBoolean)]]);
            place(things.now, { id, position, time, name, ...status, values });
        }

        this.crowd = crowd ? crowdOf(crowd, field, isBoolean) : null;
        this.aggregatedField = aggregatedField;
        for (const [path, values] of Object.entries(samples)) values.forEach((value) => seenFields.add(path, value));
    }

    clear() {
        things.now.clear();
        this.crowd = null;
    }
}

export const nowThings = new NowThings();

/** Returns whether the Now view has any entity in view. */
export const hasThingsNow = () => things.now.size > 0 || nowThings.crowd != null;

/** Returns the time of the newest fix that the Now view has in view, or 0. */
export const newestFixTime = () =>
    Math.max(
        nowThings.crowd?.time || 0,
        ...[...things.now.values()].map((thing) => (thing.isVehicle && thing.time) || 0),
    );
