package io.hereabouts.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A small world: the zone z1, the detector d1 inside it, the detector d2 outside it, and one invalid entity. */
final class SampleWorld {

    private static final String WORLD = """
            {"type": "FeatureCollection", "features": [
              {"type": "Feature", "id": "z1", "properties": {"kind": "zone"},
               "geometry": {"type": "Polygon", "coordinates": [[[13,52],[14,52],[14,53],[13,53],[13,52]]]}},
              {"type": "Feature", "id": "d1", "properties": {"kind": "detector"},
               "geometry": {"type": "Point", "coordinates": [13.5, 52.5]}},
              {"type": "Feature", "id": "d2", "properties": {"kind": "detector"},
               "geometry": {"type": "Point", "coordinates": [15.5, 52.5]}},
              {"type": "Feature", "id": "bad", "properties": {"kind": "zone"},
               "geometry": {"type": "Polygon", "coordinates": [[[0,0],[1,1],[1,0],[0,1],[0,0]]]}}
            ]}
            """;

    private static final String DESCRIPTOR = """
            {"stages": [{"references": ["z1"],
                         "categories": ["detector"],
                         "where": {"relation": "within"}}]}
            """;

    private SampleWorld() {}

    /**
     * Writes world.geojson and two descriptors: near.json selects the detectors in z1, and unknown.json refers to a
     * zone that does not exist.
     */
    static void write(Path directory) throws IOException {
        Files.writeString(directory.resolve("world.geojson"), WORLD);
        Files.writeString(directory.resolve("near.json"), DESCRIPTOR);
        Files.writeString(directory.resolve("unknown.json"), DESCRIPTOR.replace("z1", "z9"));
    }
}
