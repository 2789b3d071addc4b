import { document } from './window.js';
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { forgetButton } from '#page/card/forget.js';
import { standingMessages } from '#page/card/standing.js';
import { NoAnswer, session, settled } from '#page/common/api.js';
import { outdated } from '#page/common/outdated.js';
import { logIn } from '#page/login.js';
import { WebhookTests } from '#page/rules/webhooktests.js';
import { Upload } from '#page/world/upload.js';

Object.assign(session, { permissions: { administer: true } });

/**
 * Lets `fetch` answer with the Response or the JSON that `answer` returns for a text such as `GET world`, and
 * never if that is undefined. Returns a function that lets some seconds pass.
 */
function serve(test, answer) {
    test.mock.timers.enable({ apis: ['setTimeout'] });
    test.mock.method(AbortSignal, 'timeout', (millis) => {
        const controller = new AbortController();
        setTimeout(() => controller.abort(), millis);
        return controller.signal;
    });
    test.mock.method(globalThis, 'fetch', async (url, { method, signal }) => {
        const json = answer(`${method} ${url.slice('api/'.length)}`);
        if (json !== undefined) return json instanceof Response ? json : Response.json(json);
        return new Promise((_, reject) => signal?.addEventListener('abort', reject));
    });
    return async (seconds) => {
        for (let second = 0; second < seconds; second++) {
            await setImmediate();
            test.mock.timers.tick(1000);
        }
    };
}

const press = (within, label) =>
    [...within.querySelectorAll('button')].find((each) => each.textContent === label).click();

/** Returns an object that gets the promise's `value` or `error`. */
function observe(promise) {
    const outcome = {};
    settled(promise).then((result) => Object.assign(outcome, result));
    return outcome;
}

describe('a request that hangs', () => {
    it('should end Forget with a message', async (test) => {
        const pass = serve(test, () => undefined);
        forgetButton('van/1', assert.fail).click();
        const question = document.querySelector('dialog');
        question.returnValue = 'Forget';
        question.close();
        await pass(70);
        assert.match(document.body.textContent, /may have succeeded/);
    });

    it('should end Clear with a message, and leave its button for another try', async (test) => {
        const answers = { GET: { messages: [{ topic: 'warnings', preview: 'black ice' }] } };
        const pass = serve(test, (request) => answers[request.split(' ')[0]]);
        const { element } = standingMessages('zone/1');
        await pass(5);
        press(element, 'Clear');
        await pass(70);
        assert.match(element.textContent, /black ice.*may have succeeded/);

        answers.DELETE = { cleared: 1 };
        press(element, 'Clear');
        await pass(5);
        assert.equal(element.textContent, '');
    });

    it('should end the test of a webhook without calling the event undelivered', async (test) => {
        const pass = serve(test, () => undefined);
        const tests = new WebhookTests(() => {});
        tests.send('dispatch');
        await pass(70);
        assert.match(tests.outcome('dispatch').textContent, /^The console has not answered/);
    });

    it('should end an upload, which goes on after the last part that has arrived', async (test) => {
        const answers = { 'POST uploads': { id: 'u' }, 'GET uploads/u': { step: 'receiving', done: 1 / 1.5 } };
        const pass = serve(test, (request) => answers[request]);
        const upload = new Upload(new File([new Uint8Array(1_500_000)], 'shops.csv'), () => {});
        const first = observe(upload.send(test.signal));
        await pass(200);
        assert.match(`${first.error}`, /does not answer/);

        answers['PATCH uploads/u?offset=1000000'] = null;
        await upload.send(test.signal);
    });

    it('should go on if a part that had timed out arrives before its repetition', async (test) => {
        const requests = [];
        test.mock.method(globalThis, 'fetch', async (url, { method }) => {
            requests.push(`${method} ${url}`);
            if (url.endsWith('offset=0')) return Response.json({ error: 'expected 1000000' }, { status: 409 });
            return Response.json({ step: 'receiving', done: requests.length === 1 ? 0 : 1 / 1.5 });
        });
        const file = new File([new Uint8Array(1_500_000)], 'shops.csv');

        await Object.assign(new Upload(file, () => {}), { path: 'uploads/u' }).send(test.signal);

        assert.equal(requests.at(-1), 'PATCH api/uploads/u?offset=1000000');
    });

    it('should end a preview, but not while the console works on it', async (test) => {
        const progress = { step: 'reading', done: 0, busy: true };
        const pass = serve(test, (request) => (request.startsWith('GET') ? progress : undefined));
        const upload = Object.assign(new Upload(new File(['x'], 'roads.gpkg'), () => {}), { path: 'uploads/u' });
        const preview = observe(upload.preview({}, test.signal));
        await pass(600);
        assert.deepEqual(preview, {});

        progress.busy = false;
        await pass(70);
        assert.match(`${preview.error}`, /does not answer/);
    });
});

describe('a part that could not be loaded', () => {
    it('should try again when its view is shown again', async (test) => {
        const pass = serve(test, () => undefined);
        const retry = test.mock.fn();
        document.body.innerHTML = '<section hidden></section>';
        const view = document.querySelector('section');
        view.append(outdated('Cannot search.', new NoAnswer(), retry));

        await pass(10);
        assert.equal(retry.mock.callCount(), 0);
        view.hidden = false;
        await pass(10);
        assert.equal(retry.mock.callCount(), 1);
    });
});

describe('the login form', () => {
    /** Submits the form to a console that answers with these statuses, and returns those that it has not used. */
    async function submit(test, statuses) {
        Object.assign(globalThis, { window: {}, top: null, FormData: document.defaultView.FormData });
        document.body.innerHTML = '<form id="login"><input name="user"><p id="login-error"></p></form>';
        const pass = serve(test, (request) => {
            const status = request === 'POST session' ? statuses.shift() : 200;
            return Response.json({ error: `status ${status}` }, { status });
        });
        logIn();
        document.querySelector('form').requestSubmit();
        await pass(100);
        return statuses;
    }

    it('should try again while the console has too many logins at once', async (test) => {
        assert.deepEqual(await submit(test, [503, 503, 200, 200]), [200]);
        assert.match(document.body.textContent, /^Your password is right/);
    });

    it('should give up if the console stays busy', async (test) => {
        assert.deepEqual(await submit(test, Array(11).fill(503)), [503]);
        assert.equal(document.body.textContent, 'status 503');
    });

    it('should not try again after too many wrong passwords', async (test) => {
        assert.deepEqual(await submit(test, [429, 200]), [200]);
        assert.equal(document.body.textContent, 'status 429');
    });
});
