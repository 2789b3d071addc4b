// The geometry that the user is drawing or reshaping, and its toolbar on the map. OpenLayers' interactions do the
// editing.

import { getEntity, latest } from '../common/api.js';
import { circleIn, DEFAULT_RADIUS, polygonOf } from '../common/circles.js';
import { $, fill, findAll, focused, h } from '../common/dom.js';
import { entitiesAt, lonLat, map, mapCentre, mapResolution, use } from '../map/map.js';
import { state, watch } from '../common/state.js';
import { colour, faded } from '../map/styles.js';
import { count, number, required } from '../common/values.js';

/** @import { GeoJson } from '#api' */
/** @import { Feature } from 'ol' */
/** @import { Coordinate } from 'ol/coordinate.js' */
/** @import { FeatureLike } from 'ol/Feature.js' */
/** @import { Circle as CircleGeometry, Geometry, SimpleGeometry } from 'ol/geom.js' */
/** @import { Draw as DrawInteraction } from 'ol/interaction.js' */
/** @import { Pixel } from 'ol/pixel.js' */

/** @typedef {'Point' | 'Circle' | 'LineString' | 'Polygon'} ShapeType */
/** @typedef {{onchange?: () => unknown, ondrawn?: () => unknown, onescape?: () => unknown}} Listeners */
/** @typedef {GeoJson['coordinates']} Positions */

const { Draw, Modify, Snap, Translate } = ol.interaction;
const { Circle, Fill, Stroke, Style } = ol.style;
const { altKeyOnly, click } = ol.events.condition;

/**
 * The maximum number of vertices of a geometry that can be reshaped. OpenLayers indexes every segment first, which
 * would freeze the page for a larger geometry.
 */
const MAX_VERTICES = 20_000;
const MAX_HANDLES = 400;
const MIN_VERTICES = new Map(Object.entries({ LineString: 2, Polygon: 3 }));
const DRAW_HINTS = {
    Point: 'Click where the point is.',
    Circle: 'Click the center, then the border.',
    LineString: 'Click each point, and the last one twice.',
    Polygon: 'Click each corner, and the last one twice.',
};

/** The GeoJSON format without a projection, which leaves coordinates unchanged. */
const plain = new ol.format.GeoJSON();
/** @type {Feature<SimpleGeometry>} */
const feature = new ol.Feature();
const problem = new ol.Feature();
const source = new ol.source.Vector({ features: [feature, problem], useSpatialIndex: false });
const layer = new ol.layer.Vector({ source, style, zIndex: 4, visible: false, updateWhileInteracting: true });

/**
 * The areas near the pointer, to which vertices snap. Their exact geometries are loaded, because those in the tiles are
 * simplified.
 */
const neighbours = new ol.source.Vector();
/** @type {Set<string>} */
const requested = new Set();

/**
 * The original longitude and latitude of each projected position, so that a vertex that was not moved is saved without
 * rounding.
 *
 * @type {Map<string, number[]>}
 */
const exact = new Map();

/**
 * @typedef {object} Edit
 * @property {(SimpleGeometry | null)[]} history every version of the geometry for Undo, from the stored one or null
 * @property {Coordinate[]} unfinished the vertices of a line or polygon whose drawing was interrupted
 * @property {'reshape' | 'move' | 'remove'} mode
 * @property {ShapeType} [type] what the user draws, if the entity is new
 */

/**
 * @param {SimpleGeometry | null} first
 * @returns {Edit & Listeners}
 */
const editOf = (first) => ({ history: [first], unfinished: [], mode: 'reshape' });

let isOpen = false;

/** The state of the edit. It is empty unless `isOpen`. */
let editing = editOf(null);

/**
 * Null unless the user is drawing.
 *
 * @type {DrawInteraction | null}
 */
let draw = null;

/**
 * The unfinished geometry that follows the pointer, or null.
 *
 * @type {Geometry | null}
 */
let sketch = null;

map.addLayer(layer);

const current = () => editing.history.at(-1);
/** @param {Geometry | null | undefined} geometry */
const isCircle = (geometry) => geometry instanceof ol.geom.Circle;
/** @param {SimpleGeometry} geometry */
const verticesOf = (geometry) => geometry.getFlatCoordinates().length / geometry.getStride();
/**
 * @param {Positions} nested
 * @returns {nested is number[]}
 */
const isPosition = (nested) => !Array.isArray(nested[0]);
/**
 * @param {Positions} nested
 * @param {(position: number[]) => number[]} convert
 * @returns {Positions}
 */
const mapPositions = (nested, convert) =>
    isPosition(nested) ? convert(nested) : /** @type {Positions} */ (nested.map((each) => mapPositions(each, convert)));

/** @param {GeoJson} geometry */
const isReshapable = ({ coordinates }) => coordinates.flat(3).length <= 2 * MAX_VERTICES;

/** Returns the number of vertices that the drawn type needs, or undefined unless it is a line or a polygon. */
const minVertices = () => editing.type && MIN_VERTICES.get(editing.type);

/** @param {SimpleGeometry} geometry */
const copyOf = (geometry) => /** @type {SimpleGeometry} */ (geometry.clone());

/** @param {Coordinate} centre */
const metresPerUnit = (centre) => ol.proj.getPointResolution('EPSG:3857', 1, centre);
/** @param {CircleGeometry} circle */
const radiusOf = (circle) => Math.round(circle.getRadius() * metresPerUnit(circle.getCenter()));
/**
 * @param {Coordinate} centre
 * @param {number} metres
 */
const circleOf = (centre, metres) => new ol.geom.Circle(centre, metres / metresPerUnit(centre));

/** @param {GeoJson} geometry */
function project(geometry) {
    const remembers = isReshapable(geometry);
    const projected = mapPositions(geometry.coordinates, ([lon, lat]) => {
        if (!(Math.abs(lon) <= 360 && Math.abs(lat) <= 90))
            throw new Error(`${lon} ${lat} is not a longitude followed by a latitude, in degrees.`);
        const position = ol.proj.fromLonLat([lon, lat]);
        if (remembers) exact.set(position.join(), [lon, lat]);
        return position;
    });
    return /** @type {SimpleGeometry} */ (plain.readGeometry({ type: geometry.type, coordinates: projected }));
}

/**
 * Converts GeoJSON into the geometry that the user edits, which is a circle if the GeoJSON represents one.
 *
 * @param {GeoJson} geometry
 */
function editable(geometry) {
    const circle = circleIn(geometry);
    return circle ? circleOf(ol.proj.fromLonLat(circle.centre), circle.metres) : project(geometry);
}

/** @param {FeatureLike} styled */
function style(styled) {
    /**
     * @param {number} radius
     * @param {string} fill
     * @param {string} stroke
     */
    const dot = (radius, fill, stroke) =>
        new Circle({ radius, fill: new Fill({ color: fill }), stroke: new Stroke({ color: stroke, width: 2 }) });
    if (styled === problem) return new Style({ zIndex: 2, image: dot(12, 'transparent', colour('bad')) });
    const geometry = styled.getGeometry();
    if (!(geometry instanceof ol.geom.SimpleGeometry)) return undefined;
    const accent = colour('accent');
    const outline = new Style({
        image: dot(7, accent, colour('surface')),
        fill: new Fill({ color: faded(accent, 0.14) }),
        stroke: new Stroke({ color: accent, width: 2.5 }),
    });
    if (geometry.getType().endsWith('Point') || verticesOf(geometry) > MAX_VERTICES) return outline;
    // Vertex handles are drawn only if few enough are in view, so a detailed border gets them after zooming in.
    const extent = map.getView().calculateExtent();
    const inSight = new ol.geom.MultiPoint(geometry.getFlatCoordinates(), 'XY')
        .getCoordinates()
        .filter((vertex) => ol.extent.containsCoordinate(extent, vertex));
    if (inSight.length > MAX_HANDLES) return outline;
    const handles = new ol.geom.MultiPoint(inSight);
    return [outline, new Style({ zIndex: 1, geometry: handles, image: dot(4, colour('surface'), accent) })];
}

/**
 * Returns the vertices that the user has placed so far. It omits the sketch's vertex at the pointer, and the closing
 * vertex of a polygon.
 */
function drawn() {
    if (sketch instanceof ol.geom.LineString) return sketch.getCoordinates().slice(0, -1);
    return sketch instanceof ol.geom.Polygon ? sketch.getCoordinates()[0].slice(0, -2) : editing.unfinished;
}

function changed() {
    problem.setGeometry(undefined);
    editing.onchange?.();
    renderBar();
}

/**
 * Adds the geometry to the undo history as the current version, and starts the matching map interactions.
 *
 * @param {SimpleGeometry} geometry
 */
function replace(geometry) {
    editing.history.push(geometry);
    start();
    changed();
}

/** Adds the feature's geometry to the undo history, if an interaction has changed it. */
function commit() {
    const edited = required(feature.getGeometry());
    const [before, after] = [required(current()), edited].map((each) => each.getFlatCoordinates());
    if (before.length === after.length && before.every((value, index) => value === after[index])) return;
    editing.history.push(copyOf(edited));
    changed();
}

function undo() {
    if (draw && drawn().length > 1) draw.removeLastPoint();
    else if (draw) draw.abortDrawing();
    else if (editing.history.length > 1) {
        const undone = editing.history.pop();
        const isRedrawn = !current() && undone?.getType() === editing.type;
        // Undoing a finished line or polygon resumes drawing it with the same vertices.
        if (isRedrawn && undone instanceof ol.geom.LineString) editing.unfinished = undone.getCoordinates();
        if (isRedrawn && undone instanceof ol.geom.Polygon)
            editing.unfinished = undone.getCoordinates()[0].slice(0, -1);
        start();
    }
    changed();
}

const canFinish = () => draw != null && drawn().length >= (minVertices() ?? Infinity);

/** Handles Enter while drawing, for keyboard users: places a vertex, a point or a circle at the center of the map. */
function drawAtCentre() {
    const centre = mapCentre();
    if (minVertices() != null) {
        if (String(drawn().at(-1)) === String(centre)) shape.finish();
        else draw?.appendCoordinates([centre]);
    } else {
        const radius = 60 * mapResolution();
        finished(editing.type === 'Point' ? new ol.geom.Point(centre) : new ol.geom.Circle(centre, radius));
    }
}

/** @param {SimpleGeometry} geometry */
function finished(geometry) {
    replace(geometry);
    editing.ondrawn?.();
}

/** @param {ShapeType} type */
function drawing(type) {
    draw = new Draw({ type, style, stopClick: true });
    draw.on('drawstart', (event) => {
        sketch = required(event.feature.getGeometry());
        sketch.on('change', renderBar);
    });
    draw.on('drawabort', () => (sketch = null));
    draw.on('drawend', (event) => {
        sketch = null;
        const geometry = /** @type {SimpleGeometry} */ (event.feature.getGeometry());
        finished(isCircle(geometry) && !radiusOf(geometry) ? circleOf(geometry.getCenter(), DEFAULT_RADIUS) : geometry);
    });
    return draw;
}

function reshaping() {
    const features = new ol.Collection([feature]);
    const removes = editing.mode === 'remove';
    if (editing.mode === 'move') {
        const translate = new Translate({ features, hitTolerance: 10 });
        translate.on('translateend', commit);
        return translate;
    }
    const modify = new Modify({
        features,
        style,
        pixelTolerance: matchMedia('(pointer: coarse)').matches ? 20 : 10,
        deleteCondition: (event) => click(event) && (removes || altKeyOnly(event)),
        insertVertexCondition: (event) => !removes && !altKeyOnly(event),
    });
    modify.on('modifyend', commit);
    return modify;
}

const isTooLarge = () => shape.vertices() > MAX_VERTICES;
const hasSides = () => !isTooLarge() && /Line|Polygon/.test(current()?.getType() ?? '');

/**
 * Starts the map interactions that draw or reshape the current geometry. Outside the World view, it only stops them and
 * hides the geometry.
 */
function start() {
    use(null);
    layer.setVisible(state.view === 'world');
    if (state.view !== 'world') return;
    const geometry = current();
    feature.setGeometry(geometry ? copyOf(geometry) : undefined);
    if (!hasSides()) editing.mode = 'reshape';
    const editor = geometry ? !isTooLarge() && reshaping() : editing.type && drawing(editing.type);
    const snaps = editing.mode === 'reshape' && (hasSides() || (draw && minVertices() != null));
    const interactions = [editor, snaps && new Snap({ source: neighbours, pixelTolerance: 8 })].flatMap(
        (each) => each || [],
    );
    const end = () => {
        editing.unfinished = current() ? [] : drawn();
        interactions.forEach((each) => map.removeInteraction(each));
        // An interaction keeps listening to the feature until it is disposed.
        interactions.forEach((each) => each.dispose());
        draw = sketch = null;
    };
    use({ end, enter: () => draw && drawAtCentre(), escape: editing.onescape });
    interactions.forEach((each) => map.addInteraction(each));
    if (editing.unfinished.length) draw?.appendCoordinates(editing.unfinished.splice(0));
    renderBar();
}

function hint() {
    if (isCircle(sketch)) return `Radius ${number(radiusOf(sketch))} m`;
    if (draw && editing.type) return DRAW_HINTS[editing.type];
    if (!current()) return 'This entity moves, so it has no geometry.';
    if (isTooLarge()) return `${count(shape.vertices(), 'vertex', 'vertices')} are too many to reshape here.`;
    if (isCircle(current())) return 'Drag the center or the border.';
    if (!hasSides()) return 'Drag the point to move it.';
    if (editing.mode === 'move') return 'Drag the shape.';
    return editing.mode === 'remove' ? 'Click a vertex to remove it.' : 'Drag a vertex, or a side to add one.';
}

let shownBar = '';

function renderBar() {
    if (state.view !== 'world') return;
    const canUndo = draw ? Boolean(sketch) : editing.history.length > 1;
    // This function runs for each pointer move. The bar is replaced only if it changes, because screen readers announce
    // it.
    const content = String([hint(), canUndo, canFinish()]);
    if (content === shownBar && $('tool').hasChildNodes()) return;
    shownBar = content;
    /**
     * @param {Edit['mode']} name
     * @param {string} label
     */
    const mode = (name, label) => {
        const onclick = () => {
            editing.mode = name;
            start();
            findAll($('tool'), '[aria-pressed=true]')[0].focus();
        };
        return h('button', { ariaPressed: editing.mode === name, onclick }, label);
    };
    fill(
        $('tool'),
        h('span', hint()),
        hasSides() && [mode('reshape', 'Reshape'), mode('move', 'Move'), mode('remove', 'Remove')],
        h('button', { disabled: !canUndo, onclick: undo }, 'Undo'),
        draw &&
            minVertices() != null &&
            h('button.primary', { disabled: !canFinish(), onclick: shape.finish }, 'Finish'),
    );
}

/** Loads the areas whose borders are near the pointer, so that adjacent zones can share their vertices exactly. */
const loadNeighbours = latest(
    100,
    /** @param {Pixel} pixel */
    async (signal, pixel) => {
        const areas = (await entitiesAt(pixel, signal)).filter(({ dimension }) => dimension === 2);
        for (const { id } of areas.filter(({ id }) => !requested.has(id)).slice(0, 5)) {
            requested.add(id);
            const { geometry } = await getEntity(id);
            if (isOpen && geometry && isReshapable(geometry)) neighbours.addFeature(new ol.Feature(project(geometry)));
        }
    },
    // Errors are ignored, because drawing also works without snapping.
    () => {},
);

export const shape = {
    /**
     * Starts reshaping the GeoJSON `geometry` of the entity `id`, or else drawing a new geometry of a `type`: Polygon,
     * Circle, LineString or Point. Calls `onchange` after each change, `ondrawn` when a drawing is finished, and
     * `onescape` when the user presses Escape.
     *
     * @param {{id?: string, geometry?: GeoJson | null, type?: ShapeType} & Listeners} options
     */
    open({ id, geometry, type, ...listeners }) {
        shape.close();
        if (id) requested.add(id);
        const first = geometry ? editable(geometry) : null;
        editing = { ...editOf(first), type, ...listeners };
        isOpen = true;
        start();
    },

    close() {
        use(null);
        editing = editOf(null);
        isOpen = false;
        layer.setVisible(false);
        [feature, problem].forEach((each) => each.setGeometry(undefined));
        [neighbours, requested, exact].forEach((each) => each.clear());
    },

    /** Finishes drawing a line or polygon, if it has enough vertices. */
    finish: () => canFinish() && draw?.finishDrawing(),

    isChanged: () => editing.history.length > 1 || drawn().length > 0,

    /** Returns the number of vertices, or 0 until a drawing is finished. */
    vertices() {
        const geometry = current();
        return geometry ? verticesOf(geometry) : 0;
    },

    /** Returns the extent in the map's projection, or undefined if there is no geometry. */
    extent: () => current()?.getExtent(),

    /** Returns the geometry as GeoJSON, or null until a drawing is finished. A circle becomes a regular polygon. */
    geometry() {
        const geometry = current();
        if (!geometry) return null;
        if (isCircle(geometry)) return polygonOf({ centre: lonLat(geometry.getCenter()), metres: radiusOf(geometry) });
        /** @param {number[]} position */
        const unproject = (position) => exact.get(position.join()) ?? lonLat(position);
        return { type: geometry.getType(), coordinates: mapPositions(required(geometry.getCoordinates()), unproject) };
    },

    /** @returns {string} */
    text: () => (current() ? new ol.format.WKT().writeGeometry(plain.readGeometry(shape.geometry())) : ''),

    /**
     * Replaces the geometry with one parsed from WKT, or from a GeoJSON geometry or Feature. Throws an Error for the
     * user if the text is invalid.
     *
     * @param {string} text
     */
    setText(text) {
        let geometry;
        try {
            const parsed = (text.trim().startsWith('{') ? plain : new ol.format.WKT()).readFeature(text);
            geometry = plain.writeGeometryObject(required(/** @type {Feature} */ (parsed).getGeometry()));
        } catch {
            throw new Error('The geometry is neither WKT, such as POINT (13.4 52.5), nor GeoJSON.');
        }
        if (geometry.type === 'GeometryCollection' || !geometry.coordinates.flat(3).length)
            throw new Error('The geometry has to be a point, a line or a polygon, or several of one kind.');
        replace(editable(geometry));
    },

    /** Returns the radius in meters, or null if the geometry is not a circle. */
    radius() {
        const geometry = current();
        return isCircle(geometry) ? radiusOf(geometry) : null;
    },

    /** @param {number} metres */
    setRadius(metres) {
        const geometry = current();
        if (isCircle(geometry)) replace(circleOf(geometry.getCenter(), metres));
    },

    /**
     * Marks an error at `[lon, lat]` with a red ring until the next change, and moves the map if the position is out of
     * view.
     *
     * @param {number[]} position
     */
    mark(position) {
        const point = new ol.geom.Point(ol.proj.fromLonLat(position));
        problem.setGeometry(point);
        if (!point.intersectsExtent(map.getView().calculateExtent())) map.getView().setCenter(point.getCoordinates());
    },
};

watch(['view'], () => isOpen && start());
map.on('moveend', () => layer.changed());
// This listener must not return false, because OpenLayers would then withhold the event from all interactions.
map.on('pointermove', ({ pixel }) => {
    if (isOpen && layer.getVisible() && (draw || hasSides())) loadNeighbours(pixel);
});
addEventListener('keydown', (event) => {
    if (!isOpen || !layer.getVisible() || focused().closest('input, textarea, dialog')) return;
    const isUndo = (event.ctrlKey || event.metaKey) && event.key === 'z';
    if (isUndo || (draw && event.key === 'Backspace')) undo();
});
