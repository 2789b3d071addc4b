// Draws the standing messages that have a geofence. Edges keep only the present ones, so a past time shows none.

import { get, pollShown, session, settled } from '../common/api.js';
import { $, patch } from '../common/dom.js';
import { outdated } from '../common/outdated.js';
import { map } from './map.js';
import { bboxParameter } from '../common/overview.js';
import { headline, until } from '../common/standing.js';
import { state, watch } from '../common/state.js';
import { cached, colour, faded } from './styles.js';
import { shownTime } from '../common/time.js';
import { count, required } from '../common/values.js';

/** @import { RetainedMessage } from '#api' */
/** @import { FeatureLike } from 'ol/Feature.js' */

const { Fill, Stroke, Style, Text } = ol.style;

const POLL_MILLIS = 3000;
const MAX_DRAWN = 500;
const CIRCLE_VERTICES = 64;
const FONT = '600 12px Inter, system-ui, sans-serif';
const LINE_HEIGHT = 15;
const LABEL_GAP = 12;

/** @param {FeatureLike} feature */
function style(feature) {
    const color = colour('warn');
    const area = cached(
        'standing',
        () => new Style({ fill: new Fill({ color: faded(color, 0.14) }), stroke: new Stroke({ color, width: 2.5 }) }),
    );
    const text = new Text({
        text: feature.get('label'),
        font: FONT,
        // The label is above the point, where the message's entity often has its marker.
        textBaseline: 'bottom',
        offsetY: -LABEL_GAP,
        padding: [2, 4, 2, 4],
        fill: new Fill({ color: colour('text') }),
        stroke: new Stroke({ color: faded(colour('map'), 0.9), width: 3 }),
    });
    return [area, new Style({ text, geometry: feature.get('anchor') })];
}

const source = new ol.source.Vector();
map.addLayer(new ol.layer.Vector({ source, style, declutter: 'standing', zIndex: 1 }));

/** @param {string} geofence WKT, or `CIRCLE (lon lat, meters)` */
function geometryOf(geofence) {
    const circle = /^CIRCLE \((\S+) (\S+), (\S+)\)$/.exec(geofence)?.map(Number);
    const inDegrees = circle
        ? ol.geom.Polygon.circular([circle[1], circle[2]], circle[3], CIRCLE_VERTICES)
        : new ol.format.WKT().readGeometry(geofence);
    return inDegrees.transform('EPSG:4326', 'EPSG:3857');
}

/** @param {RetainedMessage} message */
function featureOf(message) {
    const geometry = geometryOf(required(message.geofence));
    const parts = geometry instanceof ol.geom.MultiPolygon ? geometry.getPolygons() : [geometry];
    const [largest] = parts.filter((part) => part instanceof ol.geom.Polygon).sort((a, b) => b.getArea() - a.getArea());
    const label = [headline(message.preview), until(message)].filter(Boolean).join('\n');
    return new ol.Feature({ geometry, anchor: largest.getInteriorPoint(), label, message });
}

/** The drawn messages as JSON. Most polls change nothing, and then the map is not drawn again. */
let drawn = '[]';

/**
 * @param {RetainedMessage[]} messages
 * @param {string | false} [note]
 */
function draw(messages, note) {
    patch($('standing-note'), note);
    const json = JSON.stringify(messages);
    if (json === drawn) return;
    drawn = json;
    source.clear(true);
    source.addFeatures(messages.map(featureOf));
}

/**
 * Returns the drawn messages whose geofence covers a position.
 *
 * @param {number[]} at `[lon, lat]`
 * @returns {RetainedMessage[]}
 */
export const standingAt = (at) =>
    source.getFeaturesAtCoordinate(ol.proj.fromLonLat(at)).map((feature) => feature.get('message'));

/**
 * Returns the pixel boxes of the labels, which the labels of markers must avoid.
 *
 * @param {CanvasRenderingContext2D} context measures the texts; this changes its font
 * @param {(coordinate: number[]) => number[]} toPixel
 */
export function standingBoxes(context, toPixel) {
    context.font = FONT;
    return source.getFeatures().map((feature) => {
        const [x, y] = toPixel(feature.get('anchor').getCoordinates());
        const lines = String(feature.get('label')).split('\n');
        const half = Math.max(...lines.map((line) => context.measureText(line).width)) / 2;
        return [x - half, y - LABEL_GAP - LINE_HEIGHT * lines.length, x + half, y - LABEL_GAP];
    });
}

const isWanted = () => shownTime == null && ['now', 'world', 'subscribe'].includes(state.view);

async function load() {
    if (!isWanted()) return draw([]);
    const bbox = bboxParameter(ol.proj.transformExtent(map.getView().calculateExtent(), 'EPSG:3857', 'EPSG:4326'));
    const query = { bbox, limit: MAX_DRAWN };
    const { value, error } = await settled(get('retained', query));
    if (!isWanted()) return draw([]);
    if (value) {
        const some = count(value.messages.length, 'standing message');
        draw(value.messages, value.next != null && `The map shows only ${some}. Zoom in to see the others.`);
    } else if (!source.isEmpty()) {
        patch($('standing-note'), outdated('The standing messages are not up to date.', error));
    }
}

// The list has the messages of all users, so only an administrator may read it.
if (session.permissions.administer) {
    const refresh = pollShown(POLL_MILLIS, load);
    // Animated moves cause no refresh, because following a vehicle moves the map constantly.
    map.on('moveend', () => map.getView().getAnimating() || refresh());
    watch(['view'], refresh);
}
