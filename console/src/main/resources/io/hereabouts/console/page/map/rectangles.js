// Finds room among the boxes that lie on the map.

/** @typedef {number[]} Box left, top, right and bottom in pixels */

/** @param {Box} box */
const areaOf = ([left, top, right, bottom]) => Math.max(0, right - left) * Math.max(0, bottom - top);

/**
 * Returns the largest part of a box that overlaps no obstacle, or null if there is none. It tries the four sides of
 * each obstacle, so it is meant for a handful of them.
 *
 * @param {Box} box
 * @param {Box[]} obstacles
 * @returns {Box | null}
 */
export function largestFree(box, obstacles) {
    if (areaOf(box) === 0) return null;
    const [left, top, right, bottom] = box;
    const hit = obstacles.find((each) => each[0] < right && each[2] > left && each[1] < bottom && each[3] > top);
    if (!hit) return box;
    const sides = [
        [left, top, hit[0], bottom],
        [left, top, right, hit[1]],
        [hit[2], top, right, bottom],
        [left, hit[3], right, bottom],
    ];
    const free = sides.map((side) => largestFree(side, obstacles)).filter((each) => each != null);
    return free.sort((a, b) => areaOf(b) - areaOf(a)).at(0) ?? null;
}
