// The arithmetic of the map's color scales.

/** @typedef {[min: number | undefined, max: number | undefined]} Limits the ends that the user has set */

/**
 * @typedef {object} Scale
 * @property {number} min
 * @property {number} max
 * @property {boolean} hasLower whether a value is below `min`
 * @property {boolean} hasHigher whether a value is above `max`
 */

/** The colors of a scale, from the lowest value to the highest. */
export const RAMP = ['#5b3fc4', '#4560d2', '#2a82d0', '#14a0bc', '#1fb799', '#62c765', '#aed03c', '#f2c822'];

/** The colors of the values of a text field. None is red or gray, which mean an alarm and no value. */
export const PALETTE = ['#1f6fe0', '#f08c00', '#12a150', '#c445c9', '#f2d422', '#22c3d6', '#8a5a2b', '#f7a1c4'];

/** With fewer values than this, none counts as an outlier. */
const MIN_VALUES = 4;

/**
 * Returns the lowest and the highest value that is no outlier. An outlier is further from the narrowest interval with
 * 90 % of the values than 1.5 times its width. Unlike a percentile, this cuts nothing from well-behaved values.
 *
 * @param {Float64Array} sorted not empty
 * @returns {number[]}
 */
function typicalRange(sorted) {
    const spare = sorted.length < MIN_VALUES ? 0 : Math.ceil(sorted.length / 10);
    let [low, high] = [-Infinity, Infinity];
    for (let first = 0; first <= spare; first++) {
        const last = sorted.length - 1 - spare + first;
        if (sorted[last] - sorted[first] <= high - low) [low, high] = [sorted[first], sorted[last]];
    }
    // If nearly all values are equal, as the speeds of a parked fleet are, each distinct value counts once.
    if (low === high && spare > 0) return typicalRange(Float64Array.from(new Set(sorted)));
    const reach = 1.5 * (high - low);
    const typical = sorted.filter((value) => value >= low - reach && value <= high + reach);
    return [typical[0], typical[typical.length - 1]];
}

/**
 * Returns the scale for some values, or null if there are none.
 *
 * @param {number[]} values
 * @param {Limits} [limits]
 * @param {Scale | null} [earlier] a scale that the automatic ends must include
 * @returns {Scale | null}
 */
export function scaleOf(values, [from, to] = [undefined, undefined], earlier = null) {
    if (values.length === 0) return null;
    const sorted = Float64Array.from(values).sort();
    const typical = [...typicalRange(sorted), ...(earlier ? [earlier.min, earlier.max] : [])];
    const [low, high] = [Math.min(...typical), Math.max(...typical)];
    const [min, max] = [from ?? Math.min(low, to ?? low), to ?? Math.max(high, from ?? high)];
    return { min, max, hasLower: sorted[0] < min, hasHigher: sorted[sorted.length - 1] > max };
}

/**
 * Returns the largest absolute value, or 0 if there are no values.
 *
 * @param {number[]} values
 */
export const magnitude = (values) => values.reduce((largest, value) => Math.max(largest, Math.abs(value)), 0);

/**
 * Returns whether the values of places are sums or counts, which would squeeze all points into one color of a shared
 * scale. The values decide, because only an administrator may read the rules: a mean, a minimum or a maximum never
 * exceeds its members. The factor allows for members that are not in view.
 *
 * @param {number[]} places
 * @param {number} largestPoint the magnitude of the points' values
 */
export const areSums = (places, largestPoint) => magnitude(places) > 2 * largestPoint;

/**
 * Returns the color of a value. A value beyond an end of the scale has the color of that end.
 *
 * @param {Scale} scale
 * @param {number} value
 */
export function rampColour({ min, max }, value) {
    // The halves keep the difference of two huge values finite.
    const part = value <= min ? 0 : value >= max ? 1 : (value / 2 - min / 2) / (max / 2 - min / 2) || 0;
    return RAMP[Math.round(part * (RAMP.length - 1))];
}

/**
 * Parses limits as the URL has them: `0_50`, or `0_` and `_50` with one automatic end. Invalid ends are automatic.
 *
 * @param {string} text
 * @returns {Limits}
 */
export function parseLimits(text) {
    const [min, max] = text.split('_').map((end) => (end.trim() && Number.isFinite(+end) ? +end : undefined));
    return min != null && max != null && min >= max ? [undefined, undefined] : [min, max];
}
