package io.hereabouts.field.journal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.record.Framing;
import java.nio.ByteBuffer;
import java.util.List;

/** Creates valid records as a field edge writes them, which tests can then modify. */
public final class RelayedRecords {
    private RelayedRecords() {}

    public static Publication.Builder publication(String payload) {
        return Publication.newBuilder()
                .setTopic("bus/7")
                .setPublicationId("secret")
                .setPublisher("sensor")
                .setEdge("bus")
                .setQos(1)
                .setRetain(false)
                .setEventTime(0)
                .setUserProperties(List.of())
                .setPayload(UTF_8.encode(payload));
    }

    public static RelayedPublication.Builder relayed(Publication.Builder publication) {
        return RelayedPublication.newBuilder()
                .setEpoch(1)
                .setSequence(1)
                .setKey("bus/7")
                .setPublication(ByteBuffer.wrap(Framing.encode(publication.build())));
    }

    public static byte[] framed(Publication.Builder publication) {
        return Framing.encode(relayed(publication).build());
    }
}
