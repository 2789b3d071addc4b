// Computes the figures of the Operations view from the counters that edges and routers report.

/**
 * The previous value and time of each counter by name, from which `rate` computes the change.
 *
 * @type {Map<string, {total: number | null | undefined, at: number}>}
 */
const readings = new Map();

/**
 * Returns a counter's increase per second since the previous call with this name. Returns null on the first call, and
 * if the counter has decreased, as after a restart.
 *
 * @param {string} name
 * @param {number | null | undefined} total
 * @param {number} [at] the time of this value in milliseconds
 */
export function rate(name, total, at = performance.now()) {
    const last = readings.get(name);
    readings.set(name, { total, at });
    return last?.total != null && total != null && total >= last.total
        ? Math.round((1000 * (total - last.total)) / (at - last.at))
        : null;
}

/**
 * Returns the sum of a property over the rows, or null if no row has a value.
 *
 * @template {string} K
 * @param {Record<K, number | null>[]} rows
 * @param {K} key
 */
export const sum = (rows, key) =>
    rows.some((row) => row[key] != null) ? rows.reduce((total, row) => total + (row[key] ?? 0), 0) : null;
