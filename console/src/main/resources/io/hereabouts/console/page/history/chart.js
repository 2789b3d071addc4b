// The chart of one recorded payload field over event time, drawn by uPlot. The line is the mean of each step, and the
// band around it reaches from the minimum to the maximum. A level is drawn as steps, and a counter as the increase in
// each step.

import { documentOf } from '../common/api.js';
import { fill, h, patch } from '../common/dom.js';
import { downloadButton } from './download.js';
import { askForSeries, columnsOf, narrowed, seriesRequest, stairsOf, totalOf, valueLabel } from './series.js';
import { state } from '../common/state.js';
import { colour, faded, scheme } from '../map/styles.js';
import { duration, now, shortClock, tickLabel } from '../common/time.js';
import uPlot from '../uplot/uplot.js';
import { number, numberIn, required } from '../common/values.js';

/** @import { Series } from '#api' */
/** @import { Range } from './range.js' */
/** @import { Measure, Source } from './series.js' */

const HEIGHT = 112;
const OTHER = 'Another field…';
const KINDS = {
    sample: 'Readings at intervals, such as a speed',
    level: 'A value that holds until the next one, such as whether a bay is occupied',
    counter: 'A total that grows, such as the reading of a meter',
};

/**
 * Returns the width in pixels that the axis of values needs.
 *
 * @param {uPlot} _
 * @param {string[] | null} labels
 */
const widthOf = (_, labels) => Math.max(40, ...(labels ?? []).map((label) => 8 + 6.5 * label.length));

/**
 * Returns the ends of the time axis, which has at least two whole seconds to label.
 *
 * @type {uPlot.Range.Function}
 */
function timeRange(_, min, max) {
    const margin = max - min <= 1 ? 60_000 : max - min < 2000 ? 1000 : 0;
    return [min - margin, max + margin];
}

/**
 * @param {uPlot.Axis} options
 * @returns {uPlot.Axis}
 */
const axis = (options) => ({
    stroke: () => colour('muted'),
    font: '10px Inter, system-ui, sans-serif',
    grid: { stroke: () => colour('line'), width: 1 },
    ticks: { show: false },
    ...options,
});

/**
 * Returns the indexes of the values that have no neighbor, and would be invisible without a dot.
 *
 * @param {uPlot} plot
 * @param {number} column
 */
function isolated(plot, column) {
    const values = [...plot.data[column]];
    return [...values.keys()].filter((index) => values[index - 1] == null && values[index + 1] == null);
}

/**
 * @param {HTMLElement} parent
 * @param {(time: number | null) => unknown} pointed is called with the time of the step under the cursor
 */
function createPlot(parent, pointed) {
    const accent = () => colour('accent');
    const bound = { stroke: 'transparent', points: { show: false } };
    const plot = new uPlot(
        {
            width: 280,
            height: HEIGHT,
            ms: 1,
            padding: [8, 24, 0, 0],
            legend: { show: false },
            cursor: { y: false, points: { show: false }, drag: { x: false } },
            scales: { x: { range: timeRange } },
            axes: [
                axis({ size: 20, space: 56, values: (_, ticks) => ticks.map((tick) => tickLabel(tick, ticks)) }),
                axis({ size: widthOf, space: 24, values: (_, ticks) => ticks.map(valueLabel) }),
            ],
            series: [
                {},
                bound,
                bound,
                { stroke: accent, width: 1.5, points: { show: false, filter: isolated, size: 4, fill: accent } },
            ],
            bands: [{ series: [1, 2], fill: () => ol.color.asString(faded(accent(), 0.18)) }],
            hooks: { setCursor: [({ cursor, data }) => pointed(cursor.idx == null ? null : data[0][cursor.idx])] },
        },
        columnsOf([]),
        parent,
    );
    new ResizeObserver(() => parent.clientWidth && plot.setSize({ width: parent.clientWidth, height: HEIGHT })).observe(
        parent,
    );
    scheme.addEventListener('change', () => plot.redraw());
    return plot;
}

/**
 * Creates the collapsed controls for the filter and the weight of a series.
 *
 * @param {() => unknown} onchange
 */
function seriesOptions(onchange) {
    const filter = h('input.code', { name: 'filter', placeholder: 'such as payload.speed >= 0', onchange });
    const weight = h('input.code', { name: 'weight', placeholder: 'such as vehicles', onchange });
    const [summary, result] = [h('summary.hint'), h('p.hint')];
    const weighting = h('label', 'Field that weights the mean', weight);
    const fields = h('div.stack', h('label', 'Filter for the messages', filter), weighting);
    /** @param {string} [kind] only samples have weights */
    const parameters = (kind = 'sample') => ({
        filter: filter.value.trim(),
        weight: kind === 'sample' ? weight.value.trim() : '',
    });

    /**
     * Shows the controls that the kind of a series has, and the sum of samples.
     *
     * @param {Series | null} answer
     */
    function show(answer) {
        const isSample = !answer || answer.kind === 'sample';
        const isUsed = Object.values(parameters(answer?.kind)).some(Boolean);
        weighting.hidden = !isSample;
        patch(summary, `${isSample ? 'Filter, weight and sum' : 'Filter'}${isUsed ? ' (in use)' : ''}`);
        patch(result, isSample && !!answer?.series.length && ['sum ', h('b', number(totalOf(answer.series).sum))]);
    }

    const reset = () => (filter.value = weight.value = '');
    return { element: h('details.options', summary, fields, result), parameters, show, reset };
}

/**
 * Creates a chart with a choice of fields.
 *
 * @param {() => unknown} changed is called when the user has chosen another field, kind, filter or weight
 * @param {(time: number) => unknown} [clicked] is called with the time that the user has clicked
 */
export function fieldChart(changed, clicked) {
    const select = h('select', { ariaLabel: 'Field to chart' });
    const typed = h('input.code', {
        ariaLabel: 'Name of the field',
        placeholder: 'such as engine.rpm',
        onchange: changed,
    });
    const [caption, links, figure] = [h('span.hint'), h('span'), h('div.chart', { role: 'img' })];
    const options = seriesOptions(changed);
    const kinds = h(
        'select',
        { ariaLabel: 'Kind of the field' },
        Object.entries(KINDS).map(([value, title]) => h('option', { value, title }, value)),
    );
    const warning = h('p.hint', { hidden: true });
    const heading = h('div.heading', select, caption, links);
    const footer = h('div.footer', options.element, kinds);
    const element = h('div.stack', { hidden: true }, heading, typed, figure, warning, footer);
    /**
     * The kinds that the user has chosen, by field. For other fields, the server chooses.
     *
     * @type {Map<string, string>}
     */
    const chosenKinds = new Map();
    let shownField = '';
    let shownKind = 'sample';
    let stepSeconds = 0;
    /** @type {Series['series']} */
    let series = [];
    let shownRange = { from: 0, to: 0 };
    /** @type {number | null} */
    let marked = null;
    /** The label that the user has chosen. It also applies to the next entity that has such a field. */
    let chosen = '';
    const plot = createPlot(figure, describe);
    // On a touch screen, `:hover` persists after a tap.
    const isPointedAt = () => matchMedia('(hover: hover)').matches && plot.over.matches(':hover');

    /** @param {number | null} time */
    function describe(time) {
        if (!series.length) return patch(caption, typed.hidden || typed.value ? 'no values recorded' : 'type its name');
        const step = isPointedAt() ? series.filter((each) => Date.parse(each.time) <= (time ?? NaN)).at(-1) : undefined;
        const { mean, min, max, sum } = totalOf(step ? [step] : series);
        const range = totalOf(series);
        const text = (/** @type {number} */ value) => numberIn(value, range);
        const at = step && ` at ${shortClock(step.time, shownRange)}`;
        if (shownKind === 'counter')
            patch(caption, 'increase ', h('b', number(sum)), at ?? `, drawn per ${duration(stepSeconds)}`);
        else if (step) patch(caption, min < max && 'mean ', h('b', text(mean)), at);
        else patch(caption, 'mean ', h('b', text(mean)), `, ${text(min)} to ${text(max)}`);
    }

    /** @param {number | null} time the time of the vertical line, or null for no line */
    function mark(time) {
        marked = time;
        if (!isPointedAt()) plot.setCursor({ left: time == null ? -10 : plot.valToPos(time, 'x'), top: 0 });
    }

    /**
     * Offers some fields, and returns the one to chart.
     *
     * @param {Map<string, Measure>} measures
     */
    function offer(measures) {
        const labels = [...measures.keys(), OTHER];
        const current = select.value === OTHER ? '' : select.value;
        const label = [chosen, state.field, current].find((each) => labels.includes(each)) ?? labels[0];
        if (String(labels) !== String([...select.options].map(({ value }) => value)))
            fill(
                select,
                labels.map((value) => h('option', { value }, value)),
            );
        if (select.value !== label) select.value = label;
        typed.hidden = label !== OTHER;
        return measures.get(label) ?? (typed.value.trim() ? { field: typed.value.trim() } : null);
    }

    /**
     * Fetches and draws the chosen field. Returns the answer for the whole range, or null if no field is chosen.
     *
     * @param {Source} source
     * @param {Map<string, Measure>} measures
     * @param {Range} range
     * @param {AbortSignal} signal
     */
    async function load(source, measures, range, signal) {
        const field = offer(measures);
        shownField = field?.field ?? '';
        const kind = chosenKinds.get(shownField);
        const measure = field && { ...field, kind: kind ?? '', ...options.parameters(kind) };
        /** @param {Range} part */
        const read = async (part) =>
            measure && /** @type {Series} */ (await documentOf(await askForSeries(source, part, measure, signal)));
        const whole = await read(range);
        const part = whole && narrowed(range, whole);
        const fine = part ? await read(part) : whole;
        signal.throwIfAborted();
        [series, shownRange] = [fine?.series ?? [], range];
        stepSeconds = fine?.step ?? 0;
        kinds.value = shownKind = fine?.kind ?? 'sample';
        // The caption already says that there are no values, so only a warning with another reason is shown.
        const reason = fine?.warnings.find((text) => /^(filter:|weight:|kind:|field: ')/.test(text));
        warning.hidden = !reason;
        patch(warning, reason);
        element.hidden = !series.length && whole?.recording.rules.length === 0 && !element.matches(':focus-within');
        caption.hidden = false;
        figure.hidden = links.hidden = !series.length;
        const last = series.slice(-10).map(({ mean, increase }) => number(required(mean ?? increase)));
        figure.ariaLabel = `Chart of ${measure?.field}. The last values are ${last.join(', ')}.`;
        const name = `${source.entity ?? 'neighborhood'} ${measure?.field}`;
        patch(links, downloadButton(name, range, seriesRequest(source, part ?? range, { ...measure })));
        describe(null);
        options.show(fine);
        const drawn = shownKind === 'level' ? { ...range, to: Math.min(range.to, now()) } : range;
        plot.batch(() => plot.setData(fine && shownKind !== 'sample' ? stairsOf(fine, drawn) : columnsOf(series)));
        mark(marked);
        return whole && { ...whole, series };
    }

    /** Removes the values. With `isNewSource`, it also removes the fields, the filter and the weight. */
    function clear(isNewSource = false) {
        figure.hidden = links.hidden = caption.hidden = warning.hidden = true;
        options.show(null);
        if (!isNewSource) return;
        options.reset();
        element.hidden = true;
        fill(select);
        if (chosen === OTHER) chosen = '';
    }

    select.onchange = () => {
        chosen = select.value;
        changed();
    };
    kinds.onchange = () => {
        chosenKinds.set(shownField, kinds.value);
        changed();
    };
    plot.over.onmouseleave = () => mark(marked);
    plot.over.onclick = ({ offsetX }) => clicked?.(plot.posToVal(offsetX, 'x'));
    return { element, load, mark, clear };
}
