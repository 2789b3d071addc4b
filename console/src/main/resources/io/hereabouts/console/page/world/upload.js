// The requests that upload a file, preview it and import it.

import { documentOf, get, NoAnswer, post, request, settled, statusOf, whole } from '../common/api.js';
import { required } from '../common/values.js';
import { Unconfirmed, Writer } from '../common/writes.js';

/** @import { ImportOptions, ImportOutcome, ImportPreview, UploadProgress } from '#api' */

/** @typedef {{step: UploadProgress['step'], done?: number}} Progress */

/** The size of each part of an upload. Reverse proxies commonly reject requests of more than 1 MB. */
const PART_BYTES = 1_000_000;

/** The timeout of a part, which is enough for 70 kbit/s. */
const PART_MILLIS = 120_000;

/** The timeout of a preview. It begins anew whenever the console reports that it is still working on the file. */
const IDLE_MILLIS = 60_000;

const PROGRESS_MILLIS = 500;

/**
 * Reads one part of the file into memory. If `fetch` read the file itself, it would report an unreadable file as a
 * network failure.
 *
 * @param {File} file
 * @param {number} offset
 */
async function partOf(file, offset) {
    try {
        return new Blob([await file.slice(offset, offset + PART_BYTES).arrayBuffer()]);
    } catch {
        throw new Error(`The browser cannot read ${file.name}. It may be a directory, or have been changed or moved.`);
    }
}

export class Upload {
    /**
     * The API path of the upload, as long as the console has it.
     *
     * @type {`uploads/${string}` | null}
     */
    path = null;

    #report;
    #writer = new Writer();

    /**
     * @param {File} file
     * @param {(progress: Progress | NoAnswer) => unknown} report
     */
    constructor(file, report) {
        this.file = file;
        this.#report = report;
    }

    /**
     * Sends the parts of the file that the console lacks.
     *
     * @param {AbortSignal} signal
     */
    async send(signal) {
        const { name, size } = this.file;
        this.#report({ step: 'receiving' });
        let offset = this.path ? await this.#received(signal) : 0;
        this.path ??= `uploads/${(await post('uploads', { name, size }, signal)).id}`;
        for (; offset < size; offset += PART_BYTES) {
            this.#report({ step: 'receiving', done: offset / size });
            const part = await partOf(this.file, offset);
            const inTime = AbortSignal.any([signal, AbortSignal.timeout(PART_MILLIS)]);
            try {
                await request('PATCH', `${this.path}?offset=${offset}`, part, inTime);
            } catch (error) {
                // An earlier request with this part may have arrived after its timeout.
                if (statusOf(error) !== 409 || (await this.#received(signal)) <= offset) throw error;
            }
        }
    }

    /**
     * Asks how many bytes of the file the console has.
     *
     * @param {AbortSignal} signal
     */
    async #received(signal) {
        const { step, done } = await get(required(this.path), null, signal);
        return step === 'receiving' ? Math.round(done * this.file.size) : this.file.size;
    }

    /**
     * @param {ImportOptions} options
     * @param {AbortSignal} signal
     */
    async preview(options, signal) {
        const idle = new AbortController();
        /** @type {number | undefined} */
        let timer;
        const extend = () => {
            clearTimeout(timer);
            timer = setTimeout(() => idle.abort(), IDLE_MILLIS);
        };
        extend();
        const answer = request('POST', `${this.path}/preview`, options, AbortSignal.any([signal, idle.signal]))
            .then(whole)
            .finally(() => clearTimeout(timer));
        return /** @type {ImportPreview} */ (await documentOf(await this.#withProgress(answer, signal, extend)));
    }

    /**
     * @param {ImportOptions} options
     * @param {boolean} discard whether the user has confirmed that other entities are replaced
     * @param {AbortSignal} signal
     */
    async import(options, discard, signal) {
        const outcome = await this.#withProgress(this.#write(options, discard), signal);
        this.path = null;
        return outcome;
    }

    /** Deletes the upload. A failure is ignored, because the console deletes an abandoned upload by itself. */
    abandon() {
        if (this.path) fetch(`api/${this.path}`, { method: 'DELETE', keepalive: true }).catch(() => {});
    }

    /**
     * A large file takes longer than a request may wait, so the request is repeated after a timeout.
     *
     * @param {ImportOptions} options
     * @param {boolean} discard
     * @returns {Promise<ImportOutcome>}
     */
    async #write(options, discard) {
        try {
            const { answer } = await this.#writer.send('POST', `${this.path}/import?discard=${discard}`, options);
            return /** @type {ImportOutcome} */ (answer);
        } catch (error) {
            if (error instanceof Unconfirmed && error.isTimeout) return this.#write(options, discard);
            throw error;
        }
    }

    /**
     * Polls for the progress of a preview or an import, until the console has answered the request for it.
     *
     * @template T
     * @param {Promise<T>} answer
     * @param {AbortSignal} signal
     * @param {() => unknown} [onBusy] is called whenever the console is still working on the file
     */
    #withProgress(answer, signal, onBusy) {
        const path = required(this.path);
        let isAnswered = false;
        const ask = async () => {
            if (isAnswered) return;
            const { value, error } = await settled(get(path, null, signal));
            if (isAnswered || signal.aborted) return;
            if (value) this.#report(value);
            else if (error instanceof NoAnswer) this.#report(error);
            if (value?.busy) onBusy?.();
            setTimeout(ask, PROGRESS_MILLIS);
        };
        this.#report({ step: 'reading' });
        setTimeout(ask, PROGRESS_MILLIS);
        return answer.finally(() => (isAnswered = true));
    }
}
