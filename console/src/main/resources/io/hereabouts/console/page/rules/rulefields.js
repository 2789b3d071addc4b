// The controls for the fields of a rule's form.

import { session } from '../common/api.js';
import { areKnown, categories, suggestCategories, UNCHECKED } from '../map/categories.js';
import { fill, findAll, h, remover } from '../common/dom.js';
import { picker, suggestEntities } from '../common/picker.js';
import { book } from './rulebook.js';
import { applies, itemsOf, keysFrom, missingField, valuesIn } from './ruleforms.js';
import { idOf, isSame, stageOf } from './ruleset.js';
import { required } from '../common/values.js';

/** @import { Field } from './ruleforms.js' */
/** @import { Keys, Stage } from './ruleset.js' */

/** @typedef {{id: string, name: string, value: string, set: (text: string) => void}} Binding */

const MAX_CATEGORIES = 6;

let controls = 0;

/**
 * Suggests categories and single entities. The value of each suggestion is a stage as JSON.
 *
 * @param {string} text
 * @param {AbortSignal} signal
 */
async function suggestStages(text, signal) {
    const known = areKnown() ? suggestCategories(text).options.slice(0, MAX_CATEGORIES) : [];
    const found =
        text && session.permissions.readWorld
            ? await suggestEntities(text, signal, (entity) => JSON.stringify(stageOf(entity)))
            : {};
    /**
     * @param {string} category
     * @param {string} hint
     */
    const all = (category, hint) => ({
        value: JSON.stringify({ categories: [category] }),
        label: `Any ${category}`,
        hint,
    });
    const options = [
        ...known.map(({ value, hint }) => all(value, `${hint} in this category`)),
        ...(found.options ?? []),
        ...(text && !categories.has(text)
            ? [all(text, areKnown() ? 'a category that has no entities yet' : UNCHECKED)]
            : []),
    ];
    const advice = session.permissions.readWorld ? 'Draw or import sites under World, or type' : 'Type';
    return { options, note: !options.length && `${advice} a category.` };
}

/**
 * @param {Field} field
 * @param {Binding} binding
 */
function stagesControl({ label }, { id, name, value, set }) {
    /** @type {Stage[]} */
    let stages = value ? JSON.parse(value) : [];
    const chips = h('div.chips');
    /** @param {Stage[]} next */
    function change(next) {
        stages = next;
        render();
        required(search.querySelector('input')).focus();
        set(stages.length ? JSON.stringify(stages) : '');
    }
    function render() {
        const chip = (/** @type {Stage} */ stage) => {
            const text = idOf(stage) ?? `any ${stage.categories.join(' or ')}`;
            return h(
                'span.chip',
                text,
                remover(text, () => change(stages.filter((each) => each !== stage))),
            );
        };
        fill(chips, stages.map(chip));
    }
    /** @param {string} json */
    const chosen = (json) => change([...stages.filter((each) => !isSame(each, JSON.parse(json))), JSON.parse(json)]);
    const placeholder = 'Add a category, or search by name';
    const search = picker({ id, name, placeholder, ariaLabel: label, suggest: suggestStages, chosen });
    render();
    return [chips, search];
}

/**
 * @param {Field} field
 * @param {Binding} binding
 */
function eventsControl({ label, options }, { id, value, set }) {
    const chosen = new Set(itemsOf(value));
    // An event that the form does not offer gets a checkbox too, if the rule has it.
    const all = { ...Object.fromEntries([...chosen].map((event) => [event, event])), ...options };
    const box = (/** @type {string} */ event) => {
        const onchange = () => {
            if (!chosen.delete(event)) chosen.add(event);
            set([...chosen].join());
        };
        return h('label.check', h('input', { type: 'checkbox', checked: chosen.has(event), onchange }), all[event]);
    };
    return h('div.chips', { id, role: 'group', ariaLabel: label }, Object.keys({ ...options, ...all }).map(box));
}

/**
 * @param {string[][]} options values with their labels
 * @param {Binding} binding
 */
const select = (options, { id, name, value, set }) =>
    h(
        'select',
        { id, name, onchange: ({ currentTarget }) => set(currentTarget.value) },
        options.map(([each, label]) => h('option', { value: each, selected: each === value }, label)),
    );

/**
 * @param {Field} field
 * @param {Binding} binding
 */
function control(field, binding) {
    if (field.type === 'stages' || field.name === 'members') return stagesControl(field, binding);
    if (field.type === 'events') return eventsControl(field, binding);
    if (field.options) return select(Object.entries(field.options), binding);
    if (field.type === 'collection') {
        const names = book.rules.filter(({ key }) => key === 'collections').map(({ name }) => name);
        const where = field.name === 'outside' ? 'Outside all geofences' : 'Inside a geofence';
        const options = names.map((name) => [name, `${where} of ${name}`]);
        return select([['', field.placeholder ?? 'Anywhere'], ...options], binding);
    }
    if (field.control === 'zone') {
        const zones = new Set([binding.value, 'UTC', ...Intl.supportedValuesOf('timeZone')]);
        return select(
            [...zones].sort().map((zone) => [zone, zone]),
            binding,
        );
    }
    const { set, ...properties } = binding;
    return h('input.code', {
        type: field.control ?? 'text',
        ...properties,
        placeholder: field.example ? `such as ${field.example}` : (field.placeholder ?? ''),
        required: Boolean(field.isRequired && !field.unless),
        autocomplete: 'off',
        autocapitalize: 'off',
        spellcheck: false,
        oninput: ({ currentTarget }) => set(currentTarget.value),
    });
}

/**
 * Creates the controls that edit a rule.
 *
 * @param {Field[]} fields
 * @param {Keys} original
 * @param {() => unknown} changed is called after each input
 */
export function fieldset(fields, original, changed) {
    const values = valuesIn(fields, original);
    const shown = fields.filter(({ name }) => name in values);
    const hide = () => shown.forEach((field) => (required(rows.get(field)).hidden = !applies(field, values)));

    /** @param {Field} field */
    function row(field) {
        const { name, label, hint } = field;
        const id = `rule-field-${controls++}`;
        const set = (/** @type {string} */ text) => {
            values[name] = text;
            hide();
            changed();
        };
        const element = h(
            'div.field',
            field.type === 'events' ? h('span.hint', label) : h('label', { htmlFor: id }, label),
            control(field, { id, name, value: values[name], set }),
            hint && h('p.hint', { id: `${id}-hint` }, hint),
        );
        if (hint) element.querySelector(`#${id}`)?.setAttribute('aria-describedby', `${id}-hint`);
        return element;
    }

    const rows = new Map(shown.map((field) => [field, row(field)]));
    const [common, rare] = [false, true].map((isRare) => shown.filter((field) => Boolean(field.isRare) === isRare));
    const more = h(
        'details',
        h('summary.hint', 'More options'),
        h(
            'div.stack',
            rare.map((field) => rows.get(field)),
        ),
    );
    hide();
    return {
        element: h(
            'div.stack',
            common.map((field) => rows.get(field)),
            rare.length > 0 && more,
        ),
        fields,
        values,
        keys: () => keysFrom(fields, values, original),
        missing: () => missingField(fields, values),
        /**
         * Marks a field as invalid until the next input, and gives it the focus.
         *
         * @param {Field} field
         */
        blame(field) {
            more.open ||= Boolean(field.isRare);
            const [input] = findAll(rows.get(field) ?? h('div'), 'input, select');
            input?.setAttribute('aria-invalid', 'true');
            input?.addEventListener('input', () => input.removeAttribute('aria-invalid'), { once: true });
            input?.focus();
        },
    };
}
