// The parts of an entity's card that update periodically: when it last published, its readings with a chart, the
// entities inside it, and its recent events.

import { get, session } from './api.js';
import { chart, drawChart } from './chart.js';
import { h, patch } from './dom.js';
import { eventRow } from './events.js';
import { readingsOf, record } from './readings.js';
import { state } from './state.js';
import { thingsInView } from './things.js';
import { age, clock, moment } from './time.js';
import { messageOf, number, required } from './values.js';

/** @import { Entity, StateFeature, TrackerEvent } from '#api' */
/** @import { Child } from '#elements' */
/** @import { Reading } from './readings.js' */

const MAX_INSIDE = 50;
const MAX_EVENTS = 5;

/**
 * Fetches the latest state of an entity, or returns null if there is none. It uses a prefix search, because a request
 * by id could return 404, which browsers log as an error.
 *
 * @param {string} id
 */
export async function stateOf(id) {
    if (!session.permissions.readState) return null;
    const [first] = (await get('state', { prefix: id, limit: 1 })).features;
    if (first?.id !== id) return null;
    record(id, first.properties.payloads ?? [], first.properties.lastHeard);
    return first;
}

/**
 * Fetches the entities inside a site: those that the tracker has seen enter, and those whose position is in the site's
 * area. Both queries are needed, because the tracker only follows sites in a geofence collection, and only vehicles
 * that have published since the site was created.
 *
 * @param {Entity} site
 */
async function occupantsOf({ id, geometry }) {
    const queries = [{ inside: id }, ...(geometry?.type.endsWith('Polygon') ? [{ within: `ENTITY (${id})` }] : [])];
    const answers = await Promise.all(queries.map((query) => get('state', { ...query, limit: MAX_INSIDE })));
    const byId = new Map(answers.flatMap(({ features }) => features).map((feature) => [feature.id, feature]));
    return { features: [...byId.values()], next: answers.some(({ next }) => next) };
}

/**
 * @param {StateFeature | null} latest
 * @param {TrackerEvent[]} events
 * @param {(id: string) => unknown} open
 */
function status(latest, events, open) {
    if (!latest) return [];
    /** @param {string} id */
    const nameOf = (id) => events.find(({ geofence }) => geofence === id)?.geofenceName ?? id;
    const { lastHeard, fixTime, accuracy, silent, alarms, geofences } = latest.properties;
    /**
     * @param {string} name
     * @param {...Child} value
     */
    const line = (name, ...value) => [h('dt', name), h('dd', value)];
    const duration = lastHeard ? ` for ${age(lastHeard)}` : '';
    return [
        silent.length > 0 && h('p.error', `Silent${duration}, by the rule ${silent.join(', ')}.`),
        alarms
            ?.slice(0, MAX_INSIDE)
            .map(({ rule, geofence, since }) =>
                h(
                    'p.error',
                    'The alarm ',
                    h('b', rule),
                    ' is raised',
                    geofence && ` in ${nameOf(geofence)}`,
                    ` since ${moment(since)}.`,
                ),
            ),
        h(
            'dl.pairs',
            line('Last heard', lastHeard ? moment(lastHeard) : 'never'),
            fixTime && line('Last fix', moment(fixTime), accuracy != null && `, ±${number(accuracy)} m`),
            geofences
                ?.slice(0, MAX_INSIDE)
                .map(({ geofence, since }) =>
                    line(
                        'Inside',
                        h('button.link', { onclick: () => open(geofence) }, nameOf(geofence)),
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
        return h('button.item', { onclick: () => open(id) }, id, since && h('span.hint', `since ${moment(since)}`));
    };
    return [h('h3', `Inside: ${inside.length}${answer.next ? ' and more' : ''}`), h('div.list', inside.map(row))];
}

/**
 * Returns the field to chart until the user chooses one: the field selected in "Color by", or else the first field
 * whose value has changed, or else the first that is not an id.
 *
 * @param {Map<string, Reading>} readings
 */
function firstChoice(readings) {
    const all = [...readings].flatMap(([topic, { numbers, samples }]) =>
        [...numbers].map(([field, value]) => {
            const hasVaried = samples.some((sample) => sample.numbers.get(field) !== value);
            return { topic, field, hasVaried };
        }),
    );
    return (
        all.find(({ field }) => field === state.field) ??
        all.find(({ hasVaried }) => hasVaried) ??
        all.find(({ field }) => !/id$/i.test(field))
    );
}

/**
 * Creates the updating part of an entity's card, and returns `{element, refresh}`. `refresh` queries the server,
 * updates the element, and returns the entity's latest state, if any.
 *
 * @param {string} id
 * @param {Entity | null} site the entity's Feature in the world model, or null
 * @param {(id: string) => unknown} open a function that opens the card of another entity id
 */
export function activity(id, site, open) {
    const [top, topics, caption, bottom] = [h('div.stack'), h('div.stack'), h('p.hint'), h('div.stack')];
    const figure = h('div', { hidden: true }, caption, chart);
    /** @type {{topic: string, field: string} | undefined} */
    let chosen;

    function renderReadings() {
        const readings = readingsOf(id);
        const charted =
            chosen && readings.get(chosen.topic)?.numbers.has(chosen.field) ? chosen : firstChoice(readings);
        /**
         * @param {string} topic
         * @param {string} field
         * @param {boolean} isNumber
         */
        const name = (topic, field, isNumber) => {
            const onclick = () => {
                chosen = { topic, field };
                renderReadings();
            };
            const ariaCurrent = topic === charted?.topic && field === charted.field;
            return isNumber ? h('button.link', { onclick, ariaCurrent, title: `Chart ${field}` }, field) : field;
        };
        /** @param {string} topic */
        const section = (topic) => {
            const { time, fields, numbers } = required(readings.get(topic));
            return h(
                'section.reading',
                h('div', h('h3', topic), h('time.hint', moment(time))),
                h(
                    'dl.pairs',
                    fields.map(([field, value]) => [
                        h('dt', name(topic, field, numbers.has(field))),
                        h('dd', `${value}`),
                    ]),
                ),
            );
        };
        patch(topics, [...readings.keys()].sort().map(section));
        figure.hidden = !charted;
        if (!charted || !element.contains(chart)) return;
        const { samples } = required(readings.get(charted.topic));
        chart.hidden = samples.length < 2;
        patch(
            caption,
            chart.hidden
                ? `A chart of ${charted.field} begins with its next value.`
                : `${charted.field} since this page opened`,
        );
        drawChart(charted.field, samples);
    }

    async function refresh() {
        const mayRead = session.permissions.readState;
        try {
            const [latest, inside, recent] = await Promise.all([
                stateOf(id),
                mayRead && site ? occupantsOf(site) : null,
                mayRead ? get('events', { entity: id, limit: MAX_EVENTS }) : null,
            ]);
            const events = recent?.events ?? [];
            /** @param {TrackerEvent} event */
            const other = ({ entity, geofence }) => (entity === id ? (geofence ?? id) : entity);
            const isUnknown = !site && !latest && readingsOf(id).size === 0 && !thingsInView().has(id);
            patch(top, isUnknown ? h('p.hint', 'Nothing is known about this entity.') : status(latest, events, open));
            patch(
                bottom,
                occupants(site, inside, open),
                events.length > 0 && [
                    h('h3', 'Recent events'),
                    h(
                        'div.list',
                        events.map((event) => eventRow(event, () => open(other(event)))),
                    ),
                ],
            );
            return latest;
        } catch (error) {
            patch(top, h('p.warning', `This card is not up to date. ${messageOf(error)}`));
            return null;
        } finally {
            renderReadings();
        }
    }

    const element = h('div.stack.activity', top, topics, figure, bottom);
    return { element, refresh };
}
