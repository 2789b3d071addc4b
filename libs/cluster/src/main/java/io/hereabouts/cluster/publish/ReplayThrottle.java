package io.hereabouts.cluster.publish;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.KafkaPing;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.CriticalThreads;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Slows down the publishing of history while the routers or the trackers lag, so that live publications do not wait
 * behind that history in Kafka. A writer takes one permit for each publication. A {@link LagWindow} for each of the two
 * consumer groups decides how many permits there are.
 *
 * <p>No writer waits for ever. A consumer group without members is ignored, and there are always about 100 permits a
 * second. Kafka is asked for offsets four times a second, but only while permits are in demand. Thread-safe.
 */
public final class ReplayThrottle implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ReplayThrottle.class);
    private static final CompletableFuture<Void> GRANTED = CompletableFuture.completedFuture(null);

    private static final long TICK_MILLIS = 250;
    private static final long MINIMUM_PER_TICK = 25;
    private static final int TICKS_BEFORE_WARNING = 40;

    /** The permits before the first measurement, and the most that are kept while nobody asks for any. */
    private static final long UNMEASURED_PERMITS = 1_000;

    /**
     * The number of permits that one consumer group allows.
     *
     * @param cause what a writer waits for once these permits are used
     */
    private record Limit(long permits, String cause) {
        static final Limit NONE = new Limit(Long.MAX_VALUE, "a measurement of the lag");
    }

    private final KafkaConnection kafka;
    private final String clientId;
    private final Supplier<TopicCatalogue> published;
    private final ScheduledExecutorService timer;
    private volatile String cause = Limit.NONE.cause();

    // These fields are confined to the timer's thread.
    private final Map<String, LagWindow> windows = new HashMap<>();
    private final Set<String> unreadable = new HashSet<>();
    private @Nullable Admin admin;
    private int ticksAtMinimum;

    // These fields are guarded by this object's monitor.
    private final Deque<CompletableFuture<Void>> waiting = new ArrayDeque<>();
    private long permits = UNMEASURED_PERMITS;
    private boolean isInDemand;

    private ReplayThrottle(KafkaConnection kafka, String clientId, Supplier<TopicCatalogue> published) {
        this.kafka = kafka;
        this.clientId = clientId;
        this.published = published;
        this.timer = Executors.newSingleThreadScheduledExecutor(DaemonThreads.named(clientId));
    }

    /**
     * Starts a throttle. Does not block, and connects to Kafka only after the first permit has been taken.
     *
     * @param published returns the Kafka topics of the generation that receives new publications
     */
    public static ReplayThrottle start(KafkaConnection kafka, String clientId, Supplier<TopicCatalogue> published) {
        var throttle = new ReplayThrottle(kafka, clientId, published);
        CriticalThreads.repeat(throttle.timer, Duration.ofMillis(TICK_MILLIS), throttle::tick);
        return throttle;
    }

    /**
     * Asks for the permit for one publication. The result completes when the permit is granted, in the order of the
     * calls, and never fails. Cancel the result to stop waiting.
     */
    public synchronized CompletableFuture<Void> acquire() {
        isInDemand = true;
        if (permits > 0) {
            permits--;
            return GRANTED;
        }
        waiting.add(new CompletableFuture<>());
        return waiting.getLast();
    }

    /** Returns what writers are waiting for, such as {@code the trackers}. */
    public String cause() {
        return cause;
    }

    private void tick() {
        synchronized (this) {
            waiting.removeIf(CompletableFuture::isCancelled);
            if (!isInDemand && waiting.isEmpty()) {
                permits = Math.min(permits, UNMEASURED_PERMITS);
                return;
            }
            isInDemand = false;
        }
        try {
            Limit limit = measure(published.get());
            cause = limit.cause();
            logLongWait(limit);
            grant(Math.max(MINIMUM_PER_TICK, limit.permits())).forEach(permit -> permit.complete(null));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns the lower of the limits of the two consumer groups. */
    private Limit measure(TopicCatalogue topics) throws InterruptedException {
        try {
            if (admin == null) {
                admin = Admin.create(KafkaPing.withShortTimeouts(kafka, clientId));
            }
        } catch (KafkaException e) {
            return afterFailure("routers", topics.routerGroup(), e);
        }
        LagQuery query = LagQuery.send(
                admin,
                List.of(topics.routerGroup(), topics.trackerGroup()),
                TopicAdmin.partitions(topics.publications(), topics.partitions()));
        Limit routers = limitOf("routers", topics.routerGroup(), query);
        Limit trackers = limitOf("trackers", topics.trackerGroup(), query);
        return routers.permits() < trackers.permits() ? routers : trackers;
    }

    private Limit limitOf(String role, String group, LagQuery query) throws InterruptedException {
        try {
            return query.offsetsOf(group)
                    .map(offsets -> windows.computeIfAbsent(group, absent -> new LagWindow())
                            .available(offsets, TimeUnit.NANOSECONDS.toMillis(System.nanoTime())))
                    .map(available -> new Limit(available, "the " + role))
                    .orElse(Limit.NONE);
        } catch (ExecutionException e) {
            return afterFailure(role, group, e);
        }
    }

    private Limit afterFailure(String role, String group, Exception failure) {
        if (failure.getCause() instanceof RetriableException) {
            return new Limit(0, "Kafka to report the lag of the " + role);
        }
        if (unreadable.add(group)) {
            LOG.warn(
                    "Failed to describe consumer group {}, so history is published without waiting for the {}: {}",
                    group,
                    role,
                    failure.getMessage());
        }
        return Limit.NONE;
    }

    private void logLongWait(Limit limit) {
        if (limit.permits() > MINIMUM_PER_TICK) {
            if (ticksAtMinimum >= TICKS_BEFORE_WARNING) {
                LOG.info("History is published at the normal rate again");
            }
            ticksAtMinimum = 0;
        } else if (++ticksAtMinimum == TICKS_BEFORE_WARNING) {
            LOG.warn("History is slowed to about 100 publications a second, while it waits for {}", limit.cause());
        }
    }

    /** Replaces the unused permits, and returns the requests that are now granted. */
    private synchronized List<CompletableFuture<Void>> grant(long count) {
        List<CompletableFuture<Void>> granted = new ArrayList<>();
        for (permits = count; permits > 0 && !waiting.isEmpty(); permits--) {
            granted.add(waiting.remove());
        }
        return granted;
    }

    /** Stops measuring, without blocking. Requests that are still waiting may never be granted. */
    @Override
    public synchronized void close() {
        if (!timer.isShutdown()) {
            timer.execute(() -> {
                if (admin != null) {
                    admin.close(Duration.ZERO);
                }
            });
            timer.shutdown();
        }
    }
}
