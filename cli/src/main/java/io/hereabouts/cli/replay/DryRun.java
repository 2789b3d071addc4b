package io.hereabouts.cli.replay;

import io.hereabouts.cli.common.Json;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.connectors.replay.ReplayReport;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The sink of {@code --dry-run}, which keeps the first messages and counts the entities. Not thread-safe. */
final class DryRun implements PublicationSink {

    private static final int SHOWN = 20;

    /** The number of entities beyond which they are not counted, so that the memory is bounded. */
    private static final int MAX_ENTITIES = 100_000;

    private record Point(double lon, double lat) {}

    private record Message(
            String topic,
            String entity,
            Instant time,
            @Nullable Point location,
            String payload) {}

    private record Result(List<Message> messages, int entities, ReplayReport report) {}

    private final List<Message> first = new ArrayList<>();
    private final Set<EntityId> entities = new HashSet<>();

    @Override
    public void send(EntityId entity, Publication publication) {
        if (entities.size() < MAX_ENTITIES) {
            entities.add(entity);
        }
        if (first.size() < SHOWN) {
            LonLat at = publication.getLocation();
            first.add(new Message(
                    publication.getTopic(),
                    entity.value(),
                    Instant.ofEpochMilli(publication.getEventTime()),
                    at == null ? null : new Point(at.getLon(), at.getLat()),
                    StandardCharsets.UTF_8
                            .decode(publication.getPayload().duplicate())
                            .toString()));
        }
    }

    void print(ReplayReport report, boolean json, PrintWriter out) {
        if (json) {
            out.println(Json.of(new Result(first, entities.size(), report)));
            return;
        }
        for (Message message : first) {
            Point at = message.location;
            out.println(message.topic + " entity=" + message.entity + " time=" + message.time
                    + (at == null ? "" : " location=" + Decimals.rounded(at.lon) + "," + Decimals.rounded(at.lat)) + " "
                    + message.payload);
        }
        out.println("dry run, nothing was published: messages " + report.sent() + ", entities " + entities.size()
                + (entities.size() == MAX_ENTITIES ? " or more" : "") + ", bad " + report.bad()
                + (report.sent() == 0 ? "" : ", " + report.firstEvent() + " to " + report.lastEvent()));
    }

    @Override
    public void flush() {}

    @Override
    public long acknowledged() {
        return 0;
    }

    @Override
    public void close() {}
}
