// The choice of the field that colors the map, and the legends, in which the user can set the range of each scale.

import { $, button, fill, h, patch } from '../common/dom.js';
import { parseLimits, RAMP } from '../common/scale.js';
import { replace, state, update, watch } from '../common/state.js';
import { clockOfField, timeOfField } from '../common/time.js';
import { number, numberIn } from '../common/values.js';

/** @import { MapValue } from '../common/fields.js' */
/** @import { Scale } from '../common/scale.js' */

/** @typedef {'points' | 'places'} Kind what a scale colors, and the key of its limits in the page's state */

/**
 * Formats a value of the field that colors the map.
 *
 * @param {MapValue} value
 * @param {Scale | null} scale
 */
export const valueText = (value, scale) =>
    typeof value === 'number' ? (clockOfField(state.field, value) ?? numberIn(value, scale)) : `${value}`;

/**
 * Offers fields for coloring.
 *
 * @param {Iterable<string>} fields
 * @param {() => string | null | undefined} suggest returns the field to choose if the user has chosen none
 */
export function offerFields(fields, suggest) {
    const field = !state.field && !state.color && suggest();
    if (field) return replace({ field });
    const names = [...new Set(['', state.field, ...fields])].sort();
    if (JSON.stringify(names) !== JSON.stringify([...$('field').options].map(({ value }) => value)))
        fill(
            $('field'),
            names.map((value) => h('option', { value }, value || 'nothing')),
        );
    if ($('field').value !== state.field) $('field').value = state.field;
}

/**
 * Shows a legend for each scale that is not null, or one legend if points and places share their scale.
 *
 * @param {Record<Kind, Scale | null>} scales
 * @param {Scale} [counts] the scale of the areas of a crowd's dots
 */
export function showLegends(scales, counts) {
    const { points, places } = scales;
    patch(
        $('legend'),
        points && legend('points', points === places ? 'All' : 'Points', points),
        places && places !== points && legend('places', 'Places', places),
    );
    $('density').hidden = !counts;
    if (!counts) return;
    $('density').style.setProperty('--smallest', `${1 / Math.sqrt(counts.max)}`);
    const median = (scales.points ?? scales.places) && ' · median color';
    patch($('density'), h('i'), '1', h('i'), counts.hasHigher && '≥ ', `${number(counts.max)} entities`, median);
}

/**
 * Shows the legend of a text field.
 *
 * @param {[text: string, colour: string][]} entries
 */
export const showTexts = (entries) =>
    patch(
        $('texts'),
        entries.map(([text, colour]) => h('span', { colour, title: text }, text)),
    );

/**
 * @param {Kind} kind
 * @param {string} title
 * @param {Scale} scale
 */
function legend(kind, title, scale) {
    const isSet = parseLimits(state[kind]).some((end) => end != null);
    return h(
        `button.${kind}`,
        { title: 'Set the range of the colors', onclick: () => edit(kind, title, scale) },
        h('span', title, isSet && ' (fixed)'),
        h('span', scale.hasLower && '≤ ', valueText(scale.min, scale)),
        h('i'),
        h('span', scale.hasHigher && '≥ ', valueText(scale.max, scale)),
    );
}

/**
 * Returns an input for an end of a scale, and a function that reads it as the URL has it.
 *
 * @param {string} name
 * @param {number | undefined} limit
 * @param {number} automatic
 */
function endInput(name, limit, automatic) {
    const time = timeOfField(state.field, automatic);
    const input = h('input', { name, type: time ? 'datetime-local' : 'number', placeholder: number(automatic) });
    input.step = time ? '1' : 'any';
    if (!time) return { input: Object.assign(input, { value: limit ?? '' }), read: () => input.value };
    const unit = Math.round(time / automatic);
    const date = new Date((limit ?? automatic) * unit);
    input.valueAsNumber = 1000 * Math.floor(date.getTime() / 1000 - 60 * date.getTimezoneOffset());
    return { input, read: () => input.value && String(Date.parse(input.value) / unit) };
}

/**
 * Opens the form for the range of a scale, or closes it if it is open.
 *
 * @param {Kind} kind
 * @param {string} title
 * @param {Scale} scale
 */
function edit(kind, title, scale) {
    if ($('limits').querySelector(`.${kind}`)) return fill($('limits'));
    const limits = parseLimits(state[kind]);
    const [min, max] = [endInput('min', limits[0], scale.min), endInput('max', limits[1], scale.max)];
    /** @param {string} text */
    const close = (text) => {
        fill($('limits'));
        update({ [kind]: text });
        /** @type {HTMLElement | null} */ ($('legend').querySelector(`.${kind}`))?.focus();
    };
    const form = h(
        `form.${kind}`,
        h('label', `${title} from`, min.input),
        h('label', 'to', max.input),
        h('button.primary', 'Set'),
        button('button', 'Automatic', () => close('')),
    );
    form.oninput = () => {
        const isReversed = min.read() && max.read() && +min.read() >= +max.read();
        max.input.setCustomValidity(isReversed ? 'The upper end must be above the lower end.' : '');
    };
    form.onkeydown = ({ key }) => void (key === 'Escape' && close(state[kind]));
    form.onsubmit = (event) => {
        event.preventDefault();
        close(min.read() || max.read() ? `${min.read()}_${max.read()}` : '');
    };
    fill($('limits'), form);
    min.input.focus();
}

$('field').onchange = () => {
    const field = $('field').value;
    update({ field, color: field ? '' : 'none', points: '', places: '' });
};
$('legend').style.setProperty('--ramp', `linear-gradient(to right, ${RAMP})`);
watch(['view', 'field'], () => fill($('limits')));
