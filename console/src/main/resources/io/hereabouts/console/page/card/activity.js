// The parts of an entity's card that update periodically: when it last published, its readings, the entities inside
// it, and its recent events.

import { loadMembers, memberList } from './aggregates.js';
import { AlarmCauses } from './alarms.js';
import { entityPath, get, session, settled, statusOf } from '../common/api.js';
import { h, patch } from '../common/dom.js';
import { outdated } from '../common/outdated.js';
import { eventRow, fetchEvents, hasHappened } from '../common/events.js';
import { stateOf } from './latest.js';
import { testedBy } from '../rules/rulebook.js';
import { aggregateOf, flatten, readingsOf } from '../common/readings.js';
import { thingsInView } from '../map/things.js';
import { age, atParameter, clock, clockOfField, moment, shownTime, zonedClock } from '../common/time.js';
import { number, textOf } from '../common/values.js';

/** @import { Entity, StateFeature, TrackerEvent } from '#api' */
/** @import { Child } from '#elements' */
/** @import { Measured, Reading } from '../common/readings.js' */

const MAX_INSIDE = 50;
const MAX_EVENTS = 5;
const NAMES_PER_REFRESH = 20;
const NOT_RECORDED = 'No message of this entity was recorded in the 24 hours before.';

/**
 * Returns whether an entity is a place that publishes nothing by itself, such as the adjacent district.
 *
 * @param {StateFeature} entity
 */
const hasOnlyAggregates = ({ properties: { payloads } }) =>
    Boolean(payloads?.length) && payloads?.every(({ topic }) => aggregateOf(topic));

/**
 * Fetches the entities inside a site: those that the tracker has seen enter, and those whose position is in the site's
 * area. Both queries are needed, because the tracker only follows sites in a geofence collection, and only vehicles
 * that have published since the site was created. The state at a past time has only the positions.
 *
 * @param {Entity} site
 * @param {AbortSignal} signal
 */
async function occupantsOf({ id, geometry }, signal) {
    const queries = [
        ...(shownTime == null ? [{ inside: id }] : []),
        ...(geometry?.type.endsWith('Polygon') ? [{ within: `ENTITY (${id})`, ...atParameter(shownTime) }] : []),
    ];
    const answers = await Promise.all(queries.map((query) => get('state', { ...query, limit: MAX_INSIDE }, signal)));
    const found = answers.flatMap(({ features }) => features).filter((each) => !hasOnlyAggregates(each));
    const byId = new Map(found.map((feature) => [feature.id, feature]));
    return { features: [...byId.values()], next: answers.some(({ next }) => next) };
}

/**
 * @param {StateFeature | null} latest
 * @param {Map<string, string | null | undefined>} names the names of geofences by their ids
 * @param {AlarmCauses} causes
 * @param {(id: string) => unknown} open
 */
function status(latest, names, causes, open) {
    if (!latest) return [];
    /** @param {string} id */
    const nameOf = (id) => names.get(id) ?? id;
    const { lastHeard: arrival, eventTime, fixTime, accuracy, silent, alarms, geofences } = latest.properties;
    // A replayed message has arrived after the past time at which it is shown.
    const lastHeard = shownTime != null && Date.parse(arrival ?? '') > shownTime ? eventTime : arrival;
    /**
     * @param {string} name
     * @param {...Child} value
     */
    const line = (name, ...value) => [h('dt', name), h('dd', value)];
    const duration = lastHeard ? ` for ${age(lastHeard)}` : '';
    return [
        silent.length > 0 && h('p.error', `Silent${duration}, by the rule ${silent.join(', ')}.`),
        alarms?.slice(0, MAX_INSIDE).map((alarm) => causes.box(alarm, alarm.geofence && nameOf(alarm.geofence))),
        h(
            'dl.pairs',
            line('Last heard', lastHeard ? moment(lastHeard) : 'never'),
            fixTime && line('Last fix', moment(fixTime), accuracy != null && `, ±${number(accuracy)} m`),
            geofences
                ?.slice(0, MAX_INSIDE)
                .map(({ geofence, since }) =>
                    line(
                        'Inside',
                        h('button.link', { onclick: () => open(geofence), title: geofence }, nameOf(geofence)),
                        ` since ${clock(since)}`,
                    ),
                ),
        ),
    ];
}

/**
 * @param {Entity | null} site
 * @param {{features: StateFeature[], next: boolean} | null} answer
 * @param {(id: string) => unknown} open
 */
function occupants(site, answer, open) {
    if (!site || !answer) return null;
    const inside = answer.features.filter(({ id }) => id !== site.id);
    if (!inside.length)
        return site.geometry?.type.endsWith('Polygon') && h('p.hint', 'No vehicle or sensor is inside.');
    /** @param {StateFeature} occupant */
    const row = ({ id, properties }) => {
        const since = properties.geofences?.find(({ geofence }) => geofence === site.id)?.since;
        return h(
            'button.item',
            { onclick: () => open(id), title: id },
            properties.name ?? id,
            since && h('span.hint', `since ${moment(since)}`),
        );
    };
    return [h('h3', `Inside: ${inside.length}${answer.next ? ' and more' : ''}`), h('div.list.rows', inside.map(row))];
}

/**
 * @param {string} path
 * @param {unknown} value
 * @param {boolean} isResult
 */
function fieldValue(path, value, isResult) {
    const time = clockOfField(path, value);
    if (time) return h('span', { title: `${value}` }, time);
    return h('span', isResult && typeof value === 'number' ? number(value) : textOf(value));
}

/**
 * Returns the rows of a top-level field. A result of an aggregate has only one age, which is in its heading.
 *
 * @param {[string, Measured]} field
 * @param {boolean} isResult
 */
const fieldRows = ([name, { value, time }], isResult) =>
    flatten(value, name).map(([path, part]) => [
        h('dt', path),
        h(
            'dd',
            part === null ? h('span.hint', 'no value') : fieldValue(path, part, isResult),
            !isResult && h('time.hint', { title: clock(time) }, `${age(time)} ago`),
        ),
    ]);

/** @param {[string, Reading]} reading */
const readingSection = ([topic, { time, fields }]) =>
    h(
        'section.reading',
        h(
            'div',
            h('h3', { title: topic }, aggregateOf(topic) ? `Aggregate ${aggregateOf(topic)}` : topic),
            h('time.hint', moment(time)),
        ),
        h(
            'dl.pairs',
            [...fields].map((field) => fieldRows(field, Boolean(aggregateOf(topic)))),
        ),
    );

/**
 * The updating parts of an entity's card. `refresh` updates `element`, and `refreshEvents` updates `eventList`. They
 * are separate, because the events come from the history database, whose failure must not delay the latest state.
 */
export class Activity {
    #id;
    #site;
    #open;
    #causes;
    #closing = new AbortController();
    #when = h('p.past');
    #warning = h('p.warning', { role: 'status' });
    #top = h('div.stack');
    #topics = h('div.stack');
    #bottom = h('div.stack');
    /** @type {TrackerEvent[]} */
    #events = [];
    /** @type {Map<string, string | null | undefined>} */
    #names = new Map();

    /**
     * The state that the card shows, with the time to which it belongs. It stays while the server is unreachable.
     *
     * @type {{latest: StateFeature, time: number | null} | null}
     */
    #shown = null;

    element = h('div.stack.activity', this.#when, this.#warning, this.#top, this.#topics, this.#bottom);
    eventList = h('div.stack.activity.events');

    /**
     * @param {string} id
     * @param {Entity | null} site the entity's Feature in the world model, or null
     * @param {(id: string) => unknown} open a function that opens the card of another entity id
     */
    constructor(id, site, open) {
        this.#id = id;
        this.#site = site;
        this.#open = open;
        this.#causes = new AlarmCauses(id);
    }

    /** Aborts the requests, so that one that hangs does not delay the next card. */
    close() {
        this.#closing.abort();
    }

    /** Removes what was read for another time. The next refresh fills the card again. */
    reset() {
        this.#events = [];
        this.#shown = null;
        [...this.element.children, this.eventList].forEach((part) => patch(part));
    }

    /** Queries the server, and returns the entity's latest state, if any. */
    async refresh() {
        const [id, site, open, time, { signal }] = [this.#id, this.#site, this.#open, shownTime, this.#closing];
        try {
            const [latest, inside, members] = await Promise.all([
                stateOf(id, signal),
                session.permissions.readState && site ? occupantsOf(site, signal) : null,
                loadMembers(id, signal),
            ]);
            await this.#loadNames(latest);
            if (time !== shownTime) return null;
            this.#shown = latest && { latest, time };
            const isUnknown = !site && !latest && readingsOf(id).size === 0 && !thingsInView().has(id);
            const hint = session.permissions.readWorld
                ? 'This entity has no latest state.'
                : 'This entity has no details that you may read.';
            const unknown = time == null ? isUnknown && hint : !latest && NOT_RECORDED;
            patch(this.#warning);
            patch(this.#top, unknown ? h('p.hint', unknown) : this.#status());
            const listed = new Set([id, ...members.flatMap(({ features }) => features.map((each) => each.id))]);
            const areAllListed = listed.size > 1 && inside?.features.every((each) => listed.has(each.id));
            patch(
                this.#bottom,
                members.map((each) => memberList(each, open)),
                !areAllListed && occupants(site, inside, open),
            );
            return latest;
        } catch (error) {
            if (time !== shownTime) return null;
            if (time != null) patch(this.#bottom);
            patch(this.#warning, outdated('This card is not up to date.', error));
            patch(this.#top, this.#status());
            return null;
        } finally {
            if (time === shownTime) {
                patch(this.#when, time != null && `At ${zonedClock(time)}. Ages count from then.`);
                patch(this.#topics, [...readingsOf(id)].sort(([a], [b]) => (a < b ? -1 : 1)).map(readingSection));
            }
        }
    }

    async refreshEvents() {
        const [id, { signal }] = [this.#id, this.#closing];
        const alarms = this.#shown?.latest.properties.alarms?.slice(0, MAX_INSIDE) ?? [];
        const [{ value, error }, causes] = await Promise.all([
            settled(
                session.permissions.readHistory ? fetchEvents({ entity: id, limit: MAX_EVENTS }, signal) : undefined,
            ),
            settled(this.#causes.load(alarms, signal)),
        ]);
        if (alarms.length > 0 && !causes.error && this.#shown?.time === shownTime) patch(this.#top, this.#status());
        this.#events = (value?.events ?? this.#events).filter(hasHappened);
        /** @param {TrackerEvent} event */
        const row = (event) =>
            eventRow(
                event,
                () => this.#open(event.entity === id ? (event.geofence ?? id) : event.entity),
                testedBy(event.rule),
            );
        patch(
            this.eventList,
            this.#events.length > 0 && [h('h3', 'Recent events'), h('div.list', this.#events.map(row))],
            error && h('p.warning', outdated('The events are not up to date.', error)),
        );
    }

    #status() {
        const latest = this.#shown?.time === shownTime ? this.#shown.latest : null;
        return status(latest, this.#names, this.#causes, this.#open);
    }

    /**
     * Fetches the names of a few more of the geofences that the card lists, of which the state has only the ids.
     *
     * @param {StateFeature | null} latest
     */
    async #loadNames(latest) {
        if (!session.permissions.readWorld) return;
        const ids = latest?.properties.geofences?.slice(0, MAX_INSIDE).map(({ geofence }) => geofence) ?? [];
        for (const id of [...new Set(ids)].filter((each) => !this.#names.has(each)).slice(0, NAMES_PER_REFRESH)) {
            const { value, error } = await settled(get(entityPath(id), null, this.#closing.signal));
            if (error && !statusOf(error)) throw error;
            this.#names.set(id, value?.name);
        }
    }
}
