package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.feed.WorldWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;

/** Loads the in-memory world model from a Kafka topic {@code entities} that has not been compacted yet. */
@Tag("slow")
class WorldLoadIT {

    @Test
    void shouldNeedNoHeapForReplacedAndDeletedEntities(@TempDir Path directory) throws Exception {
        Coordinate[] points = new Coordinate[30_000];
        Arrays.setAll(points, i -> new Coordinate(i * 1e-5, Math.sin(i)));
        Geometry line = new GeometryFactory().createLineString(points);
        try (Cluster cluster = new Cluster(directory, 6);
                WorldWriter writer = WorldWriter.open(cluster.kafka, cluster.topics)) {
            // Each entity takes over 1 MB of heap.
            for (int version = 1; version <= 60; version++) {
                writer.apply(ChangeSet.builder()
                        .upsert(road("replaced", line))
                        .upsert(road("road/" + version, line))
                        .delete(EntityId.of("road/" + (version - 1)))
                        .build());
            }

            ChildProcess list = cluster.add(Launcher.command("world", "list", "--category=road")
                    .heap(64)
                    .environment(Map.of(
                            "HEREABOUTS_KAFKA_BOOTSTRAP_SERVERS", cluster.kafka.bootstrapServers(),
                            "HEREABOUTS_TOPICS_PREFIX", cluster.topics.prefix()))
                    .start());

            assertThat(list.awaitExit(Duration.ofMinutes(1))).as(list::output).isZero();
            assertThat(list.output()).contains("replaced", "road/60").doesNotContain("road/59");
        }
    }

    private static PhysicalEntity road(String id, Geometry line) {
        return new PhysicalEntity(EntityId.of(id), line, new TreeSet<>(Set.of(Category.of("road"))));
    }
}
