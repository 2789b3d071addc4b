// Moves the map of the Now view to the largest cluster of entities. It does so at first, and whenever the number of
// entities has doubled, as when a replay begins, or the last marker has left the view. This stops once a link or the
// user has positioned the map.

import { get } from '../common/api.js';
import { fitDegrees, isInView, isPlaced } from '../map/map.js';
import { state } from '../common/state.js';
import { things } from '../map/things.js';
import { atParameter } from '../common/time.js';

/** @import { Overview } from '#api' */

export class AutoFit {
    #isAllowed = !state.map && !state.entity && !state.follow;

    /** The number of entities when the map was last fitted to them. */
    #fitted = 0;

    #hadMarkerInView = false;

    stop() {
        this.#isAllowed = false;
    }

    /**
     * @param {number} known the number of entities in the last answer
     * @param {number | null} time
     * @param {AbortSignal} signal
     */
    async fitIfDue(known, time, signal) {
        if (!this.#isAllowed || (time != null && this.#fitted) || known <= 2 * this.#fitted) return;
        const { densest, entities } = await get('overview', { limit: 0, ...atParameter(time) }, signal);
        // Zooming to the first vehicle would hide the places among which it drives.
        const isFirstInView = densest && entities === 1 && isPlaced() && isInView(ol.proj.fromLonLat(densest.slice(2)));
        if (densest && this.#isAllowed && !isFirstInView) fitDegrees(densest);
        if (densest) this.#fitted = entities;
    }

    /** @param {Overview} overview an answer for the present, whose markers are on the map */
    observe({ matches, entities, crowd }) {
        if (matches !== entities) return;
        const hasMarkerInView = crowd != null || [...things.now.values()].some(({ to }) => isInView(to));
        if (this.#hadMarkerInView && !hasMarkerInView) this.#fitted = 0;
        this.#hadMarkerInView = hasMarkerInView;
    }
}
