// What an alarm on an aggregate does if no member has a value. The result then lacks the field, and a condition that
// reads a missing field changes nothing. To clear the alarm instead, its conditions are stored behind `has(…)`.
// An alarm on the state needs no such guards, because it is cleared when its value is removed.

import { isBalanced } from './hours.js';
import { aggregateOf } from '../common/readings.js';
import { textAt } from './ruleset.js';

/** @import { Keys } from './ruleset.js' */

/** The key that has the value `keep` if the alarm stays as it is. It exists only in the form, and is never saved. */
export const NO_VALUE = 'no-value';

const GUARDED = /^!?has\(payload\.\w+\) (?:&&|\|\|) \((.*)\)$/;
const COUNTS = ['payload.members', 'payload.reporting'];

/**
 * Returns the fields that an alarm reads, such as `payload.speed`. The answer is empty unless the alarm is on an
 * aggregate, and none of its conditions uses `has`.
 *
 * @param {Keys} keys
 */
function fieldsRead(keys) {
    const cel = `${textAt(keys, 'raise')} ${textAt(keys, 'clear')}`;
    const isUnguarded = aggregateOf(textAt(keys, 'topic')) && !/\bhas\s*\(/.test(cel);
    return isUnguarded ? [...new Set(cel.match(/\bpayload\.\w+/g))] : [];
}

/**
 * Returns the fields that an alarm reads without `has`, although a result can lack them.
 *
 * @param {Keys} keys
 */
export const unguardedFields = (keys) => fieldsRead(keys).filter((field) => !COUNTS.includes(field));

/**
 * Returns whether the form offers the choice. With several fields, only the user knows which of them must exist.
 *
 * @param {Keys} keys
 */
export const canGuard = (keys) =>
    keys.test !== 'state' && fieldsRead(keys).length === 1 && unguardedFields(keys).length === 1;

/**
 * Converts the keys of the form into those of the alarm.
 *
 * @param {Keys} formKeys
 * @returns {Keys}
 */
export function withGuards({ [NO_VALUE]: choice, ...keys }) {
    if (choice === 'keep' || !keys.raise || !canGuard(keys)) return keys;
    const [has, clear] = [`has(${unguardedFields(keys)[0]})`, textAt(keys, 'clear')];
    return { ...keys, raise: `${has} && (${textAt(keys, 'raise')})`, ...(clear && { clear: `!${has} || (${clear})` }) };
}

/**
 * Converts the keys of an alarm into those of the form. It removes only the guards that `withGuards` has written.
 *
 * @param {Keys} keys
 * @returns {Keys}
 */
export function splitGuards(keys) {
    if (canGuard(keys)) return { ...keys, [NO_VALUE]: 'keep' };
    const [raise, clear] = ['raise', 'clear'].map((key) => GUARDED.exec(textAt(keys, key))?.[1] ?? '');
    const bare = { ...keys, raise, ...(clear && { clear }) };
    const again = withGuards(bare);
    return isBalanced(raise) && isBalanced(clear) && again.raise === keys.raise && again.clear === keys.clear
        ? bare
        : keys;
}
