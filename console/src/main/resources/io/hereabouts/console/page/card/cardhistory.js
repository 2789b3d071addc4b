// The history on a card: the track and the visits of a vehicle, the chart of a vehicle or a sensor, and who was at a
// site.

import { get, session, settled, statusOf } from '../common/api.js';
import { fieldChart } from '../history/chart.js';
import { fill, h, help, patch } from '../common/dom.js';
import { historySection } from '../history/history.js';
import { formatRange } from '../history/range.js';
import { measuresOf } from '../history/series.js';
import { rulesSaved, timeShown } from '../common/signals.js';
import { replace, update, watch } from '../common/state.js';
import { newestFixTime } from '../map/nowthings.js';
import { now, shownTime } from '../common/time.js';
import { seek } from '../now/timeline.js';
import { trackSection } from '../history/track.js';
import { required } from '../common/values.js';
import { loadPresence, loadVisits } from '../history/visits.js';

/** @import { Entity, StateFeature } from '#api' */
/** @import { Range } from '../history/range.js' */

const FORBIDDEN =
    'You may not see the history of this entity. If it is a place, none of your entities has a visit in this period.';

/**
 * @typedef {object} Subject
 * @property {string} id
 * @property {Entity | null} entity the entity in the world model
 * @property {() => StateFeature | null} latest returns the entity's latest state
 * @property {(id: string) => unknown} open opens the card of another entity
 */

/** @type {Subject | null} */
let subject = null;

/** Whether the map moves to the track once that is loaded. */
let mayReveal = false;

const visits = h('div.stack.visits');
const chart = fieldChart(() => section.reload(), goTo);
const track = trackSection(goTo);
const section = historySection(h('h3', 'History', help('docs/guides/history.md')), {
    elements: [track.element, chart.element, visits],
    newest,
    load,
    clear,
    selection,
});

/** Returns the entity for its tables, or null for a site, which has neither messages nor a state. */
function selection() {
    const { id, entity, latest } = required(subject);
    const known = latest()?.properties;
    if (entity?.geometry && !known && session.permissions.readState) return null;
    return {
        name: id,
        description: `The entity ${id}.`,
        payloads: known?.payloads ?? [],
        body: () => ({ entities: [id] }),
    };
}

/**
 * Shows the whole map at a time, which only the Now view can do.
 *
 * @param {number} time
 */
function goTo(time) {
    if (!session.permissions.readState) return;
    update({ view: 'now' });
    seek(time);
    track.keepInView(time);
}

function clear(isNewEntity = false) {
    track.clear();
    chart.clear(isNewEntity);
    fill(visits);
}

/**
 * Returns the time of the entity's last message or event. For a site that has neither, the vehicles on the map decide.
 *
 * @param {AbortSignal} signal
 */
async function newest(signal) {
    const { id, latest } = required(subject);
    const time =
        latest()?.properties.eventTime ?? (await get('events', { entity: id, limit: 1 }, signal)).events.at(0)?.time;
    if (time) return Date.parse(time);
    return newestFixTime() || now();
}

/**
 * Returns a function that opens the card of another entity for the same time range.
 *
 * @param {Range} range
 */
const opener = (range) => (/** @type {string} */ id) => {
    subject?.open(id);
    replace({ range: formatRange(range) });
};

/**
 * @param {Entity} site
 * @param {Range} range
 * @param {AbortSignal} signal
 */
async function loadSite(site, range, signal) {
    const visited = await loadVisits('geofence', site.id, range, { open: opener(range) }, signal);
    const present = visited.visits.length ? null : await loadPresence(site, range, opener(range), signal);
    signal.throwIfAborted();
    patch(visits, present?.content || visited.content);
    if (!present) return null;
    return { recording: present.recording, hasData: present.entities.length > 0, onlyPositions: true, topics: [] };
}

/**
 * @param {Range} range
 * @param {AbortSignal} signal
 */
async function load(range, signal) {
    const { id, entity, latest } = required(subject);
    const known = latest()?.properties;
    if (entity?.geometry && !known) {
        // Without the latest state, a sensor looks like a site, and the user has to type the name of its field.
        if (!session.permissions.readState) await chart.load({ entity: id }, new Map(), range, signal);
        return loadSite(entity, range, signal);
    }
    const { value, error } = await settled(track.load(id, range, signal));
    if (statusOf(error) === 403) {
        // A user who may read only some vehicles still sees their visits to a site.
        const visited = await loadVisits('geofence', id, range, { open: opener(range) }, signal);
        signal.throwIfAborted();
        patch(visits, visited.visits.length ? visited.content : h('p.hint', FORBIDDEN));
        return null;
    }
    if (!value) throw error;
    const { fixes, recording } = value;
    const isFixed = entity?.geometry && new Set(fixes.map(({ position }) => `${position}`)).size === 1;
    if (isFixed) track.clear();
    if (mayReveal) track.reveal();
    mayReveal &&= !fixes.length;

    const payloads = [...(known?.payloads ?? []), ...fixes.slice(-1).map(({ message }) => message)];
    const measures = measuresOf(payloads, true);
    const charted = measures.size ? await chart.load({ entity: id }, measures, range, signal) : null;
    if (!measures.size) chart.clear(true);

    const isVehicle = !isFixed && (fixes.length > 0 || known?.fixTime !== null);
    const actions = {
        open: opener(range),
        seek: track.element.hidden || !session.permissions.readState ? undefined : goTo,
    };
    let visited = await loadVisits(isVehicle ? 'entity' : 'geofence', id, range, actions, signal);
    // Without read-world, only its visits tell a place from a vehicle that has no fix in this period.
    const mayBePlace = isVehicle && !session.permissions.readWorld && fixes.length + visited.visits.length === 0;
    if (mayBePlace) visited = await loadVisits('geofence', id, range, actions, signal);
    signal.throwIfAborted();
    patch(visits, (isVehicle || visited.visits.length > 0) && visited.content);
    if (mayBePlace && visited.visits.length > 0) return null;

    const hasData = fixes.length > 0 || Boolean(charted?.series.length);
    const onlyPositions = known?.payloads?.every(({ time }) => time === known.fixTime) ?? fixes.length > 0;
    const topics = payloads.map(({ topic }) => topic);
    return { recording: charted?.recording ?? recording, hasData, onlyPositions, topics };
}

/**
 * Begins to show the history of an entity, and returns the element for its card. With null, it removes the history.
 *
 * @param {Subject | null} next
 * @param {boolean} [zoom] whether the map moves to the track
 */
export function showHistory(next, zoom = false) {
    subject = next;
    mayReveal = zoom;
    section.stop();
    clear(true);
    if (next) section.start();
    return section.element;
}

timeShown.listen(() => chart.mark(shownTime));
watch(['range'], () => (mayReveal = true));
rulesSaved.listen(() => (mayReveal = track.element.hidden));
