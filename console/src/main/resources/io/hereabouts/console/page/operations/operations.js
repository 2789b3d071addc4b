// The Operations view: edges, routers, clients and retained messages.

import { get, latest, poll, queryString, request, session, settled } from '../common/api.js';
import { rate, sum } from './counters.js';
import { $, closer, figures, fill, h, pairs, patch } from '../common/dom.js';
import { state, watch } from '../common/state.js';
import { clock } from '../common/time.js';
import { messageOf, number, required } from '../common/values.js';
import { whyNotForm } from './why.js';

/** @import { Answer, Client, ClientSubscription } from '#api' */
/** @import { Child } from '#elements' */

/**
 * @template Row
 * @typedef {{[Key in keyof Row & string]: Row[Key] extends number | null ? Key : never}[keyof Row & string]} NumericKey
 */

const PAGE = 25;
const MAX_REFUSALS = 50;
const ALL = { limit: 1000 };

/**
 * The pages of clients up to the one that is shown, each with its cursor and the number of clients before it. A cursor
 * leads only forward, so the button Previous needs the earlier ones.
 */
let pages = [{ after: '', offset: 0 }];

/**
 * The function that reloads the client shown in the dialog, or null while the dialog is closed.
 *
 * @type {(() => Promise<void>) | null}
 */
let refreshClient = null;

/** @param {{connected: boolean}} peer */
const connection = ({ connected }) => (connected ? h('span.badge.good', 'connected') : h('span.badge', 'offline'));

/**
 * Returns a table of the rows, or the text `empty` if there are none. `columns` maps each column title to a function
 * that renders a row's cell, or to the name of a numeric property of the row.
 *
 * @template Row
 * @param {Row[]} rows
 * @param {string} empty
 * @param {Record<string, NumericKey<Row> | ((row: Row) => Child)>} columns
 */
function table(rows, empty, columns) {
    if (!rows.length) return h('p.empty', empty);
    const all = Object.entries(columns);
    return h(
        'table',
        h(
            'thead',
            h(
                'tr',
                all.map(([title, cell]) => h(typeof cell === 'string' ? 'th.number' : 'th', title)),
            ),
        ),
        h(
            'tbody',
            rows.map((row) =>
                h(
                    'tr',
                    all.map(([, cell]) =>
                        typeof cell === 'string'
                            ? h('td.number', number(/** @type {number | null} */ (row[cell])))
                            : h('td', cell(row) ?? '–'),
                    ),
                ),
            ),
        ),
    );
}

/**
 * Adds the messages per second that an edge has received and delivered since the previous call.
 *
 * @param {Answer<'get', 'edges'>['edges'][number]} edge
 */
const withRates = (edge) => ({
    ...edge,
    in: rate(`in ${edge.id}`, edge.published),
    out: rate(`out ${edge.id}`, edge.delivered),
});

/**
 * @param {ReturnType<typeof withRates>[]} edges
 * @param {Answer<'get', 'edges'>['fieldEdges']} fieldEdges
 */
function renderEdges(edges, fieldEdges) {
    /** @type {Map<string, number>} */
    const drops = new Map();
    for (const edge of edges) {
        Object.entries(edge.dropped ?? {}).forEach(
            ([reason, total]) => total && drops.set(reason, (drops.get(reason) ?? 0) + total),
        );
    }
    patch(
        $('edges'),
        table(edges, 'No edge has a lease. Start one with "hereabouts edge".', {
            Edge: (edge) => edge.id,
            Health: (edge) => h(`span.badge.${edge.state === 'ready' ? 'good' : 'bad'}`, edge.state),
            Address: (edge) => edge.http,
            Connections: 'connections',
            Sessions: 'sessions',
            Subscriptions: 'subscriptions',
            'Published / s': 'in',
            'Delivered / s': 'out',
            Queued: 'queued',
            Lag: 'lag',
        }),
        edges.flatMap(({ id, reasons }) => reasons.map((reason) => h('p.warning', `${id}: ${reason}`))),
    );
    patch(
        $('field-edges'),
        table(fieldEdges, 'No field edge has reported to an edge.', {
            Edge: (edge) => edge.id,
            Uplink: (edge) => edge.uplink,
            State: connection,
            Backlog: 'backlog',
        }),
    );
    patch(
        $('drops'),
        table(
            [...drops].map(([reason, total]) => ({ reason, total, rate: rate(`drop ${reason}`, total) })),
            'No message was dropped since the edges started.',
            { Reason: (drop) => h('code', drop.reason), 'Per second': 'rate', Total: 'total' },
        ),
    );
}

/** @param {Answer<'get', 'edges'>['edges']} edges */
function renderRefusals(edges) {
    const refusals = edges
        .flatMap((edge) => edge.refusals.map((refusal) => ({ ...refusal, edge: edge.id })))
        .sort((a, b) => Date.parse(b.at) - Date.parse(a.at));
    patch(
        $('refusals'),
        table(refusals.slice(0, MAX_REFUSALS), 'No client was refused in the last hour.', {
            Time: (refusal) => clock(refusal.at),
            Client: (refusal) => refusal.client || null,
            Address: (refusal) => refusal.address,
            Edge: (refusal) => refusal.edge,
            Reason: (refusal) => h('code', refusal.reason),
            Detail: (refusal) => refusal.detail,
            Count: 'count',
        }),
    );
}

/** @param {Answer<'get', 'routers'>} group */
function renderRouters(group) {
    patch(
        $('routers'),
        table(group.routers, 'No router is running. Start one with "hereabouts router".', {
            Host: (router) => h('span', { title: router.id }, router.host),
            Group: () => h(`span.badge.${/stable/i.test(group.state) ? 'good' : 'warn'}`, group.state.toLowerCase()),
            Partitions: 'partitions',
            Lag: 'lag',
        }),
    );
}

async function refreshCluster() {
    const [cluster, group] = await Promise.all([settled(get('edges', ALL)), settled(get('routers', ALL))]);
    const failure = cluster.error ?? group.error;
    const edges = cluster.value?.edges.map(withRates) ?? [];
    patch($('operations-error'), failure && `${failure.message} Trying again; what is shown may be old.`);
    if (cluster.value) renderEdges(edges, cluster.value.fieldEdges);
    if (cluster.value) renderRefusals(edges);
    if (group.value) renderRouters(group.value);
    patch(
        $('figures'),
        figures({
            Connections: sum(edges, 'connections'),
            Subscriptions: sum(edges, 'subscriptions'),
            'Published / s': sum(edges, 'in'),
            'Routed / s': rate('routed', group.value?.routed),
            'Delivered / s': sum(edges, 'out'),
            'Router lag': group.value?.lag,
        }),
    );
}

/** @param {AbortSignal} [signal] */
async function listClients(signal) {
    const asked = pages;
    const { after, offset } = required(asked.at(-1));
    const q = $('client-search').value.trim();
    const { total, clients, next, unreachable } = await get('clients', { q, after, limit: PAGE }, signal);
    if (asked !== pages) return;
    if (after && clients.length === 0) return turnTo(asked.slice(0, -1));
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
                Client: ({ id }) => h('button.link', { onclick: () => showClient(id) }, id),
                State: connection,
                Edge: (client) => client.edge,
                User: (client) => client.user,
                Address: (client) => client.address,
                Protocol: (client) => client.protocol,
                Subscriptions: 'subscriptions',
                'In flight': 'inFlight',
                Queued: 'queued',
            },
        ),
    );
    fill($('page'), total > 0 && `${number(offset + 1)} to ${number(offset + clients.length)} of ${number(total)}`);
    $('previous').disabled = !after;
    $('previous').onclick = () => turnTo(asked.slice(0, -1));
    $('next').disabled = !next;
    $('next').onclick = () => turnTo([...asked, { after: required(next), offset: offset + clients.length }]);
}

/** @param {Error} error */
const listFailed = (error) => fill($('clients-error'), error.message);
const listSoon = latest(150, listClients, listFailed);

/** @param {typeof pages} to */
function turnTo(to) {
    pages = to;
    listSoon();
}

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
 */
function actions(client, path) {
    const failure = h('p.error', { role: 'alert' });
    /**
     * @param {'POST' | 'DELETE'} method
     * @param {string} target
     */
    const act = (method, target) =>
        request(method, target).then(
            () => {
                $('dialog').close();
                listSoon();
            },
            (error) => fill(failure, error.message),
        );
    const end = () =>
        confirm(`End the session of ${client.id}? Its subscriptions and queued messages are lost.`) &&
        act('DELETE', path);
    return [
        h(
            'div.chips',
            h(
                'button',
                { disabled: !client.connected, onclick: () => act('POST', `${path}/disconnect`) },
                'Disconnect',
            ),
            h('button.danger', { onclick: end }, 'End session'),
        ),
        failure,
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

/** @param {string} id */
function showClient(id) {
    const path = /** @type {const} */ (`clients/${encodeURIComponent(id)}`);
    const failure = h('p.error', { role: 'alert' });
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
            showActions(client.connected, () => actions(client, path));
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
    $('dialog').addEventListener('close', () => (refreshClient = null), { once: true });
    refreshClient = read;
    read();
}

/** @param {Error} error */
const retainedFailed = (error) => fill($('retained'), h('p.error', { role: 'alert' }, error.message));
const listRetainedSoon = latest(300, listRetained, retainedFailed);

/**
 * Shows one page of retained messages. The list is not refreshed periodically, because an edge may have to scan all its
 * retained messages for it.
 *
 * @param {AbortSignal} signal
 * @param {string[]} cursors the cursors of the pages, up to the page to show
 * @returns {Promise<void>}
 */
async function listRetained(signal, cursors) {
    const filter = $('retained-filter').value || '#';
    const { messages, next } = await get('retained', { filter, after: cursors.at(-1), limit: PAGE }, signal);
    const clear = () =>
        confirm(`Clear all retained messages that match ${filter}? This cannot be undone.`) &&
        request('DELETE', `retained?${queryString({ filter })}`).then(() => listRetainedSoon(['']), retainedFailed);
    fill(
        $('retained'),
        table(messages, `No retained message matches ${filter}.`, {
            Topic: (message) => h('code', message.topic),
            Entity: (message) => message.entity,
            Publisher: (message) => message.publisher,
            Time: (message) => clock(message.at),
            Payload: (message) => message.preview,
            Bytes: 'bytes',
        }),
        h(
            'div.chips',
            cursors.length > 1 &&
                h('button', { onclick: () => listRetainedSoon(cursors.slice(0, -1)) }, 'Previous messages'),
            next !== null && h('button', { onclick: () => listRetainedSoon([...cursors, next]) }, 'Next messages'),
            h('button', { onclick: () => listRetainedSoon(cursors) }, 'Refresh'),
            messages.length > 0 && h('button.danger', { onclick: clear }, `Clear all that match ${filter}`),
        ),
    );
}

const refresh = () =>
    state.view === 'operations' &&
    (refreshClient?.() ?? Promise.all([refreshCluster(), listClients().catch(listFailed)]));

$('client-search').oninput = () => turnTo(pages.slice(0, 1));
$('retained-filter').oninput = () => listRetainedSoon(['']);
watch(['view'], () => state.view === 'operations' && listRetainedSoon(['']));
watch(['view'], poll(2000, refresh));
// The browser's Back button can leave this view while the dialog is open, so the dialog closes with the view.
watch(['view'], () => $('dialog').close());
