// The JSON editor next to the Subscribe view's form, with syntax highlighting and a mark at the position of an error.

import { $, fill, h } from '../common/dom.js';
import { formatJson, nearest, parseSubscription, tokensOf } from './jsontext.js';
import { state, subscription, update, watch } from '../common/state.js';
import { messageOf, required } from '../common/values.js';

/** @import { Token } from './jsontext.js' */

/** @type {string | null} */
let typed = null;

/**
 * Redraws the highlighting, and marks the error, if there is one. A syntax error in the text takes
 * precedence.
 *
 * @param {{message: string, path: string} | null} error
 */
export function mark(error) {
    const all = tokensOf($('json').value);
    const place =
        error?.path &&
        nearest(
            error.path,
            all.map(({ path }) => path),
        );
    /** @param {Token} token */
    let isWrong = ({ path }) => path === place;
    let message = error?.message;
    try {
        parseSubscription($('json').value);
    } catch (syntax) {
        message = messageOf(syntax);
        const position = Number(/position (\d+)/.exec(message)?.[1]);
        isWrong = ({ index, text }) => index <= position && position < index + text.length;
    }
    fill(
        required($('editor').querySelector('pre')),
        all.map((token) =>
            h('span', { className: token.text.trim() && isWrong(token) ? 'wrong' : token.className }, token.text),
        ),
        '\n',
    );
    fill($('json-error'), message);
    $('json').ariaInvalid = String(Boolean(message));
}

$('json').oninput = () => {
    mark(null);
    if ($('json').ariaInvalid === 'false')
        update({ json: (typed = JSON.stringify(parseSubscription($('json').value))) });
};

watch(['json'], () => {
    if (state.json !== typed) $('json').value = formatJson(subscription());
    typed = null;
    mark(null);
});
