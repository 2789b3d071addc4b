// Functions that build DOM elements. Strings become text nodes and are never parsed as HTML, so data from devices
// cannot inject markup.

import { isPlainObject, number, required, textOf } from './values.js';

/** @import { Child, ElementOf, ElementWithId, Properties } from '#elements' */

/** @typedef {HTMLButtonElement | HTMLInputElement | HTMLSelectElement} Control */

/**
 * Returns the element of the page that has this id.
 *
 * @template {string} Id
 * @param {Id} id
 */
export const $ = (id) => /** @type {ElementWithId<Id>} */ (required(document.getElementById(id)));

/**
 * @param {Child} child
 * @returns {(Node | string)[]}
 */
function present(child) {
    if (Array.isArray(child)) return child.flatMap(present);
    return child == null || child === false ? [] : [/** @type {Node | string} */ (child)];
}

/**
 * Creates an element, as in `h('button.primary', {onclick}, 'Send')`. An optional first object sets its properties;
 * `colour` sets the CSS variable `--colour`. Children that are null, undefined or false are skipped.
 *
 * @template {string} S
 * @param {S} selector
 * @param {Properties<ElementOf<S>> | Child} [first]
 * @param {...Child} children
 * @returns {ElementOf<S>}
 */
export function h(selector, first, ...children) {
    const [tag, ...classes] = selector.split('.');
    const element = document.createElement(tag);
    // Only a plain object counts as properties. Untrusted JSON never does, because `parseForeign` changes its
    // prototype.
    const { colour, dataset, ...properties } = isPlainObject(first) ? first : { colour: null, dataset: null };
    element.classList.add(...classes);
    element.append(...present(isPlainObject(first) ? children : [/** @type {Child} */ (first), children]));
    if (typeof colour === 'string') element.style.setProperty('--colour', colour);
    Object.assign(element.dataset, dataset);
    return /** @type {ElementOf<S>} */ (Object.assign(element, properties));
}

/**
 * Returns the descendants of an element that match a CSS selector.
 *
 * @param {ParentNode} parent
 * @param {string} selector
 */
export const findAll = (parent, selector) => /** @type {HTMLElement[]} */ ([...parent.querySelectorAll(selector)]);

/** Returns the element that has the keyboard focus. That is the body if no control has it. */
export const focused = () => /** @type {HTMLElement} */ (document.activeElement);

/**
 * Returns the values of a form's text fields by name.
 *
 * @param {HTMLFormElement} form
 */
export const valuesOf = (form) =>
    Object.fromEntries([...new FormData(form)].map(([name, value]) => [name, `${value}`]));

/**
 * Replaces the children of an element. If a child had the focus, the new control with the same label gets the focus, or
 * else the control at the same position.
 *
 * @param {Element} parent
 * @param {...Child} children
 */
export function fill(parent, ...children) {
    const controls = () => /** @type {Control[]} */ (findAll(parent, 'button, input, select'));
    /** @param {Control} control */
    const label = (control) => control.ariaLabel ?? control.labels?.[0]?.textContent ?? control.textContent;
    const before = controls();
    const position = before.findIndex((control) => control === document.activeElement);
    const name = position >= 0 && label(before[position]);
    parent.replaceChildren(...present(children));
    if (position < 0) return;
    const all = controls();
    /** @param {Control} control */
    const distance = (control) =>
        Math.abs(all.indexOf(control) - position) + (label(control) === name ? 0 : all.length);
    [...all].sort((a, b) => distance(a) - distance(b))[0]?.focus({ preventScroll: true });
}

/**
 * Replaces the children of an element by updating the existing nodes where possible. Use it instead of `fill` for
 * content that changes every second, so that clicks, the focus and selected text survive. Of the event handlers, only
 * `onclick` is updated.
 *
 * @param {Element} parent
 * @param {...Child} children
 */
export function patch(parent, ...children) {
    const wanted = present(children).map((child) => (child instanceof Node ? child : new Text(child)));
    const existing = [...parent.childNodes];
    existing.slice(wanted.length).forEach((node) => node.remove());
    wanted.forEach((node, index) => {
        const old = existing[index];
        if (!old) parent.append(node);
        else if (old.nodeName !== node.nodeName) old.replaceWith(node);
        else if (old instanceof HTMLElement && node instanceof HTMLElement) patchElement(old, node);
        else if (old.nodeValue !== node.nodeValue) old.nodeValue = node.nodeValue;
    });
}

/**
 * @param {HTMLElement} old
 * @param {HTMLElement} element
 */
function patchElement(old, element) {
    for (const name of old.getAttributeNames()) if (!element.hasAttribute(name)) old.removeAttribute(name);
    for (const { name, value } of element.attributes)
        if (old.getAttribute(name) !== value) old.setAttribute(name, value);
    old.onclick = element.onclick;
    patch(old, [...element.childNodes]);
}

/**
 * @param {string} ariaLabel
 * @param {() => unknown} onclick
 */
export const closer = (ariaLabel, onclick) => h('button.quiet', { ariaLabel, title: ariaLabel, onclick }, '×');

/**
 * Returns a question mark that opens a page of the documentation in another tab. Write the path as one string, so that
 * ConsoleTest finds it and checks the link.
 *
 * @param {string} href such as `docs/guides/alerts.md#alarms`
 */
export const help = (href) => h('a.help', { href, target: '_blank', ariaLabel: 'Help', title: 'Help' });

/**
 * Returns a button that does not submit its form.
 *
 * @param {'button' | `button.${string}`} selector
 * @param {string} label
 * @param {() => unknown} onclick
 */
export const button = (selector, label, onclick) => h(selector, { type: 'button', onclick }, label);

/**
 * @param {string} what
 * @param {() => unknown} onclick
 */
export const remover = (what, onclick) => Object.assign(closer(`Remove ${what}`, onclick), { type: 'button' });

/**
 * Returns a definition list for `[name, value]` entries. Entries whose value is null or undefined are omitted.
 *
 * @param {unknown[][]} entries
 */
export const pairs = (entries) =>
    h(
        'dl.pairs',
        entries
            .filter(([, value]) => value != null)
            .map(([name, value]) => [h('dt', String(name)), h('dd', textOf(value))]),
    );

/** @param {Record<string, number | null | undefined>} values */
export const figures = (values) =>
    Object.entries(values).map(([name, value]) => h('div.card', h('dt', name), h('dd', number(value))));
