package io.hereabouts.console.live;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.console.state.PayloadJson;
import io.hereabouts.console.world.WorldIndex;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.event.MessageTime;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geometry.MarkerPoint;
import io.hereabouts.model.text.Excerpt;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.state.Measured;
import io.hereabouts.schemas.state.Values;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;

/**
 * A bounded buffer between an MQTT subscription and a browser, so that a slow browser never slows down the
 * subscription. Until the next {@link #drain}, the buffer keeps a sample of the messages, and the latest position and
 * payloads of each <em>thing</em>. A thing is an entity, or the topic name of messages that have a location but no
 * entity.
 *
 * <p>As in the tracker, a message does not replace a position that has a later event time, and changes only the
 * {@linkplain Values fields that it contains}. A batch has only the changes, which the browser merges in the same way.
 * Thread-safe.
 */
final class LiveBuffer {

    private static final int MAX_LABEL_LENGTH = 64;

    static final int MAX_MESSAGES = 50;

    /** The maximum number of positions in one batch, and also the maximum number of payloads. */
    static final int MAX_CHANGES = 10_000;

    /**
     * The number of positions and payloads whose last event time is remembered in order to detect late messages. The
     * least recently used entry is evicted first.
     */
    private static final int MAX_TIMES = 2 * MAX_CHANGES;

    /** The bytes that the time of a field takes in a batch, besides the field's name. */
    private static final int FIELD_TIME_BYTES = 30;

    private static final int MAX_BATCH_PAYLOAD_BYTES = 2 << 20;

    /** The maximum length of the ids and topic names of all changes in one batch, in characters. */
    private static final int MAX_BATCH_NAME_LENGTH = 1 << 20;

    /**
     * One line of the live stream, with the messages and changes since the previous batch.
     *
     * @param received the number of messages received since the stream began
     * @param omitted the number of those messages that no batch has listed
     */
    record Batch(String type, long received, long omitted, List<LiveMessage> messages, List<Thing> things) {}

    /**
     * The changes of one entity or topic name since the previous batch.
     *
     * @param position longitude and latitude of the new fix, or else of the entity in the world model; null if neither
     *     exists
     * @param fixTime the event time of the new fix; null if there is no new fix
     * @param name the beginning of the entity's name in the world model
     * @param shape whether the position stands for a line or an area
     */
    record Thing(
            String id,
            @Nullable List<Double> position,
            @Nullable Instant fixTime,
            @Nullable String name,
            boolean shape,
            List<ObjectNode> payloads) {

        private static Thing of(String id, @Nullable Fix fix, Optional<PhysicalEntity> entity) {
            String name = entity.map(WorldIndex::name)
                    .map(each -> Excerpt.of(each, MAX_LABEL_LENGTH))
                    .orElse(null);
            if (fix != null) {
                List<Double> position =
                        List.of(fix.location().lon(), fix.location().lat());
                return new Thing(id, position, Instant.ofEpochMilli(fix.time()), name, false, new ArrayList<>());
            }
            Optional<Geometry> geometry =
                    entity.filter(PhysicalEntity::hasGeometry).map(PhysicalEntity::geometry);
            List<Double> position = geometry.map(MarkerPoint::of)
                    .map(at -> List.of(at.getX(), at.getY()))
                    .orElse(null);
            boolean isShape = geometry.map(Geometry::getDimension).orElse(0) > 0;
            return new Thing(id, position, null, name, isShape, new ArrayList<>());
        }
    }

    /** Identifies a thing's payload on one topic name. With an empty topic name, it identifies the thing's position. */
    private record Key(String thing, String topic) {}

    private record Fix(Location location, long time, boolean isOfEntity) {}

    private final UserPropertyNames names;
    private final List<LiveMessage> messages = new ArrayList<>();
    private final SequencedMap<Key, Long> times = new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);
    private Map<String, Fix> fixes = new HashMap<>();
    private Map<Key, StatePayload> payloads = new LinkedHashMap<>();
    private long payloadBytes;
    private long nameLength;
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
        Key key = new Key(thing, topic);
        if (!payloads.containsKey(key) && nameLength >= MAX_BATCH_NAME_LENGTH) {
            return;
        }
        int changesBefore = fixes.size() + payloads.size();
        long eventTime = LiveMessage.eventTime(publish, names, arrival).toEpochMilli();
        // A jump back does not count as a reset clock, so that replayed data never replaces newer data on the map.
        long time = MessageTime.isPlausible(eventTime, arrival.toEpochMilli()) ? eventTime : arrival.toEpochMilli();
        if (location.isPresent()
                && (fixes.size() < MAX_CHANGES || fixes.containsKey(thing))
                && advance(new Key(thing, ""), time)) {
            fixes.put(thing, new Fix(location.get(), time, entity.isPresent()));
        }
        if ((payloads.size() < MAX_CHANGES || payloads.containsKey(key))
                && (advance(key, time) || countsIfLate(topic, publish))) {
            keep(key, time, publish);
        }
        if (fixes.size() + payloads.size() > changesBefore) {
            nameLength += thing.length() + topic.length();
        }
    }

    /** Records a time in epoch milliseconds as the latest for its key. Returns false if a later time is recorded. */
    private boolean advance(Key key, long time) {
        if (time < times.getOrDefault(key, 0L)) {
            return false;
        }
        times.put(key, time);
        if (times.size() > MAX_TIMES) {
            times.pollFirstEntry();
        }
        return true;
    }

    /** A result of an aggregate counts whatever its time, and a device's late message can still set a field. */
    private boolean countsIfLate(String topic, Mqtt5Publish publish) {
        return TrackerTopics.isAggregate(topic)
                || (!topic.startsWith("$")
                        && LiveMessage.values(publish, names.replayed())
                                .findAny()
                                .isEmpty());
    }

    private void keep(Key key, long time, Mqtt5Publish publish) {
        String topic = key.topic();
        StatePayload before = payloads.get(key);
        Values values = before == null ? Values.NONE : new Values(List.of(before));
        ByteBuffer payload = ByteBuffer.wrap(publish.getPayloadAsBytes());
        Measured measured = new Measured(time, time);
        // The tracker's results and events are complete.
        StatePayload after = topic.startsWith("$")
                ? values.replacedBy(topic, payload, measured).on(topic)
                : values.after(topic, payload, measured).on(topic);
        payloadBytes -= before == null ? 0 : bytesOf(before);
        if (after == null || payloadBytes + bytesOf(after) > MAX_BATCH_PAYLOAD_BYTES) {
            after = Values.whole(topic, null, measured);
        }
        payloadBytes += bytesOf(after);
        payloads.put(key, after);
    }

    private static int bytesOf(StatePayload kept) {
        return (kept.getPayload() == null ? 0 : kept.getPayload().remaining())
                + kept.getFieldTimes().stream()
                        .mapToInt(field -> FIELD_TIME_BYTES + field.getName().length())
                        .sum();
    }

    /**
     * Removes and returns the messages and changes that have arrived since the previous call.
     *
     * @param places looks up an entity in the world model. It may block, because it is called without
     *     the lock that {@link #add} needs.
     */
    Batch drain(Function<String, Optional<PhysicalEntity>> places) {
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
            nameLength = 0;
        }
        Map<String, Thing> things = new LinkedHashMap<>();
        newFixes.forEach(
                (id, fix) -> things.put(id, Thing.of(id, fix, fix.isOfEntity() ? places.apply(id) : Optional.empty())));
        newPayloads.forEach((key, payload) -> things.computeIfAbsent(
                        key.thing(), id -> Thing.of(id, null, places.apply(id)))
                .payloads()
                .add(PayloadJson.of(payload)));
        batch.things().addAll(things.values());
        return batch;
    }

    /**
     * Returns whether an event is anything other than {@code inside}. Every fix can carry {@code inside}, so a full
     * buffer evicts such messages in favor of rarer events, such as {@code enter}.
     */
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
