// Devices that are not recognized yet: their list with guessed rules in the Rules view, and the notice in the Now view
// that leads there.

import { get, poll, session } from '../common/api.js';
import { confirmed } from '../common/dialogs.js';
import { $, button, h, help, patch } from '../common/dom.js';
import { outdated } from '../common/outdated.js';
import { book, isEditable, saveRules } from './rulebook.js';
import { editRule } from './ruledialog.js';
import { FORMS } from './ruleforms.js';
import { findRule } from './ruleset.js';
import { rulesLoaded, rulesSaved } from '../common/signals.js';
import { state, update, watch } from '../common/state.js';
import { hasThingsNow } from '../map/nowthings.js';
import { age } from '../common/time.js';
import { reading } from './trial.js';
import { count, messageOf, number } from '../common/values.js';

/** @import { RuleGuess } from '#api' */
/** @import { Keys } from './ruleset.js' */

const PAGE = 3;
const MAX_PAYLOAD = 500;
const IN_FILE = 'under "publish" in the file of rules';

/** Each request asks every edge, so the Now view repeats it rarely once it has entities to show. */
const RARELY_MILLIS = 30_000;

/** @type {RuleGuess[]} */
let guesses = [];
/** @type {string | Node} */
let warning = '';
let limit = PAGE;
let askedAt = -Infinity;

/**
 * The topic pattern whose rule is being saved or was refused, with the reason of the refusal.
 *
 * @type {{topic: string, refusal?: string} | null}
 */
let attempt = null;

/**
 * @param {string} topic
 * @param {Keys} keys
 * @param {string} outcome
 * @param {Keys} [before]
 */
async function save(topic, keys, outcome, before) {
    if (attempt && !attempt.refusal) return;
    attempt = { topic };
    render();
    try {
        await saveRules([{ key: 'publish', name: topic, keys, before }], outcome);
        guesses = guesses.filter((guess) => guess.topic !== topic);
        attempt = null;
    } catch (error) {
        attempt = { topic, refusal: messageOf(error) };
    }
    render();
    // The next guess may have taken the place of the pressed button, and Enter must not accept it unread.
    if (!attempt) $('rules-title').focus({ preventScroll: true });
}

/** @param {RuleGuess} guess */
function actions({ topic, rule, failure, refusal, samples: [{ message: sample }] }) {
    const isAcceptable = Boolean(rule.entity) && !refusal;
    const stored = failure == null ? undefined : findRule(book.rules, { key: 'publish', name: topic });
    const accepted = `Saved ${topic}. Its devices appear under Now with their next message.`;
    if (stored) {
        const replace = async () =>
            (await confirmed(
                `Replace the rule ${topic}?`,
                'The guessed rule then reads all messages on this topic pattern.',
                'Replace',
            )) && save(topic, rule, accepted, stored.keys);
        return [
            button('button.primary', 'Edit the stored rule', () => editRule(FORMS.device, { stored, sample })),
            isAcceptable && button('button', 'Replace it by the guess', replace),
        ];
    }
    const ignore = () => save(topic, { topic }, `Saved a rule that leaves ${topic} without an entity.`);
    const isSaving = attempt?.topic === topic && !attempt.refusal;
    return [
        isAcceptable && button('button.primary', 'Accept', () => save(topic, rule, accepted)),
        button(refusal ? 'button.primary' : 'button', 'Edit', () => editRule(FORMS.device, { keys: rule, sample })),
        button('button.once', 'Ignore', ignore),
        h('span.hint', { role: 'status' }, isSaving && 'Saving…'),
    ];
}

/** @param {RuleGuess} guess */
function card(guess) {
    const { topic, messages, last, refusal, yaml, doubts, samples } = guess;
    const [{ message, preview }] = samples;
    const isCut = message.truncated || message.payload.length > MAX_PAYLOAD;
    const others = [...new Set(samples.map((each) => each.message.topic))].slice(1);
    return h(
        'article.guess.stack',
        { ariaLabel: topic },
        h('div.chips', h('h3', topic), h('span.hint', `${count(messages, 'message')}, the last ${age(last)} ago`)),
        h(
            'div.columns',
            h(
                'div.reading.stack',
                h(
                    'p.hint',
                    'Client ',
                    h('b', message.client),
                    ' has sent to ',
                    h('b', message.topic),
                    message.binary && ', in Base64',
                ),
                h('pre', message.payload.slice(0, MAX_PAYLOAD) || '(no payload)', isCut && '…'),
                others.length > 0 && h('p.hint', `Also on ${others.join(', ')}`),
            ),
            h('div.reading.stack', h('p.hint', 'The guessed rule reads'), reading(preview, 2), h('code.hint', yaml)),
        ),
        h(
            'div.stack',
            refusal && h('p.warning', h('b', refusal)),
            doubts.map((doubt) => h('p.warning', doubt)),
        ),
        h('p.error', { role: 'alert' }, attempt?.topic === topic && attempt.refusal),
        isEditable()
            ? h('div.chips', actions(guess))
            : h('p.hint', `${refusal ? 'Edit this draft, and' : 'To accept this rule,'} add it ${IN_FILE}.`),
    );
}

function renderList() {
    const more = () => {
        limit += 4 * PAGE;
        render();
    };
    patch(
        $('unrecognized'),
        (guesses.length > 0 || warning !== '') && [
            h('h2', 'Devices that are not recognized yet', help('docs/guides/devices.md#adding-a-device')),
            h(
                'p.hint',
                guesses.length > 0 &&
                    'These messages have no entity, so their devices are on no map and cause no events.',
            ),
            h('p.warning', warning),
            guesses.slice(0, limit).map(card),
            guesses.length > limit &&
                button('button.link', `Show more of the other ${number(guesses.length - limit)}`, more),
        ],
    );
}

function renderNotice() {
    // Commands need no entity, and the messages that a stored rule cannot read may never go away.
    const [first, ...others] = guesses.filter(({ rule, failure }) => rule.entity && failure == null);
    const review = () => {
        update({ view: 'rules', entity: '' });
        $('rules').scrollTop = 0;
        $('rules-title').focus();
    };
    patch(
        $('now-devices'),
        first && [
            h(
                'p',
                h('b', others.length ? 'Devices are not recognized yet.' : 'A device is not recognized yet.'),
                ' Messages arrive on ',
                h('code', first.samples[0].message.topic),
                others.length > 0 && ` and ${count(others.length, 'other topic pattern')}`,
                '.',
            ),
            button('button.primary', others.length ? 'Set up the devices' : 'Set up the device', review),
        ],
    );
}

function render() {
    if (state.view === 'rules') renderList();
    renderNotice();
}

async function load() {
    const isDue = !hasThingsNow() || performance.now() - askedAt > RARELY_MILLIS;
    if (state.view !== 'rules' && !(state.view === 'now' && isDue)) return;
    askedAt = performance.now();
    try {
        const answer = await get('devices/unrecognized');
        book.publishProblems = answer.problems;
        guesses = answer.guesses;
        warning = answer.unreachable.length ? `The edge ${answer.unreachable.join(', ')} does not answer.` : '';
    } catch (error) {
        warning = outdated('This list is not up to date.', error);
    }
    render();
}

if (session.permissions.administer) {
    const refresh = poll(3000, load);
    watch(['view'], render);
    watch(['view'], refresh);
    rulesLoaded.listen(render);
    rulesSaved.listen(refresh);
}
