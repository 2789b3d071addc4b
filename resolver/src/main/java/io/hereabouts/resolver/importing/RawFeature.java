package io.hereabouts.resolver.importing;

import io.hereabouts.schemas.record.JsonProperties;
import java.io.Closeable;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;

/**
 * A feature as its file has it, before any rule is applied.
 *
 * @param position where in the file, for people
 * @param id the feature's own id, if it has one
 * @param properties as text; a list of texts is one text with line feeds between them
 * @param geometry null if there is a {@code problem}, unless that is {@link Kind#REPAIRED}
 * @param problem what is wrong with the feature, or null
 */
public record RawFeature(
        String position,
        @Nullable String id,
        Map<String, String> properties,
        @Nullable Geometry geometry,
        @Nullable Problem problem) {

    /** What separates the texts of a list. */
    public static final String LIST = JsonProperties.LIST;

    /**
     * What is wrong with a feature.
     *
     * @param reason in words
     */
    public record Problem(Kind kind, String reason) {}

    /** What kind of problem it is. */
    public enum Kind {
        /** The feature's form is wrong. */
        BAD,
        /** The feature has no geometry, which only a moving entity may lack. */
        NO_GEOMETRY,
        /** The feature's form is wrong, and its geometry is what a repair makes of it. */
        REPAIRED,
        /** Something that the feature refers to is not in the file. */
        INCOMPLETE,
        /** The rules leave the feature out, so nobody looked at its geometry. */
        LEFT_OUT
    }

    /** A feature with a geometry. */
    public static RawFeature of(
            String position, @Nullable String id, Map<String, String> properties, Geometry geometry) {
        return new RawFeature(position, id, properties, geometry, null);
    }

    /** A feature without. */
    public static RawFeature without(
            Kind kind, String position, @Nullable String id, Map<String, String> properties, String reason) {
        return new RawFeature(position, id, properties, null, new Problem(kind, reason));
    }

    static RawFeature bad(String position, @Nullable String id, Map<String, String> properties, String reason) {
        return without(Kind.BAD, position, id, properties, reason);
    }

    /** The features of one file, in order. */
    public interface Source extends Closeable {

        /**
         * The next feature, or null after the last one.
         *
         * @throws IOException if what follows cannot be read; the message names file and position
         */
        @Nullable
        RawFeature next() throws IOException;

        /** True if the format gives no id to two features. */
        default boolean hasUniqueIds() {
            return false;
        }
    }
}
