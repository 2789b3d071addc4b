// Events, both those of the tracker and those of a subscription, with their list rows and badges.

import { get } from './api.js';
import { h } from './dom.js';
import { fieldSummary } from './overview.js';
import { flatten } from './readings.js';
import { age, CLOCK, clock, DAY, now, shownTime } from './time.js';
import { number, parseForeign } from './values.js';

/** @import { LiveThing, Message, Payload, Query, TrackerEvent } from '#api' */

/** @typedef {Message & {event: string}} LiveEvent one of the events of a message, such as `enter area` */

/** The badge color of each event. This is a Map, because a publisher could send an event name such as `constructor`. */
const TONES = new Map(
    Object.entries({ enter: 'good', resumed: 'good', cleared: 'good', exit: 'warn', silent: 'bad', raised: 'bad' }),
);

/** An older event, and any replayed or late event, is shown with its clock time instead of its age. */
const RECENT_MILLIS = 3_600_000;

/** The words for each `reason` of an event. */
const REASONS = new Map(
    Object.entries({
        changed: 'the site or the rule has changed',
        removed: 'the entity, the site or the rule was removed',
        stale: 'the other position is too old',
        left: 'has left the geofence',
        entered: 'has entered a geofence',
        'no-value': 'the value was removed',
    }),
);

/**
 * Fetches the newest events up to the shown time.
 *
 * @param {Query<'events'>} query
 * @param {AbortSignal} [signal]
 */
export const fetchEvents = (query, signal) =>
    get('events', { ...query, ...(shownTime != null && { to: new Date(shownTime + 1).toISOString() }) }, signal);

/**
 * Returns whether an event had happened at the shown time, which can have changed since the event was fetched.
 *
 * @param {TrackerEvent} event
 */
export const hasHappened = ({ time }) => shownTime == null || Date.parse(time) <= shownTime;

/**
 * Returns a colored badge for an event. The text is the event's name, optionally followed by the name of a
 * subscription.
 *
 * @param {string} text
 */
export const eventBadge = (text) => h(`span.badge.${TONES.get(text.split(' ')[0]) ?? 'plain'}`, text.slice(0, 24));

/**
 * Returns the fields of an event's payload as one line.
 *
 * @param {string} entity
 * @param {string} json
 * @param {string[]} tested
 */
function payloadLine(entity, json, tested) {
    try {
        return fieldSummary(entity, flatten(parseForeign(json)), tested);
    } catch {
        // The server has shortened the payload, so it is no longer JSON.
        return json;
    }
}

/**
 * Returns a clickable list row for an `Event` of the HTTP API.
 *
 * @param {TrackerEvent & {late?: boolean}} event
 * @param {() => unknown} onclick
 * @param {string[]} tested the paths of the fields that the event's rule tests
 */
export function eventRow(
    { event, rule, entity, entityName, geofence, geofenceName, time, replayed, late, distance, reason, payload },
    onclick,
    tested,
) {
    const date = new Date(time);
    const isDated = Number.isFinite(+date) && (replayed || late || now() - +date >= RECENT_MILLIS);
    const details = [
        isDated && DAY.format(date) !== DAY.format(now()) && DAY.format(date),
        replayed && 'replayed',
        late && 'late',
        distance != null && rule,
        reason && (REASONS.get(reason) ?? reason),
        distance != null && `${number(Math.round(distance))}\u00a0m apart`,
        payload && payloadLine(entity, payload, tested),
    ].filter(Boolean);
    return h(
        'button.item.event',
        {
            onclick,
            title: [...new Set([entity, event, geofence, rule, ...details, clock(time)])].filter(Boolean).join(' · '),
        },
        eventBadge(event),
        h(
            'span',
            h(
                'span',
                h('b', entityName ?? entity),
                ['raised', 'cleared'].includes(event) && ` · ${rule}`,
                geofence && ` · ${geofenceName ?? geofence}`,
            ),
            details.length > 0 && h('span.hint', details.join(' · ')),
        ),
        h('time.hint', isDated ? CLOCK.format(date) : age(time)),
    );
}

/** @param {Payload} payload */
const isLateEvent = ({ topic, payload }) =>
    topic.startsWith('$hereabouts/events/') && Reflect.get(Object(payload), 'late') === true;

/**
 * Removes the tracker's late events, and the position that came with them, from the changes of a subscription. Such an
 * event tells where the entity was before its newer messages.
 *
 * @param {LiveThing} thing
 * @returns {LiveThing}
 */
export function withoutLateEvents(thing) {
    const payloads = thing.payloads.filter((each) => !isLateEvent(each));
    const hasLateFix = thing.payloads.some((each) => isLateEvent(each) && each.time === thing.fixTime);
    const isAllLate = payloads.length === 0 && thing.payloads.length > 0;
    return { ...thing, payloads, position: hasLateFix || isAllLate ? null : thing.position };
}

/**
 * Returns the events of a subscription's messages in their order. It omits `inside`, which reports no change.
 *
 * @param {Message[]} messages
 * @returns {LiveEvent[]}
 */
export const eventsOf = (messages) =>
    messages.flatMap((message) =>
        message.events.filter((event) => !event.startsWith('inside')).map((event) => ({ ...message, event })),
    );

/**
 * Returns the entity ids, or else the topic names, whose last event is an exit.
 *
 * @param {LiveEvent[]} events the oldest first
 */
export function exitedIn(events) {
    const last = new Map(events.map(({ entity, topic, event }) => [entity ?? topic, event]));
    return [...last].filter(([, event]) => event.startsWith('exit')).map(([id]) => id);
}
