// Describes what an import would change, or has changed.

import { h } from '../common/dom.js';
import { count, number } from '../common/values.js';

/** @import { ImportOutcome, ImportPreview } from '#api' */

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
export function findingsOf(preview, imported) {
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
    return [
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
    ];
}

/**
 * Returns a summary of the import's effects, for display next to the Import button. On a phone, the preview's figures
 * may be scrolled out of view.
 *
 * @param {Partial<ImportOutcome>} outcome
 */
export const consequences = ({ changed, ofOtherCategory, rejected = 0 }) =>
    [
        changed && `${count(changed, 'entity', 'entities')} will be replaced.`,
        ofOtherCategory && `${count(ofOtherCategory, 'of them has', 'of them have')} another category.`,
        rejected > 0 && `${count(rejected, 'row is', 'rows are')} rejected.`,
        'Nothing changes until you press Import.',
    ]
        .filter(Boolean)
        .join(' ');
