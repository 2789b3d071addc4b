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
 *     as soon as the sentence is in view
 */
export function outdated(sentence, error, retry) {
    if (!(error instanceof NoAnswer)) return h('span', `${sentence} ${messageOf(error)}`);
    const element = h('span.unanswered', sentence);
    if (retry) retryInView(element, retry);
    return element;
}

/**
 * @param {Element} element
 * @param {() => unknown} retry
 */
function retryInView(element, retry) {
    setTimeout(() => {
        if (!element.isConnected) return;
        if (element.closest('[hidden]')) retryInView(element, retry);
        else retry();
    }, RETRY_MILLIS);
}
