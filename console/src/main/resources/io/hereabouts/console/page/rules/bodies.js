// The body templates with which a webhook posts a message to a chat service. Each shows the message as plain text, so
// that a device cannot add a link or a mention, and ends with a link to the entity's card.

import { isSame, valueAt } from './ruleset.js';

export const DEFAULT_MESSAGE = '{{sentence}}';

const OPEN = 'Open in Hereabouts';
const LINK_LINE = '\n{{link}}';

/**
 * @typedef {object} Preset
 * @property {string} title
 * @property {(text: string) => unknown} body returns the template for a message
 * @property {string} [path] where a webhook has the message, if the template is JSON
 */

/** @type {Record<string, Preset>} */
export const PRESETS = {
    slack: {
        title: 'Slack',
        body: (text) => ({
            // Slack shows this text in notifications, and interprets markup in it, so it has no raw value of a device.
            text: '{{sentence}}',
            blocks: [
                { type: 'section', text: { type: 'plain_text', text } },
                { type: 'context', elements: [{ type: 'mrkdwn', text: `<{{link}}|${OPEN}>` }] },
            ],
        }),
        path: 'body.blocks.0.text.text',
    },
    teams: {
        title: 'Microsoft Teams',
        body: (text) => ({
            type: 'message',
            attachments: [
                {
                    contentType: 'application/vnd.microsoft.card.adaptive',
                    content: {
                        type: 'AdaptiveCard',
                        version: '1.4',
                        body: [{ type: 'RichTextBlock', inlines: [{ type: 'TextRun', text }] }],
                        actions: [{ type: 'Action.OpenUrl', title: OPEN, url: '{{link}}' }],
                    },
                },
            ],
        }),
        path: 'body.attachments.0.content.body.0.inlines.0.text',
    },
    ntfy: { title: 'ntfy, as plain text', body: (text) => text + LINK_LINE },
};

/**
 * Returns the preset and the message of a webhook. The format is `json` for a webhook that posts the event as it is.
 * The result is null for a template that no preset can write.
 *
 * @param {import('./ruleset.js').Keys} webhook
 */
export function bodyOf(webhook) {
    if (webhook.body == null) return { format: 'json', message: DEFAULT_MESSAGE };
    if (typeof webhook.body === 'string') {
        const { body } = webhook;
        return { format: 'ntfy', message: body.endsWith(LINK_LINE) ? body.slice(0, -LINK_LINE.length) : body };
    }
    for (const [format, { body, path }] of Object.entries(PRESETS)) {
        const message = path && valueAt(webhook, path);
        if (typeof message === 'string' && isSame(body(message), webhook.body)) return { format, message };
    }
    return null;
}
