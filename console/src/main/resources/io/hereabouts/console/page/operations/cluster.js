// The servers in the Operations view: edges, routers and field edges, with their drops and refusals.

import { get, settled } from '../common/api.js';
import { rate, sum } from './counters.js';
import { $, figures, h, patch } from '../common/dom.js';
import { outdated } from '../common/outdated.js';
import { connection, table } from './table.js';
import { clock } from '../common/time.js';

/** @import { Answer } from '#api' */

const MAX_REFUSALS = 50;
const ALL = { limit: 1000 };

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

export async function refreshCluster() {
    const [cluster, group] = await Promise.all([settled(get('edges', ALL)), settled(get('routers', ALL))]);
    const failure = cluster.error ?? group.error;
    const edges = cluster.value?.edges.map(withRates) ?? [];
    patch($('operations-error'), failure && outdated('The figures of the servers are not up to date.', failure));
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
