// Keeps the vehicle that the user follows in the middle of the map's free area.

import { pollShown } from '../common/api.js';
import { $, h } from '../common/dom.js';
import { fixOf, stateOf } from './latest.js';
import { centreFor, map } from '../map/map.js';
import { state, update, watch } from '../common/state.js';
import { MOVE_MILLIS } from '../map/things.js';

/** The zoom level for a link that follows a vehicle and does not position the map. */
const FOLLOW_ZOOM = 16;

class Follower {
    #mayZoom = !state.map && state.follow !== '';

    /** The vehicle that the page's link follows without a card, as that of an embedded map does. */
    #linked = state.entity === state.follow ? '' : state.follow;

    /**
     * Returns the vehicle that the map follows once the card shows this entity, or an empty string. Following ends with
     * the vehicle's card, because only that card says so.
     *
     * @param {string} entity empty if the card is closed
     */
    withCard(entity) {
        return [entity, this.#linked].includes(state.follow) ? state.follow : '';
    }

    async move() {
        const id = state.follow;
        if (!id || $('workspace').hidden) return;
        // The list and the card report a failure.
        const fix = fixOf(id, await stateOf(id).catch(() => null));
        if (!fix || id !== state.follow) return;
        const view = map.getView();
        if (this.#mayZoom) view.setZoom(FOLLOW_ZOOM);
        view.animate({ center: centreFor(fix), duration: this.#mayZoom ? 0 : MOVE_MILLIS, easing: ol.easing.linear });
        this.#mayZoom = false;
    }
}

export const follower = new Follower();

/** @param {string} id */
export function followButton(id) {
    const onclick = () => update({ follow: state.follow === id ? '' : id });
    return h('button', { ariaPressed: state.follow === id, hidden: true, onclick }, 'Follow');
}

map.on('pointerdrag', () => update({ follow: '' }));
watch(
    ['follow'],
    pollShown(MOVE_MILLIS, () => follower.move()),
);
