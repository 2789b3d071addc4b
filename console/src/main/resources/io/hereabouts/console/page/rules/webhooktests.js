// The test events of the webhooks in the Rules view.

import { h } from '../common/dom.js';
import { messageOf } from '../common/values.js';
import { Unconfirmed, Writer } from '../common/writes.js';

/** @import { WebhookTest } from '#api' */

const SENDING = { style: 'hint', text: 'Sending a test event…' };

export class WebhookTests {
    #render;

    /**
     * The outcome of the last test event of each webhook.
     *
     * @type {Map<string, typeof SENDING>}
     */
    #outcomes = new Map();

    /** @param {() => unknown} render is called when an outcome has changed */
    constructor(render) {
        this.#render = render;
    }

    /** @param {string} name */
    async send(name) {
        if (this.#outcomes.get(name) === SENDING) return;
        this.#outcomes.set(name, SENDING);
        this.#render();
        this.#outcomes.set(name, await test(name));
        this.#render();
    }

    /** @param {string} name */
    outcome(name) {
        const outcome = this.#outcomes.get(name);
        return outcome && h(`p.${outcome.style}`, outcome.text);
    }

    clear() {
        this.#outcomes.clear();
    }
}

/** @param {string} name */
async function test(name) {
    /** @param {string} reason */
    const failure = (reason) => ({ style: 'error', text: `The test event was not delivered: ${reason}` });
    try {
        const { answer } = await new Writer().send('POST', `rules/webhooks/${encodeURIComponent(name)}/test`);
        const { delivered, detail } = /** @type {WebhookTest} */ (answer);
        return delivered ? { style: 'success', text: `The test event was delivered: ${detail}` } : failure(detail);
    } catch (error) {
        return error instanceof Unconfirmed ? { style: 'error', text: error.message } : failure(messageOf(error));
    }
}
