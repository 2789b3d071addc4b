// The list on the card of a place that shows the retained messages about it, and clears them.

import { get, latest, queryString, request, session } from '../common/api.js';
import { fill, h } from '../common/dom.js';
import { clock, now } from '../common/time.js';

/** How often the list is asked for a message that has just been sent, which an edge lists a moment later. */
const ATTEMPTS = 20;

/**
 * Returns the list, and a function that reloads it until it has a message that `isSent` accepts. The list stays empty
 * unless the user may administer, because it shows the messages of all users.
 *
 * @param {string} place
 */
export function standingMessages(place) {
    const element = h('div.stack.standing');
    /** @param {Error} error */
    const failed = (error) => fill(element, h('p.error', `Cannot list or clear standing messages: ${error.message}`));

    /** @typedef {{topic: string, preview: string, expires: string | null}} Message */
    /** @param {Message[]} messages */
    function show(messages) {
        /** @param {Message} message */
        const clear = ({ topic }) =>
            request('DELETE', `retained?${queryString({ filter: topic, entity: place })}`).then(
                () => show(messages.filter((other) => other.topic !== topic)),
                failed,
            );
        fill(
            element,
            messages.length > 0 && h('h3', 'Standing messages'),
            messages.map((message) =>
                h(
                    'div.row',
                    h(
                        'div',
                        h('div', message.preview),
                        h('p.hint', message.topic, message.expires && `, until ${clock(message.expires)}`),
                    ),
                    h('button', { onclick: () => clear(message) }, 'Clear'),
                ),
            ),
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
    reload(() => true, 1);
    return { element, reload };
}
