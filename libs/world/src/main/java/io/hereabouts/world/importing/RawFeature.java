package io.hereabouts.world.importing;

import io.hereabouts.schemas.record.JsonProperties;
import java.io.Closeable;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;

/**
 * A feature as it was read from a file, before the import rules are applied.
 *
 * @param position the position in the file, for use in messages
 * @param id the feature's own id, or null if it has none
 * @param properties the properties as text; the elements of a list are joined by line feeds
 * @param geometry the geometry; null if there is a {@code problem} of any kind other than {@link Kind#REPAIRED}
 * @param problem the problem with the feature, or null if there is none
 */
public record RawFeature(
        String position,
        @Nullable String id,
        Map<String, String> properties,
        @Nullable Geometry geometry,
        @Nullable Problem problem) {

    /** The separator between the elements of a list in a property value. */
    public static final String LIST = JsonProperties.LIST;

    /**
     * A problem that a reader found with a feature.
     *
     * @param reason a human-readable description
     */
    public record Problem(Kind kind, String reason) {}

    /** The kinds of problem that a reader can find with a feature. */
    public enum Kind {
        /** The feature is malformed. */
        BAD,
        /** The feature has no geometry, which is allowed only for moving entities. */
        NO_GEOMETRY,
        /**
         * The geometry in the file is invalid, and the reader has repaired it. The feature is imported only if the
         * import rules allow repairs.
         */
        REPAIRED,
        /** The feature refers to something that is not in the file, such as a node of an OpenStreetMap way. */
        INCOMPLETE,
        /** The feature is excluded from the import, so the reader did not build its geometry. */
        LEFT_OUT
    }

    /** Returns a feature that has a geometry and no problem. */
    public static RawFeature of(
            String position, @Nullable String id, Map<String, String> properties, Geometry geometry) {
        return new RawFeature(position, id, properties, geometry, null);
    }

    /** Returns a feature that has a problem of the given kind and no geometry. */
    public static RawFeature without(
            Kind kind, String position, @Nullable String id, Map<String, String> properties, String reason) {
        return new RawFeature(position, id, properties, null, new Problem(kind, reason));
    }

    static RawFeature bad(String position, @Nullable String id, Map<String, String> properties, String reason) {
        return without(Kind.BAD, position, id, properties, reason);
    }

    /** A reader for one file format, which returns the features of a file in order. */
    public interface Source extends Closeable {

        /**
         * Returns the next feature, or null at the end of the file.
         *
         * @throws IOException if the rest of the file cannot be read; the message names the file and the position
         */
        @Nullable
        RawFeature next() throws IOException;

        /** Returns true if the file format guarantees unique feature ids, so that no check for duplicates is needed. */
        default boolean hasUniqueIds() {
            return false;
        }
    }
}
