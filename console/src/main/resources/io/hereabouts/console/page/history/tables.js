// The dialog in which the user downloads some entities as a table for a spreadsheet.

import { session } from '../common/api.js';
import { sheet } from '../common/dialogs.js';
import { button, fill, h } from '../common/dom.js';
import { download } from './download.js';
import { rangePicker, rangeQuery } from './range.js';
import { measuresOf } from './series.js';
import { atParameter, clock, shownNow, shownTime } from '../common/time.js';

/** @import { Payload } from '#api' */
/** @import { Range } from './range.js' */

/**
 * @typedef {object} Selection
 * @property {string} name the beginning of the file's name
 * @property {string} description a sentence that says which entities the table has
 * @property {Omit<Payload, 'time'>[]} payloads examples, whose numbers are suggested as the fields of a series
 * @property {(signal: AbortSignal) => object | undefined | Promise<object | undefined>} body returns a neighborhood, or
 *     `{entities}` with a list of ids, or undefined for all entities
 */

const TABLES = [
    {
        name: 'Readings',
        path: 'history/messages',
        hint: 'One row for each recorded message, with a column for each field.',
    },
    {
        name: 'Series',
        path: 'history/series',
        hint: 'One row for each entity and step, with statistics of each field. Separate several fields by commas.',
    },
    {
        name: 'Daily sheet',
        path: 'history/days',
        hint: 'One row for each vehicle and day, with its distance, its first and last fix, and its visits.',
    },
    { name: 'State', path: 'state', hint: 'One row for each entity, with its latest position and values.' },
];

/** In seconds. */
const STEPS = { '1 minute': 60, '5 minutes': 300, '15 minutes': 900, '1 hour': 3600, '1 day': 86_400 };

const MAX_SUGGESTED_FIELDS = 10;

/** @param {Selection['payloads']} payloads */
function seriesOptions(payloads) {
    const suggested = [...measuresOf(payloads, false).values()].slice(0, MAX_SUGGESTED_FIELDS);
    const fields = h('input', { name: 'fields', required: true, placeholder: 'count, speed' });
    fields.value = suggested.map(({ field }) => field).join(', ');
    const step = h(
        'select',
        Object.entries(STEPS).map(([name, seconds]) => h('option', { value: String(seconds) }, name)),
    );
    step.value = String(STEPS['1 hour']);
    return {
        element: h('div.fields', h('label', 'Fields', fields), h('label', 'Step', step)),
        isValid: () => fields.reportValidity(),
        query: () => ({ by: 'entity', step: step.value, field: fields.value.split(',').map((each) => each.trim()) }),
    };
}

/**
 * Opens the dialog. It offers the tables that the user may read.
 *
 * @param {Selection} selection
 * @param {Range} range the range that the dialog begins with
 */
export function offerTables({ name, description, payloads, body }, range) {
    const { readState, readHistory } = session.permissions;
    const tables = TABLES.filter(({ path }) => (path === 'state' ? readState : readHistory));
    const [at, atTime] = [atParameter(shownTime), shownNow()];
    const choice = h(
        'select',
        { name: 'table', onchange: describe },
        tables.map((each) => h('option', each.name)),
    );
    const hint = h('p.hint');
    const series = seriesOptions(payloads);
    const picker = rangePicker(
        () => range.from,
        (next) => picker.show((range = next)),
    );

    function describe() {
        const table = tables[choice.selectedIndex];
        const isState = table.path === 'state';
        fill(hint, table.hint, isState && 'at' in at && ` It is the state at ${clock(atTime)}.`);
        series.element.hidden = table.path !== 'history/series';
        picker.element.hidden = isState;
    }

    async function start() {
        const table = tables[choice.selectedIndex];
        const [isState, isSeries] = [table.path === 'state', !series.element.hidden];
        if (isSeries && !series.isValid()) return;
        // The picker keeps its last valid range, which is not what the user sees.
        const invalid = picker.element.querySelector('[aria-invalid=true]');
        if (!isState && invalid instanceof HTMLElement) return invalid.focus();
        const query = isState ? at : { ...rangeQuery(range), ...(isSeries && series.query()) };
        const prepare = async (/** @type {AbortSignal} */ signal) => ({ ...table, query, body: await body(signal) });
        if (await download(`${name} ${table.name.toLowerCase()}`, isState ? atTime : range.from, prepare))
            dialog.close();
    }

    picker.show(range);
    describe();
    const content = h(
        'div.stack.tables',
        h('p', description),
        h('label', 'Table', choice),
        hint,
        series.element,
        picker.element,
        h(
            'div.actions',
            button('button.primary', 'Download CSV', start),
            h('span.hint', `times in ${Intl.DateTimeFormat().resolvedOptions().timeZone}`),
        ),
    );
    const dialog = sheet('Download a table', content, undefined, 'docs/guides/console.md#downloading-a-table');
}
