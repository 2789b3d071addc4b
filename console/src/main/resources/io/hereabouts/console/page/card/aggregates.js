// The parts of a place's card that concern aggregates: the members, and the form that creates the rule.

import { documentOf, queryString, read, session } from '../common/api.js';
import { h } from '../common/dom.js';
import { fieldSummary } from '../common/overview.js';
import { aggregateOf, readingsOf, stateValues } from '../common/readings.js';
import { atParameter, shownTime } from '../common/time.js';
import { book } from '../rules/rulebook.js';
import { editRule } from '../rules/ruledialog.js';
import { FORMS } from '../rules/ruleforms.js';
import { findRule, membersOf } from '../rules/ruleset.js';

/** @import { Answer, Entity } from '#api' */

const MAX_MEMBERS = 50;

/** The meters around a line or a point within which a new aggregate looks for members. */
const DISTANCE = 25;

/**
 * Opens the form of an aggregate for all places of the same category.
 *
 * @param {Entity} place
 */
export function addAggregate({ categories: [category], geometry }) {
    const keys = {
        for: { stages: [{ categories: [category] }] },
        ...(!geometry?.type.endsWith('Polygon') && { members: membersOf([{ categories: [] }], DISTANCE) }),
    };
    editRule(FORMS.aggregate, { keys, name: category.split('/')[0] });
}

/**
 * Fetches the latest state of the members of each aggregate that has a result for a place. The answer is empty unless
 * the user may read the rules.
 *
 * @param {string} id
 * @param {AbortSignal} signal
 */
export function loadMembers(id, signal) {
    const lists = [...readingsOf(id).keys()].flatMap((topic) => {
        const rule = findRule(book.rules, { key: 'aggregates', name: aggregateOf(topic) ?? '' });
        const { readState, readWorld } = session.permissions;
        return rule?.keys.members && readState && readWorld ? [rule] : [];
    });
    /** @type {(key: string, value: unknown) => unknown} */
    const withId = (key, value) =>
        key === 'references' && Array.isArray(value)
            ? value.map((each) => (typeof each === 'string' ? each.split('{id}').join(id) : each))
            : value;
    return Promise.all(
        lists.map(async ({ name, keys }) => {
            const descriptor = JSON.parse(JSON.stringify(keys.members), withId);
            const query = queryString({ limit: MAX_MEMBERS, ...atParameter(shownTime) });
            const answer = await documentOf(await read('POST', `state?${query}`, descriptor, signal));
            return { name, .../** @type {Answer<'get', 'state'>} */ (answer) };
        }),
    );
}

/**
 * @param {Awaited<ReturnType<typeof loadMembers>>[number]} members
 * @param {(id: string) => unknown} open
 */
export const memberList = ({ name, features, next }, open) =>
    features.length > 0 && [
        h('h3', `Members of ${name} that have published: ${features.length}${next ? ' and more' : ''}`),
        h(
            'div.list.rows.members',
            features.map(({ id, properties }) =>
                h(
                    'button.item',
                    { onclick: () => open(id), title: id },
                    properties.name ?? id,
                    h('span.hint', fieldSummary(id, stateValues(properties.payloads))),
                ),
            ),
        ),
    ];
