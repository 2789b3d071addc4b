// The page's copy of the stored rules, and the requests that read and change them.

import { ApiError, get, post, read, settled, statusOf } from '../common/api.js';
import { bodyOf, PRESETS } from './bodies.js';
import { confirmed } from '../common/dialogs.js';
import { areStored, conflictIn, patchOf, rulesOf } from './ruleset.js';
import { rulesLoaded, rulesSaved } from '../common/signals.js';
import { parseForeign } from '../common/values.js';
import { Writer } from '../common/writes.js';

/** @import { RulesStatus } from '#api' */
/** @import { Change, Keys, Rule } from './ruleset.js' */

/**
 * The rules as they were last read. Each of `version` and `status` is null until it has been read.
 *
 * @type {{version: number | null, rules: Rule[], status: RulesStatus | null, publishProblems: RulesStatus['problems']}}
 */
export const book = { version: null, rules: [], status: null, publishProblems: [] };

/** Thrown instead of saving a rule that is no longer as the user has seen it. */
export class Conflict extends Error {
    /** @param {Change} change */
    constructor(change) {
        const { name, before } = change;
        super(before ? `Somebody has changed or deleted ${name} meanwhile.` : `The rule ${name} exists already.`);
        this.change = change;
    }
}

/** Returns false while a file owns the rules. */
export const isEditable = () => !book.status?.file;

/** @param {Rule} rule */
export const problemsOf = (rule) =>
    [...(book.status?.problems ?? []), ...book.publishProblems].filter(
        ({ key, name }) => key === rule.key && name === rule.name,
    );

/**
 * Returns the paths of the payload's fields that raise an alarm. It returns none until the rules have been read, which
 * needs the permission `administer`.
 *
 * @param {string | null | undefined} alarm the name of the rule
 */
export function testedBy(alarm) {
    const raise = book.rules.find(({ key, name }) => key === 'alarms' && name === alarm)?.keys.raise;
    return [...String(raise).matchAll(/\bpayload\.([\w.]+)/g)].map(([, path]) => path);
}

/**
 * Returns the status of a webhook, or undefined for any other rule.
 *
 * @param {Rule} rule
 */
export const deliveryOf = ({ key, name }) =>
    key === 'webhooks' ? book.status?.webhooks.find((each) => each.name === name) : undefined;

/** @param {Response} response */
export const versionOf = (response) => Number(response.headers.get('ETag')?.replace(/\D/g, ''));

/** @param {number} version */
export const ifMatch = (version) => ({ 'If-Match': `"${version}"` });

export async function fetchRules() {
    const response = await read('GET', 'rules', undefined, null, { Accept: 'application/json' });
    // A form sends a large integer back as the same number, such as the id of a chat in the body of a webhook.
    const keys = /** @type {Keys} */ (parseForeign(await response.text(), Reflect.get(JSON, 'rawJSON')));
    return { version: versionOf(response), rules: rulesOf(keys) };
}

async function readRules() {
    const stored = await fetchRules();
    Object.assign(book, stored);
    return stored;
}

/** Reads the status, and the rules if they have changed. A failure of the status does not hide the rules. */
export async function loadRules() {
    const { value: status, error } = await settled(get('rules/status'));
    book.status = status ?? book.status;
    if (status?.version !== book.version) await readRules();
    rulesLoaded.emit();
    if (error) throw error;
}

/**
 * Reads the rules again after the user has changed them, and tells the views.
 *
 * @param {string} outcome a sentence for the user
 */
export async function announce(outcome) {
    // The change is stored even if this fails, and the views report that failure themselves.
    await settled(loadRules());
    // The delay lets a dialog close first, because screen readers ignore the page behind it.
    setTimeout(() => rulesSaved.emit(outcome));
}

/**
 * The file of each URL that this page has stored, so that saving again after an error writes no second file.
 *
 * @type {Map<string, string>}
 */
const urlFiles = new Map();

/**
 * Returns the new URL of a chat service in a change, or null. Such a URL is a secret, which the rules must not contain.
 *
 * @param {Change} change
 */
function secretIn({ key, keys, before }) {
    const isChat = key === 'webhooks' && (bodyOf(keys ?? {})?.format ?? '') in PRESETS;
    return isChat && typeof keys?.url === 'string' && keys.url !== before?.url ? keys.url : null;
}

/**
 * Has the console store the secret of a change in a file.
 *
 * @param {Change} change
 */
async function storeSecret(change) {
    const url = secretIn(change);
    if (url != null && !urlFiles.has(url)) urlFiles.set(url, (await post('rules/url-files', { url })).file);
}

/**
 * Returns the change with a file in place of its secret, once that secret is stored.
 *
 * @param {Change} change
 * @returns {Change}
 */
function withoutSecret(change) {
    const secret = secretIn(change);
    if (secret == null || !urlFiles.has(secret)) return change;
    const others = Object.entries(change.keys ?? {}).filter(([name]) => name !== 'url');
    return { ...change, keys: { ...Object.fromEntries(others), 'url-file': urlFiles.get(secret) } };
}

/**
 * Sends a change of the rules. If it would discard data, the user is asked, and the change is sent again with the
 * confirmation. The promise is rejected if the user declines.
 *
 * @template T
 * @param {(query: string) => Promise<T>} send
 */
export async function confirmingLosses(send) {
    try {
        return await send('');
    } catch (error) {
        if (!(error instanceof ApiError) || error.code !== 'discards-data') throw error;
        const losses = error.problems.map(({ reason }) => `${reason}.`).join(' ');
        if (await confirmed('Discard data?', `${losses} This cannot be undone.`, 'Discard'))
            return send('?discard=true');
        throw new Error('The rules were not changed.', { cause: error });
    }
}

/**
 * Stores all changes in one version, or none of them. Other users may have changed other rules since the user has seen
 * them. If they have changed one of these rules, the promise is rejected with a Conflict.
 *
 * @param {Change[]} wanted
 * @param {string} outcome a sentence that tells the user about the success
 */
export async function saveRules(wanted, outcome) {
    const { version, rules } = await readRules();
    const conflict = conflictIn(rules, wanted);
    // An earlier attempt may have stored the changes, although its answer was lost.
    if (conflict && areStored(rules, wanted.map(withoutSecret))) return announce(outcome);
    if (conflict) throw new Conflict(conflict);
    await Promise.all(wanted.map(storeSecret));
    const changes = wanted.map(withoutSecret);
    const writer = new Writer();
    try {
        await confirmingLosses((query) => writer.send('PATCH', `rules${query}`, patchOf(changes), ifMatch(version)));
    } catch (error) {
        // A request can fail after its version was stored. The user would then add the same rule under another name.
        const { value: now } = await settled((statusOf(error) ?? 500) >= 500 ? readRules() : undefined);
        if (!now || !areStored(now.rules, changes)) throw error;
    }
    await announce(outcome);
}
