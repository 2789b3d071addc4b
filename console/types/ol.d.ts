// index.html loads OpenLayers' bundle, which defines this global variable. The bundle attaches a module's other exports
// to its class, but its own type declarations omit those.
declare const ol: typeof import('ol/dist/ol.js').default & {
    geom: { Polygon: Pick<typeof import('ol/geom/Polygon.js'), 'circular'> };
};
