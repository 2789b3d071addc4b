import { document } from './window.js';
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';

const { download } = await import('#page/history/download.js');

const busy = () => Response.json({ error: 'too many downloads at once' }, { status: 429 });

describe('download.js', () => {
    /** Downloads a file from a console whose answers are scripted, without any pause. */
    function downloadFrom(test, answer) {
        test.mock.method(globalThis, 'setTimeout', (task) => queueMicrotask(task));
        test.mock.method(URL, 'createObjectURL', () => '#file');
        const fetch = test.mock.method(globalThis, 'fetch', async (_, { signal }) => {
            signal.throwIfAborted();
            return answer();
        });
        const saved = download('table', 0, () => ({ path: 'history/days', query: {} }));
        return saved.then((isSaved) => ({ isSaved, requests: fetch.mock.callCount() }));
    }

    it('should ask again while the console is busy', async (test) => {
        const answers = [busy(), busy(), new Response('entity\r\nvan/1\r\n\u0004')];
        assert.deepEqual(await downloadFrom(test, () => answers.shift()), { isSaved: true, requests: 3 });
    });

    it('should stop asking when the user cancels', async (test) => {
        const cancel = () => {
            document.querySelectorAll('dialog').forEach((dialog) => dialog.close());
            return busy();
        };
        assert.deepEqual(await downloadFrom(test, cancel), { isSaved: false, requests: 2 });
    });

    it('should not ask again after another error', async (test) => {
        const broken = () => Response.json({ error: 'the database is down' }, { status: 503 });
        assert.deepEqual(await downloadFrom(test, broken), { isSaved: false, requests: 1 });
    });
});
