// The styles of highlights above the base map, and shared color functions. Colors come from the style sheet, so they
// follow the light or dark color scheme.

import { required } from '../common/values.js';

/** @import { Color } from 'ol/color.js' */
/** @import { FeatureLike } from 'ol/Feature.js' */

const { Circle, Fill, Stroke, Style } = ol.style;
const STAGE_COLOURS = 5;

/** @type {Map<string, unknown>} */
const cache = new Map();
/**
 * @template T
 * @param {string} key
 * @param {() => T} make
 */
export const cached = (key, make) => /** @type {T} */ (cache.get(key) ?? cache.set(key, make()).get(key));

export const scheme = matchMedia('(prefers-color-scheme: dark)');
scheme.addEventListener('change', () => cache.clear());

/** @param {string} name */
export const colour = (name) =>
    cached(name, () => getComputedStyle(document.body).getPropertyValue(`--${name}`).trim());
/** @param {number} stage */
export const stageColour = (stage) => `stage-${stage % STAGE_COLOURS}`;

/**
 * @param {Color | string} of
 * @param {number} alpha
 */
export const faded = (of, alpha) => [...ol.color.asArray(of).slice(0, 3), alpha];

/**
 * Returns the dimension of a feature's geometry: 0 for points, 1 for lines, 2 for areas.
 *
 * @param {FeatureLike} feature
 */
export function dimension(feature) {
    const type = required(feature.getGeometry()).getType();
    return type.endsWith('Point') ? 0 : type.endsWith('LineString') ? 1 : 2;
}

/**
 * @param {Color} color
 * @param {number} radius
 * @param {number} width
 */
const dot = (color, radius, width) =>
    new Circle({
        radius,
        fill: new Fill({ color }),
        stroke: new Stroke({ color: colour('map'), width }),
        declutterMode: 'none',
    });

/**
 * Returns the style of a highlighted feature. The feature's property `colour` names a CSS variable, and its properties
 * `dashed`, `pale`, `faint` and `hollow` are optional flags.
 *
 * @param {FeatureLike} feature
 */
export function overlayStyle(feature) {
    const { colour: name = 'accent', dashed, pale, faint, hollow } = feature.getProperties();
    const shape = dimension(feature);
    return cached(`overlay ${name} ${dashed} ${pale} ${faint} ${hollow} ${shape}`, () => {
        const color = faded(colour(name), faint ? 0.3 : pale ? 0.55 : 1);
        return new Style({
            zIndex: -shape,
            image: dot(color, 5, 1.5),
            fill: new Fill({ color: faded(color, hollow ? 0 : dashed ? 0.07 : 0.16) }),
            stroke: new Stroke({
                color,
                width: shape === 1 && !hollow ? 3.5 : 2,
                lineDash: dashed ? [6, 6] : undefined,
            }),
        });
    });
}
