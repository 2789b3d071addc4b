package io.hereabouts.cluster.publish;

import io.hereabouts.cluster.state.Position;
import io.hereabouts.cluster.state.Positions;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.ops.HeapSizes;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;

/**
 * The {@link EntityPlaces} of a replay or a source. The Kafka topics {@code entities} and {@code state} are each read
 * from the first publication that needs them, so a fleet that sends its positions reads neither. Not thread-safe.
 */
final class LazyPlaces implements AutoCloseable {

    private static final Duration STATE_TIMEOUT = Duration.ofMinutes(2);

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final Started started = new Started();
    private final EntityPoints points = started.add(new EntityPoints());
    private final EntityPlaces places;
    private @Nullable TopicFollower follower;
    private @Nullable Positions positions;

    LazyPlaces(KafkaConnection kafka, TopicCatalogue topics, UserPropertyNames names) {
        this.kafka = kafka;
        this.topics = topics;
        this.places = new EntityPlaces(this::pointOf, this::positionOf, RecentFixes.expiring(), names);
    }

    /**
     * Notes the fix of a publication, or else works like {@link EntityPlaces#locate}. Blocks while a Kafka topic is
     * read for the first time.
     *
     * @throws KafkaException if a Kafka topic cannot be read
     * @throws IllegalStateException if the points cannot be stored, or no longer follow the world model
     */
    Publication locate(String entity, Publication publication) {
        places.noteFix(entity, publication);
        return places.locate(entity, publication);
    }

    private @Nullable Location pointOf(String entity) {
        if (follower == null) {
            follower = started.add(points.load(kafka, topics, "hereabouts-replay-points"));
            follower.start();
        }
        follower.dead().ifPresent(reason -> {
            throw new IllegalStateException(reason);
        });
        return points.of(entity);
    }

    private @Nullable Position positionOf(String entity) {
        if (positions == null) {
            positions = loadPositions();
        }
        return positions.readSoFar(entity);
    }

    private Positions loadPositions() {
        Positions all = started.add(Positions.ofAnyAge(
                kafka, topics, "hereabouts-replay-positions", HeapSizes.usableBytes() / 16, entity -> {}));
        try {
            all.load().get(STATE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            return all;
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        } catch (ExecutionException | TimeoutException e) {
            throw new KafkaException(
                    "Timed out after " + STATE_TIMEOUT.toSeconds() + " s reading Kafka topic " + topics.state(), e);
        }
    }

    @Override
    public void close() {
        started.close();
    }
}
