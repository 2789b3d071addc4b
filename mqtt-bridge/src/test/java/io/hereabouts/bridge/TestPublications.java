package io.hereabouts.bridge;

import io.hereabouts.schemas.avro.Publication;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Publications for tests. */
public final class TestPublications {

    private TestPublications() {}

    /** One that publisher {@code p} has written straight to Kafka, with nothing optional. */
    public static Publication.Builder publication(String topic, String id, int qos, String payload) {
        return Publication.newBuilder()
                .setTopic(topic)
                .setPublicationId(id)
                .setPublisher("p")
                .setEdge("")
                .setQos(qos)
                .setRetain(false)
                .setEventTime(0)
                .setUserProperties(List.of())
                .setPayload(ByteBuffer.wrap(payload.getBytes(StandardCharsets.UTF_8)));
    }
}
