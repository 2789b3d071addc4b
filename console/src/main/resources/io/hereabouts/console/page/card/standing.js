// The lists of retained messages on a card: those about a place, which can be cleared, and those at a position.

import { get, latest, queryString, session } from '../common/api.js';
import { fill, h } from '../common/dom.js';
import { outdated } from '../common/outdated.js';
import { until } from '../common/standing.js';
import { now } from '../common/time.js';
import { Writer } from '../common/writes.js';

/** @import { RetainedMessage as Message } from '#api' */

/** How often the list is asked for a message that has just been sent, which an edge lists a moment later. */
const ATTEMPTS = 20;

/** @param {Message} message */
const described = (message) =>
    h('div', h('div', message.preview), h('p.hint', [message.topic, until(message)].filter(Boolean).join(', ')));

/**
 * Returns the list of the messages at a position, or false if there are none.
 *
 * @param {Message[]} drawn the messages that the map draws there
 * @param {string | undefined} listed the place whose messages the card lists anyway
 */
export function standingHere(drawn, listed) {
    const messages = drawn.filter(({ entity }) => entity !== listed);
    return (
        messages.length > 0 && h('div.stack.standing-here', h('h3', 'Standing messages here'), messages.map(described))
    );
}

/**
 * Returns the list, and a function that reloads it until it has a message that `isSent` accepts. The list stays empty
 * unless the user may administer, because it shows the messages of all users.
 *
 * @param {string} place
 */
export function standingMessages(place) {
    const element = h('div.stack.standing');
    /** @param {Error} error */
    const failed = (error) =>
        fill(element, h('p.error', outdated('Cannot list the standing messages.', error, loadOnce)));

    const writer = new Writer();

    /**
     * @param {Message[]} messages
     * @param {Error} [error] the failure of the last Clear
     */
    function show(messages, error) {
        /** @param {Message} message */
        const clear = ({ topic }) =>
            writer.send('DELETE', `retained?${queryString({ filter: topic, entity: place })}`).then(
                () => show(messages.filter((other) => other.topic !== topic)),
                (failure) => show(messages, failure),
            );
        fill(
            element,
            messages.length > 0 && h('h3', 'Standing messages'),
            messages.map((message) =>
                h('div.row', described(message), h('button.once', { onclick: () => clear(message) }, 'Clear')),
            ),
            error && h('p.error', error.message),
        );
    }

    /** @type {(isSent: (message: Message) => boolean, attempts: number) => void} */
    const load = latest(
        250,
        async (signal, isSent, attempts) => {
            const { messages } = await get('retained', { entity: place }, signal);
            show(messages.filter(({ expires }) => !expires || Date.parse(expires) > now()));
            if (attempts > 1 && !messages.some(isSent)) load(isSent, attempts - 1);
        },
        failed,
    );
    /** @param {(message: Message) => boolean} isSent */
    const reload = (isSent, attempts = ATTEMPTS) => session.permissions.administer && load(isSent, attempts);
    const loadOnce = () => reload(() => true, 1);
    loadOnce();
    return { element, reload };
}
