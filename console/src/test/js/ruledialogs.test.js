import { document } from './window.js';
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { editRule } from '#page/rules/ruledialog.js';
import { FORMS } from '#page/rules/ruleforms.js';
import { editText } from '#page/rules/ruletext.js';

/** Lets `fetch` act as a console with one rule. Its answers to changes wait for `delay`. */
function serve(test) {
    const server = { version: 1, after: 60, stored: [], delay: null, loss: null };
    test.mock.method(globalThis, 'fetch', async (url, { method, headers, body }) => {
        if (method !== 'GET') {
            if (headers['If-Match'] !== `"${server.version}"`) return Response.json({ error: '' }, { status: 412 });
            if (server.loss && !url.endsWith('?discard=true'))
                return Response.json({ code: 'discards-data', problems: [{ reason: server.loss }] }, { status: 409 });
            server.stored.push(await new Response(body).text());
            await server.delay;
        }
        const answer = url === 'api/rules' ? { silence: { meters: { after: server.after } } } : { versions: [] };
        return Response.json(answer, { headers: { ETag: `"${server.version}"` } });
    });
    return server;
}

const dialogs = () => [...document.querySelectorAll('dialog')];
const buttonOf = (label) => [...document.querySelectorAll('button')].find((each) => each.textContent === label);

async function until(condition) {
    for (let turn = 0; !condition(); turn++) {
        assert.ok(turn < 10_000, `Never true: ${condition}`);
        await setImmediate();
    }
}

/** Each function opens an editor, and changes the rule to 120 s. */
const EDITORS = {
    async 'the form'() {
        editRule(FORMS.silence, { stored: { key: 'silence', name: 'meters', keys: { after: 60 } } });
        const input = document.querySelector('[name=after]');
        input.value = '120';
        input.oninput({ currentTarget: input });
    },
    async 'the text editor'() {
        await editText();
        document.querySelector('textarea').value = 'silence: {meters: {after: 120}}';
    },
};

for (const [editor, edit] of Object.entries(EDITORS))
    describe(editor, () => {
        it("should overwrite somebody else's change only after asking", async (test) => {
            const server = serve(test);
            await edit();
            Object.assign(server, { version: 2, after: 180 });

            buttonOf('Save').click();
            await until(() => server.stored.length || dialogs()[0].textContent.includes('Somebody has'));
            assert.deepEqual(server.stored, []);

            (buttonOf('save your version') ?? buttonOf('replace it by your text')).click();
            await until(() => !dialogs().length);
            assert.match(server.stored.join(), /120/);
        });

        it('should discard data only after asking', async (test) => {
            const server = serve(test);
            server.loss = 'webhooks.chat discards its 5 unsent events';
            await edit();
            async function answer(returnValue) {
                buttonOf('Save').click();
                await until(() => dialogs().length === 2);
                assert.match(dialogs()[1].textContent, /5 unsent events/);
                Object.assign(dialogs()[1], { returnValue }).close();
            }

            await answer('');
            await until(() => dialogs()[0].textContent.includes('were not changed'));
            assert.deepEqual(server.stored, []);

            await answer('Discard');
            await until(() => !dialogs().length);
            assert.match(server.stored.join(), /120/);
        });

        it('should not offer to discard what is being saved', async (test) => {
            const server = serve(test);
            const { promise, resolve: answer } = Promise.withResolvers();
            server.delay = promise;
            await edit();

            buttonOf('Save').click();
            await until(() => server.stored.length);
            dialogs()[0].onkeydown({ key: 'Escape', preventDefault() {} });

            assert.ok(buttonOf('Cancel').disabled);
            assert.equal(dialogs().length, 1);
            answer();
            await until(() => !dialogs().length);
        });
    });
