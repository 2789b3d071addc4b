package io.hereabouts.console.live;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.console.state.PayloadJson;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.event.FixOrder;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Coordinate;

/**
 * Stands between an MQTT client and a browser. It takes every message at once, and keeps a bounded sample of messages
 * and the changes of each thing until the browser is ready. A thing is an entity, or else a topic name on which
 * messages have a location. As in the tracker, a message changes neither the position nor a payload of its thing if it
 * is older than the last one. Thread-safe.
 */
final class LiveBuffer {

    static final int MAX_MESSAGES = 50;

    /** A batch has at most this many positions, and this many payloads. */
    static final int MAX_CHANGES = 10_000;

    /** The buffer remembers the event times of this many positions and payloads, which were changed most recently. */
    private static final int MAX_TIMES = 2 * MAX_CHANGES;

    private static final int MAX_PAYLOAD_BYTES = 4_096;
    private static final int MAX_BATCH_PAYLOAD_BYTES = 2 << 20;

    /** {@code received} and {@code omitted} count messages since the stream began. */
    record Batch(String type, long received, long omitted, List<LiveMessage> messages, List<Thing> things) {}

    /**
     * What has changed about a thing since the last batch.
     *
     * @param position longitude and latitude: the new fix, or else the entity's place in the world model, if any
     * @param fixTime the event time of the new fix; null if there is none
     */
    record Thing(String id, @Nullable List<Double> position, @Nullable Instant fixTime, List<ObjectNode> payloads) {}

    /** Names the payload of a thing on a topic name. An empty topic name stands for the thing's position. */
    private record Key(String thing, String topic) {}

    private record Fix(Location location, long time) {}

    private final UserPropertyNames names;
    private final List<LiveMessage> messages = new ArrayList<>();
    private final Map<Key, Long> times = new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);
    private Map<String, Fix> fixes = new HashMap<>();
    private Map<Key, StatePayload> payloads = new LinkedHashMap<>();
    private long payloadBytes;
    private long received;
    private long listed;

    LiveBuffer(UserPropertyNames names) {
        this.names = names;
    }

    synchronized void add(Mqtt5Publish publish, Instant arrival) {
        received++;
        if (messages.size() == MAX_MESSAGES
                && LiveMessage.values(publish, names.detect()).anyMatch(LiveBuffer::isChange)) {
            messages.stream()
                    .filter(each -> each.events().stream().noneMatch(LiveBuffer::isChange))
                    .findFirst()
                    .ifPresent(messages::remove);
        }
        if (messages.size() < MAX_MESSAGES) {
            messages.add(LiveMessage.of(publish, names, arrival));
        }
        Optional<String> entity = LiveMessage.values(publish, names.entity()).findFirst();
        Optional<Location> location =
                LiveMessage.values(publish, names.location()).findFirst().flatMap(LiveBuffer::location);
        String topic = publish.getTopic().toString();
        String thing = entity.orElse(topic);
        if ((entity.isEmpty() && location.isEmpty()) || Math.max(thing.length(), topic.length()) > EntityId.MAX_BYTES) {
            return;
        }
        long eventTime = LiveMessage.eventTime(publish, names, arrival).toEpochMilli();
        if (location.isPresent() && (fixes.size() < MAX_CHANGES || fixes.containsKey(thing))) {
            advance(new Key(thing, ""), eventTime, arrival)
                    .ifPresent(time -> fixes.put(thing, new Fix(location.get(), time)));
        }
        Key key = new Key(thing, topic);
        if (payloads.size() < MAX_CHANGES || payloads.containsKey(key)) {
            advance(key, eventTime, arrival).ifPresent(time -> keep(key, time, publish));
        }
    }

    /** Returns the time by which a message is ordered, or nothing if the message is late. */
    private OptionalLong advance(Key key, long eventTime, Instant arrival) {
        long last = times.getOrDefault(key, 0L);
        // Subscribers cannot tell a replay from a live message, so history always counts as late.
        long time = FixOrder.timeOf(eventTime, arrival.toEpochMilli(), /* isLive= */ false, last);
        if (time < last) {
            return OptionalLong.empty();
        }
        times.put(key, time);
        if (times.size() > MAX_TIMES) {
            times.remove(times.keySet().iterator().next());
        }
        return OptionalLong.of(time);
    }

    private void keep(Key key, long time, Mqtt5Publish publish) {
        StatePayload replaced = payloads.get(key);
        if (replaced != null && replaced.getPayload() != null) {
            payloadBytes -= replaced.getPayload().remaining();
        }
        int bytes = publish.getPayload().map(ByteBuffer::remaining).orElse(0);
        boolean fits = bytes <= MAX_PAYLOAD_BYTES && payloadBytes + bytes <= MAX_BATCH_PAYLOAD_BYTES;
        payloadBytes += fits ? bytes : 0;
        payloads.put(
                key, new StatePayload(key.topic(), time, fits ? ByteBuffer.wrap(publish.getPayloadAsBytes()) : null));
    }

    /**
     * Takes what has come since the last call.
     *
     * @param places where an entity is in the world model; may block, since {@link #add} does not wait for it
     */
    Batch drain(Function<String, Optional<Coordinate>> places) {
        Batch batch;
        Map<String, Fix> newFixes;
        Map<Key, StatePayload> newPayloads;
        synchronized (this) {
            listed += messages.size();
            batch = new Batch("batch", received, received - listed, List.copyOf(messages), new ArrayList<>());
            messages.clear();
            newFixes = fixes;
            newPayloads = payloads;
            fixes = new HashMap<>();
            payloads = new LinkedHashMap<>();
            payloadBytes = 0;
        }
        Map<String, Thing> things = new LinkedHashMap<>();
        newFixes.forEach((id, fix) -> things.put(
                id,
                new Thing(
                        id,
                        List.of(fix.location().lon(), fix.location().lat()),
                        Instant.ofEpochMilli(fix.time()),
                        new ArrayList<>())));
        newPayloads.forEach((key, payload) -> things.computeIfAbsent(
                        key.thing(),
                        id -> new Thing(
                                id,
                                places.apply(id).map(at -> List.of(at.x, at.y)).orElse(null),
                                null,
                                new ArrayList<>()))
                .payloads()
                .add(PayloadJson.of(payload)));
        batch.things().addAll(things.values());
        return batch;
    }

    /** Each fix may have the event inside, which must not crowd out the others. */
    private static boolean isChange(String event) {
        return !event.startsWith(Event.INSIDE.toString());
    }

    private static Optional<Location> location(String text) {
        try {
            return Optional.of(GeofenceCodec.readLocation(text));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
