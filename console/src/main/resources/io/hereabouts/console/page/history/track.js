// The track of a vehicle on the map. The part after the time that the map shows is faint.

import { button, h, patch } from '../common/dom.js';
import { downloadButton } from './download.js';
import { fetchLength, fetchTrack, indexAt, linesOf, trackPath } from './fixes.js';
import { fit, keepInSight, overlay } from '../map/map.js';
import { rangeQuery } from './range.js';
import { timeShown } from '../common/signals.js';
import { clock, shortClock, shownTime } from '../common/time.js';
import { required } from '../common/values.js';

/** @import { Fix } from './fixes.js' */
/** @import { Range } from './range.js' */

const draw = overlay(2);

/** @param {number[][][]} lines */
const geometryOf = (lines) => new ol.geom.MultiLineString(lines).transform('EPSG:4326', 'EPSG:3857');

/**
 * @param {Fix[]} fixes
 * @param {boolean} faint
 */
function featuresOf(fixes, faint) {
    const { lines, gaps } = linesOf(fixes);
    return [
        new ol.Feature({ geometry: geometryOf(gaps), colour: 'vehicle', faint: true, dashed: true }),
        new ol.Feature({ geometry: geometryOf(lines), colour: 'vehicle', faint }),
    ];
}

/**
 * Creates the part of a card that shows the track.
 *
 * @param {(time: number) => unknown} clicked is called with the time that the user has clicked
 */
export function trackSection(clicked) {
    const [heading, ends, warning] = [h('div.heading'), h('p.readout'), h('p.warning')];
    const element = h('div.stack.track', { hidden: true }, heading, ends, warning);
    /** @type {Fix[]} */
    let fixes = [];

    function render() {
        element.hidden = !fixes.length;
        const index = indexAt(fixes, shownTime ?? Infinity);
        draw([...featuresOf(fixes.slice(index), true), ...featuresOf(fixes.slice(0, index + 1), false)]);
    }

    /**
     * Moves the map unless the vehicle's position at a time is in view.
     *
     * @param {number} time
     */
    function keepInView(time) {
        if (!fixes.length) return;
        keepInSight(ol.proj.fromLonLat(fixes[indexAt(fixes, time)].position));
    }

    /** Moves the map so that the whole track is in its free area. */
    function reveal() {
        if (!fixes.length) return;
        fit(geometryOf(linesOf(fixes).lines).getExtent());
    }

    /**
     * @param {string} id
     * @param {Range} range
     * @param {AbortSignal} signal
     */
    async function load(id, range, signal) {
        const [answer, length] = await Promise.all([fetchTrack(id, range, signal), fetchLength(id, range, signal)]);
        signal.throwIfAborted();
        fixes = answer.fixes;
        /** @param {'excel-csv' | 'gpx'} format */
        const file = (format) =>
            downloadButton(`${id} track`, range, { path: trackPath(id), query: rangeQuery(range), format });
        patch(
            heading,
            h('h3', 'Track'),
            h('span.hint', length),
            button('button.link', 'Zoom to it', reveal),
            file('gpx'),
            file('excel-csv'),
        );
        /** @param {Fix} fix */
        const end = ({ time }) =>
            h(
                'button.link',
                { onclick: () => clicked(time), title: `Show the map at ${clock(time)}` },
                shortClock(time, range),
            );
        patch(ends, fixes.length > 0 && [end(fixes[0]), end(required(fixes.at(-1)))]);
        patch(warning, answer.isCut && 'This is only the beginning of the track. Choose a shorter time range.');
        render();
        return answer;
    }

    function clear() {
        fixes = [];
        render();
    }

    timeShown.listen(render);
    return { element, load, keepInView, reveal, clear };
}
