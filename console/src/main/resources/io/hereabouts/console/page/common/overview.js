// Prepares requests to `api/overview`, and turns its responses into texts.

import { rankOf } from './fields.js';
import { clock, clockOfField } from './time.js';
import { number, required } from './values.js';

/** @import { Overview, StateFeature } from '#api' */
/** @import { Field } from './readings.js' */

/** The lag in records up to which no warning is shown. A lag of up to five records for each entity is tolerated too. */
const MAX_LAG = 1000;

/**
 * Returns the parameter `bbox` for a part of the map. The map repeats the world, so its longitudes can exceed ±180°.
 *
 * @param {number[]} box west, south, east and north in degrees
 */
export function bboxParameter([west, south, east, north]) {
    /** @param {number} lon */
    const wrap = (lon) => lon - 360 * Math.round(lon / 360);
    const box = east - west >= 360 ? [-180, south, 180, north] : [wrap(west), south, wrap(east), north];
    return box.map((degrees) => degrees.toFixed(6)).join();
}

/** @param {Field} field */
const fieldText = ([path, value]) =>
    clockOfField(path, value) ??
    (typeof value === 'number' && !Number.isInteger(value) ? +value.toPrecision(7) : value);

/**
 * Returns the fields that matter most as one line. The row already shows the entity's id, so that id is omitted. Other
 * ids, times and coordinates come last.
 *
 * @param {string} id
 * @param {Field[]} fields
 * @param {string[]} [first] the paths to begin with, such as those that an alarm tests
 * @param {number} [most] the number of fields
 */
export const fieldSummary = (id, fields, first = [], most = 6) =>
    fields
        .filter(([path, value]) => !(/id$/i.test(path) && id.endsWith(`${value}`)))
        .map((field) => ({ field, rank: first.includes(field[0]) ? -1 : rankOf(field) }))
        .sort((a, b) => a.rank - b.rank)
        .slice(0, most)
        .map(({ field }) => `${field[0]} ${fieldText(field)}`)
        .join(' · ');

/**
 * Returns the warning to show above the list, with local times, or false if there is none.
 *
 * @param {Overview} overview
 */
export function warningOf({ entities, behind, warnings }) {
    const isLagging = (behind?.records ?? 0) > Math.max(MAX_LAG, 5 * entities);
    const all = [...warnings, ...(isLagging ? [`the state is ${number(behind?.records)} records behind`] : [])];
    return all.length > 0 && all.join('; ').replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, clock);
}

/**
 * Returns the ids of the listed entities that are not in the world model.
 *
 * @param {StateFeature[]} list
 */
export const idsOutsideWorld = (list) =>
    list.filter(({ properties }) => required(properties.categories).length === 0).map(({ id }) => id);
