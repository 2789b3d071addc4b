// The Now view: the latest state of entities as a list and on the map, and the tracker's recent events. The server
// searches the state and summarizes crowds, so the page does the same work for a million entities as for two thousand.

import { get, PAST_MILLIS, poll, pollShown, session, settled } from '../common/api.js';
import { AutoFit } from './autofit.js';
import { $, patch } from '../common/dom.js';
import { outdated } from '../common/outdated.js';
import { EventList } from './eventlist.js';
import { EntityList } from './list.js';
import { offerTablesOfList } from './listtables.js';
import { map, mapSize } from '../map/map.js';
import { repaint } from '../map/markers.js';
import { nowThings } from '../map/nowthings.js';
import { bboxParameter, warningOf } from '../common/overview.js';
import { record } from '../common/readings.js';
import { isCatchingUp } from '../history/recording.js';
import { findPlaces, openBestMatch, searchQuery } from './search.js';
import { rulesSaved, timeShown } from '../common/signals.js';
import { state, watch } from '../common/state.js';
import { MOVE_MILLIS, things, thingsInView } from '../map/things.js';
import { atParameter, setShownTime, shownTime } from '../common/time.js';
import { answered, wantedTime } from './timeline.js';

/** @import { Overview } from '#api' */

/** The smallest area of a grid cell of the crowd, in square pixels. */
const AREA_PER_CELL = 70;
const MAX_CELLS = 10_000;

/**
 * Returns the visible part of the map as the parameter `bbox`. It includes a margin, so that vehicles move smoothly
 * into view.
 */
function viewport() {
    const extent = map.getView().calculateExtent(mapSize().map((pixels) => pixels + 80));
    return bboxParameter(ol.proj.transformExtent(extent, 'EPSG:3857', 'EPSG:4326'));
}

const list = new EntityList(() => refresh());
const events = new EventList();
const autoFit = new AutoFit();

/** Reads the state at the wanted time, and gives it to the list and the map. */
class StateReader {
    /** Aborts the request for the state when the user switches between the present and the past. */
    #loading = new AbortController();

    /**
     * The last response of `api/overview`. It stays on the page while the server is unreachable, as the events do.
     *
     * @type {Overview | null}
     */
    #overview = null;

    /** Returns the time between two requests. The past changes quickly only while it is being recorded. */
    interval() {
        const recording = this.#overview?.recording;
        if (shownTime == null) return MOVE_MILLIS;
        return recording && !isCatchingUp(recording) ? PAST_MILLIS : 3 * MOVE_MILLIS;
    }

    async refresh() {
        if (thingsInView() !== things.now || !session.permissions.readState) return;
        const time = wantedTime();
        const { signal } = this.#loading;
        const answer = await settled(this.#load(time, signal));
        if (signal.aborted) return;
        this.#showTime(time, false);
        void answered(time, answer);
        const { value, error } = answer;
        const denied =
            state.at && !session.permissions.readHistory && 'This is the present. The past needs read-history.';
        patch(
            $('now-warning'),
            value ? denied || warningOf(value) : outdated('This list and the map are not up to date.', error),
        );
        if (!this.#overview) return;
        list.show(this.#overview);
        repaint();
    }

    /** Keeps the markers of the present from staying under the caption of a past time, and the reverse. */
    followSwitch() {
        if ((wantedTime() == null) === (shownTime == null)) return;
        this.#loading.abort();
        this.#loading = new AbortController();
        this.#showTime(wantedTime(), false);
    }

    /**
     * @param {number | null} time
     * @param {AbortSignal} signal
     */
    async #load(time, signal) {
        // The World view uses this data too, without the search, so that a user sees the vehicles when drawing a site.
        const isNow = state.view === 'now';
        const query = { ...(isNow && searchQuery()), limit: list.limit };
        if (isNow) await autoFit.fitIfDue(this.#overview?.entities ?? 1, time, signal);
        const { field } = state;
        const cells = Math.min(MAX_CELLS, Math.round(((mapSize()[0] + 80) * (mapSize()[1] + 80)) / AREA_PER_CELL));
        const answer = await get(
            'overview',
            { ...query, bbox: viewport(), field, cells, ...atParameter(time) },
            signal,
        );
        signal.throwIfAborted();
        this.#showTime(time, true);
        this.#overview = answer;
        for (const { id, properties } of answer.list) record(id, properties.payloads ?? [], properties.lastHeard);
        nowThings.show(answer, field);
        if (time == null) autoFit.observe(answer);
        return answer;
    }

    /**
     * Makes `time` the shown time, and removes what belongs to another time. The markers stay for a step forward in the
     * past, so that they move and get their trails.
     *
     * @param {number | null} time
     * @param {boolean} hasAnswer whether the caller shows the state at that time at once
     */
    #showTime(time, hasAnswer) {
        if (time === shownTime) return;
        const isSwitch = time == null || shownTime == null;
        if (!hasAnswer || time == null || shownTime == null || time < shownTime) nowThings.clear();
        setShownTime(time);
        if (isSwitch) events.clear();
        else events.render([]);
        timeShown.emit(isSwitch);
        if (hasAnswer) return;
        this.#overview = null;
        patch($('now-warning'));
        list.clear();
        repaint();
    }
}

const reader = new StateReader();
const refresh = poll(
    () => reader.interval(),
    () => reader.refresh(),
);

// The events have a poll of their own, so that the list and the map do not depend on the history database.
const refreshEvents = pollShown(
    MOVE_MILLIS,
    () => state.view === 'now' && session.permissions.readHistory && events.refresh(),
);

function search() {
    list.restart();
    refresh();
    refreshEvents();
    findPlaces();
}

$('now-events-title').hidden = !session.permissions.readHistory;

if (session.permissions.readState) {
    $('now-search').oninput = $('now-silent').onchange = $('now-alarmed').onchange = search;
    $('now-search').onkeydown = ({ key }) => void (key === 'Enter' && openBestMatch());
    $('now-download').hidden = false;
    $('now-download').onclick = () => offerTablesOfList(list.rows);
    $('now-list').onpointermove = $('now-list').onpointerdown = () => list.hold();
    // Animated moves cause no refresh, because following a vehicle moves the map constantly.
    map.on('moveend', () => map.getView().getAnimating() || refresh());
    for (const type of ['pointerdown', 'wheel', 'keydown'])
        $('map').addEventListener(type, () => autoFit.stop(), { passive: true });
    watch(['entity'], () => state.entity && autoFit.stop());
    watch(['view', 'entity', 'field', 'at'], () => {
        reader.followSwitch();
        refresh();
    });
    rulesSaved.listen(refresh);
    // The user may have typed while the page was loading.
    findPlaces();
}
