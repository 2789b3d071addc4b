package io.hereabouts.resolver.filters;

import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.resolver.filters.Decision.Resolve;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.descriptor.MovingReferences;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.world.Footprint;
import io.hereabouts.world.RecentPositions;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.filter.FilterBuilder;
import io.hereabouts.world.filter.FilterBuilder.TooLargeException;
import io.hereabouts.world.filter.SpatialFilter;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread pool that resolves descriptors against the world model. Every resolution ends with a {@link SpatialFilter}
 * or, after any kind of failure, with a {@link Refusal}. Thread-safe.
 */
public final class ResolutionExecutor implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ResolutionExecutor.class);

    /** The user under which all refreshes are scheduled. MQTT allows no such user name. */
    private static final String REFRESHES = "\0refreshes";

    private final WorldModel world;
    private final RecentPositions positions;
    private final FilterBuilder filters;
    private final FilterMetrics metrics;
    private final int threads;
    private final FairWorkers workers;
    private final ThreadWatchdog watchdog;

    /**
     * Creates the thread pool.
     *
     * @param partitions the number of partitions of the Kafka topic {@code filters}
     * @param threads the number of resolutions that may run at the same time for one user
     */
    public ResolutionExecutor(
            WorldModel world,
            RecentPositions positions,
            int partitions,
            int threads,
            FilterMetrics metrics,
            ThreadWatchdog watchdog) {
        this.watchdog = watchdog;
        this.world = world;
        this.positions = positions;
        this.filters = new FilterBuilder(world, partitions);
        this.threads = threads;
        this.metrics = metrics;
        AtomicInteger number = new AtomicInteger();
        this.workers = new FairWorkers(threads, work -> {
            Thread worker = new Thread(work, "hereabouts-resolver-worker-" + number.incrementAndGet());
            worker.setDaemon(true);
            return worker;
        });
    }

    RecentPositions positions() {
        return positions;
    }

    WorldModel world() {
        return world;
    }

    /**
     * Returns how many threads may resolve neighborhoods again after changes of the world model. The other threads stay
     * free for new requests.
     */
    int refreshThreads() {
        return Math.max(1, threads / 2);
    }

    /**
     * Runs a task on the pool, taking turns with the tasks of other users. The refreshes of all ownership epochs share
     * the {@link #refreshThreads}. The task is expected to call {@link #resolve} with that order.
     */
    void execute(String user, Resolve order, Runnable task) {
        if (order.isRefresh()) {
            workers.execute(REFRESHES, refreshThreads(), () -> watchdog.watch(task));
        } else {
            workers.execute(user, () -> watchdog.watch(task));
        }
    }

    /** Returns the current world version, or 0 if the world model is unavailable. */
    long worldVersion() {
        try {
            return world.version();
        } catch (WorldUnavailableException e) {
            LOG.debug("The world model is unavailable: {}", e.getMessage());
            return 0;
        }
    }

    /**
     * Estimates the footprint of a neighborhood from its descriptor alone, for a neighborhood that another resolver has
     * resolved. The estimate covers the named references and every entity of the descriptor's categories.
     */
    static Footprint footprint(String descriptor) {
        try {
            Optional<Geofence.Resolved> geofence = Geofence.Resolved.ofCanonical(descriptor);
            return geofence.isPresent()
                    ? new Footprint(Set.of(geofence.get().entity()), List.of())
                    : Footprint.unknown(DescriptorParser.CANONICAL.parse(MovingReferences.unmark(descriptor)));
        } catch (InvalidDescriptorException | IllegalArgumentException e) {
            // The footprint is empty, because no change of the world model can make an invalid descriptor valid.
            return new Footprint(Set.of(), List.of());
        }
    }

    /**
     * Resolves a neighborhood on the calling thread, and calls exactly one of the two callbacks. Any exception from the
     * world model becomes a refusal. An exception from the callback is propagated.
     */
    void resolve(Resolve resolve, Consumer<SpatialFilter> resolved, Consumer<Refusal> refused) {
        long begin = System.nanoTime();
        String descriptor = resolve.descriptor();
        SpatialFilter filter;
        try {
            filter = filters.build(descriptor, resolve.unknown(), positions);
        } catch (InvalidDescriptorException e) {
            refuse("invalid", begin, ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR, e, refused);
            return;
        } catch (UnresolvableException e) {
            refuse(e.reason().name().toLowerCase(Locale.ROOT), begin, Refusal.of(e), refused);
            return;
        } catch (TooLargeException e) {
            refuse("too_large", begin, ReasonCode.QUOTA_EXCEEDED, e, refused);
            return;
        } catch (WorldUnavailableException e) {
            LOG.debug("The world model is unavailable: {}", e.getMessage());
            refuse("unavailable", begin, ReasonCode.SERVER_UNAVAILABLE, e, refused);
            return;
        } catch (VirtualMachineError e) {
            LOG.error("Out of memory while resolving {}", descriptor, e);
            TooLargeException tooLarge =
                    new TooLargeException("$: resolving the neighborhood takes more memory than the resolver has");
            refuse("too_large", begin, ReasonCode.QUOTA_EXCEEDED, tooLarge, refused);
            return;
        } catch (RuntimeException | Error e) {
            LOG.error("Failed to resolve {}", descriptor, e);
            refuse("failed", begin, ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR, e, refused);
            return;
        }
        metrics.resolution("resolved", Duration.ofNanos(System.nanoTime() - begin));
        resolved.accept(filter);
    }

    private void refuse(String outcome, long begin, ReasonCode code, Throwable cause, Consumer<Refusal> refused) {
        refuse(outcome, begin, new Refusal(code, String.valueOf(cause.getMessage())), refused);
    }

    private void refuse(String outcome, long begin, Refusal refusal, Consumer<Refusal> refused) {
        metrics.resolution(outcome, Duration.ofNanos(System.nanoTime() - begin));
        refused.accept(refusal);
    }

    @Override
    public void close() {
        workers.close();
    }
}
