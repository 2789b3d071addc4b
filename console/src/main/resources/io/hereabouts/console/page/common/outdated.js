// The warning of a part of the page that could not be loaded or updated.

import { NoAnswer, RETRY_MILLIS } from './api.js';
import { h } from './dom.js';
import { messageOf } from './values.js';

/**
 * Returns a sentence with the reason for the failure. If the console does not answer, all parts fail together, so the
 * page gives that reason only once: the style sheet shows `#no-answer` while any such sentence is in view.
 *
 * @param {string} sentence such as `This card is not up to date.`
 * @param {unknown} error
 * @param {() => unknown} [retry] for a part without a poll; is called after a pause if the console has not answered,
 *     and the sentence is still in view
 */
export function outdated(sentence, error, retry) {
    if (!(error instanceof NoAnswer)) return h('span', `${sentence} ${messageOf(error)}`);
    const element = h('span.unanswered', sentence);
    if (retry) setTimeout(() => element.isConnected && !element.closest('[hidden]') && retry(), RETRY_MILLIS);
    return element;
}
