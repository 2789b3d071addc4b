// Imports a file that is dropped on the page or chosen in the World view. The file is uploaded once, and previewed
// again after each correction of the options. The world changes only when the user presses Import.

import { get, post, request } from '../common/api.js';
import { confirmed } from '../common/dialogs.js';
import { $, fill, focused, h, help } from '../common/dom.js';
import { fitDegrees, geoJson, overlay } from '../map/map.js';
import { editStarted, worldImported, worldWritten } from '../common/signals.js';
import { state, update, watch } from '../common/state.js';
import { zipOfShapefile } from './shapefile.js';
import { count, messageOf, number, required } from '../common/values.js';

/** @import { ImportOptions, ImportOutcome, ImportPreview, UploadProgress } from '#api' */
/** @import { Feature } from 'ol' */

/** The size of each part of an upload. Reverse proxies commonly reject requests of more than 1 MB. */
const PART_BYTES = 1_000_000;
const TYPING_MILLIS = 300;
const STEPS = { receiving: 'Uploading', reading: 'Reading', writing: 'Writing to the world' };
const SEPARATORS = { ',': 'Comma', ';': 'Semicolon', tab: 'Tab', '|': 'Vertical bar' };
const ENCODINGS = {
    'UTF-8': 'UTF-8',
    'UTF-16': 'UTF-16',
    'windows-1252': 'Latin-1 (Windows)',
    'windows-1250': 'Central European (Windows)',
    'ISO-8859-2': 'Central European (ISO)',
    'windows-1251': 'Cyrillic (Windows)',
    'windows-1253': 'Greek (Windows)',
    'windows-1254': 'Turkish (Windows)',
    'windows-1257': 'Baltic (Windows)',
    IBM850: 'Western European (DOS)',
    'x-MacRoman': 'Western European (Mac)',
};
const DECIMAL_MARKS = { '': 'As the file shows', point: '1,234.5', comma: '1.234,5' };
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
/** The formats whose rows have their geometry and their id in columns. */
const TABLES = ['csv', 'xlsx', 'json'];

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

/** @param {ImportPreview} preview */
const hasAllLayers = ({ layers, options }) => layers.length > 1 && !options.layer;

/**
 * @param {Job} job
 * @param {AbortSignal} signal
 */
async function preview(job, signal) {
    const before = job.preview?.bbox;
    job.preview = await withProgress(job, post(`${required(job.path)}/preview`, job.given, signal), signal);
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
    const job = { file, given: {} };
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
            const answer = post(`${required(job.path)}/import`, chosen, signal, { discard: loss !== null });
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

/**
 * Returns a labeled drop-down list. `choices` is an array of `[value, text]` pairs.
 *
 * @param {string} label
 * @param {string} value
 * @param {string[][]} choices
 * @param {(value: string) => unknown} onchange
 */
function select(label, value, choices, onchange) {
    const all = choices.some(([each]) => each === value) ? choices : [[value, value || 'None'], ...choices];
    return h(
        'label',
        label,
        h(
            'select',
            { ariaLabel: label, onchange: ({ currentTarget }) => onchange(currentTarget.value) },
            all.map(([each, text]) => h('option', { value: each, selected: each === value }, text)),
        ),
    );
}

/**
 * @param {string} label
 * @param {string | undefined} value
 * @param {(value: string) => unknown} onchange
 */
const textInput = (label, value, onchange) =>
    h(
        'label',
        label,
        h('input', {
            ariaLabel: label,
            value: value ?? '',
            spellcheck: false,
            autocapitalize: 'off',
            // Each keystroke aborts the running preview, so an outdated preview never replaces the form while the user
            // types.
            oninput: ({ currentTarget }) => onchange(currentTarget.value.trim()),
        }),
    );

/**
 * @param {string} label
 * @param {'repair' | 'keep-ids'} key
 */
const checkbox = (label, key) =>
    h(
        'label.check',
        h('input', {
            type: 'checkbox',
            checked: Boolean(required(current).given[key]),
            onchange: ({ currentTarget }) => correct({ [key]: currentTarget.checked }),
        }),
        label,
    );

/** @param {...keyof ImportOptions} keys */
const unset = (...keys) => Object.fromEntries(keys.map((key) => [key, undefined]));

/**
 * Returns a drop-down choice for each column. The values get the prefix "=", so that a column name cannot collide with
 * the other choices of the same list.
 *
 * @param {string[]} columns
 */
const columnChoices = (columns) => columns.map((column) => [`=${column}`, `From ${column}`]);

/** @param {ImportPreview} preview */
const layerControl = ({ format, layers, options }) =>
    select(
        format === 'xlsx' ? 'Sheet' : 'Layer',
        options.layer ?? '',
        [...(required(current).isOneMap ? [['', 'All layers']] : []), ...layers.map((layer) => [layer, layer])],
        (layer) => {
            // The corrections name columns of the previous layer.
            required(current).given = {};
            correct({ layer: layer || undefined });
        },
    );

/** @param {ImportPreview} preview */
function tableControls(preview) {
    const { format, options, columns } = preview;
    const plain = columns.map((column) => [column, column]);
    const noGeometry = unset('lon', 'lat', 'lat-lon', 'lon-lat', 'wkt', 'moving');
    const { lon = '', lat = '', wkt, moving } = options;
    const pair = options['lat-lon'] ?? options['lon-lat'];
    const order = options['lon-lat'] ? 'lon-lat' : 'lat-lon';
    // A different separator or encoding yields different columns, so the options that name columns are reset.
    /** @param {ImportOptions} changes */
    const reread = (changes) => correct({ ...noGeometry, ...unset('id', 'name', 'category-property'), ...changes });
    /** @param {ImportOptions} changes */
    const setPoint = (changes) => {
        const point = { lon: options.lon, lat: options.lat, ...changes };
        if (point.lon && point.lat) return correct({ ...noGeometry, ...point });
        // A preview needs both the longitude and the latitude column, so the form waits until both are chosen.
        Object.assign(options, noGeometry, point);
        preview.problem = 'Choose the columns of longitude and latitude.';
        render();
    };
    /** @param {string} value */
    const setGeometry = (value) => {
        if (value === 'point') return setPoint({});
        if (value === 'pair') return correct({ ...noGeometry, 'lat-lon': columns[0] });
        return correct({ ...noGeometry, ...(value === 'moving' ? { moving: true } : { wkt: value.slice(1) }) });
    };
    return [
        format === 'csv' &&
            h(
                'div.row',
                select('Separator', options.separator ?? '', Object.entries(SEPARATORS), (separator) =>
                    reread({ separator }),
                ),
                select('Encoding', options.encoding ?? '', Object.entries(ENCODINGS), (encoding) =>
                    reread({ encoding }),
                ),
            ),
        format !== 'json' &&
            (preview.problem || options['decimal-comma'] || options['decimal-point']) &&
            select(
                'Numbers',
                options['decimal-comma'] ? 'comma' : options['decimal-point'] ? 'point' : '',
                Object.entries(DECIMAL_MARKS),
                (mark) => correct({ 'decimal-comma': mark === 'comma', 'decimal-point': mark === 'point' }),
            ),
        select(
            'Geometry',
            moving ? 'moving' : wkt ? `=${wkt}` : pair ? 'pair' : 'point',
            [
                ['point', 'Longitude and latitude'],
                ['pair', 'Both coordinates in one column'],
                ['moving', 'None, because the entities move'],
                ...columns.map((column) => [`=${column}`, `WKT or GeoJSON from ${column}`]),
            ],
            setGeometry,
        ),
        pair &&
            h(
                'div.row',
                select('Coordinates', pair, plain, (column) => correct({ ...noGeometry, [order]: column })),
                select(
                    'Order',
                    order,
                    [
                        ['lat-lon', 'Latitude first'],
                        ['lon-lat', 'Longitude first'],
                    ],
                    (other) => correct({ ...noGeometry, [other]: pair }),
                ),
            ),
        !moving &&
            !wkt &&
            !pair &&
            h(
                'div.row',
                select('Longitude', lon, plain, (value) =>
                    setPoint({ lon: value, ...(value === lat && { lat: lon }) }),
                ),
                select('Latitude', lat, plain, (value) => setPoint({ lat: value, ...(value === lon && { lon: lat }) })),
            ),
        !moving &&
            (preview.problem || 'crs' in required(current).given) &&
            textInput('Reference system, such as EPSG:25832', options.crs, (crs) => correct({ crs: crs || undefined })),
    ];
}

/** @param {ImportPreview} preview */
function entityControls({ format, options, columns, nameColumn, problem, outcome }) {
    /** @param {string} value */
    const setId = (value) =>
        correct({
            id: value.startsWith('=') ? value.slice(1) : undefined,
            'number-ids': value === 'number',
            'keep-ids': value === 'number',
            'id-prefix': required(current).given['id-prefix'] || (value === 'own' ? undefined : options['id-prefix']),
        });
    const noCategory = unset('category', 'category-property', 'category-under', 'osm');
    /** @param {string} value */
    const setCategories = (value) =>
        correct({
            ...noCategory,
            ...(value === 'osm' && { osm: true }),
            ...(value === 'one' && { category: options['category-under'] || 'site' }),
            ...(value.startsWith('=') && { 'category-property': value.slice(1), 'category-under': options.category }),
        });
    const property = options['category-property'];
    return [
        h(
            'div.row',
            select(
                'Id',
                options['number-ids'] ? 'number' : options.id ? `=${options.id}` : 'own',
                [
                    ...(TABLES.includes(format) ? [] : [['own', 'Id of the feature']]),
                    ...columnChoices(columns),
                    ['number', 'Generate ids'],
                ],
                setId,
            ),
            textInput('Id prefix', options['id-prefix'], (prefix) => correct({ 'id-prefix': prefix })),
        ),
        ((problem && outcome.entities > 0) || required(current).given['keep-ids']) &&
            checkbox('Keep the ids of stored places', 'keep-ids'),
        columns.length > 0 &&
            format !== 'gtfs' &&
            select('Name', nameColumn ? `=${nameColumn}` : '', columnChoices(columns), (value) =>
                correct({ name: value.slice(1) || undefined }),
            ),
        h(
            'div.row',
            select(
                'Categories',
                options.osm ? 'osm' : property ? `=${property}` : 'one',
                [['one', 'The same for all'], ...columnChoices(columns), ['osm', 'By OpenStreetMap tags']],
                setCategories,
            ),
            property
                ? textInput('Parent category', options['category-under'], (under) =>
                      correct({ 'category-property': property, 'category-under': under }),
                  )
                : !options.osm &&
                      textInput('Category', options.category, (category) =>
                          correct({ ...noCategory, category: category || undefined }),
                      ),
        ),
    ];
}

/** @param {ImportOutcome} outcome */
function replacedEntities({ changed, replacements }) {
    if (!changed || !replacements) return null;
    return [
        h('h3', 'Entities to replace'),
        h(
            'ul.rejections',
            { ariaLabel: 'Entities to replace', tabIndex: 0 },
            replacements.map(({ id, name, categories, newCategories }) => {
                const [from, to] = [categories.join(', '), newCategories.join(', ')];
                return h('li', h('b', id, name && `, ${name}`), from === to ? from : `${from} becomes ${to}`);
            }),
            changed > replacements.length && h('li', `${number(changed - replacements.length)} more are not listed.`),
        ),
    ];
}

/** @param {ImportOutcome} outcome */
function rejections({ rejected, rejections }) {
    return (
        rejected > 0 && [
            h('h3', 'Rejected rows'),
            h(
                'ul.rejections',
                { ariaLabel: 'Rejected rows', tabIndex: 0 },
                rejections.map(({ position, id, reason }) => h('li', h('b', position, id && `, ${id}`), reason)),
                rejected > rejections.length && h('li', `${number(rejected - rejections.length)} more are not listed.`),
            ),
        ]
    );
}

/**
 * @param {ImportPreview} preview
 * @param {ImportOutcome | undefined} imported
 */
function renderFindings(preview, imported) {
    const outcome = imported ?? preview.outcome;
    const { entities, added, changed, unchanged, rejected, duplicates, repaired, skipped, categories } = outcome;
    const [example] = preview.features;
    /**
     * @param {string} name
     * @param {number} value
     * @param {'warn' | 'bad'} [tone]
     */
    const figure = (name, value, tone) =>
        h(`div.card${value > 0 && tone ? `.${tone}` : ''}`, h('dt', name), h('dd', number(value)));
    fill(
        findings,
        h(
            'dl.figures',
            added == null ? figure('New or replaced', entities) : figure('New', added),
            changed != null && figure('Changed', changed, 'warn'),
            unchanged != null && figure('Unchanged', unchanged),
            figure('Rejected', rejected, 'bad'),
        ),
        duplicates > 0 &&
            h('p.warning', `${count(duplicates, 'row repeats', 'rows repeat')} an id. The last such row is used.`),
        example &&
            h(
                'p.hint',
                'The first entity is ',
                h('code', example.id),
                example.name ? `, “${example.name}”. ` : '. ',
                repaired > 0 && `${count(repaired, 'geometry is', 'geometries are')} repaired. `,
                skipped > 0 &&
                    `${count(skipped, 'feature is', 'features are')} left out for lack of a category, ` +
                        'or as units, notes or totals. ',
                !imported &&
                    preview.features.length < entities &&
                    `The map shows a sample of ${number(preview.features.length)}.`,
            ),
        !imported && replacedEntities(outcome),
        rejections(outcome),
        h(
            'div.chips',
            categories.slice(0, 8).map((each) => h('span.chip', `${each.name} · ${number(each.count)}`)),
            categories.length > 8 && h('span.hint', 'and more'),
        ),
    );
}

/**
 * Returns a summary of the import's effects, for display next to the Import button. On a phone, the preview's figures
 * may be scrolled out of view.
 *
 * @param {Partial<ImportOutcome>} outcome
 */
const consequences = ({ changed, ofOtherCategory, rejected = 0 }) =>
    [
        changed && `${count(changed, 'entity', 'entities')} will be replaced.`,
        ofOtherCategory && `${count(ofOtherCategory, 'of them has', 'of them have')} another category.`,
        rejected > 0 && `${count(rejected, 'row is', 'rows are')} rejected.`,
        'Nothing changes until you press Import.',
    ]
        .filter(Boolean)
        .join(' ');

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
    const { file, given, preview, outcome } = current;
    fill(
        heading,
        h('h2', file.name, help('docs/guides/console.md#importing-a-file')),
        preview && h('span.badge', FORMATS[preview.format]),
    );
    // The focused text input keeps its text and caret. Otherwise, clearing the input would fill it with the server's
    // guess.
    const before = focused();
    fill(
        form,
        preview &&
            !outcome && [
                preview.layers.length > 1 && layerControl(preview),
                TABLES.includes(preview.format) && tableControls(preview),
                !hasAllLayers(preview) && entityControls(preview),
                preview.note && h('p.hint', preview.note),
                Boolean(preview.outcome.rejected || given.repair) &&
                    !preview.options.lon &&
                    !preview.problem &&
                    checkbox('Repair invalid geometries', 'repair'),
            ],
    );
    if (before instanceof HTMLInputElement && before.type === 'text' && focused().ariaLabel === before.ariaLabel) {
        const { value, selectionStart, selectionEnd } = before;
        Object.assign(focused(), { value, selectionStart, selectionEnd });
    }
    if (preview && !preview.problem) renderFindings(preview, outcome);
    else fill(findings);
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
