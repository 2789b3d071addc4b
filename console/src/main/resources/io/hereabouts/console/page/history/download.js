// Saves an answer of the API as a file. A plain link could neither send a selection nor show an error, and would leave
// the beginning of a file behind when the connection fails.

import { queryString, request, RETRY_MILLIS, statusOf } from '../common/api.js';
import { sheet } from '../common/dialogs.js';
import { button, fill, h } from '../common/dom.js';
import { inLocalZone, localTime } from './range.js';
import { guardUnsaved } from '../common/unsaved.js';
import { messageOf, number, required } from '../common/values.js';

/** @import { Range } from './range.js' */

/**
 * @typedef {object} Export a request for a file
 * @property {string} path
 * @property {object} query without `format` and `timeZone`
 * @property {object} [body] the entities or the neighborhood that a POST selects
 * @property {'excel-csv' | 'gpx'} [format] `excel-csv` by default
 */

/**
 * With the header `End-Mark`, the console appends this character to a whole file. The page cannot rely on HTTP to
 * report a cut body, because a proxy that speaks HTTP/1.0 takes a closed connection for the end.
 */
const END_MARK = '\u0004';

/** The last line of a CSV file that the console could not finish. */
const INCOMPLETE = /\n"?ERROR: this file is incomplete: (.*?)"?\s*$/;
const TAIL_BYTES = 4096;

/**
 * Returns a response's body when all of it has arrived, and throws an Error otherwise.
 *
 * @param {Response} response
 * @param {(bytes: number) => void} onProgress
 */
async function wholeBody(response, onProgress) {
    let bytes = 0;
    let tail = '';
    const decoder = new TextDecoder();
    const observer = new TransformStream({
        transform(chunk, stream) {
            onProgress((bytes += chunk.length));
            tail = (tail + decoder.decode(chunk.subarray(-TAIL_BYTES), { stream: true })).slice(-TAIL_BYTES);
            stream.enqueue(chunk);
        },
    });
    // The browser moves a large blob to the disk, which it could not do with an array of chunks.
    const observed = new Response(required(response.body).pipeThrough(observer), response);
    const blob = await observed.blob().catch(() => null);
    if (blob && tail.endsWith(END_MARK)) return blob.slice(0, -1, blob.type);
    throw new Error(`The download broke off: ${INCOMPLETE.exec(tail)?.[1] ?? 'the connection was lost'}.`);
}

/**
 * Sends a request again for as long as the console is too busy for it. An aborted request ends the attempts.
 *
 * @param {() => Promise<Response>} send
 * @param {() => void} onBusy
 */
async function patiently(send, onBusy) {
    for (;;) {
        try {
            return await send();
        } catch (error) {
            if (statusOf(error) !== 429) throw error;
            onBusy();
        }
        await new Promise((resolve) => setTimeout(resolve, RETRY_MILLIS));
    }
}

/** @param {Blob} table */
const hasOnlyHeadings = async (table) => table.size < TAIL_BYTES && !(await table.text()).trim().includes('\n');

/**
 * @param {Blob} blob
 * @param {string} download the name of the file
 */
function save(blob, download) {
    const href = URL.createObjectURL(blob);
    Object.assign(h('a'), { href, download }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

/** @param {number} bytes */
const size = (bytes) => (bytes < 1e6 ? `${Math.ceil(bytes / 1e3)} kB` : `${number(Math.round(bytes / 1e5) / 10)} MB`);

/**
 * Downloads a file, with a dialog that shows the progress, and that stays open for an error or a warning. The download
 * has no timeout; closing the dialog cancels it. The promise resolves to whether the file was saved.
 *
 * @param {string} name what the file contains, such as `bus/6 track`
 * @param {number} time whose day is part of the file's name
 * @param {(signal: AbortSignal) => Export | Promise<Export>} prepare
 * @param {'csv' | 'gpx'} [extension]
 */
export async function download(name, time, prepare, extension = 'csv') {
    const file = `${name} ${localTime(time).slice(0, 10)}`.replace(/[^\p{L}\p{N}_]+/gu, '-') + `.${extension}`;
    const controller = new AbortController();
    const { signal } = controller;
    const progress = h('p.hint', 'Waiting for the first rows…');
    const status = h('div.stack', { role: 'status' }, h('progress', { ariaLabel: 'Download' }));
    const leave = button('button', 'Cancel', () => dialog.close());
    const content = h('div.stack.download', h('p', file), status, progress, h('div.chips', leave));
    const dialog = sheet('Download', content);
    required(content.closest('dialog')).addEventListener('close', () => controller.abort());
    const unguard = guardUnsaved(() => true);
    try {
        const { path, query, body, format = 'excel-csv' } = await prepare(signal);
        /** @param {string} timeZone */
        const send = (timeZone) =>
            request(body ? 'POST' : 'GET', `${path}?${queryString({ ...query, format, timeZone })}`, body, signal, {
                'End-Mark': 'true',
            });
        const response = await patiently(
            () => inLocalZone(send),
            () => fill(progress, 'The console is busy. Waiting for a turn…'),
        );
        const blob = await wholeBody(response, (bytes) => fill(progress, `${size(bytes)} received…`));
        const warning = response.headers.get('History-Warning');
        if (extension === 'csv' && (await hasOnlyHeadings(blob)))
            throw new Error(`The table has no rows${warning ? `: ${warning}` : ''}.`);
        signal.throwIfAborted();
        save(blob, file);
        fill(progress, `The file is saved. It has ${size(blob.size)}.`);
        if (warning) fill(status, h('p.warning', warning));
        else dialog.close();
        return true;
    } catch (error) {
        fill(status, h('p.error', messageOf(error)));
        fill(progress, 'No file was saved.');
        return false;
    } finally {
        fill(leave, 'Close');
        unguard();
    }
}

/**
 * @param {string} name what the file contains, such as `bus/6 track`
 * @param {Range} range
 * @param {Export} file
 */
export function downloadButton(name, range, file) {
    const extension = file.format === 'gpx' ? 'gpx' : 'csv';
    const onclick = () => download(name, range.from, () => file, extension);
    return h('button.link', { onclick, title: `Download ${name}` }, extension.toUpperCase());
}
