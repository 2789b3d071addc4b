// Decides which kind of map feature, such as a road or water, a category of the world model is drawn as.

export const SITE_COLOURS = 4;
const NEVER = Infinity;

/**
 * @typedef {object} Kind
 * @property {string} name
 * @property {string} colour names a variable `--map-…` in the style sheet, as `text` and `casing` do
 * @property {string} text the color of labels
 * @property {number} from the zoom level at which the kind appears
 * @property {number} named the zoom level at which its lines or points get labels
 * @property {number} width the width of a line in pixels at zoom level 16
 * @property {string} [casing] the color of a line's border
 * @property {number[]} [dash]
 */

/**
 * The kinds of map features, such as roads and water, with their styles. A category gets the first kind whose `words`
 * contain one of its levels, provided that its top level is a word of any kind. The words cover OpenStreetMap and other
 * common category names.
 *
 * @type {Record<string, Partial<Kind> & {words: string, colour: string}>}
 */
const KINDS = {
    district: { words: 'zone district', colour: 'border', text: 'border-text' },
    building: { words: 'building', colour: 'building', from: 13 },
    path: { words: 'path footway cycleway track', colour: 'path', from: 16, width: 1.2, dash: [3, 2], named: 18 },
    service: { words: 'service driveway', colour: 'road', casing: 'casing', from: 16, width: 3, named: 17 },
    major: { words: 'major motorway trunk primary', colour: 'major', casing: 'major-casing', width: 10, named: 14 },
    minor: { words: 'minor secondary tertiary', colour: 'minor', casing: 'minor-casing', width: 8, named: 14 },
    street: { words: 'road highway street', colour: 'road', casing: 'casing', from: 11, width: 5.5, named: 16 },
    subway: { words: 'subway abandoned razed disused proposed', colour: 'rail', from: 17, width: 0.8, dash: [2, 4] },
    rail: { words: 'rail light_rail tram narrow_gauge', colour: 'rail', width: 1.2 },
    water: { words: 'water waterway river lake basin', colour: 'water', width: 4, text: 'water-text', named: 14 },
    wood: { words: 'forest wood scrub', colour: 'wood', text: 'green-text' },
    green: {
        words: `park garden grass grassland meadow cemetery allotments village_green recreation_ground pitch
            playground`,
        colour: 'green',
        text: 'green-text',
    },
    field: { words: 'farmland orchard vineyard', colour: 'field' },
    land: { words: 'landuse', colour: 'land' },
    paved: { words: 'parking square bridge road-area', colour: 'paved', from: 13 },
    boundary: { words: 'boundary', colour: 'border', from: 14, width: 0.8, dash: [5, 4], text: 'border-text' },
    place: { words: 'place', colour: 'land', text: 'border-text', from: 14, named: 14 },
    detail: {
        words: `aerialway aeroway amenity barrier craft emergency healthcare historic leisure man_made military natural
            office power railway shop tourism traffic transit`,
        colour: 'detail',
        from: 16,
        width: 0.6,
    },
};

/**
 * Matches category levels that are drawn as districts. Only the last word counts, because an import may derive the
 * category from a file name, such as `council-districts`.
 */
const DISTRICT = /(^|[-_ ])(zone|district|borough|ward|neighbou?rhood)s?$/i;

/**
 * The common style of points in the categories of KINDS. OpenStreetMap has points in most categories, such as the
 * entrance of a car park.
 *
 * @type {Kind}
 */
export const POINT = { name: 'detail', colour: 'point', text: 'text', from: 17, named: 18, width: 1 };

/**
 * Returns the index of one of the colors `--map-site-…`. The same text always gets the same color.
 *
 * @param {string} text
 */
export const colourIndex = (text) =>
    [...text].reduce((sum, letter) => sum + (letter.codePointAt(0) ?? 0), 0) % SITE_COLOURS;

/**
 * Returns the style of a category that is not in KINDS. Such categories are the user's own, such as depots, so they
 * stand out.
 *
 * @param {number} index of the color
 * @returns {Kind}
 */
export function siteKind(index) {
    const colour = `site-${index}`;
    return { name: 'site', colour, text: colour, from: 0, width: 3, named: 16 };
}

/** @param {string[]} levels */
const findKind = (levels) =>
    Object.keys(KINDS).find((name) => KINDS[name].words.split(/\s+/).some((word) => levels.includes(word)));

/**
 * @param {string} category
 * @returns {Kind}
 */
export function kindOf(category) {
    const levels = category.split('/').map((level) => (DISTRICT.test(level) ? 'district' : level));
    const name = findKind([levels[0]]) && findKind(levels);
    return name ? { name, from: 0, named: NEVER, width: 1, text: 'text', ...KINDS[name] } : siteKind(0);
}
