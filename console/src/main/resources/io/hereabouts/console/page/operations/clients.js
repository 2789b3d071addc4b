// The list of clients in the Operations view.

import { get, latest, session } from '../common/api.js';
import { $, fill, h, patch } from '../common/dom.js';
import { outdated } from '../common/outdated.js';
import { connection, PAGE, table } from './table.js';
import { number, required } from '../common/values.js';

/** @typedef {{after: string, offset: number}} Page its cursor, and the number of clients before it */

/** @param {Error} error */
const failed = (error) => patch($('clients-error'), outdated('This list is not up to date.', error));

export class ClientList {
    /**
     * The pages up to the one that is shown. A cursor leads only forward, so Previous needs the earlier ones.
     *
     * @type {Page[]}
     */
    #pages = [{ after: '', offset: 0 }];
    #open;

    /** @type {() => void} */
    refreshSoon = latest(150, (signal) => this.#load(signal), failed);

    /** @param {(id: string) => unknown} open shows the client that the user has clicked */
    constructor(open) {
        this.#open = open;
    }

    refresh() {
        return this.#load().catch(failed);
    }

    showFirstPage() {
        this.#turnTo(this.#pages.slice(0, 1));
    }

    /** @param {Page[]} pages */
    #turnTo(pages) {
        this.#pages = pages;
        this.refreshSoon();
    }

    /** @param {AbortSignal} [signal] */
    async #load(signal) {
        const asked = this.#pages;
        const { after, offset } = required(asked.at(-1));
        const q = $('client-search').value.trim();
        const { total, clients, next, unreachable } = await get('clients', { q, after, limit: PAGE }, signal);
        if (asked !== this.#pages) return;
        if (after && clients.length === 0) return this.#turnTo(asked.slice(0, -1));
        patch(
            $('clients-error'),
            unreachable.length > 0 && `The clients of ${unreachable.join(', ')} are missing; see Edges above.`,
        );
        patch(
            $('clients'),
            table(
                clients,
                q ? 'No client matches.' : `No clients. Connect one to ${session.mqtt.host}:${session.mqtt.port}.`,
                {
                    Client: ({ id }) => h('button.link', { onclick: () => this.#open(id) }, id),
                    State: connection,
                    User: (client) => client.user,
                    Subscriptions: 'subscriptions',
                    'In flight': 'inFlight',
                    Queued: 'queued',
                    Address: (client) => client.address,
                    Protocol: (client) => client.protocol,
                    Edge: (client) => client.edge,
                },
            ),
        );
        fill($('page'), total > 0 && `${number(offset + 1)} to ${number(offset + clients.length)} of ${number(total)}`);
        $('previous').disabled = !after;
        $('previous').onclick = () => this.#turnTo(asked.slice(0, -1));
        $('next').disabled = !next;
        $('next').onclick = () => this.#turnTo([...asked, { after: required(next), offset: offset + clients.length }]);
    }
}
