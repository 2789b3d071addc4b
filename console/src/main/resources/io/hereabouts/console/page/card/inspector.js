// The card: a panel on the map with the details of the chosen entity or position. The entity id is part of the URL, so
// the browser's Back button closes the card.

import { Activity } from './activity.js';
import { alertsOf } from './alerts.js';
import { getEntity, latest, NoAnswer, pollShown, RETRY_MILLIS, session, settled, statusOf } from '../common/api.js';
import { showHistory } from './cardhistory.js';
import { choices, choose } from '../map/choices.js';
import { $, closer, fill, focused, h, pairs, patch } from '../common/dom.js';
import { outdated } from '../common/outdated.js';
import { editButton } from '../world/drawing.js';
import { followButton, follower } from './follow.js';
import { forgetButton } from './forget.js';
import { fixOf, stateOf } from './latest.js';
import { entitiesAt, fit, geoJson, isInView, keepInSight, lonLat, map, mapZoom, overlay } from '../map/map.js';
import { isOnCrowd, stackAt } from '../map/markers.js';
import { movePublisher, publisher, sender } from './publisher.js';
import { editStarted, mapClicked, timeShown, worldChanged } from '../common/signals.js';
import { standingAt } from '../map/areas.js';
import { standingHere } from './standing.js';
import { state, update, watch } from '../common/state.js';
import { MOVE_MILLIS, thingsInView } from '../map/things.js';
import { shownTime } from '../common/time.js';
import { required } from '../common/values.js';

/** @import { Entity, GeoJson, StateFeature } from '#api' */
/** @import { Child } from '#elements' */
/** @import { Geometry } from 'ol/geom.js' */
/** @import { Pixel } from 'ol/pixel.js' */
/** @import { Choice } from '../map/choices.js' */

/**
 * What a card is to show.
 *
 * @typedef {object} Chosen
 * @property {string} [id] the entity; without it, the card is about the position
 * @property {number[]} [at] the clicked position as `[lon, lat]`
 * @property {Choice[]} [entities] all entities at that position
 * @property {boolean} [zoom] whether the map moves there
 */

const highlight = overlay(2);

/** A card that takes longer than this to load is announced, because the previous card would seem to be the answer. */
const SLOW_MILLIS = 1000;

/**
 * @typedef {object} EntityCard
 * @property {string} id
 * @property {Entity | null} entity
 * @property {StateFeature | null} known
 * @property {HTMLButtonElement} follow
 * @property {Activity} activity
 */

class Panel {
    /**
     * The open entity card, or null if no entity card is open.
     *
     * @type {EntityCard | null}
     */
    card = null;

    /** The entity id of the most recent call to `show`, or an empty string. */
    requested = '';

    /**
     * The element that had the focus before the card opened, such as a row of the list.
     *
     * @type {HTMLElement | null}
     */
    #opener = null;

    /** @param {EntityCard | null} card */
    setCard(card) {
        this.card?.activity.close();
        this.card = card;
    }

    /**
     * @param {string} title
     * @param {...Child} content
     */
    open(title, ...content) {
        if (!$('inspector').contains(document.activeElement)) this.#opener = focused();
        fill($('inspector'), h('div.row', h('h2', title), closer('Close', close)), content);
        // A frame must not take the focus from the page around it.
        if (!session.embedded || document.hasFocus()) $('inspector').focus({ preventScroll: true });
        // On a phone, the card is directly below the map, so scrolling to the top brings it into view.
        $('workspace').scrollTop = 0;
    }

    clear() {
        // The focus returns to the element that opened the card, or to the map if that element is removed or hidden.
        for (const next of [this.#opener, $('map')])
            if ($('inspector').contains(document.activeElement)) next?.focus({ preventScroll: true });
        this.setCard(null);
        show(null);
        showHistory(null);
        fill($('inspector'));
        highlight([]);
    }
}

const panel = new Panel();

function close() {
    panel.clear();
    // The chart of the Subscribe view uses the time range too.
    update({ entity: '', follow: follower.withCard(''), range: state.view === 'subscribe' ? state.range : '' });
}

/**
 * Fetches an entity's Feature from the world model, or returns null if it is not there. No request is needed if the
 * entity's latest state (`known`) has no categories, because every entity in the world model has a category.
 *
 * @param {string | undefined} id
 * @param {StateFeature | null} [known]
 * @param {AbortSignal} [signal]
 */
async function entityOf(id, known, signal) {
    if (!id || !session.permissions.readWorld || known?.properties.categories?.length === 0) return null;
    return getEntity(id, signal).catch((error) => {
        if (statusOf(error) === 404) return null;
        throw error;
    });
}

/** @param {Geometry | null | undefined} geometry */
function mark(geometry) {
    highlight(geometry ? [new ol.Feature({ geometry, colour: 'text', dashed: true, hollow: true })] : []);
}

/**
 * Moves the map to a geometry. For a point, the zoom level is kept if the map is already zoomed in far enough.
 *
 * @param {Geometry} geometry
 */
function reveal(geometry) {
    fit(geometry.getExtent(), geometry instanceof ol.geom.Point && mapZoom() >= 15 ? mapZoom() : undefined);
}

/**
 * @param {AbortSignal} signal
 * @param {Chosen} chosen
 */
async function render(signal, { id, at, zoom, entities = [] }) {
    const { value: known = null, error } = await settled(id ? stateOf(id, signal) : undefined);
    // After any other failure, the card still shows the world model's data, and reports the failure later.
    if (error instanceof NoAnswer) throw error;
    const entity = await entityOf(id, known, signal);
    if (signal.aborted) return;
    const fix = fixOf(id, known);
    /** @type {GeoJson | undefined} */
    const shape = entity?.geometry ?? known?.geometry ?? (at && { type: 'Point', coordinates: at });
    const geometry = fix ? new ol.geom.Point(fix) : shape && geoJson.readGeometry(shape);
    mark(fix ? null : geometry);
    /** @param {string} other */
    const openOther = (other) => inspect({ id: other, zoom: true });
    const card = id
        ? { id, entity, known, follow: followButton(id), activity: new Activity(id, entity, openOther) }
        : null;
    panel.setCard(card);
    const name = entity?.name;
    const area = entity?.geometry?.type.endsWith('Polygon') ? entity.id : undefined;
    const alerts = alertsOf(entity);
    const description = [alerts?.list, pairs(Object.entries(entity?.properties ?? {}))];
    const past = [
        showHistory(id ? { id, entity, latest: () => card?.known ?? null, open: openOther } : null, zoom),
        card?.activity.eventList,
    ];
    const others = [
        ...entities.filter((each) => each.id !== id),
        ...(id && at ? [{ id: undefined, name: 'This place', category: at.join(', ') }] : []),
    ];
    panel.open(
        name ?? id ?? required(at).join(', '),
        name && h('p.hint.code', id),
        h(
            'div.chips',
            entity?.categories.map((category) => h('span.chip', category)),
        ),
        h('div.chips', card?.follow, entity && editButton(entity.id), alerts?.buttons),
        card?.activity.element,
        known ? [past, description] : [description, past],
        at && standingHere(standingAt(at), area),
        area && sender(area),
        publisher(id, fix ? lonLat(fix) : entity?.geometry ? null : at),
        id && (known || !entity?.geometry) && forgetButton(id, close),
        others.length > 0 &&
            h(
                'div',
                h('p.hint', 'Also here'),
                choices(others, (other) => inspect({ id: other, at, entities })),
            ),
    );
    if (zoom && geometry) reveal(geometry);
    else if (id && geometry instanceof ol.geom.Point && isInView(geometry.getCoordinates()))
        keepInSight(geometry.getCoordinates());
    refresh();
    refreshEvents();
}

/**
 * Opens a card, and goes on trying while the console does not answer.
 *
 * @param {AbortSignal} signal
 * @param {Chosen} chosen
 */
async function renderWithRetries(signal, chosen) {
    const failure = h('p.error', { role: 'alert' });
    const announce = () => signal.aborted || failure.isConnected || panel.open('Loading…', failure);
    while (!signal.aborted) {
        const timer = setTimeout(announce, SLOW_MILLIS);
        const { error } = await settled(render(signal, chosen));
        clearTimeout(timer);
        if (!error) return;
        if ((statusOf(error) ?? 500) < 500) throw error;
        announce();
        patch(failure, outdated('Cannot load this card.', error), ' Trying again…');
        await new Promise((resolve) => setTimeout(resolve, RETRY_MILLIS));
    }
}

/** Runs an asynchronous task that opens a card. It aborts the previous task, so that the user's last choice wins. */
const load = latest(
    0,
    /** @param {(signal: AbortSignal) => unknown} task */
    async (signal, task) => task(signal),
    (error) => panel.open('Cannot show it', h('p.error', error.message)),
);

/**
 * Loads and opens the card for `chosen`. With null, it only aborts a card that is still loading.
 *
 * @param {Chosen | null} chosen
 */
function show(chosen) {
    panel.requested = chosen?.id ?? '';
    load((signal) => chosen && renderWithRetries(signal, chosen));
}

/**
 * Opens a card, and records its entity in the URL.
 *
 * @param {Chosen} chosen
 */
export function inspect(chosen) {
    show(chosen);
    const entity = panel.requested;
    // The map could not show another entity while it follows a vehicle.
    update({ entity, follow: chosen.zoom && entity !== state.follow ? '' : follower.withCard(entity) });
}

/**
 * Returns a row for a list of search results. A click opens the entity's card and moves the map to the entity.
 *
 * @param {string} id
 * @param {string | null} name
 * @param {string} hint
 */
export const searchResult = (id, name, hint) =>
    h('button.item.named', { onclick: () => inspect({ id, zoom: true }) }, name ?? id, h('span.hint', hint));

const refresh = pollShown(MOVE_MILLIS, async () => {
    const { card } = panel;
    if (!card?.activity.element.isConnected) return;
    const known = await card.activity.refresh();
    card.known = known ?? card.known;
    // The past is polled seldom, and the causes of alarms come with the events.
    if (shownTime != null && known?.properties.alarms?.length) refreshEvents();
    const fix = fixOf(card.id, known);
    if (card !== panel.card || !fix) return;
    card.follow.hidden = false;
    movePublisher($('inspector'), lonLat(fix));
    mark(thingsInView().has(card.id) ? null : new ol.geom.Point(fix));
});

const refreshEvents = pollShown(
    MOVE_MILLIS,
    () => panel.card?.activity.element.isConnected && panel.card.activity.refreshEvents(),
);

watch(['follow'], () => {
    if (panel.card) panel.card.follow.ariaPressed = String(panel.card.id === state.follow);
});

/**
 * @param {AbortSignal} signal
 * @param {Pixel} pixel
 * @param {number[]} at
 * @param {Choice[]} stack the entities whose markers were clicked
 */
async function inspectAt(signal, pixel, at, stack) {
    // A failure is ignored, so that vehicles and positions can be inspected while the world model is unavailable.
    const nearby = await entitiesAt(pixel, signal).catch(() => []);
    if (signal.aborted) return;
    const entities = [...stack, ...nearby.filter(({ id }) => !stack.some((each) => each.id === id))];
    if (stack.length > 1) choose(stack, (id) => inspect({ id, at, entities }));
    else inspect({ id: entities[0]?.id, at, entities });
}

// An import or another user may have changed or deleted the entity of the open card.
worldChanged.listen(async () => {
    const checked = panel.card;
    if (!checked?.entity) return;
    const entity = await entityOf(checked.id).catch(() => checked.entity);
    const isOpen = panel.card === checked && panel.requested === checked.id && checked.activity.element.isConnected;
    if (isOpen && JSON.stringify(entity) !== JSON.stringify(checked.entity)) show({ id: checked.id });
});

mapClicked.listen(({ pixel, at }) => {
    const stack = stackAt(pixel);
    if (!stack.length && isOnCrowd(pixel) && mapZoom() < 18)
        map.getView().animate({ center: ol.proj.fromLonLat(at), zoom: mapZoom() + 2, duration: 300 });
    else load((signal) => inspectAt(signal, pixel, at, stack));
});
timeShown.listen((isSwitch) => {
    const { card } = panel;
    if (isSwitch) card?.activity.reset();
    // Only a vehicle can be followed, and its mark is at the position of another time.
    if (card && !card.follow.hidden) mark(null);
});
editStarted.listen(close);
addEventListener('keydown', ({ key }) => key === 'Escape' && close());
watch(['view'], () => state.entity || panel.clear());
watch(['entity'], () => {
    if (state.entity === panel.requested) return;
    if (state.entity) show({ id: state.entity, zoom: !state.map });
    else panel.clear();
});
