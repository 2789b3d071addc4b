// Requests that change something, and that the user can send again if their answer is lost.

import { ApiError, documentOf, request } from './api.js';

const TIMEOUT_MILLIS = 60_000;

/** Thrown if the answer to a write is missing, so that nobody knows whether the console has carried it out. */
export class Unconfirmed extends Error {
    /** @param {boolean} isTimeout */
    constructor(isTimeout) {
        super('The console has not answered, but the request may have succeeded. It is safe to send it again.');
        this.isTimeout = isTimeout;
    }
}

/** `crypto.randomUUID` exists only with HTTPS or on localhost. */
const newKey = () => crypto.getRandomValues(new Uint32Array(4)).join('-');

/**
 * Sends the writes of one form. Until a write has succeeded, an equal one gets the same `Idempotency-Key`, so that the
 * console carries it out only once.
 */
export class Writer {
    /** @type {{signature: string, key: string} | null} */
    #pending = null;
    hasLostAnswer = false;

    /**
     * Returns the response and its parsed body. Throws an ApiError if the console has answered with an error, and else
     * an Unconfirmed.
     *
     * @param {'POST' | 'PUT' | 'PATCH' | 'DELETE'} method
     * @param {string} path
     * @param {unknown} [body]
     * @param {Record<string, string>} [headers]
     */
    async send(method, path, body, headers) {
        const signature = JSON.stringify([method, path, headers, body instanceof Blob ? await body.text() : body]);
        if (this.#pending?.signature !== signature) this.#pending = { signature, key: newKey() };
        const keyed = { ...headers, 'Idempotency-Key': this.#pending.key };
        const timeout = AbortSignal.timeout(TIMEOUT_MILLIS);
        try {
            const response = await request(method, path, body, timeout, keyed);
            const answer = await documentOf(response);
            this.#pending = null;
            return { response, answer };
        } catch (error) {
            // An error without a code is from a proxy, which may have passed the request on.
            if (error instanceof ApiError && (error.code || error.status < 500)) throw error;
            this.hasLostAnswer = true;
            throw new Unconfirmed(timeout.aborted || (error instanceof ApiError && error.status === 504));
        }
    }
}

/**
 * Returns the subject of a sentence about a conflict. After a lost answer, the user's own write may be its cause.
 *
 * @param {{hasLostAnswer: boolean}} writer
 */
export const rivalIn = ({ hasLostAnswer }) => (hasLostAnswer ? 'Your earlier attempt or somebody else' : 'Somebody');
