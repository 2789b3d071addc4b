// The Rules view: every rule with its recent events and its problems, and the state of each webhook.

import { get, poll, session, settled } from '../common/api.js';
import './devices.js';
import { sheet } from '../common/dialogs.js';
import { $, button, h, help, patch } from '../common/dom.js';
import { outdated } from '../common/outdated.js';
import { eventRow } from '../common/events.js';
import { inspect } from '../card/inspector.js';
import { Outcome } from '../common/outcome.js';
import { book, deliveryOf, isEditable, loadRules, problemsOf, testedBy } from './rulebook.js';
import { deleteRule, editRule } from './ruledialog.js';
import { formOf, FORMS } from './ruleforms.js';
import { causesEvents, concerns, webhooksOf } from './ruleset.js';
import { editText } from './ruletext.js';
import { sentence } from './sentences.js';
import { rulesSaved } from '../common/signals.js';
import { replace, state, watch } from '../common/state.js';
import { age, moment } from '../common/time.js';
import { count, messageOf, number } from '../common/values.js';
import { WebhookTests } from './webhooktests.js';

/** @import { RulesStatus, TrackerEvent, WebhookStatus } from '#api' */
/** @import { Rule } from './ruleset.js' */

const PAGE = 20;
const MAX_EVENTS = 3;

/** The heading for each key of the document, in the order of the page. */
const HEADINGS = new Map(
    Object.entries({
        collections: 'Sites and things near each other',
        aggregates: 'Aggregates',
        alarms: 'Alarms',
        silence: 'Silent devices',
        webhooks: 'Webhooks',
        history: 'History',
        publish: 'Publish rules',
        subscriptions: 'Named subscriptions',
    }),
);

/**
 * Returns the page that explains the rules under a key. Only named subscriptions have no form.
 *
 * @param {string} key
 */
const guideOf = (key) =>
    Object.values(FORMS).find((form) => form.key === key)?.guide ?? 'docs/guides/devices.md#named-subscriptions';

const STATES = {
    ok: () => h('span.badge.good', 'ok'),
    failing: () => h('span.badge.bad', 'failing'),
    stopped: () => h('span.badge.warn', 'not running'),
};

/**
 * The latest events of each rule, the newest first. It is null if they cannot be read.
 *
 * @type {TrackerEvent[] | null}
 */
let events = null;
/** @type {(string | Node)[]} */
let eventWarnings = [];

/**
 * How many rules are listed under each key, if the user has asked for more.
 *
 * @type {Map<string, number>}
 */
const limits = new Map();

const tests = new WebhookTests(() => render());

const notice = new Outcome($('rules-outcome'));

/**
 * @param {string} text
 * @param {'good' | 'bad'} tone
 */
function tell(text, tone) {
    notice.tell(text, tone);
    if (document.activeElement === document.body) $('rules-title').focus({ preventScroll: true });
}

/** @param {Promise<unknown>} action */
const reporting = (action) => action.catch((error) => tell(messageOf(error), 'bad'));

/** @param {WebhookStatus} status */
function delivery({ state, backlog, oldest, lastDelivery, lastError, lastErrorTime, refused, lost }) {
    const facts = [
        backlog
            ? `Backlog of ${count(backlog, 'event')}${oldest ? `, the oldest for ${age(oldest)}` : ''}`
            : 'No backlog',
        lastDelivery ? `last delivery ${age(lastDelivery)} ago` : 'nothing delivered yet',
        refused > 0 && `${number(refused)} refused or skipped`,
        lost > 0 && `up to ${number(lost)} expired unsent`,
    ];
    const isRefusing =
        lastErrorTime != null && (lastDelivery == null || Date.parse(lastErrorTime) > Date.parse(lastDelivery));
    const when = lastErrorTime ? ` (${moment(lastErrorTime)})` : '';
    return [
        h('p.hint', facts.filter(Boolean).join(' · ')),
        lastError && h(state === 'failing' || isRefusing ? 'p.error' : 'p.hint', `Last error: ${lastError}${when}`),
    ];
}

/** @param {Rule} rule */
function recentEvents(rule) {
    if (!events || !(causesEvents(rule.key) || rule.key === 'webhooks')) return null;
    /** @param {TrackerEvent} event */
    const open = ({ entity }) => {
        inspect({ id: entity, zoom: true });
        replace({ view: 'now' });
    };
    const own = events.filter((event) => concerns(rule, event)).slice(0, MAX_EVENTS);
    return h(
        'div.list',
        { role: 'group', ariaLabel: `Recent events of ${rule.name}` },
        own.length
            ? own.map((event) => eventRow(event, () => open(event), testedBy(event.rule)))
            : h('p.hint', 'No recent events.'),
    );
}

/** @param {Rule} rule */
function actions(rule) {
    const form = formOf(rule);
    /**
     * @param {string} label
     * @param {() => unknown} onclick
     */
    const action = (label, onclick) => h('button.link.once', { ariaLabel: `${label}: ${rule.name}`, onclick }, label);
    return h(
        'div.chips.links',
        isEditable() &&
            action('Edit', () => (form ? editRule(form, { stored: rule }) : reporting(editText(rule.name)))),
        rule.key === 'webhooks' && action('Send a test event', () => tests.send(rule.name)),
        isEditable() && action('Delete', () => reporting(deleteRule(rule))),
    );
}

/** @param {Rule} rule */
function row(rule) {
    const status = deliveryOf(rule);
    const webhooks = webhooksOf(book.rules, rule).map(({ name }) => name);
    return h(
        'li.rule',
        h(
            'div.stack',
            h('div.chips', h('h3', rule.name), status && STATES[status.state]()),
            h('p', sentence(rule)),
            // These parts have a container, so that their changes do not replace a button that has the focus.
            h(
                'div.stack',
                webhooks.length > 0 && h('p.hint', `Sent to the webhook ${webhooks.join(', ')}`),
                problemsOf(rule).map(({ text }) => h('p.warning', `This rule ${text}`)),
                status && delivery(status),
            ),
            actions(rule),
            rule.key === 'webhooks' && h('div', { role: 'status' }, tests.outcome(rule.name)),
        ),
        recentEvents(rule),
    );
}

/**
 * @param {string} key
 * @param {Rule[]} rules
 */
function group(key, rules) {
    const limit = limits.get(key) ?? PAGE;
    const listed = rules.filter(
        (rule, index) => index < limit || problemsOf(rule).length || deliveryOf(rule)?.state === 'failing',
    );
    const more = () => {
        limits.set(key, limit + 4 * PAGE);
        render();
    };
    return h(
        'section.card',
        h('div.chips', h('h2', HEADINGS.get(key) ?? key, help(guideOf(key))), h('span.badge', number(rules.length))),
        h('ul', listed.map(row)),
        listed.length < rules.length &&
            button('button.link', `Show more of the other ${number(rules.length - listed.length)}`, more),
    );
}

/** @param {() => unknown} [chosen] is called before the form opens */
const kinds = (chosen) =>
    h(
        'div.kinds',
        Object.values(FORMS).map((form) => {
            const onclick = () => {
                chosen?.();
                editRule(form);
            };
            return h('button', { onclick }, h('b', form.title), h('span.hint', form.example));
        }),
    );

const noRules = () =>
    h(
        'section.card.stack',
        h('h2', 'No rules yet'),
        h(
            'p',
            'Rules tell Hereabouts how to read your devices, what to report, and where to send it. ',
            isEditable() && 'Choose one below, or click a site on the map and press "Alert me".',
        ),
        isEditable() && kinds(),
    );

/** @param {RulesStatus} status */
function warnings({ version, processes }) {
    const needsTracker = book.rules.some(({ key }) => causesEvents(key) || ['webhooks', 'aggregates'].includes(key));
    return [
        needsTracker &&
            !processes.some(({ kind }) => kind === 'tracker') &&
            'No tracker is running, so the rules cause no events. Start one with "hereabouts tracker".',
        ...processes
            .filter((each) => each.version < version)
            .map(({ kind, name, version: used, refusal }) => {
                const what = used ? `version ${used}` : 'no rules';
                const uses = `The ${kind} ${name} uses ${what} instead of version ${version}`;
                return refusal ? `${uses}: ${refusal}` : `${uses}.`;
            }),
    ];
}

function render() {
    const { version, rules, status } = book;
    const words = $('rules-search').value.toLowerCase().split(/\s+/).filter(Boolean);
    /** @param {Rule} rule */
    const isFound = (rule) => {
        const text = words.length ? JSON.stringify(rule).toLowerCase() : '';
        return words.every((word) => text.includes(word));
    };
    const found = rules.filter(isFound);
    const keys = [...new Set([...HEADINGS.keys(), ...found.map(({ key }) => key)])];
    const groups = keys.map((key) => found.filter((rule) => rule.key === key)).filter((each) => each.length);
    patch($('rules-version'), Boolean(version) && `${count(rules.length, 'rule')} in version ${version}`);
    patch($('rules-text'), isEditable() ? 'Edit as text' : 'Show as text');
    $('rules-text').hidden = false;
    $('rules-new').hidden = !isEditable() || version == null;
    $('rules-search').hidden = !rules.length && !words.length;
    patch(
        $('rules-notices'),
        status?.file &&
            h('p.card', 'The file ', h('code', status.file), ' owns the rules. To change them, edit that file.'),
        status && warnings(status).map((text) => text && h('p.warning', text)),
        rules.length > 0 && eventWarnings.map((text) => h('p.warning', text)),
    );
    if (version == null) return;
    patch(
        $('rules-list'),
        groups.map((each) => group(each[0].key, each)),
        rules.length ? !found.length && h('p.empty', 'No rule matches.') : noRules(),
    );
}

const refresh = poll(3000, async () => {
    if (state.view !== 'rules') return;
    const { error } = await settled(loadRules());
    patch($('rules-error'), error && outdated('The rules are not up to date.', error));
    render();
});

// The events have a poll of their own, so that the rules do not depend on the history database.
const refreshEvents = poll(3000, async () => {
    if (state.view !== 'rules' || !session.permissions.readHistory) return;
    const { value, error } = await settled(get('events', { perRule: MAX_EVENTS, limit: 1000 }));
    events = value?.events ?? null;
    eventWarnings = value?.warnings ?? [outdated('The events are not up to date.', error)];
    if (book.version != null) render();
});

$('rules-search').oninput = render;
$('rules-text').onclick = () => reporting(editText());
$('rules-new').onclick = () => {
    const { close } = sheet(
        'New rule',
        kinds(() => close()),
    );
};
watch(['view'], refresh);
watch(['view'], refreshEvents);
watch(['view'], () => notice.dismiss());
rulesSaved.listen((outcome) => {
    if (state.view !== 'rules') return;
    tests.clear();
    render();
    tell(outcome, 'good');
});
