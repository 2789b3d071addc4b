package io.hereabouts.console.ogc;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.resolver.world.WorldUnavailableException;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;

/** A set of features, which a GIS tool shows as one layer. Thread-safe. */
abstract sealed class FeatureCollection permits CategoryCollection, StateCollection {

    /**
     * One feature.
     *
     * @param geometry empty if the feature has no place
     * @param time in milliseconds since 1970-01-01T00:00Z; empty if the feature has no time
     * @param properties computed only for the features that are sent; no value is null or an object
     */
    record Item(String id, Geometry geometry, OptionalLong time, Supplier<Map<String, JsonNode>> properties) {}

    abstract String id();

    abstract String description();

    /** The number of features. Takes constant time. */
    abstract int size();

    /** Returns the features whose ids are not less than this one, in the order of ids. Starts in logarithmic time. */
    abstract Stream<Item> from(String id) throws WorldUnavailableException, InterruptedException;

    /** The bounding box of all features in degrees; the null envelope if none has a place. */
    abstract Envelope extent() throws WorldUnavailableException, InterruptedException;

    /** The names and types of the properties of all features. May take linear time. */
    abstract Fields fields() throws WorldUnavailableException, InterruptedException;

    /** Returns what {@link #fields} has last returned, so that later pages do not each take linear time. */
    abstract Fields knownFields() throws WorldUnavailableException, InterruptedException;
}
