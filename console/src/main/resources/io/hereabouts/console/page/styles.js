// How things look on the map. Colours come from the style sheet, so they follow light and dark.

const { Circle, Fill, Stroke, Style, Text } = ol.style;
const STAGE_COLOURS = 5;
const OTHER_COLOURS = ['#6b8fb8', '#b9858f', '#6fa39a', '#a58cc0', '#b39a66', '#8a9a6b'];

/** Customary colours, by a level of the category; the first match counts. */
const CUSTOMARY = Object.entries({
    major: 'major motorway trunk primary',
    road: 'road highway path rail railway',
    water: 'water waterway river',
    green: 'park forest grass leisure natural',
    border: 'zone district quarter boundary',
    building: 'building landuse',
});

const cache = new Map();
const cached = (key, make) => cache.get(key) ?? cache.set(key, make()).get(key);

export const scheme = matchMedia('(prefers-color-scheme: dark)');
scheme.addEventListener('change', () => cache.clear());

export const colour = (name) =>
    cached(name, () => getComputedStyle(document.body).getPropertyValue(`--${name}`).trim());
export const stageColour = (stage) => `stage-${stage % STAGE_COLOURS}`;

const faded = (of, alpha) => [...ol.color.asArray(of).slice(0, 3), alpha];
const kindOf = (category) =>
    CUSTOMARY.find(([, words]) => words.split(' ').some((word) => category.split('/').includes(word)))?.[0];

export function categoryColour(category) {
    const hash = [...category.split('/')[0]].reduce((sum, letter) => sum + letter.codePointAt(0), 0);
    return kindOf(category) ? colour(kindOf(category)) : OTHER_COLOURS[hash % OTHER_COLOURS.length];
}

/** 0 for points, 1 for lines, 2 for areas. */
export function dimension(feature) {
    const type = feature.getGeometry().getType();
    return type.endsWith('Point') ? 0 : type.endsWith('LineString') ? 1 : 2;
}

const dot = (color, radius, width) =>
    new Circle({
        radius,
        fill: new Fill({ color }),
        stroke: new Stroke({ color: colour('map'), width }),
        declutterMode: 'none',
    });

/** The world is the background, so it is muted. */
export function worldStyle(feature, resolution) {
    const category = feature.get('category');
    const shape = dimension(feature);
    const scale = resolution < 2 ? 2 : resolution < 6 ? 1.4 : resolution < 25 ? 1 : 0.7;
    const style = cached(`${shape} ${scale} ${category}`, () => {
        const color = categoryColour(category);
        const kind = kindOf(category);
        const width = kind === 'major' ? 2.6 : /minor/.test(category) ? 1.9 : /path|service/.test(category) ? 0.5 : 1.1;
        return new Style({
            zIndex: 4 - 2 * shape + (kind === 'major'),
            image: dot(color, 2 * scale, 0.6),
            fill: new Fill({ color: faded(color, kind === 'border' ? 0.05 : 0.3) }),
            stroke: new Stroke({ color, width: shape === 2 ? 0.8 : width * scale }),
        });
    });
    if (!feature.get('name') || resolution > (shape === 1 ? 5 : 1.5) || kindOf(category) === 'border') return style;
    const label = cached(
        `label ${shape}`,
        () =>
            new Style({
                zIndex: 5,
                text: new Text({
                    font: '11px Inter, system-ui, sans-serif',
                    placement: shape === 1 ? 'line' : 'point',
                    offsetY: shape === 0 ? 13 : 0,
                    fill: new Fill({ color: colour('muted') }),
                    stroke: new Stroke({ color: colour('map'), width: 3 }),
                }),
            }),
    );
    label.getText().setText(String(feature.get('name')));
    return [style, label];
}

/** What stands out. A feature has the name of its `colour`, and may be `dashed` or `pale`. */
export function overlayStyle(feature) {
    const { colour: name = 'accent', dashed, pale } = feature.getProperties();
    const shape = dimension(feature);
    return cached(`overlay ${name} ${dashed} ${pale} ${shape}`, () => {
        const color = faded(colour(name), pale ? 0.55 : 1);
        return new Style({
            zIndex: -shape,
            image: dot(color, 5, 1.5),
            fill: new Fill({ color: faded(color, dashed ? 0.07 : 0.16) }),
            stroke: new Stroke({ color, width: shape === 1 ? 3.5 : 2, lineDash: dashed ? [6, 6] : undefined }),
        });
    });
}
