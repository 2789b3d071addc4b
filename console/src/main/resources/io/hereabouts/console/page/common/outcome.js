// The notice at the bottom of a view that tells the user how an action has ended.

import { closer, fill, h } from './dom.js';

const SUCCESS_MILLIS = 10_000;

export class Outcome {
    #element;
    /** @type {number | undefined} */
    #dismissal;

    /** @param {HTMLElement} element */
    constructor(element) {
        this.#element = element;
    }

    /**
     * Shows a sentence. A failure stays until the user dismisses it.
     *
     * @param {string} text
     * @param {'good' | 'bad'} tone
     */
    tell(text, tone) {
        const dismiss = () => this.dismiss();
        fill(this.#element, h(`div.card.row.${tone}`, h('span', text), closer('Dismiss', dismiss)));
        clearTimeout(this.#dismissal);
        if (tone === 'good') this.#dismissal = setTimeout(dismiss, SUCCESS_MILLIS);
    }

    dismiss() {
        fill(this.#element);
    }
}
