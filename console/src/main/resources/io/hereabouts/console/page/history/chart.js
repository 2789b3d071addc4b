// The chart of one recorded payload field over event time, drawn by uPlot. The line is the mean of each step, and the
// band around it reaches from the minimum to the maximum.

import { documentOf } from '../common/api.js';
import { fill, h, patch } from '../common/dom.js';
import { downloadButton } from './download.js';
import { askForSeries, columnsOf, narrowed, totalOf } from './series.js';
import { state } from '../common/state.js';
import { colour, faded, scheme } from '../map/styles.js';
import { shortClock, tickLabel } from '../common/time.js';
import uPlot from '../uplot/uplot.js';
import { number } from '../common/values.js';

/** @import { Series } from '#api' */
/** @import { Range } from './range.js' */
/** @import { Measure, Source } from './series.js' */

const HEIGHT = 112;
const OTHER = 'Another field…';
const COMPACT = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 4 });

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
            padding: [8, 18, 0, 0],
            legend: { show: false },
            cursor: { y: false, points: { show: false }, drag: { x: false } },
            scales: { x: { range: (_, min, max) => (max - min > 1 ? [min, max] : [min - 60_000, min + 60_000]) } },
            axes: [
                axis({ size: 20, space: 56, values: (_, ticks) => ticks.map((tick) => tickLabel(tick, ticks)) }),
                axis({ size: 40, space: 24, values: (_, ticks) => ticks.map(COMPACT.format) }),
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
    const fields = h(
        'div.stack',
        h('label', 'Filter for the messages', filter),
        h('label', 'Field that weights the mean', weight),
    );
    const parameters = () => ({ filter: filter.value.trim(), weight: weight.value.trim() });

    /**
     * Shows the sum of a series, or the reason why the filter or the weight has left no values.
     *
     * @param {Series | null} answer
     */
    function show(answer) {
        const isUsed = Object.values(parameters()).some(Boolean);
        const warning = answer?.warnings.find((text) => /^(filter|weight):/.test(text));
        patch(summary, isUsed ? 'Filter, weight and sum (in use)' : 'Filter, weight and sum');
        patch(result, answer?.series.length ? ['sum ', h('b', number(totalOf(answer.series).sum))] : warning);
    }

    const reset = () => (filter.value = weight.value = '');
    return { element: h('details.options', summary, fields, result), parameters, show, reset };
}

/**
 * Creates a chart with a choice of fields.
 *
 * @param {() => unknown} changed is called when the user has chosen another field, filter or weight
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
    const heading = h('div.heading', select, caption, links);
    const element = h('div.stack', { hidden: true }, heading, typed, figure, options.element);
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
        const step = isPointedAt() ? series.find((each) => Date.parse(each.time) === time) : undefined;
        const { mean, min, max } = step ?? totalOf(series);
        if (step)
            patch(caption, step.count > 1 && 'mean ', h('b', number(mean)), ` at ${shortClock(step.time, shownRange)}`);
        else patch(caption, 'mean ', h('b', number(mean)), `, ${number(min)} to ${number(max)}`);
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
        const measure = field && { ...field, ...options.parameters() };
        /** @param {Range} part */
        const read = async (part) =>
            measure && /** @type {Series} */ (await documentOf(await askForSeries(source, part, measure, signal)));
        const whole = await read(range);
        const part = whole && narrowed(range, whole);
        const fine = part ? await read(part) : whole;
        signal.throwIfAborted();
        [series, shownRange] = [fine?.series ?? [], range];
        element.hidden = !series.length && whole?.recording.rules.length === 0 && !element.matches(':focus-within');
        caption.hidden = false;
        figure.hidden = links.hidden = !series.length;
        const last = series.slice(-10).map(({ mean }) => number(mean));
        figure.ariaLabel = `Chart of ${measure?.field}. The last values are ${last.join(', ')}.`;
        const name = `${source.entity ?? 'neighborhood'} ${measure?.field}`;
        patch(
            links,
            downloadButton(name, range, 'csv', () =>
                askForSeries(source, part ?? range, { ...measure, format: 'csv' }),
            ),
        );
        describe(null);
        options.show(fine);
        plot.batch(() => plot.setData(columnsOf(series)));
        mark(marked);
        return whole && { ...whole, series };
    }

    /** Removes the values. With `isNewSource`, it also removes the fields, the filter and the weight. */
    function clear(isNewSource = false) {
        figure.hidden = links.hidden = caption.hidden = true;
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
    plot.over.onclick = ({ offsetX }) => clicked?.(plot.posToVal(offsetX, 'x'));
    return { element, load, mark, clear };
}
