package io.hereabouts.resolver.exporting;

import java.util.List;
import org.locationtech.jts.geom.Geometry;

/**
 * Things that look alike on a map. Immutable.
 *
 * @param stage index of the stage; 0 if it is no stage
 * @param caption what the legend says of it
 */
record SceneLayer(Kind kind, int stage, String caption, List<Symbol> symbols) {

    /** From what lies at the bottom of the map to what lies on top. */
    enum Kind {
        SURROUNDINGS,
        /** Entities of a category that some stage asks for, but which are in no stage. */
        CANDIDATES,
        OTHER_STAGE,
        SELECTED_STAGE,
        REFERENCES;

        /** True for entities of stages and for references; false for what only surrounds them. */
        boolean isMeant() {
            return compareTo(CANDIDATES) > 0;
        }
    }

    /**
     * One symbol on the map.
     *
     * @param label short, drawn beside it where there is room
     * @param title shown when the mouse is over it
     */
    record Symbol(String label, String title, Geometry geometry) {}

    SceneLayer {
        symbols = List.copyOf(symbols);
    }
}
