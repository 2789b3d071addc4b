// The form of the Subscribe view, which edits the subscription in the page's state.

import { getEntity, session } from '../common/api.js';
import { suggestCategories } from '../map/categories.js';
import { choose } from '../map/choices.js';
import { $, closer, fill, h, help } from '../common/dom.js';
import {
    appendStage,
    including,
    isComplete,
    isSpatial,
    orAbsent,
    removeStage,
    removeUnusableConditions,
    selectedStages,
    setEvents,
    stagesOf,
} from './draft.js';
import { drawCircle, drawShape, entitiesAt, geoJson, use } from '../map/map.js';
import { picker, suggestEntities } from '../common/picker.js';
import { evaluate, report, revealExtent } from './preview.js';
import { circleReference, nameOf } from './references.js';
import './snippets.js';
import { state, subscription, update, watch } from '../common/state.js';
import { stageColour } from '../map/styles.js';
import { required } from '../common/values.js';

/** @import { Entity } from '#api' */
/** @import { EventOf, Properties } from '#elements' */
/** @import { Reference, Stage } from './draft.js' */
/** @import { DrawnCircle } from '../map/map.js' */

const RELATIONS = 'intersects dwithin within coveredBy contains covers crosses overlaps touches equals disjoint'.split(
    ' ',
);
const EVENTS = ['enter', 'exit', 'inside', 'dwell', 'cross'];

/** The subscription that the form shows. The controls modify this object, and then call `save` or `change`. */
let draft = subscription();

/** Stores the draft in the page's state without rendering the form again, so that the user can continue typing. */
const save = () => update({ json: JSON.stringify(draft) });

/**
 * Returns an event handler that applies the edit, stores the draft and renders the form again.
 *
 * @template {unknown[]} Values
 * @param {(...values: Values) => unknown} edit
 * @returns {(...values: Values) => void}
 */
const change =
    (edit) =>
    (...values) => {
        edit(...values);
        removeUnusableConditions(draft);
        use(null);
        save();
        render();
    };

const stages = () => stagesOf(draft);

/** @param {string} path */
const problem = (path) => h('p.error', { dataset: { path } });
/**
 * @param {string} text
 * @param {() => unknown} remove
 */
const chip = (text, remove) => h('span.chip', text, closer(`Remove ${text}`, change(remove)));
/**
 * @param {string} label
 * @param {boolean} checked
 * @param {(checked: boolean) => unknown} edit
 */
const checkbox = (label, checked, edit) =>
    h('label.check', h('input', { type: 'checkbox', checked, onchange: change(() => edit(!checked)) }), label);
/**
 * @param {string} label
 * @param {string} value
 * @param {string[]} options
 * @param {(value: string) => unknown} edit
 */
const select = (label, value, options, edit) =>
    h(
        'label',
        label,
        h(
            'select',
            { ariaLabel: label, value, onchange: ({ currentTarget }) => change(edit)(currentTarget.value) },
            [...new Set([...options, value])].map((option) => h('option', option)),
        ),
    );

/**
 * @template {string} K
 * @param {string | Node} label
 * @param {Partial<Record<K, unknown>>} owner
 * @param {K} key
 * @param {Properties<HTMLInputElement>} properties
 */
function input(label, owner, key, properties) {
    /** @param {EventOf<HTMLInputElement, 'input'>} event */
    const oninput = ({ currentTarget: target }) => {
        owner[key] = target.value === '' ? undefined : target.type === 'number' ? target.valueAsNumber : target.value;
        save();
    };
    const value = typeof owner[key] === 'object' ? JSON.stringify(owner[key]) : String(owner[key] ?? '');
    return h('label', label, h('input.code', { value, oninput, spellcheck: false, ...properties }));
}

/** @param {(id: string) => unknown} edit */
function pick(edit) {
    use({
        hint: 'Click an entity on the map, or search for one.',
        click: ({ pixel }) => entitiesAt(pixel).then((entities) => choose(entities, change(edit)), report),
    });
}

/**
 * Returns a search field for entities. Choosing an entity calls `edit` with its id, and moves the map to the entity
 * unless it is already in view.
 *
 * @param {string} ariaLabel
 * @param {(id: string) => unknown} edit
 */
function entitySearch(ariaLabel, edit) {
    /** @param {Entity} entity */
    const reveal = ({ geometry }) => geometry && revealExtent(geoJson.readGeometry(geometry).getExtent());
    /** @param {string} id */
    const chosen = (id) => {
        change(edit)(id);
        getEntity(id).then(reveal, report);
    };
    const placeholder = 'Search for an entity…';
    return session.permissions.readWorld && picker({ ariaLabel, placeholder, suggest: suggestEntities, chosen });
}

/** @param {(circle: DrawnCircle) => unknown} edit */
const circleButton = (edit) => h('button', { onclick: () => drawCircle(change(edit)) }, 'Circle');

/**
 * @param {string} label
 * @param {'LineString' | 'Polygon'} type
 * @param {(shape: {wkt: string}) => unknown} edit
 */
const shapeButton = (label, type, edit) => h('button', { onclick: () => drawShape(type, change(edit)) }, label);

function addStage() {
    change(() => appendStage(draft))();
    const [first, second] = stages();
    if (!second) pick((id) => (first.references = [id]));
}

/**
 * @param {Stage} stage
 * @param {number} index
 */
function referenceControls(stage, index) {
    /**
     * @param {Reference} reference
     * @param {boolean} [included]
     */
    const refer = (reference, included = true) =>
        (stage.references = orAbsent(including(stage.references, reference, included)));
    return [
        h(
            'div.chips',
            h('span.hint', 'References'),
            [...Array(index).keys()].map((earlier) =>
                checkbox(
                    `Stage ${earlier}`,
                    Boolean(stage.from?.includes(earlier)),
                    (on) => (stage.from = orAbsent(including(stage.from, earlier, on))),
                ),
            ),
            stage.references?.map((reference) => chip(nameOf(reference), () => refer(reference, false))),
        ),
        entitySearch('Add a reference', refer),
        h(
            'div.chips',
            h('button', { onclick: () => pick(refer) }, 'Entity'),
            circleButton((circle) => refer(circleReference(circle))),
            shapeButton('Line', 'LineString', refer),
            shapeButton('Polygon', 'Polygon', refer),
        ),
    ];
}

/** @param {Stage} stage */
function categoryControls(stage) {
    /**
     * @param {string} name
     * @param {boolean} included
     */
    const include = (name, included) => (stage.categories = orAbsent(including(stage.categories, name, included)));
    return [
        h(
            'div.chips',
            stage.categories?.map((name) => chip(name, () => include(name, false))),
        ),
        picker({
            name: 'category',
            ariaLabel: 'Add a category',
            placeholder: 'Add a category…',
            suggest: suggestCategories,
            chosen: change((name) => include(name, true)),
        }),
    ];
}

/** @param {Stage} stage */
function conditionControls(stage) {
    const { relation, distance } = stage.where ?? { relation: 'intersects' };
    return h(
        'div.row',
        select(
            'Relation',
            relation ?? 'see JSON',
            RELATIONS,
            (next) => (stage.where = { relation: next, distance: next === 'dwithin' ? 100 : undefined }),
        ),
        (relation === 'dwithin' || distance != null) &&
            input('Meters', required(stage.where), 'distance', { type: 'number', min: '0' }),
        select('Match', stage.match ?? 'any', ['any', 'all', 'none'], (match) => (stage.match = match)),
    );
}

/** @param {Stage} stage */
function nextStep(stage) {
    if (isSpatial(stage)) return !isComplete(stage) && 'Next, add a category.';
    return stage.moving
        ? 'Pick or draw a reference.'
        : 'Pick or draw a reference. Without one, the stage selects from its categories everywhere.';
}

/**
 * @param {Stage} stage
 * @param {number} index
 */
function stageCard(stage, index) {
    const hint = nextStep(stage);
    const path = `$.stages[${index}]`;
    return h(
        'section.card.stack.stage',
        { id: `stage-${index}`, ariaLabel: `Stage ${index}`, colour: `var(--${stageColour(index)})` },
        h(
            'div.row',
            h('h3', `Stage ${index}`, help('docs/guides/neighborhoods.md#neighborhood-descriptors')),
            h('output.badge'),
            closer(
                `Remove stage ${index}`,
                change(() => removeStage(draft, index)),
            ),
        ),
        categoryControls(stage),
        problem(`${path}.categories`),
        input('Filter, in CEL', stage, 'filter', { placeholder: "properties.tier == 'gold'" }),
        problem(`${path}.filter`),
        isSpatial(stage) && conditionControls(stage),
        problem(`${path}.where`),
        referenceControls(stage, index),
        problem(path),
        hint && h('p.hint', hint),
        h(
            'div.chips',
            stages().length > 1 &&
                checkbox(
                    'Subscribe to it',
                    selectedStages(draft).includes(index),
                    (on) => (required(draft.neighborhood).select = including(selectedStages(draft), index, on)),
                ),
            (stage.moving || index === stages().length - 1) &&
                checkbox('Moving entities', Boolean(stage.moving), (on) => {
                    stage.moving = on || undefined;
                    required(draft.neighborhood).select = [index];
                }),
        ),
    );
}

function geofenceControls() {
    /** @param {string} id */
    const useEntity = (id) => (draft.geofence = `ENTITY (${id})`);
    const locate = () =>
        use({
            hint: 'Click where the subscriber is.',
            click: change(({ at }) => update({ location: `POINT (${at.join(' ')})` })),
        });
    return h(
        'section.stack',
        { id: 'geofence' },
        h('h2', 'Geofence', help('docs/guides/geofences.md')),
        h(
            'div.chips',
            h('button', { onclick: () => pick(useEntity) }, 'Entity'),
            circleButton(({ centre, metres }) => (draft.geofence = `CIRCLE (${centre.join(' ')}, ${metres})`)),
            shapeButton('Polygon', 'Polygon', ({ wkt }) => (draft.geofence = wkt)),
            h('button', { onclick: locate }, 'My place'),
            state.location !== '' && chip(state.location, () => update({ location: '' })),
        ),
        entitySearch('Use an entity as the geofence', useEntity),
        input('Where publications must be', draft, 'geofence', { type: 'search', placeholder: 'anywhere' }),
        problem('$.geofence'),
        h(
            'p.hint',
            'A geofence tests the location of each publication. A fixed sensor that sends none is at its point in the world model. For lines and areas, use a neighborhood.',
        ),
    );
}

function eventControls() {
    const wanted = draft.detect?.split(/\s*,\s*/) ?? [];

    return [
        h('h2', 'Events', help('docs/guides/geofences.md#enter-and-exit-events')),
        h(
            'div.chips',
            EVENTS.map((event) =>
                checkbox(event, wanted.includes(event), (on) => setEvents(draft, including(wanted, event, on))),
            ),
        ),
        wanted.length > 0 &&
            h(
                'div.row',
                input('Hysteresis, meters', draft, 'hysteresis', { type: 'number', min: '0', placeholder: '20' }),
                wanted.includes('dwell') && input('Dwell, seconds', draft, 'dwell', { type: 'number', min: '0' }),
            ),
        ['$.detect', '$.dwell', '$.hysteresis'].map(problem),
    ];
}

function render() {
    try {
        fill(
            $('form'),
            h(
                'div.row',
                h('h2', 'Neighborhood', help('docs/guides/neighborhoods.md')),
                h('button', { onclick: addStage }, 'Add stage'),
            ),
            stages().length
                ? stages().map(stageCard)
                : h(
                      'p.hint',
                      'Select entities by their relation to others, such as the sensors in a district. Add a stage to begin.',
                  ),
            h('p.warning', { id: 'warnings' }),
            problem('$'),
            geofenceControls(),
            eventControls(),
            input(
                h('span', 'Content filter, in CEL', help('docs/guides/geofences.md#content-filters')),
                draft,
                'content-filter',
                { placeholder: 'payload.speed > 50' },
            ),
            problem('$.content-filter'),
        );
    } catch {
        fill(
            $('form'),
            h('p.empty', 'The form cannot show this JSON. Correct it, or delete it to begin again.'),
            problem('$'),
        );
    }
    evaluate();
}

render();
watch(['json', 'location'], () => {
    if (state.json === JSON.stringify(draft)) return evaluate();
    draft = subscription();
    if (state.view === 'subscribe') use(null);
    render();
});
