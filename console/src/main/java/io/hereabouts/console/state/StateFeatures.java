package io.hereabouts.console.state;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.text.Timestamps;
import java.util.OptionalDouble;

/** Writes the state of an entity as a GeoJSON Feature. The OpenAPI document describes it as {@code StateFeature}. */
final class StateFeatures {

    private StateFeatures() {}

    /**
     * Returns the entity's state as a Feature. The geometry remains a JTS object in the tree, so the mapper that writes
     * the tree needs a serializer for it.
     *
     * @param metres the distance from the origin of the query, written as the property {@code distance} if present
     * @param hasNames whether the reader may see the names in the world model
     */
    static ObjectNode of(StateRow entity, OptionalDouble metres, boolean hasNames) {
        ObjectNode feature = withoutDetails(entity, metres, hasNames);
        ObjectNode properties = feature.withObjectProperty("properties");
        ArrayNode categories = properties.putArray("categories");
        PhysicalEntity physical = entity.physical();
        if (physical != null) {
            physical.categories().forEach(category -> categories.add(category.path()));
        }
        ArrayNode geofences = properties.putArray("geofences");
        entity.geofences()
                .forEach(each -> geofences
                        .addObject()
                        .put("collection", each.collection())
                        .put("geofence", each.geofence())
                        .put("since", Timestamps.format(each.since())));
        ArrayNode alarms = properties.putArray("alarms");
        entity.alarms()
                .forEach(each -> alarms.addObject()
                        .put("rule", each.rule())
                        .put("geofence", each.geofence())
                        .put("since", Timestamps.format(each.since())));
        entity.payloads()
                .read()
                .ifPresent(all -> properties
                        .putArray("payloads")
                        .addAll(all.stream().map(PayloadJson::of).toList()));
        return feature;
    }

    /**
     * Returns the same Feature as {@link #of}, but with null for the lists that can be long: {@code categories}, {@code
     * geofences}, {@code alarms} and {@code payloads}.
     */
    static ObjectNode withoutDetails(StateRow entity, OptionalDouble metres, boolean hasNames) {
        ObjectNode feature =
                JsonNodeFactory.instance.objectNode().put("type", "Feature").put("id", entity.id());
        feature.putPOJO("geometry", entity.hasPlace() ? entity.geometry() : null);

        ObjectNode properties = feature.putObject("properties");
        metres.ifPresent(distance -> properties.put("distance", Math.round(distance * 1_000) / 1_000.0));
        properties
                .put("name", hasNames ? entity.name() : null)
                .put("lastHeard", entity.hasPublished() ? Timestamps.format(entity.lastHeard()) : null)
                .put("eventTime", entity.hasPublished() ? Timestamps.format(entity.eventTime()) : null)
                .put("fixTime", entity.hasFix() ? Timestamps.format(entity.eventTime()) : null)
                .put("accuracy", entity.accuracy() > 0 ? Float.valueOf(entity.accuracy()) : null)
                .putNull("categories")
                .putNull("geofences");
        entity.silent().forEach(properties.putArray("silent")::add);
        properties.putNull("alarms").putNull("payloads");
        return feature;
    }
}
