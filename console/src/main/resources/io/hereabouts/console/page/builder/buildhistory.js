// The history in the Subscribe view: the chart of a field over all members of the neighborhood.

import { documentOf, get, read, session } from '../common/api.js';
import { fieldChart } from '../history/chart.js';
import { $, h, help } from '../common/dom.js';
import { historySection } from '../history/history.js';
import { measuresOf } from '../history/series.js';
import { state, watch } from '../common/state.js';
import { now } from '../common/time.js';
import { required } from '../common/values.js';

/** @import { Answer, Payload } from '#api' */
/** @import { Range } from '../history/range.js' */

/** @typedef {{descriptor: object, isMoving: boolean}} Neighborhood */

/** The number of members whose latest state supplies the fields to offer, and the default day. */
const SAMPLE = 50;

/** @type {Neighborhood | null} */
let neighborhood = null;
/** @type {Payload[]} */
let payloads = [];

const chart = fieldChart(() => section.reload());
const section = historySection(h('h2', 'History', help('docs/guides/history.md')), {
    elements: [chart.element, h('p.hint', 'The chart covers all members of the neighborhood.')],
    newest,
    load,
    clear: chart.clear,
    selection: () => {
        const { descriptor } = required(neighborhood);
        return {
            name: 'neighborhood',
            description: 'All members of the neighborhood.',
            payloads,
            body: () => descriptor,
        };
    },
});

/** @param {AbortSignal} signal */
async function sampleMembers(signal) {
    if (!session.permissions.readState) return [];
    const { descriptor, isMoving } = required(neighborhood);
    const response = await read('POST', `state?limit=${SAMPLE}`, descriptor, signal);
    const { features } = /** @type {Answer<'post', 'state'>} */ (await documentOf(response));
    // A moving stage may be empty now, although vehicles have passed through it.
    return features.length || !isMoving ? features : (await get('state', { limit: SAMPLE }, signal)).features;
}

/** @param {AbortSignal} signal */
async function newest(signal) {
    payloads = (await sampleMembers(signal)).flatMap(({ properties }) => properties.payloads ?? []);
    return payloads.length ? Math.max(...payloads.map(({ time }) => Date.parse(time))) : now();
}

/**
 * @param {Range} range
 * @param {AbortSignal} signal
 */
async function load(range, signal) {
    const { descriptor } = required(neighborhood);
    const answer = await chart.load({ descriptor }, measuresOf(payloads, false), range, signal);
    const topics = payloads.map(({ topic }) => topic);
    return answer && { recording: answer.recording, hasData: answer.series.length > 0, onlyPositions: false, topics };
}

const restart = () => (neighborhood && state.view === 'subscribe' ? section.start() : section.stop());

/**
 * Charts a neighborhood that the server has resolved. With null, it hides the chart.
 *
 * @param {Neighborhood | null} next
 */
export function chartNeighborhood(next) {
    if (JSON.stringify(next) === JSON.stringify(neighborhood)) return;
    neighborhood = structuredClone(next);
    restart();
}

$('live').after(section.element);
watch(['view'], restart);
