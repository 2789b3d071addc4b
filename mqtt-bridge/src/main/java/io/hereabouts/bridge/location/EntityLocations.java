package io.hereabouts.bridge.location;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.config.HeapPlan;
import io.hereabouts.cluster.publish.EntityPoints;
import io.hereabouts.cluster.state.Position;
import io.hereabouts.cluster.state.Positions;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.runtime.ops.Started;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The locations of entities, for the clients that a publish rule identifies with their entity. An entity is at its last
 * live fix, however old, or else at its point in the world model.
 *
 * <p>The edge follows the Kafka topics {@code state} and {@code entities}, but only once a client needs them. A lookup
 * then costs no request, however many devices connect at once. Of the world model, which can be very large, the edge
 * keeps only the entities whose ids have the prefix of a rule's template. Thread-safe; only {@link #close} blocks.
 */
public final class EntityLocations implements HealthCheck, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(EntityLocations.class);

    /** How long messages wait for the Kafka topics to be read, counted from the first message that needs them. */
    static final Duration LOAD_TIMEOUT = Duration.ofSeconds(5);

    private final EdgeConfig config;
    private final Positions positions;
    private final OwnPositions ownPositions;
    private final List<HealthCheck> readers = new CopyOnWriteArrayList<>();
    private final Started followers = new Started();
    private final ScheduledExecutorService loader;
    private final Map<String, Table> tables = new ConcurrentHashMap<>();

    /** The tasks to run when an entity moves, by entity id. Only atomic operations of the map use a set. */
    private final Map<String, Set<Runnable>> listeners = new ConcurrentHashMap<>();

    /** Guarded by the monitor of {@link #followers}. */
    private boolean isClosed;

    /** Makes the ids of the Kafka clients unique. Confined to the loader's thread. */
    private int loads;

    public EntityLocations(EdgeConfig config) {
        this.config = config;
        this.positions = followers.add(Positions.ofAnyAge(
                config.kafka(),
                config.topics(),
                config.clientId("positions"),
                HeapPlan.POSITIONS.bytes(),
                this::onStateChanged));
        this.loader = new ScheduledThreadPoolExecutor(
                1, DaemonThreads.named(config.clientId("locations")), new ThreadPoolExecutor.DiscardPolicy());
        this.ownPositions = new OwnPositions(positions, loader);
    }

    /** Returns the entities that have a position of their own, according to the same copy of the latest state. */
    public OwnPositions ownPositions() {
        return ownPositions;
    }

    /** Returns the locations of the entities whose ids have a prefix, and starts loading them if necessary. */
    public Table withPrefix(String prefix) {
        return tables.computeIfAbsent(prefix, absent -> {
            Table table = new Table(prefix);
            loader.execute(table::load);
            return table;
        });
    }

    /** Registers a task that runs on a reader's thread whenever the entity may have moved. The task must not block. */
    public void addListener(String entity, Runnable task) {
        listeners.compute(entity, (same, before) -> {
            Set<Runnable> tasks = before == null ? new HashSet<>(2) : before;
            tasks.add(task);
            return tasks;
        });
    }

    public void removeListener(String entity, Runnable task) {
        listeners.computeIfPresent(entity, (same, tasks) -> tasks.remove(task) && tasks.isEmpty() ? null : tasks);
    }

    private void onStateChanged(String entity) {
        ownPositions.onStateChanged(entity);
        moved(entity);
    }

    private void moved(String entity) {
        List<Runnable> copy = new ArrayList<>(0);
        listeners.computeIfPresent(entity, (same, tasks) -> {
            copy.addAll(tasks);
            return tasks;
        });
        copy.forEach(Runnable::run);
    }

    @Override
    public Optional<String> dead() {
        return positions
                .dead()
                .or(() -> readers.stream()
                        .flatMap(reader -> reader.dead().stream())
                        .findFirst());
    }

    /** An edge serves its clients while the locations are loading. */
    @Override
    public List<String> notReady() {
        return List.of();
    }

    @Override
    public void close() {
        loader.shutdownNow();
        synchronized (followers) {
            isClosed = true;
            followers.close();
        }
    }

    /** The locations of the entities whose ids have one prefix. */
    public final class Table {
        private final EntityPoints points;
        private final CompletableFuture<Void> loadedOrLate =
                new CompletableFuture<Void>().completeOnTimeout(null, LOAD_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        private volatile boolean isLoaded;

        private Table(String prefix) {
            this.points = followers.add(EntityPoints.markers(prefix, EntityLocations.this::moved));
        }

        private void load() {
            try {
                CompletableFuture<Void> fixes = positions.load();
                start(points.load(config.kafka(), config.topics(), config.clientId("markers-" + ++loads)));
                var _ = fixes.thenRun(() -> {
                    isLoaded = true;
                    listeners.keySet().forEach(EntityLocations.this::moved);
                    loadedOrLate.complete(null);
                });
            } catch (RuntimeException e) {
                if (!loader.isShutdown()) {
                    LOG.warn("Cannot read the locations of entities for locates-client, retrying: {}", e.toString());
                    var _ = loader.schedule(this::load, LOAD_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
                }
            }
        }

        private void start(TopicFollower follower) {
            synchronized (followers) {
                if (isClosed) {
                    follower.close();
                } else {
                    followers.add(follower).start();
                    readers.add(follower);
                }
            }
        }

        /** Returns a future that completes when the table is loaded, or 5 s after loading began. It never fails. */
        public CompletableFuture<Void> loadedOrLate() {
            return loadedOrLate;
        }

        /** Returns false while {@link #of} would give incomplete answers. */
        public boolean isLoaded() {
            return isLoaded && positions.isLoaded();
        }

        /** Returns where an entity is; null if it has neither a live fix nor a point in the world model. */
        public @Nullable LastLocation of(String entity) {
            Position fix = positions.of(entity);
            if (fix != null) {
                return new LastLocation(
                        fix.location(), fix.accuracy(), fix.time(), fix.time(), /* isGateway= */ false, entity);
            }
            Location point = points.of(entity);
            return point == null ? null : LastLocation.inWorldModel(point).ofEntity(entity);
        }
    }
}
