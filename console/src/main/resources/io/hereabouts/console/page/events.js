// Rows for the events of the tracker, and for those of a subscription.

import { h } from './dom.js';
import { age, clock } from './time.js';

/** A publisher can choose the name of an event, so this table has no prototype with names such as `constructor`. */
const TONES = { __proto__: null, enter: 'good', resumed: 'good', exit: 'warn', silent: 'bad' };

/** The text begins with the event, and may go on with the name of a subscription. */
export const eventBadge = (text) => h(`span.badge.${TONES[text.split(' ')[0]] ?? 'plain'}`, text.slice(0, 24));

/** An `Event` of the HTTP API, as a button. */
export const eventRow = ({ event, entity, geofence, geofenceName, time }, onclick) =>
    h(
        'button.item.event',
        { onclick, title: [entity, event, geofence, clock(time)].filter(Boolean).join(' · ') },
        eventBadge(event),
        h('span', h('b', entity), geofence && ` · ${geofenceName ?? geofence}`),
        h('time.hint', age(time)),
    );
