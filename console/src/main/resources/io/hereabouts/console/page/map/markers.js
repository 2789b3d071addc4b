// The map layer of the markers and the crowd. It paints its own canvas, because a vector layer would index and style
// thousands of features again for each frame.

import { Colouring } from './colouring.js';
import { $, h } from '../common/dom.js';
import { detailsOf, paintLabels, paintNumbers } from './labels.js';
import { offerFields, showLegends, showTexts } from './legend.js';
import { map } from './map.js';
import { nowThings } from './nowthings.js';
import { colourPlaces } from './places.js';
import { aggregateOf, readingsOf, valuesOfEntity } from '../common/readings.js';
import { MANY, Scene } from './scene.js';
import { state, update, watch } from '../common/state.js';
import { paintDot, paintMarker } from './symbols.js';
import { seenFields, things, thingsInView } from './things.js';
import { required } from '../common/values.js';

/** @import { Pixel } from 'ol/pixel.js' */
/** @import { Choice } from './choices.js' */
/** @import { Frame } from './scene.js' */

/**
 * Returns whether only vehicles are drawn, without labels and value colors. That is so in the World view, whose tiles
 * already show the fixed entities.
 */
const isPlain = () => state.view === 'world';

const shown = () => [...thingsInView().values()].filter(({ isVehicle }) => isVehicle || !isPlain());

function shownCrowd() {
    const { crowd } = nowThings;
    return thingsInView() === things.now && (crowd?.isVehicle || !isPlain()) ? crowd : null;
}

/** Returns the first field of an aggregate among the readings, or undefined if no aggregate has members that report. */
const aggregatedLive = () =>
    shown()
        .flatMap(({ id }) => [...readingsOf(id)])
        .filter(([topic, reading]) => aggregateOf(topic) && reading.fields.get('reporting')?.value)
        .flatMap(([, reading]) => [...reading.fields.keys()])
        .at(0);

const colouring = new Colouring();

class MarkerCanvas {
    element = h('canvas.things');
    #context = required(this.element.getContext('2d'));
    #isScheduled = false;

    /** The last frame. Until the map has drawn one, no marker is in view. */
    scene = new Scene(
        this.#context,
        { size: [0, 0], pixelRatio: 1, transform: [1, 0, 0, 1, 0, 0], resolution: 1, labels: null },
        colouring,
        [],
        null,
    );

    schedule() {
        if (this.#isScheduled) return;
        this.#isScheduled = true;
        requestAnimationFrame(() => {
            this.#isScheduled = false;
            this.paint(this.scene.frame);
        });
    }

    /** @param {Frame} frame */
    paint(frame) {
        const [element, context, crowd] = [this.element, this.#context, shownCrowd()];
        [element.width, element.height] = frame.size.map((length) => length * frame.pixelRatio);
        context.scale(frame.pixelRatio, frame.pixelRatio);
        const scene = (this.scene = new Scene(context, frame, colouring, shown(), crowd));
        crowd?.dots.forEach((dot, index) => {
            const value = crowd.field === state.field ? dot.value : undefined;
            const colour = colouring.colourOf({ value, isVehicle: crowd.isVehicle, isPlace: dot.isPlace });
            paintDot(context, dot, scene.circles[index], colour);
        });
        scene.symbols.forEach((marker) => paintMarker(scene, marker));
        paintNumbers(scene);
        if (state.labels && !isPlain()) paintLabels(scene);
        if (scene.markers.some(({ part }) => part < 1)) this.schedule();
    }
}

const canvas = new MarkerCanvas();

map.addLayer(new ol.layer.Layer({ zIndex: 3, render: () => canvas.element }));
// The canvas is painted at the end of a frame, because only then have the other layers placed their labels.
map.on('postcompose', ({ frameState }) => {
    const { size, pixelRatio, coordinateToPixelTransform: transform, viewState, declutter } = required(frameState);
    canvas.paint({ size, pixelRatio, transform, resolution: viewState.resolution, labels: declutter });
});

/** Updates the legends and the list of fields for coloring, and schedules a repaint of the markers. */
export function repaint() {
    offerFields(seenFields.offered(), () =>
        thingsInView() === things.now ? nowThings.aggregatedField : aggregatedLive(),
    );
    const all = shown();
    for (const thing of all)
        thing.value = state.field ? (thing.values ?? valuesOfEntity(thing.id)).get(state.field) : undefined;
    const crowd = shownCrowd();
    colouring.update(isPlain() ? [] : [...all, ...(crowd?.field === state.field ? crowd.dots : [])]);
    showLegends(colouring.scales, crowd?.counts);
    showTexts(colouring.texts);
    const { hasScale } = colouring;
    const places = all.filter(({ isPlace }) => isPlace);
    const isCrowded = crowd != null || all.length - places.length > MANY;
    const colours = new Map(
        places.map((each) => [each.id, hasScale && each.value == null ? null : colouring.colourOf(each)]),
    );
    if (state.labels && !isCrowded)
        for (const { id, isPlace, isVehicle } of all) if (!isPlace && !isVehicle) colours.set(id, null);
    colourPlaces(colours, { isCrowded, hasLabels: state.labels !== '' && hasScale });
    canvas.schedule();
}

/**
 * Returns the entities of the stack nearest to a pixel, or none if no marker is close enough to have been clicked.
 *
 * @param {Pixel} pixel
 * @returns {Choice[]}
 */
export function stackAt(pixel) {
    const { compare } = new Intl.Collator('en', { numeric: true });
    return canvas.scene
        .stackAt(pixel)
        .map(({ thing }) => ({
            id: thing.id,
            name: thing.name ?? null,
            category: detailsOf(thing, colouring).join(' · '),
        }))
        .sort((a, b) => compare(a.name ?? a.id, b.name ?? b.id));
}

/**
 * Returns whether a pixel is on a dot of the crowd.
 *
 * @param {Pixel} pixel
 */
export const isOnCrowd = (pixel) => canvas.scene.isOnCrowd(pixel);

$('labels').onchange = () => update({ labels: $('labels').checked ? '1' : '' });
watch(['field'], () => colouring.resetField());
watch(['view', 'field', 'points', 'places'], () => colouring.resetScales());
watch(['view', 'field', 'points', 'places', 'labels', 'entity', 'follow'], () => {
    $('labels').checked = state.labels !== '';
    repaint();
});
