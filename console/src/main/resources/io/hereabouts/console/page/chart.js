// A small chart of one payload field over event time, drawn by uPlot.

import { h } from './dom.js';
import { colour, scheme } from './styles.js';
import { CLOCK } from './time.js';
import uPlot from './uplot/uplot.js';
import { number, required } from './values.js';

/** @import { Sample } from './readings.js' */

const HEIGHT = 110;

/** The page's only chart element. The open entity card displays it. */
export const chart = h('div.chart', { role: 'img' });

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

const plot = new uPlot(
    {
        width: 280,
        height: HEIGHT,
        ms: 1,
        padding: [8, 20, 0, 0],
        legend: { show: false },
        cursor: { show: false },
        axes: [
            axis({ size: 20, space: 70, values: (_, ticks) => ticks.map(CLOCK.format) }),
            axis({ size: 44, space: 24, values: (_, ticks) => ticks.map(number) }),
        ],
        series: [{}, { stroke: () => colour('accent'), width: 2, points: { size: 4, fill: () => colour('accent') } }],
    },
    [[], []],
    chart,
);

new ResizeObserver(() => chart.clientWidth && plot.setSize({ width: chart.clientWidth, height: HEIGHT })).observe(
    chart,
);
scheme.addEventListener('change', () => plot.redraw());

/**
 * Draws the values of one payload field from the samples that readings.js has collected.
 *
 * @param {string} field
 * @param {Sample[]} samples
 */
export function drawChart(field, samples) {
    const known = samples.filter(({ numbers }) => numbers.has(field));
    const values = known.map(({ numbers }) => required(numbers.get(field)));
    chart.ariaLabel = `Chart of ${field}. The last values are ${values.slice(-10).map(number).join(', ')}.`;
    plot.setData([known.map(({ time }) => time), values]);
}
