package io.hereabouts.cli.demo.town;

import org.locationtech.jts.geom.LineString;

/** A street, with its center line in the local coordinates of {@link Plane}. */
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

    /** Returns whether this is a primary or secondary road. Only these have bus stops and detectors. */
    boolean isMain() {
        return kind == Kind.PRIMARY || kind == Kind.SECONDARY;
    }
}
