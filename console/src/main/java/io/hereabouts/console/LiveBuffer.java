package io.hereabouts.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Coordinate;

/**
 * Stands between an MQTT client and a browser: takes every message at once, and keeps a bounded sample and the latest
 * state of each thing until the browser is ready. Thread-safe.
 */
final class LiveBuffer {

    static final int MAX_MESSAGES = 50;
    static final int MAX_THINGS = 10_000;

    private static final int MAX_VALUES = 16;
    private static final int MAX_FIELD_NAME = 64;
    private static final int MAX_PARSED_BYTES = 16 << 10;

    /** {@code received} and {@code omitted} count messages since the stream began. */
    record Batch(String type, long received, long omitted, List<LiveMessage> messages, List<Thing> things) {}

    /** @param moving whether the position is the message's location, and not from the world */
    record Thing(String id, double lon, double lat, boolean moving, Map<String, JsonNode> values) {}

    private record State(@Nullable Coordinate location, Map<String, JsonNode> values) {}

    private final UserPropertyNames names;
    private final List<LiveMessage> messages = new ArrayList<>();
    private Map<String, State> states = new HashMap<>();
    private long received;
    private long listed;

    LiveBuffer(UserPropertyNames names) {
        this.names = names;
    }

    synchronized void add(Mqtt5Publish publish, Instant at) {
        received++;
        if (messages.size() == MAX_MESSAGES
                && LiveMessage.values(publish, names.detect()).anyMatch(LiveBuffer::isChange)) {
            messages.stream()
                    .filter(each -> each.events().stream().noneMatch(LiveBuffer::isChange))
                    .findFirst()
                    .ifPresent(messages::remove);
        }
        if (messages.size() < MAX_MESSAGES) {
            messages.add(LiveMessage.of(publish, names, at));
        }
        Optional<String> entity = LiveMessage.values(publish, names.entity()).findFirst();
        Coordinate location = LiveMessage.values(publish, names.location())
                .findFirst()
                .map(LiveBuffer::position)
                .orElse(null);
        String id = entity.orElseGet(publish.getTopic()::toString);
        State earlier = states.get(id);
        if ((entity.isPresent() || location != null)
                && id.length() <= EntityId.MAX_BYTES
                && (earlier != null || states.size() < MAX_THINGS)) {
            states.put(
                    id,
                    new State(location == null && earlier != null ? earlier.location() : location, values(publish)));
        }
    }

    /**
     * Takes what has come since the last call.
     *
     * @param places where an entity is; may block, since {@link #add} does not wait for it
     */
    Batch drain(Function<EntityId, Optional<Coordinate>> places) {
        Batch batch;
        Map<String, State> latest;
        synchronized (this) {
            listed += messages.size();
            batch = new Batch("batch", received, received - listed, List.copyOf(messages), new ArrayList<>());
            messages.clear();
            latest = states;
            states = new HashMap<>();
        }
        latest.forEach((id, state) -> Optional.ofNullable(state.location())
                .or(() -> places.apply(EntityId.of(id)))
                .ifPresent(
                        at -> batch.things().add(new Thing(id, at.x, at.y, state.location() != null, state.values()))));
        return batch;
    }

    /** Each fix may have the event inside, which must not crowd out the others. */
    private static boolean isChange(String event) {
        return !event.startsWith(Event.INSIDE.toString());
    }

    private static @Nullable Coordinate position(String text) {
        try {
            Location location = GeofenceCodec.readLocation(text);
            return new Coordinate(location.lon(), location.lat());
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    private static Map<String, JsonNode> values(Mqtt5Publish publish) {
        if (publish.getPayload().map(ByteBuffer::remaining).orElse(0) > MAX_PARSED_BYTES) {
            return Map.of();
        }
        try {
            Map<String, JsonNode> values = new LinkedHashMap<>();
            collect("", Request.JSON.readTree(publish.getPayloadAsBytes()), values);
            return values;
        } catch (IOException e) {
            return Map.of();
        }
    }

    private static void collect(String path, JsonNode node, Map<String, JsonNode> values) {
        if (values.size() == MAX_VALUES || path.length() > MAX_FIELD_NAME) {
            return;
        }
        if (node.isBoolean() || (node.isNumber() && Double.isFinite(node.doubleValue()))) {
            values.put(path.isEmpty() ? "value" : path, node);
        }
        node.forEachEntry((name, value) -> collect(path.isEmpty() ? name : path + "." + name, value, values));
    }
}
