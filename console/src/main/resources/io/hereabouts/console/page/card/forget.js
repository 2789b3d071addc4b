// The button on a card that deletes the latest state of an entity and, if the user wants, its history.

import { session } from '../common/api.js';
import { confirmed, sheet } from '../common/dialogs.js';
import { button, h } from '../common/dom.js';
import { Unconfirmed, Writer } from '../common/writes.js';

/**
 * Returns the button, or false if the user may not forget entities.
 *
 * @param {string} id
 * @param {() => unknown} done
 */
export function forgetButton(id, done) {
    async function forget() {
        const erase = h('input', { type: 'checkbox' });
        const consequence = 'Its last position and values are deleted. It appears again with its next message.';
        const option = h(
            'label.check',
            erase,
            'Also erase its recorded messages, visits and events. This cannot be undone.',
        );
        if (!(await confirmed(`Forget ${id}?`, consequence, 'Forget', option))) return;
        await new Writer()
            .send('POST', 'state/forget', { entities: [id], history: erase.checked })
            .then(done, (error) =>
                sheet(
                    `${error instanceof Unconfirmed ? 'Forgetting' : 'Cannot forget'} ${id}`,
                    h('p.error', error.message),
                ),
            );
    }
    return session.permissions.administer && button('button.link.danger', 'Forget this entity…', forget);
}
