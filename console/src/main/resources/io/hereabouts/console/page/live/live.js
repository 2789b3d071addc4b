// The running subscription of the Subscribe view, with its messages and events. At high rates, the server sends only a
// sample of the messages.

import { ApiError, latest, liveLines, NoAnswer, poll } from '../common/api.js';
import { $, figures, fill, h } from '../common/dom.js';
import { outdated } from '../common/outdated.js';
import { eventBadge, eventsOf, exitedIn, withoutLateEvents } from '../common/events.js';
import { fit } from '../map/map.js';
import { MessageList, nameOf } from './messages.js';
import { record } from '../common/readings.js';
import { state, subscription, update, userProperties, watch } from '../common/state.js';
import { repaint } from '../map/markers.js';
import { place, things } from '../map/things.js';
import { clock } from '../common/time.js';

/** @import { Batch, LiveLine, LiveThing } from '#api' */
/** @import { LiveEvent } from '../common/events.js' */

const MAX_EVENTS = 30;
const RETRY_MILLIS = 3000;

/**
 * @typedef {object} Running
 * @property {string | null} client the MQTT client id that the console uses, or null if no subscription is running
 * @property {(LiveEvent & {name?: string | null})[]} events the recent events, the newest first
 * @property {{at: number, received: number}[]} samples the recent counts of messages, from which the rate is computed
 */

/** @type {Running} */
export const running = { client: null, events: [], samples: [] };

const messages = new MessageList(() => running.client != null);

function renderEvents() {
    const { events } = running;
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
    const samples = [...running.samples.filter(({ at }) => now - at < 4000), { at: now, received }];
    running.samples = samples;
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
    messages.add(batch.messages);
    const news = eventsOf(batch.messages).map((event) => ({ ...event, name: nameOf(event.entity) }));
    running.events = [...news.toReversed(), ...running.events].slice(0, MAX_EVENTS);
    if (news.length) renderEvents();
    // An exit removes the marker, because no further fixes arrive and the marker would stay at an outdated position.
    exitedIn(news).forEach((id) => things.live.delete(id));
    repaint();
    renderFigures(batch);
}

/** @param {{reason: string | null}} line */
function renderStatus({ reason }) {
    fill($('live-status'), h('span.badge.good', { title: `Client ${running.client}` }, 'Subscribed'), ' ', reason);
}

/** @param {Extract<LiveLine, {type: 'subscribed'}>} line */
function subscribed({ client, reason }) {
    Object.assign(running, { client, events: [], samples: [] });
    things.live.clear();
    fill($('live-error'));
    renderStatus({ reason });
    messages.clear();
    renderEvents();
}

function unsubscribed() {
    running.client = null;
    fill($('live-figures'));
    messages.render();
}

const connect = latest(
    100,
    async (signal) => {
        unsubscribed();
        fill($('live-status'), state.live !== '' && 'Subscribing…');
        // A refusal stays in view, but the page no longer waits for an answer.
        if (!state.live) return $('live-error').querySelector('.unanswered')?.remove();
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
        unsubscribed();
        fill($('live-error'), error instanceof NoAnswer ? outdated('No messages arrive.', error) : error.message);
        fill($('live-status'), !isRefused && 'Trying again…');
        if (isRefused) update({ live: '' });
        else setTimeout(() => running.client || connect(), RETRY_MILLIS);
    },
);

// An edit ends the subscription, because each keystroke would otherwise send a SUBSCRIBE with half of a filter.
$('subscription').oninput = () => update({ topic: $('topic').value, qos: $('qos').value, live: '' });
$('subscription').onsubmit = (event) => {
    event.preventDefault();
    fill($('live-error'));
    update({ live: state.live ? '' : '1' });
};
$('pause').onclick = () => messages.pause();
$('message-filter').oninput = () => messages.render();
// The list pauses when a message gets the focus, so that the message does not scroll away while the user reads it.
$('messages').addEventListener('focusin', () => messages.pause(true));

watch(['json'], () => {
    things.live.clear();
    update({ live: '' });
    renderEvents();
});
watch(['live', 'topic', 'qos', 'json', 'location'], () => {
    [$('topic').value, $('qos').value] = [state.topic, state.qos];
    $('subscribe').className = state.live ? '' : 'primary';
    $('subscribe').textContent = state.live ? 'Unsubscribe' : 'Subscribe';
    connect();
});
// The map's labels show ages, so they are repainted every second even when no subscription is running.
poll(1000, () => state.view === 'subscribe' && !running.client && repaint());
messages.render();
$('live').hidden = false;
