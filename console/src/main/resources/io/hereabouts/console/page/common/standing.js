// The texts that describe a standing message.

import { clock } from './time.js';

/** @import { RetainedMessage } from '#api' */

const MAX_CHARACTERS = 40;

/** The fields of a JSON payload that are meant for people, the best first. */
const TEXT_FIELDS = ['headline', 'title', 'text', 'message', 'name', 'description'];

/**
 * Returns the string in a field of a JSON text, or undefined. It uses no parser, because a preview can end anywhere.
 *
 * @param {string} json
 * @param {string} field
 */
function stringIn(json, field) {
    const character = String.raw`[^"\\\0-\x1f]|\\["\\/bfnrt]|\\u[\da-fA-F]{4}`;
    const found = new RegExp(String.raw`"${field}"\s*:\s*"((?:${character})+)`).exec(json);
    return found ? String(JSON.parse(`"${found[1]}"`)) : undefined;
}

/**
 * Returns one short line for a payload: the title or the like of a JSON object, or else the payload's beginning.
 *
 * @param {string} preview
 */
export function headline(preview) {
    const text = TEXT_FIELDS.map((field) => stringIn(preview, field)).find(Boolean) ?? preview;
    const characters = [...text.replace(/\s+/g, ' ').trim()];
    return characters.slice(0, MAX_CHARACTERS).join('') + (characters.length > MAX_CHARACTERS ? '…' : '');
}

/**
 * Returns when a message ends, or null if it stands until it is cleared.
 *
 * @param {Pick<RetainedMessage, 'expires'>} message
 */
export const until = ({ expires }) => expires && `until ${clock(expires)}`;
