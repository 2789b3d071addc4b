// The running subscription of the Subscribe view, with its messages and events. At high rates, the server sends only a
// sample of the messages.

import { ApiError, latest, liveLines, poll } from '../common/api.js';
import { $, figures, fill, h, pairs } from '../common/dom.js';
import { eventBadge, eventsOf, exitedIn, withoutLateEvents } from '../common/events.js';
import { fit } from '../map/map.js';
import { record } from '../common/readings.js';
import { state, subscription, update, userProperties, watch } from '../common/state.js';
import { repaint } from '../map/markers.js';
import { place, things } from '../map/things.js';
import { clock } from '../common/time.js';
import { count } from '../common/values.js';

/** @import { Batch, LiveLine, LiveThing, Message } from '#api' */
/** @import { LiveEvent } from '../common/events.js' */

const MAX_MESSAGES = 1000;
const MAX_ROWS = 50;
const MAX_EVENTS = 30;
const RETRY_MILLIS = 3000;

/**
 * The MQTT client id that the console uses for the running subscription, or null if no subscription is running.
 *
 * @type {string | null}
 */
export let liveClient = null;

/**
 * The list row of each message that has been shown. A row is reused, so that it stays expanded.
 *
 * @type {WeakMap<Message, HTMLElement>}
 */
const rows = new WeakMap();

/**
 * The recent messages, the newest first.
 *
 * @type {Message[]}
 */
let messages = [];

/**
 * The messages at the moment when the user paused the list, or null if the list is not paused.
 *
 * @type {Message[] | null}
 */
let paused = null;
/** @type {(LiveEvent & {name?: string | null})[]} */
let events = [];
/** @type {{at: number, received: number}[]} */
let samples = [];

/** @param {string | null} entity */
const nameOf = (entity) => things.live.get(entity ?? '')?.name;

/** @param {Message} message */
function row(message) {
    const { time, topic, entity, payload } = message;
    const details = h(
        'details.message',
        h(
            'summary',
            h(
                'div.row',
                h('b', topic),
                h('span.hint', { title: entity ?? '' }, nameOf(entity) ?? entity),
                h('time.hint', clock(time)),
            ),
            h('div.chips', message.retain && h('span.badge', 'retained'), message.events.map(eventBadge)),
            h('code', payload || '(no payload)'),
        ),
    );
    details.addEventListener(
        'toggle',
        () =>
            details.append(
                pairs([
                    ...message.userProperties,
                    ...Object.entries({
                        Received: clock(message.at),
                        QoS: message.qos,
                        Retain: message.retain,
                        Payload: count(message.bytes, 'byte') + (message.binary ? ', shown in Base64' : ''),
                        'Content Type': message.contentType,
                        'Response Topic': message.responseTopic,
                        'Correlation Data': message.correlationData,
                        'Message Expiry Interval': message.expiryInterval,
                    }),
                ]),
            ),
        { once: true },
    );
    rows.set(message, details);
    return details;
}

function renderMessages() {
    const wanted = $('message-filter').value.toLowerCase();
    /** @param {Message} message */
    const matches = ({ topic, entity, payload, userProperties }) =>
        !wanted || `${topic} ${nameOf(entity) ?? ''} ${payload} ${userProperties}`.toLowerCase().includes(wanted);
    const shown = (paused ?? messages).filter(matches).slice(0, MAX_ROWS);
    fill(
        $('messages'),
        shown.map((message) => rows.get(message) ?? row(message)),
    );
    const waiting = liveClient
        ? 'Nothing has arrived yet. Click the map to publish, or to ask why not.'
        : 'Subscribe to see messages.';
    const hidden =
        paused?.length === 0 ? 'Messages have arrived; press Resume.' : 'No recent message matches the filter.';
    fill($('no-messages'), shown.length === 0 && (messages.length ? hidden : waiting));
}

/** @param {boolean} on */
function pause(on) {
    paused = on ? (paused ?? messages) : null;
    Object.assign($('pause'), { ariaPressed: String(on), textContent: on ? 'Resume' : 'Pause' });
    if (!on) renderMessages();
}

function renderEvents() {
    $('live-events').hidden = !subscription().detect && events.length === 0;
    fill(
        $('events'),
        events.length
            ? events.map(({ event, time, entity, name, topic }) =>
                  h(
                      'div.item',
                      { title: entity ?? topic },
                      eventBadge(event),
                      name ?? entity ?? topic,
                      h('time.hint', clock(time)),
                  ),
              )
            : h('p.hint', 'None yet.'),
    );
}

/** @param {Batch} batch */
function renderFigures({ received, omitted }) {
    const now = performance.now();
    samples = [...samples.filter(({ at }) => now - at < 4000), { at: now, received }];
    const rate = (1000 * (received - samples[0].received)) / Math.max(1000, now - samples[0].at);
    fill(
        $('live-figures'),
        figures({
            'Messages / s': Math.round(rate),
            Received: received,
            'On the map': things.live.size,
            'Not listed': omitted,
        }),
    );
}

/** @param {LiveThing} thing */
function move({ id, position, fixTime, name, shape, payloads }) {
    record(id, payloads);
    const before = things.live.get(id);
    // After a message without a location, a vehicle keeps its last fix and the age of that fix, instead of moving to
    // its geometry in the world model.
    if (!position || (before?.isVehicle && !fixTime)) return;
    const time = fixTime
        ? Date.parse(fixTime)
        : Math.max(before?.time ?? 0, ...payloads.map((each) => Date.parse(each.time)));
    place(things.live, { id, position, time, name, isVehicle: fixTime != null, isPlace: shape });
}

/** @param {Batch} batch */
function take(batch) {
    batch.things.map(withoutLateEvents).forEach(move);
    if (!state.map && things.live.size) fit(ol.extent.boundingExtent([...things.live.values()].map(({ to }) => to)));
    messages = [...batch.messages.toReversed(), ...messages].slice(0, MAX_MESSAGES);
    const news = eventsOf(batch.messages).map((event) => ({ ...event, name: nameOf(event.entity) }));
    events = [...news.toReversed(), ...events].slice(0, MAX_EVENTS);
    if (news.length) renderEvents();
    // An exit removes the marker, because no further fixes arrive and the marker would stay at an outdated position.
    exitedIn(news).forEach((id) => things.live.delete(id));
    // A paused list is rendered only if it is empty, so that it stops claiming that nothing has arrived.
    if (batch.messages.length && !paused?.length) renderMessages();
    repaint();
    renderFigures(batch);
}

/** @param {{reason: string | null}} line */
function renderStatus({ reason }) {
    fill($('live-status'), h('span.badge.good', { title: `Client ${liveClient}` }, 'Subscribed'), ' ', reason);
}

/** @param {Extract<LiveLine, {type: 'subscribed'}>} line */
function subscribed({ client, reason }) {
    liveClient = client;
    [messages, events, samples] = [[], [], []];
    things.live.clear();
    fill($('live-error'));
    renderStatus({ reason });
    pause(false);
    renderEvents();
}

const connect = latest(
    100,
    async (signal) => {
        liveClient = null;
        fill($('live-figures'));
        fill($('live-status'), state.live !== '' && 'Subscribing…');
        if (!state.live) return;
        const wanted = {
            topicFilter: state.topic,
            // A link can contain any QoS. The server refuses an invalid one.
            qos: /** @type {0 | 1 | 2} */ (Number(state.qos)),
            properties: userProperties(),
            location: state.location || null,
        };
        for await (const line of liveLines(wanted, signal)) {
            if (line.type === 'subscribed') subscribed(line);
            else if (line.type === 'batch') take(line);
            else if (line.type === 'status') renderStatus(line);
            else throw new Error(line.reason);
        }
        throw new Error('The console has ended the stream.');
    },
    (error) => {
        const isRefused = error instanceof ApiError && error.status < 500;
        liveClient = null;
        fill($('live-figures'));
        fill($('live-error'), error.message);
        fill($('live-status'), !isRefused && 'Trying again…');
        if (isRefused) update({ live: '' });
        else setTimeout(() => liveClient || connect(), RETRY_MILLIS);
    },
);

const entered = () => ({ topic: $('topic').value, qos: $('qos').value });
const isRunning = () => state.live !== '' && entered().topic === state.topic && entered().qos === state.qos;
const renderButton = () =>
    Object.assign(
        $('subscribe'),
        isRunning()
            ? { className: '', textContent: 'Unsubscribe' }
            : { className: 'primary', textContent: 'Subscribe' },
    );

$('subscription').oninput = () => (state.live ? renderButton() : update(entered()));
$('subscription').onsubmit = (event) => {
    event.preventDefault();
    fill($('live-error'));
    update({ ...entered(), live: isRunning() ? '' : '1' });
};
$('pause').onclick = () => pause(!paused);
$('message-filter').oninput = renderMessages;
// The list pauses when a message gets the focus, so that the message does not scroll away while the user reads it.
$('messages').addEventListener('focusin', () => pause(true));

// An edit ends the subscription, because each keystroke would otherwise send a SUBSCRIBE with half of a filter.
watch(['json'], () => {
    things.live.clear();
    update({ live: '' });
    renderEvents();
});
watch(['live', 'topic', 'qos', 'json', 'location'], () => {
    [$('topic').value, $('qos').value] = [state.topic, state.qos];
    renderButton();
    connect();
});
// The map's labels show ages, so they are repainted every second even when no subscription is running.
poll(1000, () => state.view === 'subscribe' && !liveClient && repaint());
renderMessages();
$('live').hidden = false;
