// Checks the subscription in the page's state on the server. It shows the selected entities on the map, and their
// numbers and any error in the form.

import { ApiError, latest, NoAnswer, post, session, settled } from '../common/api.js';
import { chartNeighborhood } from './buildhistory.js';
import { $, fill, findAll } from '../common/dom.js';
import { firstOpenStage, stagesOf } from './draft.js';
import { mark } from './editor.js';
import { isPaste, nearest } from './jsontext.js';
import { fit, geoJson, map, overlay } from '../map/map.js';
import { outdated } from '../common/outdated.js';
import { worldChanged } from '../common/signals.js';
import { state, subscription, userProperties } from '../common/state.js';
import { stageColour } from '../map/styles.js';
import { count, number, required } from '../common/values.js';

/** @import { Answer, GeoJson, ResolvedStage } from '#api' */
/** @import { Feature } from 'ol' */
/** @import { Extent } from 'ol/extent.js' */

const showStages = overlay(1);
const showGeofence = overlay(1);

/** `isPasted` is true from a paste into the JSON editor until the map has shown the result. */
const preview = { isPasted: false };

/**
 * Fits the map to an extent, unless the extent is empty or already completely in view.
 *
 * @param {Extent} extent
 */
export function revealExtent(extent) {
    if (!ol.extent.isEmpty(extent) && !ol.extent.containsExtent(map.getView().calculateExtent(), extent)) fit(extent);
}

/**
 * Shows an error next to the control that it is about, and in the JSON editor. Without an error, it clears both.
 *
 * @param {Error | undefined} error
 */
export function report(error) {
    const slots = findAll($('form'), '[data-path]');
    slots.forEach((slot) => fill(slot));
    if (!error) return mark(null);
    const path = error instanceof ApiError ? error.path || (error.field ? `$.${error.field}` : '$') : '$';
    const paths = slots.map((slot) => required(slot.dataset.path));
    const slot = slots[paths.indexOf(nearest(path, paths))];
    if (error instanceof NoAnswer) {
        mark(null);
        return fill(slot ?? $('json-error'), outdated('Cannot check the subscription.', error, evaluate));
    }
    if (slot) fill(slot, error.message.replace(`${path}: `, ''));
    mark({ message: error.message, path });
}

/**
 * @param {GeoJson} geometry
 * @param {{colour?: string, dashed?: boolean, pale?: boolean}} look
 */
const feature = (geometry, look) => new ol.Feature({ geometry: geoJson.readGeometry(geometry), ...look });

/**
 * @param {ResolvedStage} stage
 * @param {number} index
 */
function featuresOf({ references, features, selected }, index) {
    const colour = stageColour(index);
    const metres = stagesOf(subscription())[index]?.where?.distance ?? 0;
    // A reference point with a distance is drawn as a circle with that radius.
    /**
     * @param {GeoJson} geometry
     * @returns {GeoJson}
     */
    const reach = (geometry) =>
        metres > 0 && geometry.type === 'Point'
            ? {
                  type: 'Polygon',
                  coordinates: ol.geom.Polygon.circular(geometry.coordinates, metres, 96).getCoordinates(),
              }
            : geometry;
    /** @param {ResolvedStage['features']} of */
    const geometries = (of) => of.flatMap((each) => each.geometry ?? []);
    return [
        ...geometries(references).map((each) => feature(reach(each), { colour, dashed: true })),
        ...geometries(features).map((each) => feature(each, { colour, pale: !selected })),
    ];
}

/**
 * Brings the selected entities into view. If no entity is selected, brings all drawn features into view.
 *
 * @param {Feature[]} drawn
 */
function revealResult(drawn) {
    const result = drawn.filter((each) => !each.get('pale') && !each.get('dashed'));
    const extents = (result.length ? result : drawn).map((each) => required(each.getGeometry()).getExtent());
    revealExtent(extents.reduce((all, each) => ol.extent.extend(all, each), ol.extent.createEmpty()));
}

/** @param {Partial<Answer<'post', 'resolve'>>} resolution */
function showResolution({ stages: resolved = [], warnings = [] }) {
    $('form')
        .querySelectorAll('output')
        .forEach((badge, index) => {
            const stage = resolved[index];
            fill(
                badge,
                stage &&
                    (stage.moving
                        ? 'by location'
                        : [
                              count(stage.count, 'entity', 'entities'),
                              stage.features.length < stage.count && `, ${number(stage.features.length)} drawn`,
                          ]),
            );
        });
    // The form has no place for warnings while it cannot show the JSON.
    document.getElementById('warnings')?.replaceChildren(...warnings.map((warning) => `${warning} `));
}

/**
 * Validates and resolves the draft on the server, and shows the result on the map. An incomplete stage is not reported
 * as an error; only the stages before it are resolved.
 */
export const evaluate = latest(
    200,
    async (signal) => {
        const draft = subscription();
        const open = firstOpenStage(draft);
        const descriptor = open < 0 ? draft.neighborhood : open > 0 && { stages: stagesOf(draft).slice(0, open) };
        const properties = open < 0 ? userProperties() : { geofence: userProperties().geofence };
        $('subscribe').disabled = open >= 0;
        const [resolution, constraint] = await Promise.all([
            settled(descriptor && session.permissions.readWorld ? post('resolve', descriptor, signal) : undefined),
            settled(post('constraint', { properties, location: state.location || null }, signal)),
        ]);
        signal.throwIfAborted();
        const ofStages = resolution.value?.stages?.flatMap(featuresOf) ?? [];
        const ofGeofence = constraint.value?.area ? [feature(constraint.value.area, { dashed: true })] : [];
        showStages(ofStages);
        showGeofence(ofGeofence);
        showResolution(resolution.value ?? {});
        const isMoving = Boolean(resolution.value?.stages.some(({ moving }) => moving));
        chartNeighborhood(descriptor && resolution.value && open < 0 ? { descriptor, isMoving } : null);
        if (preview.isPasted) revealResult([...ofStages, ...ofGeofence]);
        preview.isPasted = false;
        report(resolution.error ?? constraint.error);
    },
    report,
);

worldChanged.listen(() => evaluate());
$('json').addEventListener('input', (event) => {
    preview.isPasted = event instanceof InputEvent && isPaste(event) && $('json').ariaInvalid === 'false';
    evaluate();
});
