// The form in the World view that creates, edits and deletes an entity. This module dispatches two events on the map:
// `edit` when the form opens, and `saved` after a write. `saved` has the `entity`, except after a deletion.

import { entityPath, request, session } from './api.js';
import { categories, fold, suggestCategories } from './categories.js';
import { $, closer, count, fill, h, parseForeign } from './dom.js';
import { fit, map } from './map.js';
import { picker } from './picker.js';
import { shape } from './shape.js';
import { update } from './state.js';

const TYPES = { Polygon: 'Polygon', Circle: 'Circle', Line: 'LineString', Point: 'Point' };

/** A geometry with more vertices is not shown as text, because a text area with megabytes of text is slow. */
const MAX_TEXT_VERTICES = 2_000;

const form = $('entity');

/**
 * The user's input in the form; null while the form is closed. For an existing entity, `stored` is its Feature and
 * `etag` its ETag.
 */
let draft = null;

/**
 * The category of the last created entity. It is the default for the next one, because users often draw several sites
 * in a row.
 */
let lastCategory = '';

const field = (name) => form.elements.namedItem(name);
const button = (selector, label, onclick) => h(selector, { type: 'button', onclick }, label);
const remover = (what, onclick) => Object.assign(closer(`Remove ${what}`, onclick), { type: 'button' });
const isUnsaved = () => draft && (draft.isEdited || shape.isChanged());

/** Returns the form's categories, including one that the user has typed but not yet confirmed with Enter. */
const chosenCategories = () => [...new Set([...draft.categories, field('category').value.trim()])].filter(Boolean);

/** Asks a question in a modal dialog. The promise resolves to true if the user presses the button labeled `action`. */
function confirmed(question, consequence, action) {
    const choice = (selector, label, value) => button(selector, label, () => dialog.close(value));
    const dialog = h(
        'dialog.card.question',
        { ariaLabel: question, onkeydown: (event) => event.stopPropagation() },
        h(
            'div.stack',
            h('h2', question),
            h('p', consequence),
            h('div.chips', choice('button', 'Keep', ''), choice('button.danger', action, action)),
        ),
    );
    document.body.append(dialog);
    dialog.showModal();
    return new Promise((resolve) => {
        dialog.onclose = () => {
            dialog.remove();
            resolve(dialog.returnValue === action);
        };
    });
}

const mayClose = async () => !isUnsaved() || confirmed('Discard your changes?', 'They are not saved.', 'Discard');

function close() {
    draft = null;
    shape.close();
    fill(form);
    $('map').focus({ preventScroll: true });
}

function report(...content) {
    fill($('entity-error'), content);
    if (content.length) $('entity-error').scrollIntoView({ block: 'nearest' });
}

/**
 * Fills in a suggested id, such as `depot/north-yard` for "North Yard" in `site/depot`, unless the user has typed an
 * id.
 */
function suggestId() {
    if (draft.stored || draft.hasOwnId) return;
    const [category] = chosenCategories();
    const slug = fold(field('name').value)
        .normalize()
        .match(/[\p{L}\p{M}\p{N}]+/gu)
        ?.join('-');
    const own = slug ?? (category && (categories.get(category) ?? 0) + 1);
    field('id').value = [category?.split('/').pop(), own].filter(Boolean).join('/');
}

function edited() {
    draft.isEdited = true;
    if (!draft.textError) report();
    suggestId();
}

function renderCategories() {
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
    const suggest = (text) => {
        const isNew = text && !categories.has(text);
        return { options: [...(isNew ? [{ value: text, hint: 'new' }] : []), ...suggestCategories(text).options] };
    };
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
 */
function propertyRow(property) {
    const control = (tag, key, ariaLabel) =>
        h(tag, {
            ariaLabel,
            placeholder: key,
            value: property[key],
            rows: 1,
            oninput: ({ target }) => (property[key] = target.value),
        });
    const remove = () => {
        draft.properties.splice(draft.properties.indexOf(property), 1);
        renderProperties();
        edited();
    };
    return h(
        'div.property',
        control('input', 'key', 'Property name'),
        control('textarea', 'value', `Value of ${property.key || 'the property'}`),
        remover(property.key || 'the property', remove),
    );
}

function renderProperties() {
    const add = () => {
        draft.properties.push({ key: '', value: '' });
        renderProperties();
        [...$('entity-properties').querySelectorAll('input')].at(-1).focus();
    };
    fill($('entity-properties'), draft.properties.map(propertyRow), button('button.link', 'Add a property', add));
}

function renderGeometry() {
    const isLong = shape.vertices() > MAX_TEXT_VERTICES;
    draft.textError = null;
    field('radius').parentElement.hidden = shape.radius() == null;
    field('radius').value = shape.radius() ?? '';
    field('geometry').value = isLong ? '' : shape.text();
    field('geometry').placeholder = isLong
        ? `${count(shape.vertices(), 'vertex', 'vertices')} are too many to show. What you paste replaces them.`
        : 'POLYGON ((13.40 52.50, 13.41 52.50, 13.41 52.51, 13.40 52.50))';
    report();
}

function readGeometryText({ target }) {
    if (!target.value.trim()) return renderGeometry();
    try {
        shape.setText(target.value);
        fit(shape.extent());
    } catch (error) {
        report((draft.textError = error.message));
    }
}

function render() {
    const { stored, nameKey } = draft;
    const setRadius = ({ target }) =>
        target.valueAsNumber >= 1 ? shape.setRadius(target.valueAsNumber) : renderGeometry();
    fill(
        form,
        h('h2', stored ? `Edit ${stored.id}` : 'New entity'),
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
                h('input.code', { name: 'id', oninput: ({ target }) => (draft.hasOwnId = target.value !== '') }),
            ),
        h('label', 'Radius, meters', h('input', { name: 'radius', type: 'number', min: 1, onchange: setRadius })),
        h('div.field', h('span.hint', 'Properties'), h('div.field', { id: 'entity-properties' })),
        h(
            'details',
            h('summary.hint', 'Geometry as text'),
            h('textarea.code', {
                name: 'geometry',
                ariaLabel: 'Geometry as WKT or GeoJSON',
                rows: 6,
                onchange: readGeometryText,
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

async function open({ type, stored, etag }) {
    update({ view: 'world' });
    if (!(await mayClose())) return;
    const entries = Object.entries(stored?.properties ?? {});
    // The Name field edits the property that supplies the display name, such as stop_name.
    const naming = entries.filter(([, value]) => value === stored.name).map(([key]) => key);
    const nameKey = ['name', ...naming].find((key) => naming.includes(key) && /name|title|label/i.test(key)) ?? 'name';
    const properties = entries.filter(([key]) => key !== nameKey).map(([key, value]) => ({ key, value }));
    draft = { stored, etag, nameKey, properties, categories: stored?.categories ?? [] };
    map.dispatchEvent('edit');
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
    if (shape.extent() && !ol.extent.intersects(map.getView().calculateExtent(), shape.extent())) fit(shape.extent());
    form.scrollIntoView({ block: 'nearest' });
    $('map').focus({ preventScroll: true });
}

/** Opens the form for an existing entity in the World view. The promise is rejected if the entity cannot be read. */
async function editEntity(id) {
    const response = await request('GET', entityPath(id));
    await open({ stored: parseForeign(await response.text()), etag: response.headers.get('ETag') });
}

/** Returns the Edit button for an entity's card, or false if the user may not change the world model. */
export function editButton(id) {
    const onclick = ({ target }) =>
        editEntity(id).catch((error) => target.parentNode.after(h('p.error', error.message)));
    return session.permissions.writeWorld && h('button', { onclick }, 'Edit');
}

/**
 * Returns the categories and properties in the form. Throws an Error for the user if something is missing or invalid.
 */
function attributes() {
    const name = field('name').value.trim();
    const entries = draft.properties
        .map(({ key, value }) => [key.trim(), value])
        .filter(([key, value]) => key || value);
    if (name) entries.push([draft.nameKey, name]);
    entries.forEach(([key, value], index) => {
        if (!key) throw new Error(`Give the property with the value "${value}" a name.`);
        if (!value) throw new Error(`Give the property ${key} a value, or remove it.`);
        if (key === 'categories') throw new Error('A property cannot be called categories.');
        if (entries.findIndex(([other]) => other === key) < index) throw new Error(`The property ${key} occurs twice.`);
    });
    if (!chosenCategories().length) throw new Error('Add a category, such as zone or site/depot.');
    return { categories: chosenCategories(), properties: Object.fromEntries(entries) };
}

/**
 * Sends the request that saves the form. Unless `overwrite` is true, it fails if another user has changed the entity in
 * the meantime, or if the id of a new entity is taken.
 */
function write(overwrite) {
    const { stored, etag, textError } = draft;
    shape.finish();
    if (textError) throw new Error(textError);
    if (!stored && !shape.vertices()) throw new Error('Draw the shape on the map, or enter its geometry as text.');
    const body = { ...attributes(), ...(shape.isChanged() && { geometry: shape.geometry() }) };
    const id = stored?.id ?? field('id').value.trim();
    if (/^\.{0,2}$/.test(id)) throw new Error('Give the entity an id, such as depot/north.');
    if (stored && !overwrite) return request('PATCH', entityPath(id), body, null, { 'If-Match': etag });
    const whole = { type: 'Feature', geometry: stored?.geometry, ...body };
    return request('PUT', entityPath(id), whole, null, overwrite ? {} : { 'If-None-Match': '*' });
}

function explain(error) {
    const overwrite = (label) => button('button.link', label, () => save(true));
    const invalid = /^geometry: (.*) at (\S+) (\S+)$/.exec(error.message);
    if (invalid) {
        shape.mark([Number(invalid[2]), Number(invalid[3])]);
        const reason = /self-intersection/i.test(invalid[1]) ? 'The outline crosses itself' : invalid[1];
        report(`${reason} at the red ring on the map. Move or remove a vertex, and save again.`);
    } else if (error.status === 412 && !draft.stored) {
        report(`The id ${field('id').value} is taken. Choose another, or `, overwrite('replace that entity'));
    } else if (error.status === 412 || error.status === 404) {
        const done = error.status === 404 ? 'deleted' : 'changed';
        report(`Somebody has ${done} this entity since you opened it. Cancel, or `, overwrite('save your version'));
    } else report(error.message);
}

/**
 * Runs a save or a deletion, unless one is already running. The form closes on success, and keeps its input on failure.
 */
async function submit(progress, task, failed) {
    if (form.inert) return;
    const focused = document.activeElement;
    form.inert = true;
    field('save').textContent = progress;
    try {
        const entity = await task().finally(() => (form.inert = false));
        close();
        map.dispatchEvent({ type: 'saved', entity });
    } catch (error) {
        field('save').textContent = 'Save';
        focused.focus();
        failed(error);
    }
}

function save(overwrite) {
    if (draft.stored && !isUnsaved()) return close();
    const task = async () => {
        const entity = parseForeign(await (await write(overwrite)).text());
        if (!draft.stored) [lastCategory] = entity.categories;
        return entity;
    };
    submit('Saving…', task, explain);
}

async function remove() {
    const { id, name } = draft.stored;
    const consequence = 'It leaves all neighborhoods and geofence collections at once. This cannot be undone.';
    if (!(await confirmed(`Delete ${name ? `${name} (${id})` : id}?`, consequence, 'Delete'))) return;
    const task = async () => void (await request('DELETE', entityPath(id)));
    submit('Deleting…', task, (error) => report(error.message));
}

form.oninput = edited;
form.onsubmit = (event) => {
    event.preventDefault();
    save(false);
};
addEventListener('beforeunload', (event) => isUnsaved() && event.preventDefault());

if (session.permissions.readWorld) {
    const tools = Object.entries(TYPES).map(([label, type]) =>
        h('button', { title: `Draw a ${label.toLowerCase()}`, onclick: () => open({ type }) }, label),
    );
    fill(
        $('draw'),
        session.permissions.writeWorld
            ? [h('h2', 'Draw'), tools]
            : h('p.hint', 'To draw and edit entities, ask for the permission write-world.'),
    );
}
