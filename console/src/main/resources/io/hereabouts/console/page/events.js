// List rows and badges for events, both those of the tracker and those of a subscription.

import { h } from './dom.js';
import { age, clock } from './time.js';

/**
 * The badge color of each event. The object has no prototype, because a publisher could send an event name such as
 * `constructor`.
 */
const TONES = { __proto__: null, enter: 'good', resumed: 'good', exit: 'warn', silent: 'bad' };

/**
 * Returns a colored badge for an event. The text is the event's name, optionally followed by the name of a
 * subscription.
 */
export const eventBadge = (text) => h(`span.badge.${TONES[text.split(' ')[0]] ?? 'plain'}`, text.slice(0, 24));

/** Returns a clickable list row for an `Event` of the HTTP API. */
export const eventRow = ({ event, entity, geofence, geofenceName, time, replayed }, onclick) =>
    h(
        'button.item.event',
        { onclick, title: [entity, event, geofence, clock(time)].filter(Boolean).join(' · ') },
        eventBadge(event),
        h('span', h('b', entity), geofence && ` · ${geofenceName ?? geofence}`),
        replayed && h('span.badge.plain', 'replayed'),
        h('time.hint', age(time)),
    );
