// Imports a file that is dropped on the page or chosen in the World view. The file is uploaded once, and previewed
// again after each correction of the options. The world changes only when the user presses Import.

import { documentOf, get, post, request } from '../common/api.js';
import { confirmed } from '../common/dialogs.js';
import { $, fill, focused, h, help } from '../common/dom.js';
import { consequences, findingsOf } from './importfindings.js';
import { hasAllLayers, optionControls } from './importoptions.js';
import { fitDegrees, geoJson, overlay } from '../map/map.js';
import { editStarted, worldImported, worldWritten } from '../common/signals.js';
import { state, update, watch } from '../common/state.js';
import { zipOfShapefile } from './shapefile.js';
import { count, messageOf, required } from '../common/values.js';
import { Unconfirmed, Writer } from '../common/writes.js';

/** @import { ImportOptions, ImportOutcome, ImportPreview, UploadProgress } from '#api' */
/** @import { Feature } from 'ol' */

/** The size of each part of an upload. Reverse proxies commonly reject requests of more than 1 MB. */
const PART_BYTES = 1_000_000;
const TYPING_MILLIS = 300;
const STEPS = { receiving: 'Uploading', reading: 'Reading', writing: 'Writing to the world' };
const FORMATS = {
    csv: 'CSV',
    xlsx: 'Excel',
    geojson: 'GeoJSON',
    'geojson-seq': 'GeoJSON sequence',
    json: 'JSON',
    gtfs: 'GTFS',
    'osm-pbf': 'OpenStreetMap',
    'osm-xml': 'OpenStreetMap',
    gdal: 'Read by GDAL',
};

const showOnMap = overlay(20);
const heading = h('div.row');
const form = h('div.stack');
const findings = h('div.stack');
const status = h('p.hint', { role: 'status' });
const bar = h('progress', { ariaLabel: 'Progress of the import', hidden: true });
const failure = h('p.error', { role: 'alert' });
const confirm = h('button.primary', { onclick: importNow }, 'Import');
const dismiss = h('button', { onclick: close });
const panel = h(
    'aside.left.stack',
    { id: 'import', ariaLabel: 'Import a file', tabIndex: -1, hidden: true },
    heading,
    form,
    findings,
    h('div.stack.decision', failure, status, bar, h('div.row', confirm, dismiss)),
);
const dropHint = h(
    'div',
    { id: 'drop', hidden: true },
    h('p.card', 'Drop a file, such as CSV, Excel, GeoJSON, a Shapefile or KML'),
);

/**
 * @typedef {object} Job
 * @property {File} file
 * @property {Writer} writer sends the request for the final import
 * @property {ImportOptions} given the options that the user has set
 * @property {`uploads/${string}` | null} [path] the API path of the upload
 * @property {ImportPreview} [preview] the last preview
 * @property {Feature[]} [shapes] the features of that preview on the map
 * @property {boolean} [isOneMap] whether all layers of the file are imported unless the user chooses one
 * @property {boolean} [isStale] whether the options have changed since that preview
 * @property {AbortController | null} [task] the running step
 * @property {string | null} [error] the failure of the last step
 * @property {boolean} [isImporting] true during the final import
 * @property {string | null} [refusal] the message shown if the user opens another file during the final import
 * @property {ImportOutcome} [outcome] the result of the import
 */

/**
 * The import in progress, or null.
 *
 * @type {Job | null}
 */
let current = null;

/**
 * Runs one step of the import, and aborts any step that is still running. `step` is called with an AbortSignal.
 *
 * @param {Job} job
 * @param {(signal: AbortSignal) => Promise<void>} step
 */
async function run(job, step) {
    job.task?.abort();
    const task = (job.task = new AbortController());
    job.error = job.refusal = null;
    renderDecision();
    try {
        await step(task.signal);
    } catch (error) {
        if (!task.signal.aborted) job.error = messageOf(error);
    }
    if (task.signal.aborted) return;
    task.abort();
    job.task = null;
    render();
}

/** @param {{step: UploadProgress['step'], done?: number}} progress */
function showProgress({ step, done = 0 }) {
    status.textContent = `${STEPS[step]}…`;
    if (done > 0 && done < 1) bar.value = done;
    else bar.removeAttribute('value');
}

/**
 * Polls for the progress of a preview or an import, until the server has answered the request for it.
 *
 * @template T
 * @param {Job} job
 * @param {Promise<T>} answer
 * @param {AbortSignal} signal
 */
function withProgress(job, answer, signal) {
    showProgress({ step: 'reading' });
    const path = required(job.path);
    const ask = () => get(path, null, signal).then(showProgress, () => {});
    const timer = setInterval(ask, 500);
    return answer.finally(() => clearInterval(timer));
}

/**
 * @param {Job} job
 * @param {AbortSignal} signal
 */
async function preview(job, signal) {
    const before = job.preview?.bbox;
    // This request has no timeout, because reading a large file can take minutes.
    const answer = request('POST', `${required(job.path)}/preview`, job.given, signal).then(documentOf);
    job.preview = /** @type {ImportPreview} */ (await withProgress(job, answer, signal));
    job.isStale = false;
    job.isOneMap ||= hasAllLayers(job.preview);
    const { features, bbox } = job.preview;
    job.shapes = features.flatMap(({ geometry }) => (geometry ? new ol.Feature(geoJson.readGeometry(geometry)) : []));
    if (bbox && String(bbox) !== String(before)) fitDegrees(bbox);
}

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

/** @param {File[]} files */
function open(files) {
    if (files.length === 0) return;
    if (current?.isImporting) {
        current.refusal = `${files[0].name} was not opened, because an import was running. Choose it again afterwards.`;
        update({ view: 'world' });
        return renderDecision();
    }
    close();
    const shapefile = zipOfShapefile(files);
    const file = shapefile ?? files[0];
    /** @type {Job} */
    const job = { file, given: {}, writer: new Writer() };
    current = job;
    update({ view: 'world' });
    render();
    panel.focus();
    run(job, async (signal) => {
        if (files.length > 1 && !shapefile) throw new Error('Drop one file at a time, or the files of a Shapefile.');
        showProgress({ step: 'receiving' });
        job.path = `uploads/${(await post('uploads', { name: file.name, size: file.size }, signal)).id}`;
        for (let offset = 0; offset < file.size; offset += PART_BYTES) {
            showProgress({ step: 'receiving', done: offset / file.size });
            await request('PATCH', `${job.path}?offset=${offset}`, await partOf(file, offset), signal);
        }
        await preview(job, signal);
    });
}

/**
 * Changes import options, and requests a new preview. For an option set to `undefined`, the server guesses the value.
 *
 * @param {ImportOptions} changes
 */
function correct(changes) {
    const job = required(current);
    Object.assign(job.given, changes);
    // If the server rejects the options, the form must still show the user's choice.
    Object.assign(required(job.preview).options, changes);
    job.isStale = true;
    run(job, async (signal) => {
        showProgress({ step: 'reading' });
        await new Promise((resolve) => setTimeout(resolve, TYPING_MILLIS));
        await preview(job, signal);
    });
}

/**
 * Returns what the user must confirm before an import, or null if it replaces no entity of another category.
 *
 * @param {ImportOutcome} outcome
 */
function lossOf({ ofOtherCategory }) {
    if (ofOtherCategory == null) return 'You may not read the world, so the preview cannot show what is replaced.';
    if (ofOtherCategory === 0) return null;
    const lost = count(ofOtherCategory, 'entity', 'entities');
    return `${lost} of another category will be replaced. To keep both, change the id prefix.`;
}

/**
 * Imports the upload. A large file takes longer than a request may wait, so the request is repeated after a timeout.
 *
 * @param {Job} job
 * @param {ImportOptions} options
 * @param {boolean} discard
 * @returns {Promise<ImportOutcome>}
 */
async function write(job, options, discard) {
    try {
        const { answer } = await job.writer.send('POST', `${required(job.path)}/import?discard=${discard}`, options);
        return /** @type {ImportOutcome} */ (answer);
    } catch (error) {
        if (error instanceof Unconfirmed && error.isTimeout) return write(job, options, discard);
        throw error;
    }
}

async function importNow() {
    const job = required(current);
    const { options, outcome } = required(job.preview);
    const loss = lossOf(outcome);
    // The server never corrects an option that it is given, so guesses that ignore the world must not be sent back.
    const chosen = outcome.ofOtherCategory == null ? { ...job.given, layer: options.layer } : options;
    if (loss && !(await confirmed('Replace other entities?', loss, 'Replace'))) return;
    if (job !== current) return;
    job.isImporting = true;
    panel.focus();
    run(job, async (signal) => {
        try {
            const answer = write(job, chosen, loss !== null);
            job.outcome = await withProgress(job, answer, signal);
        } finally {
            job.isImporting = false;
        }
        job.path = null;
        worldWritten.emit(null);
        worldImported.emit(job.outcome.categories.map(({ name }) => name));
    });
}

function close() {
    const hadFocus = panel.contains(document.activeElement);
    current?.task?.abort();
    // A failure is ignored, because the server deletes an abandoned upload by itself.
    if (current?.path) fetch(`api/${current.path}`, { method: 'DELETE', keepalive: true }).catch(() => {});
    current = null;
    render();
    if (hadFocus) $('import-choose').focus();
}

function renderDecision() {
    const { preview, outcome, task, error, refusal, isImporting, isStale } = required(current);
    const size = preview?.outcome.entities ?? 0;
    /** @param {number} value */
    const entities = (value) => count(value, 'entity', 'entities');
    failure.textContent = error ?? refusal ?? (task ? '' : (preview?.problem ?? ''));
    bar.hidden = !task;
    if (outcome) status.textContent = `Imported ${entities(outcome.entities)}.`;
    else if (!task) status.textContent = failure.textContent ? '' : consequences(preview?.outcome ?? {});
    form.inert = Boolean(isImporting);
    confirm.hidden = Boolean(outcome);
    confirm.disabled = Boolean(task || preview?.problem || size === 0 || isStale);
    confirm.textContent = size > 0 ? `Import ${entities(size)}` : 'Import';
    dismiss.disabled = Boolean(isImporting);
    dismiss.className = outcome ? 'primary' : '';
    dismiss.textContent = outcome ? 'Done' : 'Cancel';
    dismiss.ariaLabel = outcome ? 'Done' : 'Cancel the import';
}

function render() {
    panel.hidden = !current || state.view !== 'world';
    showOnMap(panel.hidden || current?.outcome ? [] : (current?.shapes ?? []));
    if (!current) return;
    const { file, preview, outcome } = current;
    fill(
        heading,
        h('h2', file.name, help('docs/guides/console.md#importing-a-file')),
        preview && h('span.badge', FORMATS[preview.format]),
    );
    // The focused text input keeps its text and caret. Otherwise, clearing the input would fill it with the server's
    // guess.
    const before = focused();
    fill(form, preview && !outcome && optionControls(preview, { job: current, correct, render }));
    if (before instanceof HTMLInputElement && before.type === 'text' && focused().ariaLabel === before.ariaLabel) {
        const { value, selectionStart, selectionEnd } = before;
        Object.assign(focused(), { value, selectionStart, selectionEnd });
    }
    fill(findings, preview && !preview.problem && findingsOf(preview, outcome));
    renderDecision();
}

$('workspace').prepend(panel);
document.body.append(dropHint);
watch(['view'], render);
addEventListener('pagehide', close);
// The import panel closes when the user edits an entity, because it would hide that form.
editStarted.listen(() => current?.isImporting || close());

$('import-choose').hidden = false;
$('import-choose').onclick = () => $('import-file').click();
$('import-file').onchange = () => {
    open([...required($('import-file').files)]);
    // The input is reset, so that choosing the same file again also fires a change event.
    $('import-file').value = '';
};

/** @param {DragEvent} event */
const hasFiles = (event) => event.dataTransfer?.types.includes('Files');
addEventListener('dragover', (event) => {
    if (!hasFiles(event)) return;
    event.preventDefault();
    dropHint.hidden = false;
});
addEventListener('dragleave', ({ relatedTarget }) => (dropHint.hidden ||= !relatedTarget));
addEventListener('drop', (event) => {
    if (!hasFiles(event)) return;
    event.preventDefault();
    dropHint.hidden = true;
    open([...required(event.dataTransfer).files]);
});
