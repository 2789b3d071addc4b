// The tracker's recent events in the Now view.

import { settled } from '../common/api.js';
import { $, h, patch } from '../common/dom.js';
import { outdated } from '../common/outdated.js';
import { eventRow, fetchEvents, hasHappened } from '../common/events.js';
import { inspect } from '../card/inspector.js';
import { testedBy } from '../rules/rulebook.js';
import { shownTime } from '../common/time.js';

/** @import { RecentEvents } from '#api' */

/**
 * Returns a truthy value while the pointer or the keyboard focus is on a row of the event list. Hovering is ignored on
 * a touch screen, where `:hover` persists after a tap.
 */
const isAimingAtEvent = () =>
    $('now-events').querySelector(
        matchMedia('(hover: hover)').matches ? 'button:hover, :focus-visible' : ':focus-visible',
    );

export class EventList {
    /**
     * The last events that were read. They stay on the page while the server is unreachable.
     *
     * @type {RecentEvents['events']}
     */
    #events = [];

    async refresh() {
        const query = { q: $('now-search').value.trim(), limit: 30 };
        const wasPresent = shownTime == null;
        const { value, error } = await settled(fetchEvents(query));
        if (wasPresent !== (shownTime == null)) return;
        // The event list is not updated while the user is about to click a row, because the row would move away.
        if (value && !isAimingAtEvent()) this.#events = value.events;
        this.render(value?.warnings ?? [outdated('The events are not up to date.', error)]);
    }

    clear() {
        this.#events = [];
        patch($('now-events'));
    }

    /** @param {(string | Node)[]} warnings */
    render(warnings) {
        const none = shownTime == null ? 'No events yet.' : 'No events until this time.';
        const hint = $('now-search').value
            ? 'No recent event matches the search.'
            : `${none} Rules cause events, such as an arrival at a site.`;
        const events = (this.#events = this.#events.filter(hasHappened));
        patch(
            $('now-events'),
            warnings.map((warning) => h('p.warning', warning)),
            events.map((event) =>
                eventRow(event, () => inspect({ id: event.entity, zoom: true }), testedBy(event.rule)),
            ),
            events.length + warnings.length === 0 && h('p.hint', hint),
        );
    }
}
