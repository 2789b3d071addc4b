// The Now view: the latest state of entities as a list and on the map, and the tracker's recent events. The server
// searches the state and summarizes crowds, so the page does the same work for a million entities as for two thousand.

import { get, latest, PAST_MILLIS, poll, pollShown, session, settled } from '../common/api.js';
import { $, fill, findAll, h, patch } from '../common/dom.js';
import { eventRow, fetchEvents, hasHappened } from '../common/events.js';
import { inspect, searchResult } from '../card/inspector.js';
import { fitDegrees, isPlaced, map, mapSize } from '../map/map.js';
import { bboxParameter, fieldSummary, warningOf } from '../common/overview.js';
import { entityHint } from '../common/picker.js';
import { record, stateValues } from '../common/readings.js';
import { isCatchingUp } from '../history/recording.js';
import { testedBy } from '../rules/rulebook.js';
import { rulesSaved, timeShown } from '../common/signals.js';
import { state, watch } from '../common/state.js';
import { clearOverview, MOVE_MILLIS, repaint, showOverview, things, thingsInView } from '../map/things.js';
import { age, atParameter, CLOCK, clock, setShownTime, shownTime } from '../common/time.js';
import { answered, wantedTime } from './timeline.js';
import { count, number } from '../common/values.js';

/** @import { Overview, RecentEvents, StateFeature } from '#api' */
/** @import { Coordinate } from 'ol/coordinate.js' */

const PAGE = 100;
const MAX_LISTED = 1000;

/** The timeout of a refresh. Without it, a request could hang forever, for example when a phone changes networks. */
const TIMEOUT_MILLIS = 20_000;

/** The smallest area of a grid cell of the crowd, in square pixels. */
const AREA_PER_CELL = 70;
const MAX_CELLS = 10_000;

let limit = PAGE;

/** Aborts the request for the state when the user switches between the present and the past. */
let loading = new AbortController();

/**
 * The last response of `api/overview`. It stays on the page while the server is unreachable, as the events do.
 *
 * @type {Overview | null}
 */
let overview = null;
/** @type {RecentEvents['events']} */
let events = [];

/**
 * Whether the map may still move by itself to the largest cluster of entities. It does so at first, and whenever the
 * number of entities has doubled, as when a replay begins, or the last marker has left the view. This stops once a link
 * or the user has positioned the map.
 */
let mayFit = !state.map && !state.entity && !state.follow;

/** The number of entities when the map was last fitted to them. */
let fitted = 0;

let hadMarkerInView = false;

/** @param {Coordinate} coordinate */
const isInView = (coordinate) => ol.extent.containsCoordinate(map.getView().calculateExtent(), coordinate);

/**
 * Returns the time to display for an entity: that of its fix, or else of its newest payload. After a replay, it can be
 * years in the past. It is NaN for an entity that has never published.
 *
 * @param {StateFeature['properties']} properties
 */
const timeOf = ({ eventTime }) => Date.parse(eventTime ?? '');

/**
 * Returns the visible part of the map as the parameter `bbox`. It includes a margin, so that vehicles move smoothly
 * into view.
 */
function viewport() {
    const extent = map.getView().calculateExtent(mapSize().map((pixels) => pixels + 80));
    return bboxParameter(ol.proj.transformExtent(extent, 'EPSG:3857', 'EPSG:4326'));
}

/** @param {StateFeature} entity */
function row({ id, properties }) {
    const { name, fixTime, silent, alarmed, alarms, payloads } = properties;
    const rules = [...new Set(alarms?.map(({ rule }) => rule))];
    const values = fieldSummary(id, stateValues(payloads), rules.length ? rules.flatMap(testedBy) : [state.field]);
    const time = timeOf(properties);
    return h(
        'button.item.thing',
        { ariaCurrent: id === state.entity, onclick: () => inspect({ id, zoom: true }) },
        h(`i.dot.${alarmed ? 'alarmed' : silent.length ? 'silent' : fixTime ? 'vehicle' : 'sensor'}`),
        h(
            'span',
            h('span', h('b', name ?? id), name && h('span.hint', ` ${id}`)),
            h('span.hint', [rules.join(', '), values].filter(Boolean).join(' · ')),
        ),
        silent.length > 0 && h('span.badge.bad', 'silent'),
        alarmed && h('span.badge.bad', { title: rules.join(', ') }, 'alarm'),
        h('time.hint', { title: clock(time) }, age(time)),
    );
}

const nothingYet = () =>
    h(
        'div.empty.stack',
        h('p', 'No entity has published yet. Vehicles and sensors appear here as soon as one does.'),
        session.canPublish &&
            h('code', `hereabouts pub -t fleet/7 --entity van/7 --location 'POINT (13.41 52.5)' -m '{"speed": 57}'`),
        session.permissions.administer &&
            h('p', `Or let a device publish to ${session.mqtt.host}:${session.mqtt.port}, and set it up here.`),
        session.permissions.writeWorld && h('p', 'To add your own places, drop a CSV or GeoJSON file on this page.'),
    );

/** @param {Overview} overview */
function renderList({ entities, silent, alarmed, matches, list }) {
    const more = () => {
        limit += PAGE;
        refresh();
    };
    patch(
        $('now-count'),
        matches < entities && `${number(matches)} of `,
        count(entities, 'entity', 'entities'),
        shownTime != null && ` at ${CLOCK.format(shownTime)}`,
    );
    patch($('now-alarmed-count'), `Only with alarm (${number(alarmed)})`);
    $('now-alarmed-count').classList.toggle('raised', alarmed > 0);
    patch($('now-silent-count'), `Only silent (${number(silent)})`);
    patch(
        $('now-list'),
        list.map(row),
        entities === 0
            ? shownTime == null && nothingYet()
            : matches === 0 && h('p.empty', 'No entity that has published matches.'),
        matches > list.length &&
            (limit < MAX_LISTED
                ? h('button', { onclick: more }, 'Show more')
                : h('p.empty', `Search to find one of the other ${number(matches - list.length)}.`)),
    );
}

/**
 * Returns a truthy value while the pointer or the keyboard focus is on a row of the event list. Hovering is ignored on
 * a touch screen, where `:hover` persists after a tap.
 */
const isAimingAtEvent = () =>
    $('now-events').querySelector(
        matchMedia('(hover: hover)').matches ? 'button:hover, :focus-visible' : ':focus-visible',
    );

/** @param {string[]} warnings */
function renderEvents(warnings) {
    const none = shownTime == null ? 'No events yet.' : 'No events until this time.';
    const hint = $('now-search').value
        ? 'No recent event matches the search.'
        : `${none} Rules cause events, such as an arrival at a site.`;
    events = events.filter(hasHappened);
    patch(
        $('now-events'),
        warnings.map((warning) => h('p.warning', warning)),
        events.map((event) => eventRow(event, () => inspect({ id: event.entity, zoom: true }), testedBy(event.rule))),
        events.length + warnings.length === 0 && h('p.hint', hint),
    );
}

/**
 * Makes `time` the shown time, and removes what belongs to another time. The markers stay for a step forward in the
 * past, so that they move and get their trails.
 *
 * @param {number | null} time
 * @param {boolean} hasAnswer whether the caller shows the state at that time at once
 */
function showTime(time, hasAnswer) {
    if (time === shownTime) return;
    const isSwitch = time == null || shownTime == null;
    if (!hasAnswer || time == null || shownTime == null || time < shownTime) clearOverview();
    setShownTime(time);
    if (isSwitch) events = [];
    timeShown.emit(isSwitch);
    if (!isSwitch) renderEvents([]);
    else patch($('now-events'));
    if (hasAnswer) return;
    overview = null;
    for (const id of ['now-count', 'now-warning', 'now-list']) patch($(id));
    patch($('now-alarmed-count'), 'Only with alarm');
    patch($('now-silent-count'), 'Only silent');
    $('now-alarmed-count').classList.remove('raised');
    repaint();
}

/**
 * @param {number | null} time
 * @param {AbortSignal} signal
 */
async function load(time, signal) {
    // The World view uses this data too, without the search, so that a user can see the vehicles when drawing a site.
    const isNow = state.view === 'now';
    const q = isNow ? $('now-search').value.trim() : '';
    const query = { q, limit, silent: isNow && $('now-silent').checked, alarmed: isNow && $('now-alarmed').checked };
    if (mayFit && isNow && (time == null || !fitted) && (overview?.entities ?? 1) > 2 * fitted) {
        const { densest, entities } = await get('overview', { limit: 0, ...atParameter(time) }, signal);
        // Zooming to the first vehicle would hide the places among which it drives.
        const isFirstInView = densest && entities === 1 && isPlaced() && isInView(ol.proj.fromLonLat(densest.slice(2)));
        if (densest && mayFit && !isFirstInView) fitDegrees(densest);
        if (densest) fitted = entities;
    }
    const { field } = state;
    const cells = Math.min(MAX_CELLS, Math.round(((mapSize()[0] + 80) * (mapSize()[1] + 80)) / AREA_PER_CELL));
    const answer = await get('overview', { ...query, bbox: viewport(), field, cells, ...atParameter(time) }, signal);
    signal.throwIfAborted();
    showTime(time, true);
    overview = answer;
    for (const { id, properties } of overview.list) record(id, properties.payloads ?? [], properties.lastHeard);
    showOverview(overview, field);
    if (time == null && overview.matches === overview.entities) {
        const hasMarkerInView = overview.crowd != null || [...things.now.values()].some(({ to }) => isInView(to));
        if (hadMarkerInView && !hasMarkerInView) fitted = 0;
        hadMarkerInView = hasMarkerInView;
    }
    return overview;
}

/** Returns the time between two requests for the state. The past changes quickly only while it is being recorded. */
function interval() {
    const recording = overview?.recording;
    if (shownTime == null) return MOVE_MILLIS;
    return recording && !isCatchingUp(recording) ? PAST_MILLIS : 3 * MOVE_MILLIS;
}

const refresh = poll(interval, async () => {
    if (thingsInView() !== things.now || !session.permissions.readState) return;
    const time = wantedTime();
    const { signal } = loading;
    const answer = await settled(load(time, AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MILLIS)])));
    if (signal.aborted) return;
    showTime(time, false);
    void answered(time, answer);
    const { value, error } = answer;
    const denied = state.at && !session.permissions.readHistory && 'This is the present. The past needs read-history.';
    patch(
        $('now-warning'),
        value ? denied || warningOf(value) : `This list and the map are not up to date. ${error?.message}`,
    );
    if (!overview) return;
    renderList(overview);
    repaint();
});

// The events have a poll of their own, so that the list and the map do not depend on the history database.
const refreshEvents = pollShown(MOVE_MILLIS, async () => {
    if (state.view !== 'now' || !session.permissions.readHistory) return;
    const query = { q: $('now-search').value.trim(), limit: 30 };
    const wasPresent = shownTime == null;
    const { value, error } = await settled(fetchEvents(query, AbortSignal.timeout(TIMEOUT_MILLIS)));
    if (wasPresent !== (shownTime == null)) return;
    // The event list is not updated while the user is about to click a row, because the row would move away.
    if (value && !isAimingAtEvent()) events = value.events;
    renderEvents(value?.warnings ?? [`Cannot read the events: ${error?.message}`]);
});

/** Lists the entities of the world model, such as districts or stops, that match the Now view's search text. */
const findPlaces = latest(
    150,
    async (signal) => {
        const q = $('now-search').value.trim();
        const found =
            q && session.permissions.readWorld ? (await get('entities', { q, limit: 4 }, signal)).entities : [];
        const rows = found.map((each) => searchResult(each.id, each.name, entityHint(each)));
        fill($('now-places'), found.length > 0 && [h('h2', 'Places'), h('div.list', rows)]);
    },
    (error) => fill($('now-places'), h('p.error', error.message)),
);

function search() {
    limit = PAGE;
    refresh();
    refreshEvents();
    findPlaces();
}

$('now-events-title').hidden = !session.permissions.readHistory;

if (session.permissions.readState) {
    $('now-search').oninput = $('now-silent').onchange = $('now-alarmed').onchange = search;
    $('now-search').onkeydown = ({ key }) => {
        const first = findAll($('now-list'), '.thing').at(0) ?? $('now-places').querySelector('button');
        if (key === 'Enter') first?.click();
    };
    // Animated moves cause no refresh, because following a vehicle moves the map constantly.
    map.on('moveend', () => map.getView().getAnimating() || refresh());
    for (const type of ['pointerdown', 'wheel', 'keydown'])
        $('map').addEventListener(type, () => (mayFit = false), { passive: true });
    watch(['entity'], () => (mayFit &&= !state.entity));
    watch(['view', 'entity', 'field', 'at'], () => {
        // The markers of the present must not stay under the caption of a past time, or the reverse.
        if ((wantedTime() == null) !== (shownTime == null)) {
            loading.abort();
            loading = new AbortController();
            showTime(wantedTime(), false);
        }
        refresh();
    });
    rulesSaved.listen(refresh);
}
