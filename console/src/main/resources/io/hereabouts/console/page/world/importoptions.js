// The controls with which the user corrects the options that the console has guessed for an import.

import { h } from '../common/dom.js';

/** @import { ImportOptions, ImportPreview } from '#api' */
/** @import { Job } from './import.js' */

/**
 * @typedef {object} Context
 * @property {Job} job
 * @property {(changes: ImportOptions) => void} correct changes options, and requests a new preview
 * @property {() => void} render shows the job again, without a new preview
 */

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

/** The formats whose rows have their geometry and their id in columns. */
const TABLES = ['csv', 'xlsx', 'json'];

/** @param {ImportPreview} preview */
export const hasAllLayers = ({ layers, options }) => layers.length > 1 && !options.layer;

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
 * @param {Pick<Context, 'job' | 'correct'>} context
 */
const checkbox = (label, key, { job, correct }) =>
    h(
        'label.check',
        h('input', {
            type: 'checkbox',
            checked: Boolean(job.given[key]),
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

/**
 * @param {ImportPreview} preview
 * @param {Context} context
 */
const layerControl = ({ format, layers, options }, { job, correct }) =>
    select(
        format === 'xlsx' ? 'Sheet' : 'Layer',
        options.layer ?? '',
        [...(job.isOneMap ? [['', 'All layers']] : []), ...layers.map((layer) => [layer, layer])],
        (layer) => {
            // The corrections name columns of the previous layer.
            job.given = {};
            correct({ layer: layer || undefined });
        },
    );

/**
 * @param {ImportPreview} preview
 * @param {Context} context
 */
function tableControls(preview, { job, correct, render }) {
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
            (preview.problem || 'crs' in job.given) &&
            textInput('Reference system, such as EPSG:25832', options.crs, (crs) => correct({ crs: crs || undefined })),
    ];
}

/**
 * @param {ImportPreview} preview
 * @param {Context} context
 */
function entityControls({ format, options, columns, nameColumn, problem, outcome }, { job, correct }) {
    /** @param {string} value */
    const setId = (value) =>
        correct({
            id: value.startsWith('=') ? value.slice(1) : undefined,
            'number-ids': value === 'number',
            'keep-ids': value === 'number',
            'id-prefix': job.given['id-prefix'] || (value === 'own' ? undefined : options['id-prefix']),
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
        ((problem && outcome.entities > 0) || job.given['keep-ids']) &&
            checkbox('Keep the ids of stored places', 'keep-ids', { job, correct }),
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

/**
 * @param {ImportPreview} preview
 * @param {Context} context
 */
export const optionControls = (preview, context) => [
    preview.layers.length > 1 && layerControl(preview, context),
    TABLES.includes(preview.format) && tableControls(preview, context),
    !hasAllLayers(preview) && entityControls(preview, context),
    preview.note && h('p.hint', preview.note),
    Boolean(preview.outcome.rejected || context.job.given.repair) &&
        !preview.options.lon &&
        !preview.problem &&
        checkbox('Repair invalid geometries', 'repair', context),
];
