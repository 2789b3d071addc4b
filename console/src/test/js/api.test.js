import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ApiError, get, getEntity, latest, liveLines, post, settled } from '#page/common/api.js';

/** Lets `fetch` give this response, and returns the list of the URLs that it is asked for. */
function answer(test, body, options) {
    const urls = [];
    test.mock.method(globalThis, 'fetch', async (url) => urls.push(url) && new Response(body, options));
    return urls;
}

describe('api.js', () => {
    it('should encode query parameters, and repeat those that are lists', async (test) => {
        const urls = answer(test, '{}');
        await get('world/at', { lon: 1.5, hide: ['a&b', 'c/d'] });
        await getEntity('zone/1?');
        assert.deepEqual(urls, ['api/world/at?lon=1.5&hide=a%26b&hide=c%2Fd', 'api/entities/zone%2F1%3F']);
    });

    it("should throw the server's message with the status and the JSON path", async (test) => {
        answer(test, '{"error": "unknown entity", "path": "$.stages[0]"}', { status: 422 });
        const { error } = await settled(post('resolve', {}));
        assert.ok(error instanceof ApiError);
        assert.deepEqual([error.message, error.status, error.path], ['unknown entity', 422, '$.stages[0]']);
    });

    it("should throw the status line of a proxy's error page", async (test) => {
        answer(test, '<html>', { status: 502, statusText: 'Bad Gateway' });
        await assert.rejects(get('world'), { message: '502 Bad Gateway' });
    });

    it('should say so if the console does not answer', async (test) => {
        test.mock.method(globalThis, 'fetch', () => Promise.reject(new TypeError('Failed to fetch')));
        await assert.rejects(get('world'), /The console does not answer/);
    });

    it('should give up on a query that hangs, also if it is a POST', async (test) => {
        test.mock.method(AbortSignal, 'timeout', () => AbortSignal.abort());
        test.mock.method(globalThis, 'fetch', async (_, { signal }) => signal?.throwIfAborted() ?? new Response('{}'));
        await assert.rejects(get('world'), /The console does not answer/);
        await assert.rejects(post('resolve', {}), /The console does not answer/);
    });

    it('should read the lines of a live stream wherever its chunks end', async (test) => {
        const bytes = new TextEncoder().encode('{"reason": "grün"}\n{"reason": "two"}\n{"reason": "cut');
        const start = (controller) => {
            bytes.forEach((byte) => controller.enqueue(Uint8Array.of(byte)));
            controller.close();
        };
        answer(test, new ReadableStream({ start }));
        const reasons = [];
        for await (const { reason } of liveLines({ topicFilter: '#' }, test.signal)) reasons.push(reason);
        assert.deepEqual(reasons, ['grün', 'two']);
    });

    it('should run only the latest task, and report only its failure', async () => {
        const started = [];
        const error = await new Promise((failed) => {
            const task = async (signal, name) => {
                started.push(name);
                if (name === 'aborted') run('last');
                throw new Error(name);
            };
            const run = latest(0, task, failed);
            run('skipped');
            run('aborted');
        });
        assert.deepEqual([started, error.message], [['aborted', 'last'], 'last']);
    });
});
