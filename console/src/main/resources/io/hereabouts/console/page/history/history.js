// The frame that the history of a card and the history of a neighborhood share: the time range, the notices about
// recording, and the requests that keep the content up to date.

import { latest, session } from '../common/api.js';
import { button, h, patch } from '../common/dom.js';
import { formatRange, parseRange, rangeAround, rangePicker } from './range.js';
import { isBehind, recordingNotices, withStoredRules } from './recording.js';
import { rulesSaved } from '../common/signals.js';
import { replace, state, watch } from '../common/state.js';
import { now } from '../common/time.js';

/** @import { Range } from './range.js' */
/** @import { Coverage } from './recording.js' */

/**
 * @typedef {object} Content
 * @property {HTMLElement[]} elements
 * @property {(signal: AbortSignal) => Promise<number>} newest returns the event time whose day is the default range
 * @property {(range: Range, signal: AbortSignal) => Promise<Coverage | null>} load fetches and shows the content, and
 *     returns null if none of it depends on a history rule
 * @property {() => unknown} clear removes content that belongs to another range
 * @property {() => unknown} [rewind] is called when the range has changed, or the user has pressed "Latest"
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
    /** @type {number | null} */
    let moment = null;
    let shown = '';
    /** @type {number | undefined} */
    let timer;
    const picker = rangePicker(() => moment ?? newest);
    const notices = h('div.stack', { role: 'status' });
    const reset = button('button.link', 'Latest', () => {
        content.rewind?.();
        replace({ range: '' });
    });
    const zone = h('span.hint', `times in ${Intl.DateTimeFormat().resolvedOptions().timeZone}`);
    const element = h(
        'section.stack.history',
        { hidden: true, ariaLabel: 'History' },
        session.permissions.readHistory && [
            h('div.heading', title, zone, reset),
            picker.element,
            notices,
            content.elements,
        ],
    );

    /** @param {number | null} time the time that the user is looking at, or null for the present */
    function setMoment(time) {
        moment = time;
        reset.hidden = !state.range && moment == null;
    }

    function currentRange() {
        const range = parseRange(state.range) ?? rangeAround(newest);
        if (formatRange(range) === shown) return range;
        if (shown) content.rewind?.();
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
        // A vehicle's next day must not replace the track while the user is moving along it.
        const time = moment ?? (await content.newest(signal));
        signal.throwIfAborted();
        newest = time;
        const range = currentRange();
        const coverage = await withStoredRules(await content.load(range, signal));
        signal.throwIfAborted();
        patch(notices, coverage && recordingNotices(coverage, range));
        const isWaiting = coverage?.recording.rules.length && isBehind(coverage.recording);
        finish((performance.now() - begin) * (isWaiting ? 2 : PAUSE_FACTOR));
    }

    const refresh = latest(0, load, (error) => {
        currentRange();
        const isOutdated = element.ariaBusy === 'true';
        if (isOutdated) content.clear();
        patch(notices, h('p.error', `Cannot read the history: ${error.message}`));
        finish(5 * MIN_PAUSE_MILLIS);
    });

    /** Loads the content again, and dims it meanwhile, because it no longer matches what the user has chosen. */
    function reload() {
        element.ariaBusy = 'true';
        refresh();
    }

    function start() {
        if (element.hidden) patch(notices, h('p.hint', 'Loading…'));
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
        setMoment(moment);
        refresh();
    });
    rulesSaved.listen(() => refresh());
    document.addEventListener('visibilitychange', () => refresh());
    return { element, start, stop, reload, setMoment };
}
