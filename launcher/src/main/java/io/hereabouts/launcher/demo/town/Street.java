package io.hereabouts.launcher.demo.town;

import org.locationtech.jts.geom.LineString;

/** A street with its centre line in the {@link Plane}. */
record Street(String name, Kind kind, LineString line) {

    /** The classes of streets, with the categories that an import of OpenStreetMap gives them. */
    enum Kind {
        PRIMARY("road/major/primary"),
        SECONDARY("road/minor/secondary"),
        RESIDENTIAL("road/other/residential"),
        SERVICE("road/other/service");

        final String category;

        Kind(String category) {
            this.category = category;
        }
    }

    /** Whether the street is one of those that have bus stops and detectors. */
    boolean isMain() {
        return kind == Kind.PRIMARY || kind == Kind.SECONDARY;
    }
}
