// The tables of the Operations view.

import { h } from '../common/dom.js';
import { number } from '../common/values.js';

/** @import { Child } from '#elements' */

/**
 * @template Row
 * @typedef {{[Key in keyof Row & string]: Row[Key] extends number | null ? Key : never}[keyof Row & string]} NumericKey
 */

/** The number of rows on a page. */
export const PAGE = 25;

/** @param {{connected: boolean}} peer */
export const connection = ({ connected }) =>
    connected ? h('span.badge.good', 'connected') : h('span.badge', 'offline');

/** A longer text, such as a generated id, may wrap, so that it does not push the other columns out of view. */
const MAX_UNBROKEN = 24;

/**
 * @param {string} title
 * @param {Child} content
 */
function textCell(title, content) {
    const cell = h('td', { dataset: { title } }, content);
    if (cell.textContent.length > MAX_UNBROKEN) cell.className = 'long';
    return cell;
}

/**
 * Returns a table of the rows, or the text `empty` if there are none. `columns` maps each column title to a function
 * that renders a row's cell, or to the name of a numeric property of the row.
 *
 * @template Row
 * @param {Row[]} rows
 * @param {string} empty
 * @param {Record<string, NumericKey<Row> | ((row: Row) => Child)>} columns
 */
export function table(rows, empty, columns) {
    if (!rows.length) return h('p.empty', empty);
    const all = Object.entries(columns);
    return h(
        'table',
        h(
            'thead',
            h(
                'tr',
                all.map(([title, cell]) => h(typeof cell === 'string' ? 'th.number' : 'th', title)),
            ),
        ),
        h(
            'tbody',
            rows.map((row) =>
                h(
                    'tr',
                    all.map(([title, cell]) =>
                        typeof cell === 'string'
                            ? h('td.number', { dataset: { title } }, number(/** @type {number | null} */ (row[cell])))
                            : textCell(title, cell(row) ?? '–'),
                    ),
                ),
            ),
        ),
    );
}
