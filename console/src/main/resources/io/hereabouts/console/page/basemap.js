// How the world model looks. It is the background for vehicles and sensors, so its colours are pale.

import { cached, colour, dimension, faded } from './styles.js';

const { Circle, Fill, Stroke, Style, Text } = ol.style;

const METRES_PER_PIXEL_AT_ZOOM_0 = 156543;
const SITE_COLOURS = 4;
const NEVER = Infinity;

/**
 * What a category means on the map. The first kind whose `words` contain a level of the category counts. The words
 * cover the import of OpenStreetMap and the names that people commonly choose.
 *
 * - `colour` is the name of a variable `--map-…` in the style sheet.
 * - `from` is the zoom at which the kind appears, and `named` the zoom at which its lines or points get names.
 * - `width` is that of a line in pixels at zoom 16, and `casing` the colour of its border.
 */
const KINDS = {
    path: { words: 'path footway cycleway track', colour: 'path', from: 16, width: 1, dash: [3, 2], named: 18 },
    service: { words: 'service driveway', colour: 'road', casing: 'casing', from: 15, width: 3, named: 17 },
    major: { words: 'major motorway trunk primary', colour: 'major', casing: 'major-casing', width: 10, named: 14 },
    minor: { words: 'minor secondary tertiary', colour: 'minor', casing: 'minor-casing', width: 8, named: 14 },
    street: { words: 'road highway street', colour: 'road', casing: 'casing', from: 12, width: 5.5, named: 16 },
    subway: { words: 'subway abandoned razed disused proposed', colour: 'rail', from: 17, width: 0.8, dash: [2, 4] },
    rail: { words: 'rail light_rail tram narrow_gauge', colour: 'rail', width: 1.2 },
    water: { words: 'water waterway river lake basin', colour: 'water', width: 4, text: 'water-text', named: 14 },
    wood: { words: 'forest wood scrub', colour: 'wood', text: 'green-text' },
    green: {
        words: 'park garden grass grassland meadow cemetery allotments village_green recreation_ground pitch playground',
        colour: 'green',
        text: 'green-text',
    },
    building: { words: 'building', colour: 'building', from: 14 },
    field: { words: 'farmland orchard vineyard', colour: 'field' },
    land: { words: 'landuse', colour: 'land' },
    paved: { words: 'parking square bridge road-area', colour: 'paved', from: 13 },
    district: { words: 'zone district districts quarter boundary', colour: 'border', text: 'border-text' },
    place: { words: 'place', colour: 'land', text: 'border-text', named: 12 },
    detail: {
        words: `aerialway aeroway amenity barrier craft emergency healthcare historic leisure man_made military natural
            office power railway shop tourism traffic transit`,
        colour: 'detail',
        from: 16,
        width: 0.6,
    },
};

/** A category that is not in KINDS is the user's own, such as stops, depots or customers. Those stand out. */
const SITE = { width: 3, named: 15 };

/** From the bottom to the top. Areas of the same level lie on each other by size, the smallest on top. */
const LEVELS = 'ground water paved building site-area path rail casing service street minor major district detail site';
const level = (name) => LEVELS.split(' ').indexOf(name);

/** Where names would overlap, the later kind is shown. */
const LABEL_PRIORITY = 'detail building street minor major water green place site district'.split(' ');

const hash = (text) => [...text].reduce((sum, letter) => sum + letter.codePointAt(0), 0);

function kindOf(category) {
    return cached(`kind ${category}`, () => {
        const levels = category.split('/');
        const own = `site-${hash(levels.slice(0, 2).join()) % SITE_COLOURS}`;
        const [name, kind] = (levels[0] !== 'site' &&
            Object.entries(KINDS).find(([, { words }]) =>
                words.split(/\s+/).some((word) => levels.includes(word)),
            )) || ['site', { ...SITE, colour: own, text: own }];
        return { name, from: 0, named: NEVER, width: 1, text: 'text', ...kind };
    });
}

const paint = (name) => colour(`map-${name}`);
const fill = (color) => new Fill({ color });
const stroke = (color, width, lineDash) => new Stroke({ color, width, lineDash });
const clamp = (value, min, max) => Math.min(max, Math.max(min, value));

/** The colour that stands for a category in a legend. */
export function categoryColour(category) {
    const kind = kindOf(category);
    return paint(kind.casing ?? kind.colour);
}

function pointStyles(kind, zoom) {
    const circle = (options) => new Circle({ declutterMode: 'none', ...options });
    if (kind.name === 'site') {
        const radius = clamp(0.6 * zoom - 5.2, 1.8, 5);
        const color = paint(kind.colour);
        const look = zoom < 14 ? { fill: fill(color) } : { fill: fill(paint('road')), stroke: stroke(color, 1.75) };
        return [new Style({ zIndex: level('site'), image: circle({ radius, ...look }) })];
    }
    const image = circle({ radius: zoom < 18 ? 1.8 : 2.5, fill: fill(paint('point')) });
    return [new Style({ zIndex: level('detail'), image })];
}

function lineStyles(kind, zoom) {
    const color = paint(kind.colour);
    const width = Math.max(0.6, kind.width * (kind.casing ? 1.6 : 1.2) ** (Math.min(zoom, 20) - 16));
    if (kind.name === 'district') return [new Style({ zIndex: level('district'), stroke: stroke(color, 1, [6, 4]) })];
    const zIndex = level(LEVELS.includes(kind.name) ? kind.name : 'path');
    if (!kind.casing) return [new Style({ zIndex, stroke: stroke(color, width, kind.dash) })];
    // A road that is too thin for a casing is drawn in the casing's colour.
    if (width < 2) return [new Style({ zIndex, stroke: stroke(paint(kind.casing), Math.max(0.6, width * 0.8)) })];
    return [
        new Style({ zIndex: level('casing'), stroke: stroke(paint(kind.casing), width + 1.6) }),
        new Style({ zIndex, stroke: stroke(color, width) }),
    ];
}

function areaStyles(kind, zoom) {
    const color = paint(kind.colour);
    const area = (name, options) => new Style({ zIndex: level(name), ...options });
    switch (kind.name) {
        case 'site':
            return [
                area('site-area', { fill: fill(faded(color, 0.18)) }),
                area('district', { stroke: stroke(color, 1.75) }),
            ];
        case 'district':
            return [
                area('ground', { fill: fill(faded(color, 0.05)) }),
                area('district', { stroke: stroke(faded(color, 0.8), zoom < 13 ? 1 : 1.4) }),
            ];
        case 'building':
            return [area('building', { fill: fill(color), stroke: zoom < 17 ? null : stroke(paint('casing'), 0.6) })];
        case 'water':
            return [area('water', { fill: fill(color) })];
        case 'detail':
        case 'place':
            return [area('ground', { fill: fill(faded(paint('detail'), 0.15)) })];
        default:
            return kind.casing || ['paved', 'path'].includes(kind.name)
                ? [area('paved', { fill: fill(paint('paved')) })]
                : [area('ground', { fill: fill(color) })];
    }
}

/** @param placement `line` along a line, `point` below a point, or `area` in the middle of an area */
function labelStyle(kind, placement) {
    const isRegion = ['district', 'place'].includes(kind.name);
    const font = isRegion
        ? '600 11px'
        : kind.name === 'site'
          ? '600 11px'
          : kind.text === 'text'
            ? '11px'
            : 'italic 11px';
    return new Style({
        zIndex: 100 + LABEL_PRIORITY.indexOf(kind.name),
        text: new Text({
            font: `${font} Inter, system-ui, sans-serif`,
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

/** Breaks a name into lines of about 18 letters. */
const wrapped = (name) => name.replace(/(.{1,18}|\S+)(\s+|$)/g, '$1\n').trim();

function label(feature, kind, placement) {
    const style = cached(`label ${kind.name} ${kind.text} ${placement}`, () => labelStyle(kind, placement));
    const name = String(feature.get('name')).slice(0, 60);
    const text = placement === 'line' ? name : wrapped(name);
    style.getText().setText(['district', 'place'].includes(kind.name) ? text.toUpperCase() : text);
    return style;
}

/** An area gets its name when it is so many pixels wide. */
const MIN_NAMED_SIZE = { site: 10, district: 55, green: 35, wood: 35, water: 35, paved: 25 };

/** Styles a feature of the world's vector tiles. */
export function worldStyle(feature, resolution) {
    const zoom = Math.round(Math.log2(METRES_PER_PIXEL_AT_ZOOM_0 / resolution));
    const category = feature.get('category');
    const own = kindOf(category);
    if (feature.get('layer') === 'labels') {
        const fits = zoom >= own.from && feature.get('size') >= (MIN_NAMED_SIZE[own.name] ?? 70);
        return fits ? label(feature, own, 'area') : undefined;
    }
    const shape = dimension(feature);
    // OpenStreetMap has points in most categories, such as the entrance of a car park. They are all details.
    const kind = shape === 0 && !['site', 'place'].includes(own.name) ? POINT : own;
    if (zoom < kind.from) return undefined;
    const styles = cached(`world ${shape} ${zoom} ${kind.name} ${kind.colour}`, () =>
        [pointStyles, lineStyles, areaStyles][shape](kind, zoom),
    );
    if (shape === 2 || zoom < kind.named || !feature.get('name')) return styles;
    return [...styles, label(feature, kind, shape === 1 ? 'line' : 'point')];
}

const POINT = { name: 'detail', from: 17, named: 18, text: 'text' };
