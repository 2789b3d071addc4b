// Finds the latest state and the position of the entity that a card shows, or that the map follows.

import { get, session } from '../common/api.js';
import { record, removeReadings } from '../common/readings.js';
import { state } from '../common/state.js';
import { things, thingsInView } from '../map/things.js';
import { atParameter, shownTime } from '../common/time.js';

/** @import { StateFeature } from '#api' */

/**
 * Fetches the state of an entity at the shown time, or returns null if there is none. It uses a prefix search, because
 * a request by id could return 404, which browsers log as an error.
 *
 * @param {string} id
 * @param {AbortSignal} [signal]
 */
export async function stateOf(id, signal) {
    if (!session.permissions.readState) return null;
    const time = shownTime;
    const [first] = (await get('state', { prefix: id, limit: 1, ...atParameter(time) }, signal)).features;
    if (time !== shownTime) return null;
    if (first?.id !== id) {
        // The card of a forgotten entity must not show its old values.
        if (!things.live.has(id) && !state.live) removeReadings(id);
        return null;
    }
    record(id, first.properties.payloads ?? [], first.properties.lastHeard);
    return first;
}

/**
 * Returns the map coordinates of an entity's last fix, from the subscription's marker or else from its latest state
 * (`known`). Returns null if the entity has no fix.
 *
 * @param {string | undefined} id
 * @param {StateFeature | null} known
 */
export function fixOf(id, known) {
    const thing = id ? thingsInView().get(id) : null;
    if (state.view === 'subscribe' && thing?.isVehicle) return thing.to;
    return known?.properties.fixTime && known.geometry?.type === 'Point'
        ? ol.proj.fromLonLat(known.geometry.coordinates)
        : null;
}
