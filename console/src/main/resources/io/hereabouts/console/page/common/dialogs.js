// Modal dialogs: questions, and forms that ask before they discard the user's input.

import { button, closer, findAll, h, help } from './dom.js';
import { guardUnsaved } from './unsaved.js';

/** @import { Child } from '#elements' */

/**
 * Shows a dialog, and removes it when it has closed. The promise resolves to the dialog's return value.
 *
 * @param {HTMLDialogElement} dialog
 * @returns {Promise<string>}
 */
function show(dialog) {
    // Otherwise Escape would also close the card or end the tool behind the dialog.
    dialog.addEventListener('keydown', (event) => event.stopPropagation());
    document.body.append(dialog);
    dialog.showModal();
    return new Promise((resolve) => {
        dialog.onclose = () => {
            dialog.remove();
            resolve(dialog.returnValue);
        };
    });
}

/**
 * Asks a question. The promise resolves to true if the user presses the button labeled `action`.
 *
 * @param {string} question
 * @param {string} consequence
 * @param {string} action
 * @param {Child} [option] a control below the consequence
 */
export async function confirmed(question, consequence, action, option) {
    /**
     * @param {'button' | 'button.danger'} selector
     * @param {string} label
     * @param {string} value
     * @returns {HTMLButtonElement}
     */
    const choice = (selector, label, value) => button(selector, label, () => dialog.close(value));
    const dialog = h(
        'dialog.card.question',
        { ariaLabel: question },
        h(
            'div.stack',
            h('h2', question),
            h('p', consequence),
            option,
            h('div.chips', choice('button', 'Keep', ''), choice('button.danger', action, action)),
        ),
    );
    return (await show(dialog)) === action;
}

export const mayDiscard = () => confirmed('Discard your changes?', 'They are not saved.', 'Discard');

/**
 * Opens a dialog with a title. Returns the functions `close`, and `cancel`, which first asks if there is unsaved input.
 * Call `setSaving` before and after a save. A request cannot be taken back, so the dialog cannot be canceled meanwhile.
 *
 * @param {string} title
 * @param {Child} content
 * @param {() => boolean} [isUnsaved]
 * @param {string} [guide] the page of the documentation that explains the dialog
 */
export function sheet(title, content, isUnsaved = () => false, guide) {
    const close = () => dialog.close();
    let isSaving = false;
    const cancel = async () => !isSaving && (!isUnsaved() || (await mayDiscard())) && close();
    /** @param {boolean} value */
    const setSaving = (value) => {
        isSaving = value;
        for (const each of findAll(dialog, 'button:not(.primary)')) each.toggleAttribute('disabled', value);
    };
    /** @param {Event} event */
    const intercept = (event) => {
        event.preventDefault();
        cancel();
    };
    /** @type {HTMLDialogElement} */
    const dialog = h(
        'dialog.card.sheet',
        // A browser lets a page refuse the cancel event only once in a row, so Escape is handled as a key.
        { ariaLabel: title, onkeydown: (event) => (event.key === 'Escape' ? intercept(event) : undefined) },
        h('div.row', h('h2', title, guide && help(guide)), closer('Close', cancel)),
        content,
    );
    dialog.oncancel = intercept;
    show(dialog).then(guardUnsaved(isUnsaved));
    return { close, cancel, setSaving };
}
