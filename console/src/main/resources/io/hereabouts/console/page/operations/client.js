// The dialog about one client, which also disconnects it or ends its session.

import { get } from '../common/api.js';
import { $, closer, fill, h, pairs } from '../common/dom.js';
import { PAGE } from './table.js';
import { clock } from '../common/time.js';
import { messageOf, number, required } from '../common/values.js';
import { whyNotForm } from './why.js';
import { Writer } from '../common/writes.js';

/** @import { Client, ClientSubscription } from '#api' */
/** @import { Child } from '#elements' */

/** @param {ClientSubscription} subscription */
function subscriptionCard({ topicFilter, qos, name, properties, active, waitingFor }) {
    return h(
        'div.card.stack',
        h(
            'div.row',
            h('code', topicFilter),
            !active && h('span.badge.warn', 'not active'),
            h('span.badge', `QoS ${qos}`),
        ),
        !active && h('p.hint', `Reason: ${waitingFor}.`),
        pairs(Object.entries({ name: name || null, ...properties })),
    );
}

/**
 * @param {Client} client
 * @param {string} path
 * @param {Writer} writer
 * @param {(outcome: string) => unknown} done
 */
function actions({ id, connected }, path, writer, done) {
    const status = h('div', { role: 'status' });
    /**
     * @param {'POST' | 'DELETE'} method
     * @param {string} target
     * @param {string} outcome
     */
    async function act(method, target, outcome) {
        fill(status, h('p.hint', 'Asking its edge…'));
        try {
            await writer.send(method, target);
        } catch (error) {
            return fill(status, h('p.error', messageOf(error)));
        }
        $('dialog').close();
        done(outcome);
    }
    const disconnect = () => act('POST', `${path}/disconnect`, `Disconnected ${id}. It may connect again by itself.`);
    const end = () =>
        confirm(`End the session of ${id}? Its subscriptions and queued messages are lost.`) &&
        act('DELETE', path, `Ended the session of ${id}.`);
    return [
        h(
            'div.chips',
            h('button.once', { disabled: !connected, onclick: disconnect }, 'Disconnect'),
            h('button.danger', { onclick: end }, 'End session'),
        ),
        status,
    ];
}

/** @param {Client} client */
function clientFacts(client) {
    const { edge, user, address, protocol, inFlight, queued, lastDrop, problems } = client;
    return pairs(
        Object.entries({
            State: client.connected ? 'connected' : 'offline',
            Problems: problems.join('. ') || null,
            Edge: edge,
            User: user,
            Address: address,
            Protocol: protocol,
            'In flight': inFlight,
            Queued: queued,
            'Last drop': lastDrop && `${lastDrop.reason} at ${clock(lastDrop.at)}`,
        }),
    );
}

/**
 * Returns a function `(data, render)` that fills the element only if the data has changed, so that periodic refreshes
 * do not clear the user's text selection.
 *
 * @param {HTMLElement} element
 * @returns {(data: unknown, render: () => Child) => void}
 */
function updater(element) {
    /** @type {string} */
    let shown;
    return (data, render) => {
        if (shown === JSON.stringify(data)) return;
        shown = JSON.stringify(data);
        fill(element, render());
    };
}

/**
 * Opens the dialog, and returns a function that reloads its content.
 *
 * @param {string} id
 * @param {(outcome: string) => unknown} done is called with a sentence after an action has closed the dialog
 */
export function showClient(id, done) {
    const path = /** @type {const} */ (`clients/${encodeURIComponent(id)}`);
    const failure = h('p.error', { role: 'alert' });
    const writer = new Writer();
    const parts = [h('div', h('p.empty', 'Asking its edge…')), h('div.stack'), h('div'), h('div.stack')];
    const [showFacts, showActions, showForm, showSubscriptions] = parts.map(updater);
    // The cursors of the pages of subscriptions, up to the page that is shown.
    let cursors = [''];
    /**
     * @param {string} label
     * @param {string[]} to
     */
    const turn = (label, to) =>
        h(
            'button',
            {
                onclick: () => {
                    cursors = to;
                    read();
                },
            },
            label,
        );
    const read = async () => {
        try {
            const asked = cursors;
            const [client, { total, subscriptions, next }] = await Promise.all([
                get(path),
                get('subscriptions', { client: id, after: asked.at(-1), limit: PAGE }),
            ]);
            if (asked !== cursors) return;
            fill(failure);
            showFacts(client, () => clientFacts(client));
            showActions(client.connected, () => actions(client, path, writer, done));
            showForm(id, () =>
                whyNotForm(id, subscriptions.find((each) => !/^\$(?!share\/)/.test(each.topicFilter))?.topicFilter),
            );
            showSubscriptions([total, subscriptions, asked, next], () => [
                h('h3', `Subscriptions (${number(total)})`),
                subscriptions.map(subscriptionCard),
                h(
                    'div.chips',
                    asked.length > 1 && turn('Previous subscriptions', asked.slice(0, -1)),
                    next !== null && turn('Next subscriptions', [...asked, next]),
                ),
            ]);
        } catch (error) {
            fill(failure, messageOf(error));
            showFacts(null, () => null);
        }
    };
    fill(
        required($('dialog').firstElementChild),
        h(
            'div.row',
            h('h2', id),
            closer('Close', () => $('dialog').close()),
        ),
        failure,
        parts,
    );
    $('dialog').showModal();
    read();
    return read;
}
