// The list of retained messages in the Operations view. It is not refreshed periodically, because an edge may have to
// scan all its retained messages for it.

import { get, latest, queryString } from '../common/api.js';
import { $, fill, h } from '../common/dom.js';
import { outdated } from '../common/outdated.js';
import { PAGE, table } from './table.js';
import { clock } from '../common/time.js';
import { count, messageOf } from '../common/values.js';
import { Writer } from '../common/writes.js';

/** @import { RetainedMessage } from '#api' */
/** @import { Outcome } from '../common/outcome.js' */

/** @param {RetainedMessage} message */
const identityOf = (message) => JSON.stringify(message);

/**
 * Returns a function that shows a page of the list. It takes the cursors of the pages, up to the page to show.
 *
 * @param {Outcome} notice
 */
export function retainedList(notice) {
    /**
     * The messages that the user has cleared. An edge lists them until it has read their removal from Kafka.
     *
     * @type {Set<string>}
     */
    const removed = new Set();
    /** @type {(cursors: string[]) => void} */
    const show = latest(300, load, (error) => {
        const failure = outdated('Cannot list the retained messages.', error, () => show(['']));
        fill($('retained'), h('p.error', { role: 'alert' }, failure));
    });

    /**
     * @param {AbortSignal} signal
     * @param {string[]} cursors
     */
    async function load(signal, cursors) {
        const typed = $('retained-filter').value;
        const filter = typed || '#';
        const { messages: listed, next } = await get(
            'retained',
            { filter, after: cursors.at(-1), limit: PAGE },
            signal,
        );
        const messages = listed.filter((message) => !removed.has(identityOf(message)));
        if (messages.length === 0 && next === null && cursors.length > 1) return show(cursors.slice(0, -1));
        const writer = new Writer();

        /**
         * @param {string} question
         * @param {object} query
         * @param {string} where the end of the sentence about the outcome
         * @param {RetainedMessage[]} selected the listed messages that the query selects
         */
        async function clear(question, query, where, selected) {
            if (!confirm(`${question} This cannot be undone.`)) return;
            try {
                const { answer } = await writer.send('DELETE', `retained?${queryString(query)}`);
                const { cleared } = /** @type {{cleared: number}} */ (answer);
                notice.tell(`Cleared ${count(cleared, 'retained message')} ${where}.`, 'good');
                if (cleared > 0) selected.forEach((message) => removed.add(identityOf(message)));
                show(cursors);
            } catch (error) {
                notice.tell(messageOf(error), 'bad');
            }
        }

        /** @param {RetainedMessage} message */
        function clearButton(message) {
            const { topic, entity } = message;
            const where = entity ? `on ${topic} about ${entity}` : `on ${topic}`;
            // A topic name has one retained message for each entity, and one without an entity.
            const query = { filter: topic, ...(entity ? { entity } : { withoutEntity: true }) };
            const onclick = () => clear(`Clear the retained message ${where}?`, query, where, [message]);
            return h('button.link.danger', { ariaLabel: `Clear the message ${where}`, onclick }, 'Clear');
        }

        const clearAll = () =>
            clear(`Clear all retained messages that match ${filter}?`, { filter }, `on ${filter}`, messages);
        fill(
            $('retained'),
            h(
                'div',
                table(messages, `No retained message matches ${filter}.`, {
                    Topic: (message) => h('code', message.topic),
                    Entity: (message) => message.entity,
                    Payload: (message) => message.preview,
                    Time: (message) => clock(message.at),
                    Publisher: (message) => message.publisher,
                    Bytes: 'bytes',
                    '': clearButton,
                }),
            ),
            h(
                'div.chips',
                cursors.length > 1 && h('button', { onclick: () => show(cursors.slice(0, -1)) }, 'Previous messages'),
                next !== null && h('button', { onclick: () => show([...cursors, next]) }, 'Next messages'),
                h('button', { onclick: () => show(cursors) }, 'Refresh'),
                // The user has to type a topic filter, even #, so that no default clears everything.
                typed !== '' &&
                    messages.length > 0 &&
                    h('button.danger', { onclick: clearAll }, `Clear all that match ${filter}`),
            ),
        );
    }

    return show;
}
