package io.hereabouts.cluster.publish;

import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.mqtt.ClearedContent;
import io.hereabouts.schemas.mqtt.NewPlace;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The places of the retained messages with a geofence, from which a replay or a source makes the empty publication for
 * a {@link NewPlace}. The Kafka topic {@code retained} is followed from the first publication with RETAIN that has
 * a geofence or clears a message, and is then read to its end once for each batch. Not thread-safe.
 */
final class OldPlaces implements AutoCloseable {

    /** @param isShown whether subscribers see the location */
    private record Old(NewPlace place, boolean isShown, ClearedContent content) {}

    private final KafkaConnection kafka;
    private final String topic;
    private final UserPropertyNames names;
    private final Map<RetainedKey, Old> byKey = new HashMap<>();
    private @Nullable TopicReader reader;
    private boolean isCurrent;

    /** @param topic the name of the Kafka topic {@code retained} */
    OldPlaces(KafkaConnection kafka, String topic, UserPropertyNames names) {
        this.kafka = kafka;
        this.topic = topic;
        this.names = names;
    }

    /** Notes a publication, and returns the empty publication that must precede it, if it leaves an area. */
    Optional<Publication> leftBy(String entity, Publication next) {
        boolean needsReader = next.getGeofence() != null || !next.getPayload().hasRemaining();
        if (!next.getRetain() || (reader == null && !needsReader)) {
            return Optional.empty();
        }
        if (!isCurrent) {
            if (reader == null) {
                reader = TopicReader.withoutWaiting(kafka, "hereabouts-replay-retained");
                reader.assign(reader.partitionsOf(topic));
            }
            reader.readToEnd(this::apply);
            isCurrent = true;
        }
        return Optional.ofNullable(replace(new RetainedKey(next.getTopic(), entity), next))
                .filter(old -> !old.place().equals(NewPlace.of(next)))
                .map(old -> emptyAt(old, next));
    }

    /** Ends a batch, all of whose publications must be in the Kafka topic {@code retained}. */
    void flushed() {
        isCurrent = false;
    }

    private void apply(ConsumerRecord<byte[], byte[]> record) {
        try {
            replace(
                    RetainedKey.parse(record.key()),
                    record.value() == null ? null : Framing.decode(record.value(), Publication.class));
        } catch (UndecodableException e) {
            // Edges skip such a record too, and report it.
        }
    }

    private @Nullable Old replace(RetainedKey key, @Nullable Publication next) {
        if (next == null || next.getGeofence() == null || !next.getPayload().hasRemaining()) {
            return byKey.remove(key);
        }
        LonLat at = next.getLocation();
        boolean isSent = next.getUserProperties().stream()
                .anyMatch(property -> property.getName().equals(names.location()));
        var content = ClearedContent.of(next.getUserProperties(), next.getPayload());
        return byKey.put(key, new Old(NewPlace.of(next), at != null && (at.getShown() || isSent), content));
    }

    private Publication emptyAt(Old old, Publication next) {
        List<UserProperty> properties = old.content().addTo(NewPlace.of(next).toProperties());
        // The empty message of a replay must not count as live.
        List<String> copied = List.of(names.replayed(), names.replayId(), names.eventTime());
        next.getUserProperties().stream()
                .filter(property -> copied.contains(property.getName()))
                .forEach(properties::add);
        Publication.Builder empty = PublicationSink.command(next.getPublisher(), next.getTopic(), "")
                .setPublicationId(Sha256.shortHex(next.getPublicationId() + " old place"))
                .setQos(next.getQos())
                .setEventTime(next.getEventTime())
                .setGeofence(old.place().geofence());
        Location at = old.place().location();
        if (at != null) {
            // The location is no fix, because it says nothing about where the entity is now.
            empty.setLocation(new LonLat(at.lon(), at.lat(), 0f, /* shown= */ false, ReportedLocation.NOT_MEASURED));
            if (old.isShown()) {
                properties.add(new UserProperty(names.location(), at.toString()));
            }
        }
        return empty.setUserProperties(properties).build();
    }

    @Override
    public void close() {
        Optional.ofNullable(reader).ifPresent(TopicReader::close);
    }
}
