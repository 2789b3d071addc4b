// The list of the messages that the running subscription has received.

import { $, fill, h, pairs } from '../common/dom.js';
import { eventBadge } from '../common/events.js';
import { things } from '../map/things.js';
import { clock } from '../common/time.js';
import { count } from '../common/values.js';

/** @import { Message } from '#api' */

const MAX_MESSAGES = 1000;
const MAX_ROWS = 50;

/** @param {string | null} entity */
export const nameOf = (entity) => things.live.get(entity ?? '')?.name;

/** @param {Message} message */
function row(message) {
    const { time, topic, entity, payload } = message;
    const details = h(
        'details.message',
        h(
            'summary',
            h(
                'div.row',
                h('b', topic),
                h('span.hint', { title: entity ?? '' }, nameOf(entity) ?? entity),
                h('time.hint', clock(time)),
            ),
            h('div.chips', message.retain && h('span.badge', 'retained'), message.events.map(eventBadge)),
            h('code', payload || '(no payload)'),
        ),
    );
    details.addEventListener(
        'toggle',
        () =>
            details.append(
                pairs([
                    ...message.userProperties,
                    ...Object.entries({
                        Received: clock(message.at),
                        QoS: message.qos,
                        Retain: message.retain,
                        Payload: count(message.bytes, 'byte') + (message.binary ? ', shown in Base64' : ''),
                        'Content Type': message.contentType,
                        'Response Topic': message.responseTopic,
                        'Correlation Data': message.correlationData,
                        'Message Expiry Interval': message.expiryInterval,
                    }),
                ]),
            ),
        { once: true },
    );
    return details;
}

export class MessageList {
    /**
     * The row of each message that has been shown. A row is reused, so that it stays expanded.
     *
     * @type {WeakMap<Message, HTMLElement>}
     */
    #rows = new WeakMap();

    /**
     * The recent messages, the newest first.
     *
     * @type {Message[]}
     */
    #messages = [];

    /**
     * The messages at the moment when the user paused the list, or null if the list is not paused.
     *
     * @type {Message[] | null}
     */
    #paused = null;
    #isSubscribed;

    /** @param {() => boolean} isSubscribed */
    constructor(isSubscribed) {
        this.#isSubscribed = isSubscribed;
    }

    /** @param {Message[]} arrived the oldest first */
    add(arrived) {
        this.#messages = [...arrived.toReversed(), ...this.#messages].slice(0, MAX_MESSAGES);
        // A paused list is rendered only if it is empty, so that it stops claiming that nothing has arrived.
        if (arrived.length && !this.#paused?.length) this.render();
    }

    clear() {
        this.#messages = [];
        this.pause(false);
    }

    /** @param {boolean} [on] by default, the opposite of the present state */
    pause(on = !this.#paused) {
        this.#paused = on ? (this.#paused ?? this.#messages) : null;
        Object.assign($('pause'), { ariaPressed: String(on), textContent: on ? 'Resume' : 'Pause' });
        if (!on) this.render();
    }

    render() {
        const wanted = $('message-filter').value.toLowerCase();
        /** @param {Message} message */
        const matches = ({ topic, entity, payload, userProperties }) =>
            !wanted || `${topic} ${nameOf(entity) ?? ''} ${payload} ${userProperties}`.toLowerCase().includes(wanted);
        const shown = (this.#paused ?? this.#messages).filter(matches).slice(0, MAX_ROWS);
        shown.forEach((message) => this.#rows.has(message) || this.#rows.set(message, row(message)));
        fill(
            $('messages'),
            shown.map((message) => this.#rows.get(message)),
        );
        const waiting = this.#isSubscribed()
            ? 'Nothing has arrived yet. Click the map to publish, or to ask why not.'
            : 'Subscribe to see messages.';
        const hidden =
            this.#paused?.length === 0
                ? 'Messages have arrived; press Resume.'
                : 'No recent message matches the filter.';
        fill($('no-messages'), shown.length === 0 && (this.#messages.length ? hidden : waiting));
    }
}
