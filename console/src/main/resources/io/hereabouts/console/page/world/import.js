// Imports a file that is dropped on the page or chosen in the World view. The file is uploaded once, and previewed
// again after each correction of the options. The world changes only when the user presses Import.

import { NoAnswer, statusOf } from '../common/api.js';
import { confirmed } from '../common/dialogs.js';
import { $, fill, focused, h, help } from '../common/dom.js';
import { consequences, findingsOf } from './importfindings.js';
import { hasAllLayers, optionControls } from './importoptions.js';
import { fitDegrees, geoJson, overlay } from '../map/map.js';
import { editStarted, worldImported, worldWritten } from '../common/signals.js';
import { state, update, watch } from '../common/state.js';
import { zipOfShapefile } from './shapefile.js';
import { Upload } from './upload.js';
import { count, messageOf, required } from '../common/values.js';

/** @import { ImportOptions, ImportOutcome, ImportPreview } from '#api' */
/** @import { Progress } from './upload.js' */
/** @import { Feature } from 'ol' */

const TYPING_MILLIS = 300;

/**
 * The statuses of a busy console, and of a proxy that cannot reach it.
 *
 * @type {Set<number | undefined>}
 */
const TEMPORARY = new Set([429, 502, 503, 504]);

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
const again = h('button.primary', { onclick: () => current?.retry?.() }, 'Try again');
const dismiss = h('button', { onclick: close });
const panel = h(
    'aside.left.stack',
    { id: 'import', ariaLabel: 'Import a file', tabIndex: -1, hidden: true },
    heading,
    form,
    findings,
    h('div.stack.decision', failure, status, bar, h('div.row', confirm, again, dismiss)),
);
const dropHint = h(
    'div',
    { id: 'drop', hidden: true },
    h('p.card', 'Drop a file, such as CSV, Excel, GeoJSON, a Shapefile or KML'),
);

/**
 * @typedef {object} Job
 * @property {Upload} upload
 * @property {ImportOptions} given the options that the user has set
 * @property {ImportPreview} [preview] the last preview
 * @property {Feature[]} [shapes] the features of that preview on the map
 * @property {boolean} [isOneMap] whether all layers of the file are imported unless the user chooses one
 * @property {boolean} [isStale] whether the options have changed since that preview
 * @property {AbortController | null} [task] the running step
 * @property {string | null} [error] the failure of the last step
 * @property {(() => unknown) | null} [retry] repeats the last step, if that may help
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
    job.error = job.refusal = job.retry = null;
    renderDecision();
    try {
        await step(task.signal);
    } catch (error) {
        if (task.signal.aborted) return;
        job.error = messageOf(error);
        if (error instanceof NoAnswer || TEMPORARY.has(statusOf(error))) job.retry = () => run(job, step);
    }
    if (task.signal.aborted) return;
    task.abort();
    job.task = null;
    render();
}

/** @param {Progress | NoAnswer} progress */
function showProgress(progress) {
    if (progress instanceof NoAnswer) return fill(status, progress.message);
    const { step, done = 0 } = progress;
    status.textContent = `${STEPS[step]}…`;
    if (done > 0 && done < 1) bar.value = done;
    else bar.removeAttribute('value');
}

/**
 * @param {Job} job
 * @param {AbortSignal} signal
 */
async function preview(job, signal) {
    const before = job.preview?.bbox;
    job.preview = await job.upload.preview(job.given, signal);
    job.isStale = false;
    job.isOneMap ||= hasAllLayers(job.preview);
    const { features, bbox } = job.preview;
    job.shapes = features.flatMap(({ geometry }) => (geometry ? new ol.Feature(geoJson.readGeometry(geometry)) : []));
    if (bbox && String(bbox) !== String(before)) fitDegrees(bbox);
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
    /** @type {Job} */
    const job = { upload: new Upload(shapefile ?? files[0], showProgress), given: {} };
    current = job;
    update({ view: 'world' });
    render();
    panel.focus();
    run(job, async (signal) => {
        if (files.length > 1 && !shapefile) throw new Error('Drop one file at a time, or the files of a Shapefile.');
        await job.upload.send(signal);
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
            job.outcome = await job.upload.import(chosen, loss !== null, signal);
        } finally {
            job.isImporting = false;
        }
        worldWritten.emit(null);
        worldImported.emit(job.outcome.categories.map(({ name }) => name));
    });
}

function close() {
    const hadFocus = panel.contains(document.activeElement);
    current?.task?.abort();
    current?.upload.abandon();
    current = null;
    render();
    if (hadFocus) $('import-choose').focus();
}

function renderDecision() {
    const { preview, outcome, task, error, refusal, retry, isImporting, isStale } = required(current);
    const size = preview?.outcome.entities ?? 0;
    /** @param {number} value */
    const entities = (value) => count(value, 'entity', 'entities');
    failure.textContent = error ?? refusal ?? (task ? '' : (preview?.problem ?? ''));
    bar.hidden = !task;
    if (outcome) status.textContent = `Imported ${entities(outcome.entities)}.`;
    else if (!task) status.textContent = failure.textContent ? '' : consequences(preview?.outcome ?? {});
    form.inert = Boolean(isImporting);
    // After a failure of the import itself, its own button is the way to try again.
    again.hidden = !retry || Boolean(preview && !isStale);
    confirm.hidden = Boolean(outcome) || !again.hidden;
    confirm.disabled = Boolean(task || preview?.problem || size === 0 || isStale);
    confirm.textContent = size > 0 ? `Import ${entities(size)}` : 'Import';
    dismiss.disabled = Boolean(isImporting);
    dismiss.className = outcome ? 'primary' : '';
    dismiss.textContent = outcome ? 'Done' : 'Cancel';
    dismiss.ariaLabel = outcome ? 'Done' : 'Cancel the import';
}

function render() {
    panel.hidden = !current || state.view !== 'world';
    showOnMap(panel.hidden ? [] : (current?.shapes ?? []));
    if (!current) return;
    const { upload, preview, outcome } = current;
    fill(
        heading,
        h('h2', upload.file.name, help('docs/guides/console.md#importing-a-file')),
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
