// The time slider below the map of the Now view. Its controls set the wanted time, which is `at` in the page's state.
// Its caption says the time of what the page shows, which differs until the server has answered.

import { get, session, settled } from '../common/api.js';
import { $, button, focused, h, patch } from '../common/dom.js';
import { outdated } from '../common/outdated.js';
import { localTime } from '../history/range.js';
import { aggregateOf } from '../common/readings.js';
import { isBehind, lacksRule, recordingNotices, withStoredRules } from '../history/recording.js';
import { timeShown } from '../common/signals.js';
import { replace, state, watch } from '../common/state.js';
import { MOVE_MILLIS } from '../map/things.js';
import { atParameter, clock, duration, now, shortClock, shownTime, zonedClock } from '../common/time.js';

/** @import { Overview } from '#api' */
/** @import { Child } from '#elements' */

const [SECOND, MINUTE, HOUR, DAY] = [1000, 60_000, 3_600_000, 86_400_000];

/** The lengths that the slider can cover. An arrow key and a frame of playing each move it by `step`. */
const SPANS = [
    { name: '5m', label: '5 min', length: 5 * MINUTE, step: 5 * SECOND },
    { name: '1h', label: '1 hour', length: HOUR, step: MINUTE },
    { name: '6h', label: '6 hours', length: 6 * HOUR, step: 5 * MINUTE },
    { name: '1d', label: '1 day', length: DAY, step: 15 * MINUTE },
    { name: '7d', label: '1 week', length: 7 * DAY, step: HOUR },
];

const KEYS = new Map(
    Object.entries({ ArrowLeft: -1, ArrowDown: -1, PageDown: -10, ArrowRight: 1, ArrowUp: 1, PageUp: 10 }),
);

/** The server refuses a time in its future, and its clock can be this far behind `now()`. */
const SKEW_MILLIS = 3000;

/**
 * The event times and some topic names of the present state. They show where the history is, also after a replay.
 *
 * @type {{oldest: number, newest: number, isLive: boolean, hasFixes: boolean, topics: string[]} | null}
 */
let present = null;

/** The time at the right end of the slider. */
let end = NaN;

let isPlaying = false;
let isFindingStart = false;
/** @type {number | undefined} */
let nextFrame;
let frameRequestedAt = 0;

let isAnswered = false;
let isPresentKnown = false;

/** Returns the past time that the page is to show, or null for the present. Only the Now view shows the past. */
export function wantedTime() {
    const time = Date.parse(state.at);
    return state.view === 'now' && session.permissions.readHistory && time > 0 && time <= now() ? time : null;
}

const latestTime = () => now() - SKEW_MILLIS;

/** Returns the span that the user has chosen, or else one in which the present state proves that there are messages. */
function currentSpan() {
    const chosen = SPANS.find(({ name }) => name === state.span);
    if (chosen) return chosen;
    const spread = present ? present.newest - present.oldest : 0;
    return SPANS.findLast(({ length }) => length >= HOUR && length <= spread) ?? SPANS[present?.isLive ? 0 : 3];
}

/**
 * Moves the slider to a time.
 *
 * @param {number} time a time that has not come yet means the present
 */
export function seek(time) {
    const at = time <= latestTime() && new Date(time).toISOString().replace('.000', '');
    replace(at ? { at, span: currentSpan().name } : { at: '' });
}

/** @param {number} steps */
function move(steps) {
    const time = wantedTime();
    if (time != null || steps < 0) seek((time ?? end) + steps * currentSpan().step);
}

/** Moves the slider's range so that it contains the wanted time. In the present, it ends with the newest message. */
function placeEnd() {
    const { length, step } = currentSpan();
    const time = wantedTime();
    const last = Math.floor(latestTime() / step) * step;
    const newest = Math.min(Math.ceil((present?.newest ?? last) / step) * step, last);
    if (time == null) end = newest;
    else if (!(time >= end - length && time <= end))
        end = Math.max(time, Math.min(Math.floor((time + length / 2) / step) * step, time <= newest ? newest : last));
}

/** @param {boolean} on */
function setPlaying(on) {
    isPlaying = on;
    clearTimeout(nextFrame);
    render();
}

/** Returns the first time on the slider at which the map has an entity, or null if its end has none either. */
async function firstFrame() {
    const { length, step } = currentSpan();
    const hasEntities = async (/** @type {number} */ time) =>
        (await get('overview', { limit: 0, ...atParameter(time) })).entities > 0;
    let [empty, filled] = [end - length, end];
    if (await hasEntities(empty)) return empty;
    if (!(await hasEntities(filled))) return null;
    while (filled - empty > step) {
        const middle = empty + Math.ceil((filled - empty) / step / 2) * step;
        if (await hasEntities(middle)) filled = middle;
        else empty = middle;
    }
    return filled;
}

async function togglePlay() {
    const time = wantedTime();
    setPlaying(!isPlaying);
    if (!isPlaying) return;
    frameRequestedAt = performance.now();
    if (time != null && time !== end) return move(1);
    if (isFindingStart) return;
    isFindingStart = true;
    // If the search fails, the request for the slider's first time reports the error.
    const first = await firstFrame().catch(() => end - currentSpan().length);
    isFindingStart = false;
    if (!isPlaying || time !== wantedTime()) return;
    // Without a frame, the page explains at the slider's end why there is nothing to play.
    setPlaying(first != null);
    frameRequestedAt = performance.now();
    seek(first ?? end);
}

/** Requests the next frame. A replay pauses after its newest message, and live history leads into the present. */
function advance() {
    const time = wantedTime();
    const beyond = time != null && present && !present.isLive ? time - present.newest : -1;
    if (beyond >= 0 && beyond < currentSpan().step) return setPlaying(false);
    frameRequestedAt = performance.now();
    move(1);
}

const caption = h('b', { role: 'status' });
const note = h('span.hint');
const play = h('button.play', { onclick: togglePlay });
const slider = h('input', { type: 'range', ariaLabel: 'Time on the map' });
const ends = h('p.hint.readout');
const typed = h('input', { type: 'datetime-local', ariaLabel: 'Date and time' });
const spans = h(
    'select',
    { ariaLabel: 'Span of the time slider', title: 'Span of the time slider' },
    SPANS.map(({ name, label }) => h('option', { value: name }, label)),
);
const back = button('button.primary', 'Back to now', () => replace({ at: '' }));
const notice = h('div.card.stack', { id: 'past-notice', role: 'status' });
const element = h(
    'section',
    { id: 'timeline', ariaLabel: 'Time slider' },
    h('p.caption', caption, note),
    h('div.choice', typed, back),
    h('div.slider', play, h('div', slider, ends), spans),
);

function render() {
    const { name, length, step } = currentSpan();
    const time = wantedTime();
    placeEnd();
    // An embedded map keeps the whole frame, unless its URL is about the past.
    element.hidden = state.view !== 'now' || (session.embedded && !state.at && !state.span);
    element.classList.toggle('past', shownTime != null);
    const text = shownTime == null ? 'The present' : `The past: ${zonedClock(shownTime)}`;
    // A screen reader would announce each frame.
    caption.ariaLive = isPlaying ? 'off' : 'polite';
    patch(caption, text);
    if (time == null) patch(note, `times in ${Intl.DateTimeFormat().resolvedOptions().timeZone}`);
    else patch(note, isPlaying ? `steps of ${duration(step / SECOND)}` : !isAnswered && 'Loading…');
    play.title = play.ariaLabel = isPlaying ? 'Pause' : 'Play';
    const from = end - length;
    Object.assign(slider, { min: from, max: end, step, value: time ?? end });
    slider.ariaValueText = time == null ? 'The present' : zonedClock(time);
    patch(ends, h('span', clock(from)), h('span', shortClock(end, { from, to: end + 1 })));
    if (focused() !== typed) typed.value = localTime(time ?? now());
    if (spans.value !== name) spans.value = name;
    if (time == null && focused() === back) slider.focus();
    back.disabled = time == null;
}

/** @param {Overview} overview */
function notePresent({ list, markers, crowd }) {
    isPresentKnown = true;
    // The result of an aggregate can be new although all its members were replayed.
    const senders = [...list, ...markers]
        .map(({ properties }) => properties)
        .filter(({ shape, payloads }) => !shape && !payloads?.some(({ topic }) => aggregateOf(topic)));
    const times = [crowd?.fixTime, ...senders.map(({ eventTime }) => eventTime)].flatMap((time) =>
        time ? Math.min(now(), Date.parse(time)) : [],
    );
    if (!times.length) return;
    const newest = Math.max(...times);
    const oldest = Math.min(...times.filter((time) => time > newest - DAY));
    const topics = senders.flatMap(({ payloads }) => payloads?.map(({ topic }) => topic) ?? []);
    const hasFixes = Boolean(crowd?.fixTime) || senders.some(({ fixTime }) => fixTime);
    present = { oldest, newest, topics, hasFixes, isLive: now() - newest < SPANS[0].length };
}

/**
 * Says why a past time has no entities, and offers a way out.
 *
 * @param {number} time
 * @param {Overview} overview
 * @returns {Promise<Child>}
 */
async function explainEmpty(time, { recording }) {
    // Where positions are reported, a missing rule does not explain an empty map.
    const onlyPositions = present?.hasFixes ?? true;
    const coverage = await withStoredRules(
        recording ? { recording, hasData: false, onlyPositions, topics: present?.topics ?? [] } : null,
    );
    if (coverage && (lacksRule(coverage) || isBehind(coverage.recording)))
        return recordingNotices(coverage, { from: time - DAY, to: time });
    const newest = present?.newest ?? NaN;
    return [
        h('p', h('b', 'Nothing was recorded'), ' in the 24 hours before this time.'),
        (newest > time || newest < time - DAY) &&
            button('button.link', 'Go to the newest message', () => seek(Math.min(newest, latestTime()))),
    ];
}

/**
 * Tells the slider that the page shows the answer for a time, or that the request has failed. Only an answer leads to
 * the next frame, so that playing slows down with the server.
 *
 * @param {number | null} time
 * @param {{value?: Overview, error?: Error}} answer
 */
export async function answered(time, { value, error }) {
    if (time == null && value) notePresent(value);
    isAnswered = time === wantedTime();
    setPlaying(isPlaying && !error);
    if (isAnswered && isPlaying && !isFindingStart)
        nextFrame = setTimeout(advance, frameRequestedAt + MOVE_MILLIS - performance.now());
    if (time == null) return;
    if (!isPresentKnown) {
        // A link to a past time has not shown the present.
        isPresentKnown = true;
        const latest = await settled(get('overview'));
        if (latest.value) notePresent(latest.value);
    }
    const content = value
        ? value.entities === 0 && (await explainEmpty(time, value))
        : h('p.error', outdated('Cannot show this time.', error));
    if (time === shownTime) patch(notice, content);
}

slider.oninput = () => seek(slider.valueAsNumber);
slider.onpointerdown = typed.onfocus = () => setPlaying(false);
// Unlike the browser's own steps, these continue beyond the ends of the slider.
slider.onkeydown = (/** @type {KeyboardEvent} */ event) => {
    const steps = KEYS.get(event.key);
    if (!steps && event.key !== ' ') return;
    event.preventDefault();
    if (steps) move(steps);
    else void togglePlay();
};
// The field reports the years 2, 20 and 201 while the user types 2017.
typed.onchange = () => Date.parse(typed.value) > 0 && seek(Date.parse(typed.value));
typed.onblur = render;
spans.onchange = () => replace({ span: spans.value });

if (session.permissions.readHistory && session.permissions.readState) $('viewport').append(notice, element);
timeShown.listen((isSwitch) => {
    if (isSwitch) patch(notice);
    render();
});
watch(['span'], () => {
    // The first move of the slider sets the span that it already has.
    if (spans.value !== currentSpan().name) end = NaN;
    render();
});
watch(['view', 'at'], () => {
    isAnswered = false;
    setPlaying(isPlaying && wantedTime() != null);
});
