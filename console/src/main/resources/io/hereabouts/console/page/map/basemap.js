// The map style of the world model. Its colors are pale, because it is the background for vehicles and sensors.

import { colourIndex, kindOf, POINT, SITE_COLOURS, siteKind } from './kinds.js';
import { Prominence } from './prominence.js';
import { cached, colour, dimension, faded, scheme } from './styles.js';
import { required } from '../common/values.js';

/** @import { Color } from 'ol/color.js' */
/** @import { FeatureLike } from 'ol/Feature.js' */
/** @import { Kind } from './kinds.js' */

const { Circle, Fill, Stroke, Style, Text } = ol.style;

const METRES_PER_PIXEL_AT_ZOOM_0 = 156543;

const REGIONS = ['district', 'boundary', 'place'];

/** The drawing order, from the bottom to the top. Within a level, the smallest area is on top. */
const LEVELS = 'ground band water paved building tint line casing service street minor major outline point site'.split(
    ' ',
);
/** @param {string} name */
const level = (name) => LEVELS.indexOf(name);

/** The kinds in ascending order of label priority. Where labels would overlap, only that of the later kind is shown. */
const LABEL_PRIORITY = 'detail building street minor major place water green site district'.split(' ');
/** @param {string} name */
const labelLevel = (name) => 100 + LABEL_PRIORITY.indexOf(name);

/**
 * The width in pixels from which an area gets a label, by kind.
 *
 * @type {Record<string, number | undefined>}
 */
const MIN_NAMED_SIZE = { site: 10, district: 55, green: 50, wood: 50, water: 50, paved: 55, boundary: 280 };

export const prominence = new Prominence();

const SITES = Array.from({ length: SITE_COLOURS }, (_, index) => siteKind(index));

/** @param {string} category */
const asSite = (category) => SITES[prominence.colourOf(category)];

/** @param {string} category */
export function cachedKind(category) {
    const kind = cached(`kind ${category}`, () => kindOf(category));
    return kind.name === 'site' ? asSite(category) : kind;
}

/** @param {string} name */
const paint = (name) => colour(`map-${name}`);
/** @param {Color | string} color */
const fill = (color) => new Fill({ color });
/**
 * @param {Color | string} color
 * @param {number} width
 * @param {number[]} [lineDash]
 */
const stroke = (color, width, lineDash) => new Stroke({ color, width, lineDash });
/**
 * @param {number} value
 * @param {number} min
 * @param {number} max
 */
const clamp = (value, min, max) => Math.min(max, Math.max(min, value));

/**
 * Returns the color that represents a category in a legend.
 *
 * @param {string} category
 */
export function categoryColour(category) {
    const own = cachedKind(category);
    const kind = own.name === 'detail' && prominence.has(category) ? asSite(category) : own;
    // Most fill colors of the map are too pale for a small swatch, so a stronger color is used.
    return paint(kind.text !== 'text' ? kind.text : kind.name === 'major' ? 'major' : 'point');
}

/**
 * @param {Kind} kind
 * @param {number} zoom
 * @param {boolean} isProminent
 */
function pointStyles(kind, zoom, isProminent) {
    /** @param {import('ol/style/Circle.js').Options} options */
    const circle = (options) => new Circle({ declutterMode: 'none', ...options });
    if (kind.name === 'site') {
        const radius = clamp(0.6 * zoom - 5.6, isProminent ? 3.5 : 1.8, 5);
        const color = paint(kind.colour);
        if (zoom < 15)
            return [
                new Style({
                    zIndex: level('site'),
                    image: circle({ radius, fill: fill(faded(color, isProminent ? 0.9 : 0.65)) }),
                }),
            ];
        // The mode 'obstacle' keeps street labels from covering the site.
        const image = circle({
            radius,
            fill: fill(paint('road')),
            stroke: stroke(color, 1.75),
            declutterMode: 'obstacle',
        });
        return [new Style({ zIndex: labelLevel('place'), image })];
    }
    const image = circle({ radius: zoom < 18 ? 1.8 : 2.5, fill: fill(paint('point')) });
    return [new Style({ zIndex: level('point'), image })];
}

/**
 * @param {Kind} kind
 * @param {number} zoom
 */
function lineStyles(kind, zoom) {
    const color = paint(kind.colour);
    const width = Math.max(0.6, kind.width * (kind.casing ? 1.6 : 1.2) ** (Math.min(zoom, 20) - 16));
    const zIndex = level(kind.casing || kind.name === 'site' ? kind.name : 'line');
    if (!kind.casing) return [new Style({ zIndex, stroke: stroke(color, width, kind.dash) })];
    // A road that is too thin for a casing is drawn in whichever of its two colors contrasts with the background.
    const thin = scheme.matches ? color : paint(kind.casing);
    if (width < 2) return [new Style({ zIndex, stroke: stroke(thin, Math.max(0.6, width * 0.8)) })];
    return [
        new Style({ zIndex: level('casing'), stroke: stroke(paint(kind.casing), width + 1.6) }),
        new Style({ zIndex, stroke: stroke(color, width) }),
    ];
}

/**
 * Returns the styles of an area at a zoom level.
 *
 * @param {Kind} kind
 * @param {number} zoom
 * @param {number} tint the index of a fill color, which distinguishes adjacent districts on a map of the whole city
 */
function areaStyles(kind, zoom, tint) {
    const color = paint(kind.colour);
    /**
     * @param {string} name
     * @param {Color | string} color
     */
    const filled = (name, color) => new Style({ zIndex: level(name), fill: fill(color) });
    /**
     * @param {string} name
     * @param {Parameters<typeof stroke>} line
     */
    const outlined = (name, ...line) => new Style({ zIndex: level(name), stroke: stroke(...line) });
    switch (kind.name) {
        case 'site':
            return [filled('tint', faded(color, 0.18)), outlined('outline', color, 2)];
        case 'district':
            return [
                zoom < 13 ? filled('ground', faded(paint(`site-${tint}`), 0.09)) : filled('ground', faded(color, 0.03)),
                // A border often follows a road. This wide band remains visible on both sides of that road.
                outlined('band', faded(color, 0.16), clamp(3 * zoom - 34, 1, 18)),
                outlined('outline', faded(color, zoom < 14 ? 0.8 : 0.4), 1.1),
            ];
        case 'boundary':
            return [outlined('line', color, kind.width, kind.dash)];
        case 'building':
            return [filled('building', color), ...(zoom < 17 ? [] : [outlined('building', paint('casing'), 0.6)])];
        case 'water':
            return [filled('water', color)];
        case 'detail':
        case 'place':
            return [filled('ground', faded(paint('detail'), 0.15))];
        default:
            return kind.casing || ['paved', 'path'].includes(kind.name)
                ? [filled('paved', paint('paved'))]
                : [filled('ground', color)];
    }
}

/**
 * Returns the style of the labels of a kind.
 *
 * @param {Kind} kind
 * @param {'line' | 'point' | 'area'} placement along a line, below a point, or in the middle of an area
 */
function labelStyle(kind, placement) {
    const isNature = ['water', 'wood', 'green'].includes(kind.name);
    const isBold = REGIONS.includes(kind.name) || (kind.name === 'site' && placement === 'area');
    return new Style({
        zIndex: labelLevel(kind.name) + (placement === 'area' ? 0.5 : 0),
        text: new Text({
            font: `${isNature ? 'italic' : isBold ? 600 : 400} 11px Inter, system-ui, sans-serif`,
            placement: placement === 'line' ? 'line' : 'point',
            maxAngle: Math.PI / 8,
            textBaseline: placement === 'point' ? 'top' : 'middle',
            offsetY: placement === 'point' ? 8 : 0,
            padding: [6, 8, 6, 8],
            fill: fill(paint(kind.text)),
            stroke: stroke(faded(colour('map'), 0.9), 3),
        }),
    });
}

/**
 * Breaks a name into lines of about 18 letters.
 *
 * @param {string} name
 */
const wrapped = (name) => name.replace(/(.{1,18}|\S+)(\s+|$)/g, '$1\n').trim();

/**
 * @param {FeatureLike} feature
 * @param {Kind} kind
 * @param {'line' | 'point' | 'area'} placement
 */
function label(feature, kind, placement) {
    const style = cached(`label ${kind.name} ${kind.text} ${placement}`, () => labelStyle(kind, placement));
    const name = String(feature.get('name') ?? feature.get('id')).replace(/^(.{48}).+/su, '$1…');
    const text = placement === 'line' ? name : wrapped(name);
    required(style.getText()).setText(REGIONS.includes(kind.name) ? text.toUpperCase() : text);
    return style;
}

/**
 * Returns the styles of a feature in the world model's vector tiles, or undefined if it is hidden at this resolution.
 *
 * @param {FeatureLike} feature
 * @param {number} resolution
 */
export function worldStyle(feature, resolution) {
    const zoom = Math.round(Math.log2(METRES_PER_PIXEL_AT_ZOOM_0 / resolution));
    const category = feature.get('category');
    const own = cachedKind(category);
    if (feature.get('layer') === 'labels') {
        const fits = zoom >= own.from && feature.get('size') >= (MIN_NAMED_SIZE[own.name] ?? 100);
        // A site or a district without a name is labeled with its id.
        const isWanted = feature.get('name') || ['site', 'district'].includes(own.name);
        return fits && isWanted ? label(feature, own, 'area') : undefined;
    }
    const shape = dimension(feature);
    const isDetail = shape === 0 ? !['site', 'place'].includes(own.name) : own.name === 'detail';
    const isProminent = prominence.has(category);
    const kind = !isDetail ? own : isProminent ? asSite(category) : shape === 0 ? POINT : own;
    if (zoom < kind.from && !isProminent) return undefined;
    const tint = kind.name === 'district' ? colourIndex(feature.get('id')) : 0;
    const styles = cached(`world ${shape} ${zoom} ${kind.name} ${kind.colour} ${tint} ${isProminent}`, () =>
        shape === 0
            ? pointStyles(kind, zoom, isProminent)
            : shape === 1
              ? lineStyles(kind, zoom)
              : areaStyles(kind, zoom, tint),
    );
    const isNamed = zoom >= kind.named || (prominence.namesSites && kind.name === 'site');
    if (shape === 2 || !isNamed || !feature.get('name')) return styles;
    return [...styles, label(feature, kind, shape === 1 ? 'line' : 'point')];
}
