package io.hereabouts.runtime.kafka;

import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one instance of a component, such as a router, for each generation. A generation is one pair of the Kafka topics
 * {@code publications} and {@code filters}. Normally there is one generation, and during a partition expansion there
 * are two.
 *
 * <p>This class follows the Kafka topic {@code generations}. It starts an instance (a <i>part</i>) when a generation is
 * added, notifies the part when its generation becomes the current one, and closes the part when its generation is
 * removed. A start that fails is retried every second. Thread-safe.
 *
 * @param <P> the type of the component
 */
public final class PerGeneration<P extends PerGeneration.Part> implements AutoCloseable, HealthCheck {

    private static final Logger LOG = LoggerFactory.getLogger(PerGeneration.class);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration RETRY = Duration.ofSeconds(1);

    /** The instance of a component, such as a router, that works for one generation. */
    public interface Part extends HealthCheck, AutoCloseable {
        @Override
        void close();
    }

    /**
     * Starts and activates the instance of a component for each generation. The methods are never called concurrently.
     *
     * @param <P> the type of the component
     */
    public interface Parts<P> {
        /**
         * Starts the instance of the component for a generation.
         *
         * @param isCurrent true if the generation is already the current one, so that the instance does all of its work
         *     at once. Otherwise the instance only prepares until {@link #becomeCurrent} is called.
         */
        P start(Generation generation, boolean isCurrent) throws InterruptedException;

        /**
         * Notifies an instance that its generation is the current one, so that it does all of its work from now on.
         * This method is called repeatedly and must be idempotent.
         */
        void becomeCurrent(P part);
    }

    private final String name;
    private final Parts<P> parts;
    private final NavigableMap<Generation, P> running =
            new ConcurrentSkipListMap<>(Comparator.comparingInt(Generation::number));
    private final Map<Generation, String> problems = new ConcurrentHashMap<>();
    private final ScheduledExecutorService worker;
    private final GenerationsTopic topic;

    private PerGeneration(String name, Parts<P> parts, GenerationsTopic topic) {
        this.name = name;
        this.parts = parts;
        this.topic = topic;
        this.worker =
                Executors.newSingleThreadScheduledExecutor(work -> new Thread(work, name + "-generations-reconciler"));
    }

    /**
     * Starts the part for the current generation before returning. The parts for all other generations, including later
     * ones, are started on a background thread.
     *
     * @param name the prefix for the names of threads and Kafka clients
     * @param topics the names of the Kafka topics, as configured in the settings
     * @throws IllegalStateException if the Kafka topic {@code generations} cannot be read
     * @throws RuntimeException if the part for the current generation fails to start
     */
    public static <P extends PerGeneration.Part> PerGeneration<P> start(
            String name, KafkaConnection kafka, TopicCatalogue topics, Parts<P> parts) throws InterruptedException {
        PerGeneration<P> kept;
        try {
            kept = new PerGeneration<>(
                    name,
                    parts,
                    GenerationsTopic.follow(kafka, name + "-generations", topics, READ_TIMEOUT, change -> {}));
        } catch (TimeoutException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
        try {
            kept.startCurrent();
        } catch (InterruptedException | RuntimeException e) {
            kept.close();
            throw e;
        }
        var _ = kept.worker.scheduleWithFixedDelay(kept::reconcileSafely, 0, RETRY.toMillis(), TimeUnit.MILLISECONDS);
        return kept;
    }

    /**
     * Starts the part for the current generation. If the start fails and the current generation has changed meanwhile,
     * this method starts the part for the new generation instead, because a partition expansion deletes the Kafka
     * topics of the old generation.
     */
    private void startCurrent() throws InterruptedException {
        Generation current = topic.now().current();
        try {
            running.put(current, parts.start(current, /* isCurrent= */ true));
        } catch (RuntimeException e) {
            if (topic.now().current().equals(current)) {
                throw e;
            }
            startCurrent();
        }
    }

    /**
     * Returns the part of the current generation. While that part is still starting, returns the part of the previous
     * generation.
     */
    public P current() {
        P part = running.get(topic.now().current());
        return part == null ? running.firstEntry().getValue() : part;
    }

    /** Returns the generations as this process last read them from Kafka. */
    public Generations generations() {
        return topic.now();
    }

    /**
     * Starts and closes parts so that they match the generations. All exceptions are caught, because a scheduled
     * executor does not repeat a task that has thrown.
     */
    private void reconcileSafely() {
        try {
            reconcile();
        } catch (RuntimeException | Error e) {
            LOG.error("{}: failed to reconcile the generations; retrying", name, e);
        }
    }

    private void reconcile() {
        Generations now = topic.now();
        for (Generation generation : now.all()) {
            if (!running.containsKey(generation)) {
                start(generation, generation.equals(now.current()));
            }
        }
        P current = running.get(now.current());
        if (current == null) {
            return;
        }
        parts.becomeCurrent(current);
        for (Iterator<Map.Entry<Generation, P>> all = running.entrySet().iterator(); all.hasNext(); ) {
            Map.Entry<Generation, P> part = all.next();
            if (!now.all().contains(part.getKey())) {
                LOG.info("{}: stopping for {}, which was removed", name, part.getKey());
                // The part is removed from the running parts before it is closed. A closing part reports that it is
                // dead, and a liveness probe that saw this would restart the process.
                all.remove();
                part.getValue().close();
            }
        }
        problems.keySet().retainAll(now.all());
    }

    private void start(Generation generation, boolean isCurrent) {
        try {
            LOG.info("{}: starting for {}", name, generation);
            running.put(generation, parts.start(generation, isCurrent));
            problems.remove(generation);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            problems.put(generation, String.valueOf(e.getMessage()));
            LOG.warn("{}: failed to start for {}; retrying: {}", name, generation, e.toString());
        }
    }

    @Override
    public Optional<String> dead() {
        return topic.dead()
                .or(() -> running.values().stream()
                        .flatMap(part -> part.dead().stream())
                        .findFirst());
    }

    @Override
    public List<String> notReady() {
        List<String> reasons = new ArrayList<>(topic.notReady());
        problems.forEach((generation, problem) -> reasons.add("cannot start for " + generation + ": " + problem));
        running.forEach((generation, part) -> part.notReady()
                .forEach(reason -> reasons.add(
                        running.size() == 1 ? reason : "generation " + generation.number() + ": " + reason)));
        return reasons;
    }

    @Override
    public void close() {
        topic.close();
        worker.shutdown();
        try {
            if (!worker.awaitTermination(5, TimeUnit.SECONDS)) {
                worker.shutdownNow();
                worker.awaitTermination(30, TimeUnit.SECONDS);
            }
        } catch (InterruptedException e) {
            worker.shutdownNow();
            Thread.currentThread().interrupt();
        }
        running.values().forEach(Part::close);
        running.clear();
    }
}
