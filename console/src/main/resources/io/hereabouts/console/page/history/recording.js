// Says what the recorder has not stored, so that "not recorded" never looks like "nothing happened", and offers the
// history rule that is missing.

import { session, settled } from '../common/api.js';
import { button, h } from '../common/dom.js';
import { aggregateOf } from '../common/readings.js';
import { book, isEditable, loadRules } from '../rules/rulebook.js';
import { editRule } from '../rules/ruledialog.js';
import { FORMS } from '../rules/ruleforms.js';
import { historyRulesFor } from '../rules/ruleset.js';
import { clock, now, shortClock } from '../common/time.js';

/** @import { Recording } from '#api' */
/** @import { Range } from './range.js' */

/**
 * @typedef {object} Coverage
 * @property {Recording} recording
 * @property {boolean} hasData whether any position or value is shown
 * @property {boolean} onlyPositions whether the messages in question all report a position, and so need no rule
 * @property {string[]} topics the topic names that a new rule has to cover
 */

const MAX_LAG_SECONDS = 15;
const NEVER = 'The history of this time range was not recorded, has expired or was erased.';

/** @param {Recording} recording */
export const isBehind = ({ lagSeconds }) => lagSeconds == null || lagSeconds > MAX_LAG_SECONDS;

/** @param {Recording} recording */
export const isCatchingUp = (recording) => (recording.positions || recording.rules.length > 0) && isBehind(recording);

/** @param {Coverage} coverage */
export const lacksRule = ({ recording, onlyPositions }) =>
    !recording.rules.length && !(recording.positions && onlyPositions);

/**
 * Returns a topic filter for some topic names and for those of similar devices, such as `fleet/#` for `fleet/7/gps`.
 * The results of an aggregate take precedence, because no topic filter matches both them and other messages.
 *
 * @param {string[]} topics
 */
export function filterFor(topics) {
    const aggregate = topics.map(aggregateOf).find(Boolean);
    if (aggregate) return `$hereabouts/aggregates/${aggregate}/#`;
    const roots = new Set(topics.map((topic) => /^\/?[^/]*/.exec(topic)?.[0]));
    return roots.size === 1 ? `${[...roots][0]}/#` : '#';
}

/**
 * Returns a sentence for each part of the range in which live messages were not recorded.
 *
 * @param {Recording} recording
 * @param {Range} range
 */
const gapsIn = ({ notRecorded }, range) =>
    notRecorded.map((gap) => {
        const [from, to] = [gap.from, gap.to].map((time) => shortClock(time, range));
        const isFirst = Date.parse(gap.from) <= range.from;
        const isLast = Date.parse(gap.to) >= Math.min(range.to, now() - 1000 * MAX_LAG_SECONDS);
        if (isFirst && isLast) return NEVER;
        return `Not recorded ${isFirst ? `before ${to}` : isLast ? `after ${from}` : `from ${from} to ${to}`}.`;
    });

/**
 * Compares an empty answer with the stored rules, if the user may read them. The answer omits a new rule until the
 * recorder has begun with it. For a neighborhood, it also names the rules that cover none of the members.
 *
 * @param {Coverage | null} coverage
 * @returns {Promise<Coverage | null>}
 */
export async function withStoredRules(coverage) {
    if (!coverage || !session.permissions.administer) return coverage;
    const { recording, hasData, topics } = coverage;
    const isRecorded = recording.rules.length > 0;
    if (hasData && isRecorded) return coverage;
    const stored = () => historyRulesFor(book.rules, topics);
    const agrees = () => Boolean(stored().length) === isRecorded;
    if (book.status && agrees()) return coverage;
    const { error } = await settled(loadRules());
    if (error || agrees()) return coverage;
    return { ...coverage, recording: { ...recording, rules: stored(), until: null, lagSeconds: null } };
}

/** @param {string[]} topics */
function offer(topics) {
    const topic = filterFor(topics);
    const rule = h('code', `history: {recorded: {topic: ${JSON.stringify(topic)}}}`);
    if (!session.permissions.administer) return h('p', 'Ask an administrator for the rule ', rule);
    if (!isEditable()) return h('p', 'Add ', rule, ` to the file ${book.status?.file}.`);
    const subject = aggregateOf(topic) ? `the aggregate ${aggregateOf(topic)}` : topic;
    const name = topic === '#' ? 'everything' : (aggregateOf(topic)?.concat('-history') ?? topic);
    const record = () => editRule(FORMS.history, { keys: { topic }, name });
    return button('button.primary', `Record ${topic === '#' ? 'all messages' : subject}`, record);
}

/**
 * Returns the notices for an answer about recorded messages.
 *
 * @param {Coverage} coverage
 * @param {Range} range
 */
export function recordingNotices(coverage, range) {
    if (!lacksRule(coverage)) return progressNotice(coverage, range);
    const { recording, hasData, topics } = coverage;
    const state = recording.positions ? 'Only positions are recorded. ' : 'No longer recorded. ';
    const missing = h(
        'div.summary.stack',
        h(
            'p',
            h('b', hasData ? state : 'Not recorded. '),
            recording.positions ? 'Messages without a position' : 'Positions and values',
            ' are kept only by a history rule. A new rule also records the messages that Kafka still has.',
        ),
        offer(topics),
    );
    return recording.positions && hasData ? h('div.stack', missing, progressNotice(coverage, range)) : missing;
}

/**
 * Says whether the recorder is behind, and which parts of the range it lacks.
 *
 * @param {Coverage} coverage
 * @param {Range} range
 */
function progressNotice({ recording, hasData }, range) {
    if (isBehind(recording))
        return h(
            'div.summary.stack',
            h(
                'p',
                h('b', 'Not complete yet. '),
                recording.until
                    ? `The recorder has reached the messages that arrived at ${clock(recording.until)}.`
                    : 'Waiting for the recorder to read the messages that Kafka still has.',
            ),
            h('progress', { ariaLabel: 'Recording' }),
        );
    const gaps = gapsIn(recording, range);
    if (gaps.includes(NEVER) && !hasData) return h('p.warning', NEVER);
    const rules = recording.rules.length ? ` (history rules: ${recording.rules.join(', ')})` : '';
    const sentences = hasData ? gaps : [`No positions or values were found${rules}.`, ...gaps];
    return h('p.hint', sentences.length > 0 && sentences.join(' '));
}
