// A search field with a list of suggestions, following the combobox pattern of WAI-ARIA.

import { get } from './api.js';
import { fill, h } from './dom.js';
import { number } from './values.js';

/** @import { FoundEntity } from '#api' */
/** @import { Properties } from '#elements' */

/** @typedef {{value: string, label?: string | null, hint: string}} Suggestion */
/** @typedef {{options?: Suggestion[], note?: string | false}} Suggestions */

/**
 * @typedef {object} Behavior
 * @property {(text: string, signal: AbortSignal) => Suggestions | Promise<Suggestions>} suggest
 * @property {(value: string) => unknown} chosen is called with the value of the option that the user selects
 */

const MAX_ENTITIES = 20;

let pickers = 0;

/**
 * Creates the search field. All options besides `suggest` and `chosen` are set on the input element.
 *
 * @param {Behavior & Properties<HTMLInputElement>} options
 */
export function picker({ suggest, chosen, ...properties }) {
    const id = `picker-${pickers++}`;
    const list = h('div.list.suggestions', { id, role: 'listbox', ariaLabel: properties.ariaLabel, tabIndex: -1 });
    const input = h('input', { role: 'combobox', ariaAutoComplete: 'list', autocomplete: 'off', ...properties });
    /** @type {AbortController | undefined} */
    let controller;
    /**
     * While the list is open, this promise resolves when its suggestions have loaded. Otherwise it is null.
     *
     * @type {Promise<unknown> | null}
     */
    let loading = null;
    let active = 0;

    const buttons = () => [...list.querySelectorAll('button')];

    /** @param {number} index */
    function activate(index) {
        active = Math.max(0, Math.min(index, buttons().length - 1));
        buttons().forEach((button, each) => (button.ariaSelected = String(each === active)));
        input.setAttribute('aria-activedescendant', buttons()[active]?.id ?? '');
        buttons()[active]?.scrollIntoView({ block: 'nearest' });
    }

    function close() {
        controller?.abort();
        loading = null;
        input.ariaExpanded = 'false';
        input.removeAttribute('aria-activedescendant');
        fill(list);
    }

    /**
     * @param {Suggestion} suggestion
     * @param {number} index
     */
    function option({ value, label, hint }, index) {
        const onclick = () => {
            input.value = '';
            close();
            chosen(value);
        };
        /** @type {Properties<HTMLButtonElement>} */
        const attributes = { id: `${id}-${index}`, type: 'button', role: 'option', tabIndex: -1, onclick };
        return h(label ? 'button.item.named' : 'button.item', attributes, label ?? value, h('span.hint', hint));
    }

    /** @param {Suggestions} suggestions */
    function render({ options = [], note }) {
        fill(list, options.map(option), note && h('p.hint', note));
        input.ariaExpanded = 'true';
        activate(0);
    }

    function open() {
        controller?.abort();
        const { signal } = (controller = new AbortController());
        if (!loading) render({ note: 'Searching…' });
        loading = Promise.resolve(suggest(input.value.trim(), signal))
            .catch((error) => ({ note: error.message }))
            .then((suggestions) => signal.aborted || render(suggestions));
    }

    input.setAttribute('aria-controls', id);
    input.addEventListener('input', open);
    input.addEventListener('click', open);
    input.addEventListener('blur', close);
    input.addEventListener('keydown', (event) => {
        if (event.key === 'ArrowDown' && !loading) open();
        else if (!loading) return;
        else if (event.key === 'ArrowDown') activate(active + 1);
        else if (event.key === 'ArrowUp') activate(active - 1);
        else if (event.key === 'Enter') loading.then((isOutdated) => isOutdated || buttons()[active]?.click());
        else if (event.key === 'Escape') close();
        else return;
        event.preventDefault();
        event.stopPropagation();
    });
    // A click on the list must not take the focus from the input, because the blur event would close the list first.
    list.onmousedown = (event) => event.preventDefault();
    close();
    return h('div.picker', input, list);
}

/**
 * Returns the hint for a result of `api/entities`: its first category, and the property that matched or else its id.
 * The hint distinguishes entities with the same name.
 *
 * @param {FoundEntity} entity
 */
export const entityHint = ({ id, name, categories, matched }) =>
    [categories[0], matched ?? (name && id)].filter(Boolean).join(' · ');

/**
 * Returns suggestions for a `picker`: the entities of the world model that match the search text.
 *
 * @param {string} q
 * @param {AbortSignal} signal
 * @param {(entity: FoundEntity) => string} [valueOf] returns the value of an entity's suggestion; its id by default
 * @returns {Promise<Suggestions>}
 */
export async function suggestEntities(q, signal, valueOf) {
    if (!q) return { note: 'Type a name, an id or the value of a property.' };
    // The next keystroke aborts the signal, so only a pause in typing causes a request.
    await new Promise((resolve) => setTimeout(resolve, 150));
    const { total, entities } = await get('entities', { q, limit: MAX_ENTITIES }, signal);
    const more = total - entities.length;
    return {
        options: entities.map((entity) => ({
            value: valueOf?.(entity) ?? entity.id,
            label: entity.name ?? (valueOf && entity.id),
            hint: entityHint(entity),
        })),
        note: total === 0 ? 'No entity matches.' : more > 0 && `Keep typing to find one of ${number(more)} more.`,
    };
}
