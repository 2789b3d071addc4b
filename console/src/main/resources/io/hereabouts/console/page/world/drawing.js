// The form in the World view that creates, edits and deletes an entity.

import { ApiError, documentOf, entityPath, read, session, statusOf } from '../common/api.js';
import { attributesOf, splitProperties, suggestedId } from './attributes.js';
import { areKnown, categories, suggestCategories } from '../map/categories.js';
import { confirmed, mayDiscard } from '../common/dialogs.js';
import { $, button, fill, focused, h, help, remover } from '../common/dom.js';
import { isPaste } from '../builder/jsontext.js';
import { fit, map } from '../map/map.js';
import { picker } from '../common/picker.js';
import { shape } from './shape.js';
import { editStarted, worldWritten } from '../common/signals.js';
import { update } from '../common/state.js';
import { guardUnsaved } from '../common/unsaved.js';
import { count, messageOf, required } from '../common/values.js';
import { rivalIn, Writer } from '../common/writes.js';

/** @import { Entity } from '#api' */
/** @import { Child } from '#elements' */
/** @import { PropertyRow } from './attributes.js' */
/** @import { ShapeType } from './shape.js' */

/** @type {Record<string, ShapeType>} */
const TYPES = { Polygon: 'Polygon', Circle: 'Circle', Line: 'LineString', Point: 'Point' };

/** A geometry with more vertices is not shown as text, because a text area with megabytes of text is slow. */
const MAX_TEXT_VERTICES = 2_000;

const form = $('entity');

/**
 * The user's input in the form, apart from the geometry and from what its text fields hold.
 *
 * @typedef {object} Input
 * @property {string} nameKey the property that the Name field edits
 * @property {PropertyRow[]} properties
 * @property {string[]} categories
 * @property {Writer} writer
 * @property {Entity} [stored] the entity as it was read; absent for a new entity
 * @property {string} [etag] the ETag of `stored`
 * @property {boolean} [isEdited]
 * @property {boolean} [hasOwnId] whether the user has typed an id
 * @property {boolean} [isTyping] true while the text of the geometry is applied, which must not rewrite that text
 * @property {string | null} [textError] why the text of the geometry is invalid
 */

/**
 * @param {Entity} [stored]
 * @param {string} [etag]
 * @returns {Input}
 */
const inputOf = (stored, etag) => ({
    stored,
    etag,
    ...splitProperties(stored),
    categories: stored?.categories ?? [],
    writer: new Writer(),
});

/** While the form is closed, this input is empty. */
let draft = inputOf();

/**
 * The category of the last created entity. It is the default for the next one, because users often draw several sites
 * in a row.
 */
let lastCategory = '';

/** @param {string} name */
const field = (name) => /** @type {HTMLInputElement} */ (form.elements.namedItem(name));
const isUnsaved = () => draft.isEdited || shape.isChanged();

/** Returns the form's categories, including one that the user has typed but not yet confirmed with Enter. */
const chosenCategories = () => [...new Set([...draft.categories, field('category').value.trim()])].filter(Boolean);

const mayClose = async () => !isUnsaved() || mayDiscard();

function close() {
    draft = inputOf();
    shape.close();
    fill(form);
    $('map').focus({ preventScroll: true });
}

/** @param {...Child} content */
function report(...content) {
    fill($('entity-error'), content);
    if (content.length) $('entity-error').scrollIntoView({ block: 'nearest' });
}

/** Fills in a suggested id, unless the user has typed an id. */
function suggestId() {
    if (!draft.stored && !draft.hasOwnId) field('id').value = suggestedId(field('name').value, chosenCategories()[0]);
}

function edited() {
    draft.isEdited = true;
    if (!draft.textError) report();
    suggestId();
}

function renderCategories() {
    /** @param {string} name */
    const remove = (name) => () => {
        draft.categories = draft.categories.filter((each) => each !== name);
        field('category').focus();
        renderCategories();
        edited();
    };
    fill(
        $('entity-categories'),
        draft.categories.map((name) => h('span.chip', name, remover(name, remove(name)))),
    );
}

function categoryField() {
    /** @param {string} text */
    const suggest = (text) => {
        const isNew = text && areKnown() && !categories.has(text);
        return { options: [...(isNew ? [{ value: text, hint: 'new' }] : []), ...suggestCategories(text).options] };
    };
    /** @param {string} name */
    const chosen = (name) => {
        draft.categories = [...new Set([...draft.categories, name])];
        renderCategories();
        edited();
    };
    const [placeholder, value] = draft.stored ? ['Add a category', ''] : ['such as zone or site/depot', lastCategory];
    return h(
        'div.field',
        h('label', { htmlFor: 'entity-category' }, 'Categories'),
        h('div.chips', { id: 'entity-categories' }),
        picker({ id: 'entity-category', name: 'category', ariaLabel: 'Category', placeholder, value, suggest, chosen }),
    );
}

/**
 * Returns the inputs for one property. The value is changed only when the user types, so the line breaks of an
 * untouched value stay exactly as they were imported.
 *
 * @param {PropertyRow} property
 */
function propertyRow(property) {
    /**
     * @param {keyof PropertyRow} key
     * @param {string} ariaLabel
     */
    const control = (key, ariaLabel) => ({
        ariaLabel,
        placeholder: key,
        value: property[key],
        /** @param {{currentTarget: {value: string}}} event */
        oninput: ({ currentTarget }) => (property[key] = currentTarget.value),
    });
    const remove = () => {
        draft.properties.splice(draft.properties.indexOf(property), 1);
        renderProperties();
        edited();
    };
    return h(
        'div.property',
        h('input', control('key', 'Property name')),
        h('textarea', { rows: 1, ...control('value', `Value of ${property.key || 'the property'}`) }),
        remover(property.key || 'the property', remove),
    );
}

function renderProperties() {
    const add = () => {
        draft.properties.push({ key: '', value: '' });
        renderProperties();
        [...$('entity-properties').querySelectorAll('input')].at(-1)?.focus();
    };
    fill($('entity-properties'), draft.properties.map(propertyRow), button('button.link', 'Add a property', add));
}

function renderGeometry() {
    const isLong = shape.vertices() > MAX_TEXT_VERTICES;
    draft.textError = null;
    required(field('radius').parentElement).hidden = shape.radius() == null;
    field('radius').value = String(shape.radius() ?? '');
    if (!draft.isTyping) field('geometry').value = isLong ? '' : shape.text();
    field('geometry').placeholder = isLong
        ? `${count(shape.vertices(), 'vertex', 'vertices')} are too many to show. What you paste replaces them.`
        : 'POLYGON ((13.40 52.50, 13.41 52.50, 13.41 52.51, 13.40 52.50))';
    report();
}

/**
 * Applies the text with each input. A `change` event comes only when the user presses Save, and the form's new layout
 * would then move that button away from under the click.
 *
 * @param {Event} event
 */
function readGeometryText(event) {
    const text = field('geometry').value;
    draft.textError = null;
    if (!text.trim()) return;
    draft.isTyping = true;
    try {
        shape.setText(text);
        if (event instanceof InputEvent && isPaste(event)) fit(required(shape.extent()));
        else revealShape();
    } catch (error) {
        report((draft.textError = messageOf(error)));
    } finally {
        draft.isTyping = false;
    }
}

function revealShape() {
    const extent = shape.extent();
    if (extent && !ol.extent.intersects(map.getView().calculateExtent(), extent)) fit(extent);
}

function render() {
    const { stored, nameKey } = draft;
    const setRadius = () => {
        const metres = field('radius').valueAsNumber;
        if (metres >= 1) shape.setRadius(metres);
        else renderGeometry();
    };
    fill(
        form,
        h('h2', stored ? `Edit ${stored.id}` : 'New entity', help('docs/guides/console.md#drawing-zones-and-sites')),
        h(
            'label',
            nameKey === 'name' ? 'Name' : `Name (${nameKey})`,
            h('input', { name: 'name', value: stored?.name ?? '', autocomplete: 'off' }),
        ),
        categoryField(),
        !stored &&
            h(
                'label',
                'Id',
                h('input.code', { name: 'id', oninput: () => (draft.hasOwnId = field('id').value !== '') }),
            ),
        h('label', 'Radius, meters', h('input', { name: 'radius', type: 'number', min: '1', onchange: setRadius })),
        h('div.field', h('span.hint', 'Properties'), h('div.field', { id: 'entity-properties' })),
        h(
            'details',
            h('summary.hint', 'Geometry as text'),
            h('textarea.code', {
                name: 'geometry',
                ariaLabel: 'Geometry as WKT or GeoJSON',
                rows: 6,
                oninput: readGeometryText,
            }),
        ),
        h(
            'div.actions',
            h('p.error', { id: 'entity-error', role: 'alert' }),
            h('button.primary', { name: 'save' }, 'Save'),
            button('button', 'Cancel', async () => (await mayClose()) && close()),
            stored && button('button.danger', 'Delete', remove),
        ),
    );
    renderCategories();
    renderProperties();
    renderGeometry();
    suggestId();
}

/** @param {{type?: ShapeType, stored?: Entity, etag?: string}} what */
async function open({ type, stored, etag }) {
    update({ view: 'world' });
    if (!(await mayClose())) return;
    draft = inputOf(stored, etag);
    editStarted.emit();
    shape.open({
        id: stored?.id,
        geometry: stored?.geometry,
        type,
        onchange: renderGeometry,
        // On a touch screen, the Name field is not focused, because the keyboard would cover the drawing.
        ondrawn: () => matchMedia('(pointer: coarse)').matches || field('name').focus(),
        onescape: () => form.inert || isUnsaved() || close(),
    });
    render();
    map.updateSize();
    revealShape();
    form.scrollIntoView({ block: 'nearest' });
    $('map').focus({ preventScroll: true });
}

/**
 * Opens the form for an existing entity in the World view. The promise is rejected if the entity cannot be read.
 *
 * @param {string} id
 */
async function editEntity(id) {
    const response = await read('GET', entityPath(id));
    const stored = /** @type {Entity} */ (await documentOf(response));
    await open({ stored, etag: required(response.headers.get('ETag')) });
}

/**
 * Returns the Edit button for an entity's card, or false if the user may not change the world model.
 *
 * @param {string} id
 */
export function editButton(id) {
    const onclick = () => editEntity(id).catch((error) => edit.parentElement?.after(h('p.error', error.message)));
    /** @type {HTMLButtonElement} */
    const edit = h('button', { onclick }, 'Edit');
    return session.permissions.writeWorld && edit;
}

/**
 * Sends the request that saves the form. Unless `overwrite` is true, it fails if another user has changed the entity in
 * the meantime, or if the id of a new entity is taken.
 *
 * @param {boolean} overwrite
 */
function write(overwrite) {
    const { stored, etag, textError, writer } = draft;
    shape.finish();
    if (textError) throw new Error(textError);
    if (!stored && !shape.vertices()) throw new Error('Draw the shape on the map, or enter its geometry as text.');
    const attributes = attributesOf({ ...draft, name: field('name').value, categories: chosenCategories() });
    const body = { ...attributes, ...(shape.isChanged() && { geometry: shape.geometry() }) };
    const id = stored?.id ?? field('id').value.trim();
    if (/^\.{0,2}$/.test(id)) throw new Error('Give the entity an id, such as depot/north.');
    if (stored && !overwrite) return writer.send('PATCH', entityPath(id), body, { 'If-Match': required(etag) });
    const whole = { type: 'Feature', geometry: stored?.geometry, ...body };
    return writer.send('PUT', entityPath(id), whole, overwrite ? {} : { 'If-None-Match': '*' });
}

/** @param {unknown} error */
function explain(error) {
    /** @param {string} label */
    const overwrite = (label) => button('button.link', label, () => save(true));
    const [message, status] = [messageOf(error), statusOf(error)];
    const { stored, writer } = draft;
    if (error instanceof ApiError && error.position) {
        shape.mark(error.position);
        const advice = 'Move or remove a vertex, and save again.';
        report(`The outline is invalid at the red ring on the map. ${advice} (${message})`);
    } else if (status === 412 && !stored) {
        const cause = writer.hasLostAnswer ? ', perhaps by your earlier attempt' : '';
        report(`The id ${field('id').value} is taken${cause}. Choose another, or `, overwrite('replace that entity'));
    } else if (status === 412 || status === 404) {
        const done = `${rivalIn(writer)} has ${status === 404 ? 'deleted' : 'changed'} this entity`;
        report(`${done} since you opened it. Cancel, or `, overwrite('save your version'));
    } else report(message);
}

/**
 * Runs a save or a deletion, unless one is already running. The form closes on success, and keeps its input on failure.
 *
 * @param {string} progress
 * @param {() => Promise<Entity | null>} task
 * @param {(error: unknown) => unknown} failed
 */
async function submit(progress, task, failed) {
    if (form.inert) return;
    const control = focused();
    form.inert = true;
    field('save').textContent = progress;
    try {
        const entity = await task().finally(() => (form.inert = false));
        close();
        worldWritten.emit(entity);
    } catch (error) {
        field('save').textContent = 'Save';
        control.focus();
        failed(error);
    }
}

/** @param {boolean} overwrite */
function save(overwrite) {
    if (draft.stored && !isUnsaved()) return close();
    const task = async () => {
        const entity = /** @type {Entity} */ ((await write(overwrite)).answer);
        if (!draft.stored) [lastCategory] = entity.categories;
        return entity;
    };
    submit('Saving…', task, explain);
}

async function remove() {
    const { id, name } = required(draft.stored);
    const consequence = 'It leaves all neighborhoods and geofence collections at once. This cannot be undone.';
    if (!(await confirmed(`Delete ${name ? `${name} (${id})` : id}?`, consequence, 'Delete'))) return;
    const task = () => draft.writer.send('DELETE', entityPath(id)).then(() => null);
    submit('Deleting…', task, (error) => report(messageOf(error)));
}

form.oninput = edited;
form.addEventListener('submit', (event) => {
    event.preventDefault();
    save(false);
});
guardUnsaved(isUnsaved);

if (session.permissions.readWorld && session.permissions.writeWorld) {
    const tools = Object.entries(TYPES).map(([label, type]) =>
        h('button', { title: `Draw a ${label.toLowerCase()}`, onclick: () => open({ type }) }, label),
    );
    fill($('draw'), h('h2', 'Draw'), tools);
}
