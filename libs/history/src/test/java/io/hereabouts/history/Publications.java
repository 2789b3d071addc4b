package io.hereabouts.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.FeedMark;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.time.Instant;
import java.util.List;
import java.util.UUID;

/** Builds the values of the Kafka topics {@code publications} and {@code events}. */
final class Publications {

    static final UserPropertyNames NAMES = new UserPropertyNames("");

    private Publications() {}

    /** Returns a live publication from an edge, with a new publication id, at a longitude on the equator. */
    static Publication fix(String topic, Instant time, double lon, String payload) {
        return Publication.newBuilder()
                .setTopic(topic)
                .setLocation(new LonLat(lon, 0.0, 0f, false, null))
                .setPublicationId(UUID.randomUUID().toString().replace("-", ""))
                .setPublisher("client")
                .setEdge("edge")
                .setQos(1)
                .setRetain(false)
                .setEventTime(time.toEpochMilli())
                .setUserProperties(List.of())
                .setPayload(UTF_8.encode(payload))
                .build();
    }

    /** Returns a live publication without a location. */
    static Publication unlocated(String topic, Instant time, String payload) {
        Publication publication = fix(topic, time, 0, payload);
        publication.put("location", null);
        return publication;
    }

    /** Returns a live publication whose device has reported its time. */
    static Publication dated(String topic, Instant time, double lon, String payload) {
        Publication publication = fix(topic, time.plusMillis(20), lon, payload);
        publication.put("location", new LonLat(lon, 0.0, 0f, true, time.toEpochMilli()));
        return publication;
    }

    /** Returns the publication of a feed's item, which has a time of its own. */
    static Publication item(FeedMark mark, Instant time, String payload) {
        Publication publication = fix("fleet/item", time, 1, payload);
        publication.put("edge", "");
        publication.put("userProperties", List.of(mark.toProperty()));
        return publication;
    }

    /** Marks a publication as replayed, and returns it. An empty edge means a replay directly to Kafka. */
    static Publication replayed(Publication publication, String edge) {
        publication.put("edge", edge);
        publication.put("userProperties", List.of(ReplayedProperty.mark(NAMES)));
        return publication;
    }

    /** Returns an event of the collection {@code sites}, with further members such as {@code , "replayed": true}. */
    static Publication event(String prefix, String kind, String site, Instant since, Instant time, String members) {
        String json = """
                {"event": "%s", "geofence": "%s", "collection": "sites", "since": "%s", "time": "%s"%s}""".formatted(kind, site, since, time, members);
        return fix(prefix + "sites/" + kind + "/" + site, time, 1, json);
    }
}
