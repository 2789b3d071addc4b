// The free area of the map: the part that neither the card nor a control covers. Everything that moves the map to a
// position, or puts a label on it, asks this module.

import { $, findAll } from '../common/dom.js';
import { largestFree } from './rectangles.js';

/** @import { Box } from './rectangles.js' */

/** If at least this many pixels remain beside the card, the space below the card does not count as free. */
const MIN_WIDTH = 200;

/** Returns the boxes of the card and of the controls, relative to the map. A box can lie outside the map. */
export function coveredBoxes() {
    const map = $('map').getBoundingClientRect();
    return findAll($('workspace'), '#inspector, #streets, #markers, #tool, .ol-control, .ol-scale-line').flatMap(
        (element) => {
            const { left, top, right, bottom, width } = element.getBoundingClientRect();
            // On a phone, the card is beside the map, or scrolls behind it.
            if (width === 0 || getComputedStyle(element).position !== 'absolute') return [];
            // A card grows while it loads, and the map should not move again because of that.
            const isColumn = element.id === 'inspector' && map.right - right >= MIN_WIDTH;
            const box = isColumn ? [map.left, map.top, right, map.bottom] : [left, top, right, bottom];
            return [box.map((pixels, side) => pixels - (side % 2 ? map.top : map.left))];
        },
    );
}

/**
 * Returns the largest box on the map that nothing covers, or the whole map if everything is covered.
 *
 * @returns {Box}
 */
export function freeArea() {
    const whole = [0, 0, $('map').clientWidth, $('map').clientHeight];
    return largestFree(whole, coveredBoxes()) ?? whole;
}
