package io.hereabouts.console.ogc;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.world.WorldUnavailableException;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;

/** A set of features, which a GIS tool shows as one layer. Thread-safe. */
abstract sealed class FeatureCollection permits CategoryCollection, StateCollection {

    /**
     * One feature of a collection.
     *
     * @param geometry an empty geometry if the feature's position is unknown
     * @param time in epoch milliseconds; empty if the feature has no time
     * @param properties supplies the properties lazily, so that they are computed only for features that are sent. No
     *     value is null or a JSON object.
     */
    record Item(String id, Geometry geometry, OptionalLong time, Supplier<Map<String, JsonNode>> properties) {}

    abstract String id();

    abstract String description();

    abstract int size();

    /**
     * Returns the features whose id is greater than or equal to {@code id}, sorted by id. Finding the first feature
     * takes logarithmic time.
     */
    abstract Stream<Item> from(String id) throws WorldUnavailableException, InterruptedException;

    /** Returns the bounding box of all features in degrees, or the null envelope if no feature has a geometry. */
    abstract Envelope extent() throws WorldUnavailableException, InterruptedException;

    /** Returns the names and types of the properties of all features. This may scan the whole collection. */
    abstract Fields fields() throws WorldUnavailableException, InterruptedException;

    /**
     * Returns the fields that are needed to convert property values, usually the last result of {@link #fields}. Later
     * pages use this method, so that they do not each scan the whole collection.
     */
    abstract Fields knownFields() throws WorldUnavailableException, InterruptedException;
}
