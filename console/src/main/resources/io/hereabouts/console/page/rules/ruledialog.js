// The dialog that creates or edits one rule, and the question that deletes one.

import { ApiError, statusOf } from '../common/api.js';
import { confirmed, sheet } from '../common/dialogs.js';
import { button, fill, findAll, focused, h } from '../common/dom.js';
import { splitGuards, withGuards } from './guards.js';
import { book, Conflict, saveRules } from './rulebook.js';
import { fieldset } from './rulefields.js';
import { hiddenKeys, locate, SENDING } from './ruleforms.js';
import { causesEvents, findRule, freeName, isSame, orphansOf, textAt, webhooksOf, withTimeOutside } from './ruleset.js';
import { sentence } from './sentences.js';
import { trial } from './trial.js';
import { messageOf } from '../common/values.js';
import { rivalIn, Unconfirmed } from '../common/writes.js';

/** @import { SampleMessage } from '#api' */
/** @import { Child } from '#elements' */
/** @import { Field, Form } from './ruleforms.js' */
/** @import { Change, Keys, Rule } from './ruleset.js' */

const SAVE_AGAIN = 'Somebody has changed the rules at the same moment. Save again.';

/** @type {Field} */
const NAME = {
    name: 'name',
    label: 'Name of the rule',
    isRequired: true,
};

/**
 * @typedef {object} Start
 * @property {Rule} [stored] the rule to edit; absent for a new rule
 * @property {Keys} [keys] what a new rule begins with
 * @property {string} [name] the text from which a new rule gets its name
 * @property {string} [title]
 * @property {SampleMessage} [sample] a message on which to try a publish rule
 */

/**
 * Opens a form. For a rule with events, the form can add a webhook, which is then saved in the same version.
 *
 * @param {Form} form
 * @param {Start} [start]
 */
export function editRule(
    form,
    { stored, keys = stored?.keys ?? form.keys ?? {}, name = form.name, title, sample } = {},
) {
    const { key } = form;
    const [summary, failure] = [h('p.summary'), h('div.error', { role: 'alert' })];
    const submit = h('button.primary', 'Save');
    const webhooks = stored ? webhooksOf(book.rules, stored) : [];
    const shown = key === 'publish' ? withTimeOutside(keys) : key === 'alarms' ? splitGuards(keys) : keys;
    const main = fieldset(form.fields, shown, changed);
    const sending = causesEvents(key) && !webhooks.length ? fieldset(SENDING, {}, changed) : null;
    const naming = !stored && name ? fieldset([NAME], { name: freeName(book.rules, name) }, changed) : null;
    const preview = key === 'publish' ? trial(main.keys, sample) : null;
    const parts = [main, sending, naming].filter((part) => part != null);
    const initial = structuredClone(parts.map(({ values }) => values));
    const isUnsaved = () =>
        !isSame(
            initial,
            parts.map(({ values }) => values),
        );
    let before = stored?.keys;
    let isSaving = false;
    /**
     * The changes of a save whose answer was lost. If they are stored, `changes` would give the webhook another name.
     *
     * @type {Change[] | null}
     */
    let unconfirmed = null;

    function rule() {
        const keys = key === 'alarms' ? withGuards(main.keys()) : main.keys();
        return { key, name: stored?.name ?? naming?.values.name.trim() ?? textAt(keys, 'topic'), keys };
    }

    /** @returns {Change[]} */
    function changes() {
        const own = { ...rule(), before };
        if (!sending?.values.format) return [own];
        const name = freeName(
            book.rules.filter((each) => each.key === 'webhooks'),
            own.name,
        );
        const all = [own, { key: 'webhooks', name, keys: { events: `${own.name}/#`, ...sending.keys() } }];
        return unconfirmed && isSame(own, unconfirmed[0]) && isSame(all[1].keys, unconfirmed[1]?.keys)
            ? unconfirmed
            : all;
    }

    function changed() {
        fill(summary, sentence(rule()));
        fill(failure);
        preview?.update();
    }

    /**
     * @param {Conflict} conflict
     * @returns {Child}
     */
    function explainConflict({ message, change }) {
        // The added webhook gets a free name at each attempt.
        if (change.key !== key) return SAVE_AGAIN;
        if (!stored) return `${message} Choose another ${naming ? 'name' : 'topic pattern'}.`;
        const theirs = findRule(book.rules, stored);
        const rival = rivalIn({ hasLostAnswer: unconfirmed != null });
        const overwrite = () => {
            before = theirs?.keys;
            save();
        };
        return [
            theirs
                ? [`${rival} has changed this rule meanwhile. It now says: `, sentence(theirs)]
                : 'Somebody has deleted this rule meanwhile.',
            ' Cancel, or ',
            button('button.link', 'save your version', overwrite),
        ];
    }

    /**
     * @param {unknown} error
     * @param {Change[]} refused
     * @returns {Child}
     */
    function explain(error, refused) {
        if (error instanceof Conflict) return explainConflict(error);
        if (statusOf(error) === 412) return SAVE_AGAIN;
        if (!(error instanceof ApiError) || !error.problems.length) return messageOf(error);
        return error.problems.map((problem) => {
            for (const [index, change] of refused.entries()) {
                const found = locate(problem, change, parts[index].fields);
                if (!found) continue;
                parts[index].blame(found.field);
                return h('p', `${found.field.label}: ${found.text}`);
            }
            return h('p', problem.reason);
        });
    }

    /**
     * Locks the fields during a save, because later input would be lost when the dialog closes.
     *
     * @param {boolean} value
     */
    function setSaving(value) {
        isSaving = value;
        dialog.setSaving(value);
        submit.textContent = value ? 'Saving…' : 'Save';
        for (const part of parts) part.element.inert = value;
    }

    async function save() {
        if (isSaving) return;
        if (stored && !isUnsaved()) return dialog.close();
        for (const part of parts) {
            const field = part.missing();
            if (!field) continue;
            part.blame(field);
            return fill(failure, `${field.label}: must not be empty`);
        }
        const all = changes();
        const control = focused();
        setSaving(true);
        fill(failure);
        try {
            await saveRules(all, `Saved ${all[0].name}${all.length > 1 ? ' and its webhook' : ''}.`);
            dialog.close();
        } catch (error) {
            if (error instanceof Unconfirmed) unconfirmed = all;
            setSaving(false);
            control.focus();
            fill(failure, explain(error, all));
        }
    }

    const kept = hiddenKeys(form.fields, keys);
    const element = h(
        'form.stack',
        summary,
        main.element,
        kept.length > 0 && h('p.hint', `The form keeps these keys, which you can edit as text: ${kept.join(', ')}.`),
        preview?.element,
        (sending || naming) && h('div.stack.divided', sending?.element, naming?.element),
        webhooks.length > 0 &&
            h('p.hint', `Its events go to the webhook ${webhooks.map((each) => each.name).join(', ')}.`),
        h(
            'div.actions',
            failure,
            submit,
            button('button', 'Cancel', () => dialog.cancel()),
        ),
    );
    element.noValidate = true;
    element.onsubmit = (event) => {
        event.preventDefault();
        save();
    };
    const dialog = sheet(title ?? (stored ? `Edit ${stored.name}` : form.title), element, isUnsaved, form.guide);
    changed();
    const first = !stored && !main.missing() && sending ? sending : main;
    // On a touch screen, no field is focused, because the keyboard would cover the form.
    if (!matchMedia('(pointer: coarse)').matches) findAll(first.element, 'input, select')[0]?.focus();
}

/**
 * Asks, and then deletes a rule together with the webhooks that send only its events.
 *
 * @param {Rule} rule
 */
export async function deleteRule(rule) {
    const users = book.rules.filter(
        ({ keys }) => rule.key === 'collections' && (keys.collection ?? keys.outside) === rule.name,
    );
    if (users.length) {
        const kinds = [...new Set(users.map(({ key }) => key))].join(' and ');
        const names = users.map(({ name }) => name).join(', ');
        throw new Error(`First change or delete the ${kinds} that use ${rule.name}: ${names}.`);
    }
    const orphans = orphansOf(book.rules, rule);
    const consequences = [
        orphans.length > 0 && `Its webhook ${orphans.map(({ name }) => name).join(', ')} is deleted too.`,
        'To undo this, restore an earlier version under "Edit as text".',
    ];
    if (!(await confirmed(`Delete ${rule.name}?`, consequences.filter(Boolean).join(' '), 'Delete'))) return;
    const changes = [rule, ...orphans].map((each) => ({ ...each, keys: null, before: each.keys }));
    await saveRules(changes, `Deleted ${rule.name}.`);
}
