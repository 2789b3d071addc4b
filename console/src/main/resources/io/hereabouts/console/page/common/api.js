// The client for the console's HTTP API; see api/openapi.json.

import { loginEnded, timeShown } from './signals.js';
import { shownTime, synchronize } from './time.js';
import { parseForeign, required } from './values.js';

/** @import { Answer, Entity, LiveLine, Path, Problem, Query, RequestBody, Session } from '#api' */

/**
 * The response of `api/session`: the user, the permissions and the edge's address. main.js fills it before the views
 * start.
 */
export const session = /** @type {Session} */ ({});

/** From the end of a login until the user has logged in again, the page sends only the requests for the session. */
export const login = { hasEnded: false };

/** An error response of the API. */
export class ApiError extends Error {
    /**
     * @param {number} status the HTTP status
     * @param {Problem} problem
     */
    constructor(status, { error, code, path, field, position, problems = [] }) {
        super(error);
        this.status = status;
        this.code = code;
        /** For an invalid descriptor, the JSON path of the invalid value. */
        this.path = path;
        /** The parameter or field whose value is invalid. */
        this.field = field;
        /** For an invalid geometry, the `[lon, lat]` at which it is invalid. */
        this.position = position;
        /** For invalid rules, the reasons with their lines. */
        this.problems = problems;
    }
}

/** Thrown if a response is missing, late or cut off. */
export class NoAnswer extends Error {
    constructor() {
        super('The console does not answer. Check your network, and that it is running.');
    }
}

/**
 * Returns the HTTP status of an error response, or undefined for any other failure.
 *
 * @param {unknown} error
 */
export const statusOf = (error) => (error instanceof ApiError ? error.status : undefined);

/**
 * Finds out whether the login has ended, or the console was restarted with a security file. The status 401
 * does not prove that, because the console also passes on the refusals of the edges.
 */
async function checkLogin() {
    if (session.secured && !session.authenticated) return;
    const { secured, authenticated } = await get('session');
    login.hasEnded = secured && !authenticated;
    requireLogin();
}

function requireLogin() {
    if (!login.hasEnded) return;
    loginEnded.emit();
    throw new ApiError(401, { error: 'Your login had ended. Try again.', code: 'unauthenticated' });
}

/**
 * Sends a request to the API, and returns the response. It throws an ApiError for an error response, and a
 * NoAnswer if there is no response.
 *
 * @param {'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'} method
 * @param {string} path
 * @param {unknown} [body]
 * @param {AbortSignal | null} [signal]
 * @param {Record<string, string>} [headers]
 */
export async function request(method, path, body, signal, headers) {
    if (path !== 'session') requireLogin();
    const json =
        body === undefined || body instanceof Blob
            ? { body, headers }
            : { body: JSON.stringify(body), headers: { ...headers, 'Content-Type': 'application/json' } };
    const response = await fetch(`api/${path}`, { method, signal, ...json }).catch(() => {
        throw new NoAnswer();
    });
    if (path === 'session') synchronize(response.headers.get('Date'));
    if (response.ok) return response;
    if (response.status === 401 && path !== 'session') await checkLogin();
    const problem = await response.json().catch(() => ({ error: `${response.status} ${response.statusText}` }));
    throw new ApiError(response.status, problem);
}

/** Without a timeout, a request could hang forever, for example when a phone changes networks. */
const TIMEOUT_MILLIS = 20_000;

/** A query of the history can wait for others, and then has a timeout of its own, whose error gives better advice. */
const HISTORY_TIMEOUT_MILLIS = 60_000;

/**
 * Sends a request that is harmless to repeat, and returns the response when its whole body has arrived. It fails as
 * `request` does, and also if the body is cut off or takes too long.
 *
 * @param {'GET' | 'POST'} method
 * @param {string} path
 * @param {unknown} [body]
 * @param {AbortSignal | null} [signal]
 * @param {Record<string, string>} [headers]
 */
export async function read(method, path, body, signal, headers) {
    const timeout = AbortSignal.timeout(path.startsWith('history/') ? HISTORY_TIMEOUT_MILLIS : TIMEOUT_MILLIS);
    return whole(await request(method, path, body, signal ? AbortSignal.any([signal, timeout]) : timeout, headers));
}

/**
 * Waits for the whole body of a response, and throws a NoAnswer if it is cut off.
 *
 * @param {Response} response
 */
export async function whole(response) {
    const bytes = await response.arrayBuffer().catch(() => Promise.reject(new NoAnswer()));
    return new Response(bytes.byteLength ? bytes : null, response);
}

/** @param {Response} response */
export const documentOf = async (response) => (response.status === 204 ? null : parseForeign(await response.text()));

/**
 * Encodes query parameters. An array repeats its parameter.
 *
 * @param {object} query
 */
export function queryString(query) {
    const pairs = Object.entries(query).flatMap(([name, value]) => [value].flat().map((each) => [name, `${each}`]));
    return String(new URLSearchParams(pairs));
}

/**
 * @template {Path<'get'>} P
 * @param {P} path
 * @param {Query<P> | null} [query]
 * @param {AbortSignal} [signal]
 */
export async function get(path, query, signal) {
    const response = await read('GET', query ? `${path}?${queryString(query)}` : path, undefined, signal);
    return /** @type {Answer<'get', P>} */ (await documentOf(response));
}

/**
 * @template {Path<'post'>} P
 * @param {P} path
 * @param {RequestBody<P>} body
 * @param {AbortSignal} [signal]
 */
export async function post(path, body, signal) {
    const response = await read('POST', path, body, signal);
    return /** @type {Answer<'post', P>} */ (await documentOf(response));
}

/**
 * @param {string} id
 * @returns {`entities/${string}`}
 */
export const entityPath = (id) => `entities/${encodeURIComponent(id)}`;

/**
 * Fetches an entity of the world model.
 *
 * @param {string} id
 * @param {AbortSignal} [signal]
 */
export const getEntity = async (id, signal) => /** @type {Entity} */ (await get(entityPath(id), null, signal));

/**
 * Starts a subscription, and yields each line of the newline-delimited JSON response as a parsed object. The
 * console sends a line every second, so a stream that stays silent counts as broken.
 *
 * @param {RequestBody<'live'>} subscription
 * @param {AbortSignal} signal
 */
export async function* liveLines(subscription, signal) {
    const silence = new AbortController();
    /** @type {<T>(step: Promise<T>) => Promise<T>} */
    const inTime = (step) => {
        const timer = setTimeout(() => silence.abort(), TIMEOUT_MILLIS);
        return step.finally(() => clearTimeout(timer));
    };
    const { body } = await inTime(request('POST', 'live', subscription, AbortSignal.any([signal, silence.signal])));
    const reader = required(body).pipeThrough(new TextDecoderStream()).getReader();
    const next = () => inTime(reader.read()).catch(() => Promise.reject(new NoAnswer()));
    let rest = '';
    for (let chunk = await next(); !chunk.done; chunk = await next()) {
        const lines = (rest + chunk.value).split('\n');
        rest = lines.pop() ?? '';
        for (const line of lines) yield /** @type {LiveLine} */ (parseForeign(line));
    }
}

/**
 * Waits for a request, and returns its result or its error, so that one failure does not hide the other results.
 *
 * @template T
 * @param {Promise<T> | undefined} answer
 * @returns {Promise<{value?: T, error?: Error}>}
 */
export const settled = (answer) =>
    Promise.resolve(answer).then(
        (value) => ({ value }),
        (error) => ({ error }),
    );

/**
 * Returns a debounced function that runs `task(signal, ...values)` after `millis`. Each call aborts the signal of the
 * previous call. `failed` is called with the error of a task that was not aborted.
 *
 * @template {unknown[]} Values
 * @param {number} millis
 * @param {(signal: AbortSignal, ...values: Values) => Promise<unknown>} task
 * @param {(error: Error) => unknown} failed
 * @returns {(...values: Values) => void}
 */
export function latest(millis, task, failed) {
    /** @type {AbortController | undefined} */
    let controller;
    return (...values) => {
        controller?.abort();
        const { signal } = (controller = new AbortController());
        setTimeout(
            () => signal.aborted || task(signal, ...values).catch((error) => signal.aborted || failed(error)),
            millis,
        );
    };
}

/** The pause before a request that got no answer is sent again. */
export const RETRY_MILLIS = 3000;

/**
 * Runs the task now, and then every `millis` while the page is visible. After a slow run, the pause is twice as long as
 * that run, so that the page cannot keep the server busy. A run that has timed out says nothing about the server's
 * load. Returns a function that runs the task as soon as possible.
 *
 * @param {number | (() => number)} millis
 * @param {() => unknown} task
 * @param {{whileHidden?: boolean}} [options] whether the task also runs while the page is in a background tab
 */
export function poll(millis, task, { whileHidden = false } = {}) {
    /** @type {number | undefined} */
    let timer;
    let isRunning = false;
    let isWanted = false;
    async function run() {
        isWanted = isRunning;
        if (isRunning) return;
        clearTimeout(timer);
        isRunning = true;
        const begin = performance.now();
        try {
            if (whileHidden || !document.hidden) await task();
        } finally {
            const took = performance.now() - begin;
            isRunning = false;
            const interval = typeof millis === 'number' ? millis : millis();
            const pause = took >= TIMEOUT_MILLIS ? RETRY_MILLIS : Math.max(interval - took, 2 * took);
            timer = setTimeout(run, isWanted ? 0 : pause);
        }
    }
    document.addEventListener('visibilitychange', run);
    timer = setTimeout(run);
    return () => void run();
}

/** A past time changes only if messages arrive late, or if the recorder is catching up. */
export const PAST_MILLIS = 10_000;

/**
 * Polls what depends on the shown time: every `millis` in the present, seldom in the past, and whenever that time
 * changes.
 *
 * @param {number} millis
 * @param {() => unknown} task
 */
export function pollShown(millis, task) {
    const run = poll(() => (shownTime == null ? millis : PAST_MILLIS), task);
    timeShown.listen(run);
    return run;
}
