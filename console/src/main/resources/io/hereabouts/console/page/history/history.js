// The frame that the history of a card and the history of a neighborhood share: the time range, the notices about
// recording, and the requests that keep the content up to date.

import { latest, NoAnswer, RETRY_MILLIS, session } from '../common/api.js';
import { button, h, patch } from '../common/dom.js';
import { outdated } from '../common/outdated.js';
import { formatRange, parseRange, rangeAround, rangePicker } from './range.js';
import { isCatchingUp, recordingNotices, withStoredRules } from './recording.js';
import { rulesSaved, timeShown } from '../common/signals.js';
import { replace, state, watch } from '../common/state.js';
import { offerTables } from './tables.js';
import { now, shownTime } from '../common/time.js';
import { required } from '../common/values.js';

/** @import { Range } from './range.js' */
/** @import { Coverage } from './recording.js' */
/** @import { Selection } from './tables.js' */

/**
 * @typedef {object} Content
 * @property {HTMLElement[]} elements
 * @property {(signal: AbortSignal) => Promise<number>} newest returns the event time whose day is the default range
 * @property {(range: Range, signal: AbortSignal) => Promise<Coverage | null>} load fetches and shows the content, and
 *     returns null if none of it depends on a history rule
 * @property {() => Selection | null} selection returns the entities to download, or null if they have no tables
 * @property {() => unknown} clear removes content that belongs to another range
 */

const MIN_PAUSE_MILLIS = 2000;
const MAX_PAUSE_MILLIS = 30_000;

/** The pause after a refresh is this many times as long as the refresh, to keep the load on the database low. */
const PAUSE_FACTOR = 10;

/**
 * Creates a hidden section. It keeps itself up to date between the calls of `start` and `stop`.
 *
 * @param {HTMLElement} title
 * @param {Content} content
 */
export function historySection(title, content) {
    let newest = now();
    let shown = '';
    /** @type {number | undefined} */
    let timer;
    const picker = rangePicker(
        () => shownTime ?? newest,
        (range) => replace({ range: formatRange(range) }),
    );
    const notices = h('div.stack', { role: 'status' });
    const reset = button('button.link', 'Latest', () => replace({ range: '' }));
    const tables = button('button.link', 'Download a table', () =>
        offerTables(required(content.selection()), currentRange()),
    );
    const zone = h('span.hint', `times in ${Intl.DateTimeFormat().resolvedOptions().timeZone}`);
    const element = h(
        'section.stack.history',
        { hidden: true, ariaLabel: 'History' },
        session.permissions.readHistory && [
            h('div.heading', title, zone, reset),
            picker.element,
            tables,
            notices,
            content.elements,
        ],
    );

    function currentRange() {
        const range = parseRange(state.range) ?? rangeAround(newest);
        if (formatRange(range) === shown) return range;
        shown = formatRange(range);
        element.ariaBusy = 'true';
        picker.show(range);
        return range;
    }

    /** @param {number} pause */
    function finish(pause) {
        element.ariaBusy = 'false';
        clearTimeout(timer);
        timer = setTimeout(refresh, Math.min(Math.max(MIN_PAUSE_MILLIS, pause), MAX_PAUSE_MILLIS));
    }

    /** @param {AbortSignal} signal */
    async function load(signal) {
        clearTimeout(timer);
        if (element.hidden || !element.isConnected || document.hidden || !session.permissions.readHistory) return;
        const begin = performance.now();
        const time = shownTime ?? (await content.newest(signal));
        signal.throwIfAborted();
        newest = time;
        tables.hidden = !content.selection();
        const range = currentRange();
        const coverage = await withStoredRules(await content.load(range, signal));
        signal.throwIfAborted();
        patch(notices, coverage && recordingNotices(coverage, range));
        const isWaiting = coverage && isCatchingUp(coverage.recording);
        finish((performance.now() - begin) * (isWaiting ? 2 : PAUSE_FACTOR));
    }

    const refresh = latest(0, load, (error) => {
        currentRange();
        const isOutdated = element.ariaBusy === 'true';
        if (isOutdated) content.clear();
        patch(notices, h('p.error', outdated('The history is not up to date.', error)));
        finish(error instanceof NoAnswer ? RETRY_MILLIS : 5 * MIN_PAUSE_MILLIS);
    });

    /** Loads the content again, and dims it meanwhile, because it no longer matches what the user has chosen. */
    function reload() {
        element.ariaBusy = 'true';
        refresh();
    }

    function start() {
        if (element.hidden) patch(notices, h('p.hint', 'Loading…'));
        tables.hidden ||= element.hidden;
        element.hidden = false;
        shown = '';
        reload();
    }

    function stop() {
        element.hidden = true;
        refresh();
    }

    watch(['range'], () => {
        if (state.range && !element.hidden) currentRange();
        reset.hidden = !state.range;
        refresh();
    });
    // Unless the user has chosen a range, the history shows the day that the map shows.
    timeShown.listen(() => {
        if (!state.range && formatRange(rangeAround(shownTime ?? now())) !== shown) refresh();
    });
    rulesSaved.listen(() => refresh());
    document.addEventListener('visibilitychange', () => refresh());
    return { element, start, stop, reload };
}
