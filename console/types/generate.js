// Generates target/openapi.d.ts from openapi.json, so that the page is checked against the current API.

import { mkdirSync, writeFileSync } from 'node:fs';
import openapiTS, { astToString, stringToAST } from 'openapi-typescript';

const DOCUMENT = new URL('../src/main/resources/io/hereabouts/console/openapi.json', import.meta.url);
const TARGET = new URL('../target/', import.meta.url);

// openapi.json does not repeat the GeoJSON specification, so the type of a geometry comes from @types/geojson.
const [geometry] = stringToAST(
    "type Geometry = Exclude<import('geojson').Geometry, import('geojson').GeometryCollection> | null",
);

const types = await openapiTS(DOCUMENT, {
    defaultNonNullable: false,
    emptyObjectsUnknown: true,
    transform: (_, { path }) => (path === '#/components/schemas/Geometry' ? geometry.type : undefined),
});
mkdirSync(TARGET, { recursive: true });
writeFileSync(new URL('openapi.d.ts', TARGET), astToString(types));
