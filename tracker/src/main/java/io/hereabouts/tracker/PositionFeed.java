package io.hereabouts.tracker;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.runtime.state.StateFollower;
import io.hereabouts.schemas.record.UndecodableException;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Feeds the {@link MovingEntities} from the Kafka topic {@code state}, which it reads only while a collection has
 * moving geofences. Only one thread at a time may call {@link #follow} and {@link #close}; the health checks are
 * thread-safe.
 */
final class PositionFeed implements MovingEntities.Source, HealthCheck, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(PositionFeed.class);

    private static final Duration LOG_INTERVAL = Duration.ofSeconds(30);
    private static final long REINDEX_NANOS = Duration.ofSeconds(30).toNanos();
    private static final long LAG_CHECK_NANOS = Duration.ofMillis(200).toNanos();

    private final TrackerConfig config;
    private final Counter updates;
    private final Counter badRecords;
    private volatile @Nullable StateFollower running;
    private int followers;

    PositionFeed(TrackerConfig config, MeterRegistry metrics) {
        this.config = config;
        this.updates = metrics.counter("hereabouts.positions.updates");
        this.badRecords = metrics.counter("hereabouts.positions.bad.records");
    }

    @Override
    public MovingEntities follow(List<CollectionRule> rules) throws InterruptedException {
        if (rules.isEmpty()) {
            close();
            return MovingEntities.NONE;
        }
        Table table = new Table(new MovingEntities(rules, config.positionMaxAge(), MovingEntities.MAX_GEOFENCES));
        try {
            table.load();
        } catch (InterruptedException | RuntimeException e) {
            table.follower.close();
            throw e;
        }
        close();
        running = table.follower;
        return table.entities;
    }

    @Override
    public Optional<String> dead() {
        return Optional.ofNullable(running).flatMap(StateFollower::dead);
    }

    @Override
    public List<String> notReady() {
        return Optional.ofNullable(running).map(StateFollower::notReady).orElse(List.of());
    }

    @Override
    public void close() {
        StateFollower follower = running;
        running = null;
        if (follower != null) {
            follower.close();
        }
    }

    /** Passes the records of one follower to one instance of {@link MovingEntities}. */
    private final class Table implements StateFollower.Table {
        private final MovingEntities entities;
        private final StateFollower follower;
        private final CountDownLatch indexed = new CountDownLatch(1);
        private long reindexAt = System.nanoTime();
        private long checkLagAt = System.nanoTime();

        Table(MovingEntities entities) {
            this.entities = entities;
            // The previous follower runs until this one has loaded, and two consumers must not share a client id.
            String clientId = "hereabouts-tracker-positions-" + followers++ % 2;
            this.follower = new StateFollower(config.kafka(), config.topics(), clientId, this, badRecords);
        }

        void load() throws InterruptedException {
            follower.start();
            while (!indexed.await(LOG_INTERVAL.toSeconds(), TimeUnit.SECONDS)) {
                follower.dead().ifPresent(cause -> {
                    throw new IllegalStateException(cause);
                });
                LOG.info("Still loading the positions of moving geofences; {} records to go", follower.lag());
            }
        }

        @Override
        public void apply(EntityId id, byte @Nullable [] value, @Nullable String owner) throws UndecodableException {
            if (entities.apply(id, value)) {
                updates.increment();
            }
        }

        @Override
        public void clear() {
            entities.clear();
            reindexAt = System.nanoTime();
        }

        @Override
        public void maintain() {
            long now = System.nanoTime();
            if (now - reindexAt >= 0) {
                reindexAt = now + REINDEX_NANOS;
                entities.reindex();
                indexed.countDown();
            }
            if (now - checkLagAt >= 0) {
                checkLagAt = now + LAG_CHECK_NANOS;
                if (follower.lag() == 0 && follower.notReady().isEmpty()) {
                    entities.onReadToEnd(System.currentTimeMillis());
                }
            }
        }
    }
}
