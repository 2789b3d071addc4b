package io.hereabouts.history;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;
import static java.util.Objects.requireNonNull;

import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.history.HistoryRule;
import io.hereabouts.rules.store.RulesFollower;
import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.ops.Causes;
import io.hereabouts.runtime.ops.CriticalThreads;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BinaryOperator;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies all events, the reported positions, and the publications that the history rules select, from Kafka to a
 * {@link HistoryDatabase}, and deletes them when they expire. The recorder has its own threads and consumer groups, so
 * a slow or stopped database delays nothing else. Recorders with a shared database divide the partitions, and any other
 * recorder reads all of them. Thread-safe.
 */
public final class Recorder implements HealthCheck, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Recorder.class);
    private static final Duration RECONCILE_INTERVAL = Duration.ofSeconds(2);
    private static final Duration EXPIRY_INTERVAL = Duration.ofMinutes(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private interface Step {
        void run() throws HistoryException, ExecutionException, InterruptedException;
    }

    private final Started started = new Started();
    private final RecorderConfig config;
    private final HistoryDatabase database;
    private final HistoryRule eventsRule;
    private final Admin admin;
    private final RulesFollower rules;
    private final GenerationsTopic generations;
    private final Feed messages;
    private final Feed events;
    private final Counter trims;

    /** The digest of the rules that this recorder has last stored. Only the maintenance thread uses this field. */
    private String storedDigest = "";

    /** The newest Kafka topic whose generations are joined. Only the supervisor thread uses this field. */
    private @Nullable RecordedTopic joined;

    private Instant nextExpiry = Instant.EPOCH;

    private Recorder(RecorderConfig config, HistoryDatabase database, MeterRegistry metrics)
            throws InterruptedException, TimeoutException {
        this.config = config;
        this.database = database;
        this.trims = metrics.counter("hereabouts.history.trims");
        this.eventsRule = new HistoryRule("events", Recording.EVENTS, config.keepEventsDays());
        KafkaConnection kafka = config.kafka();
        try {
            Admin client = Admin.create(kafka.base("hereabouts-history"));
            started.add(() -> client.close(Duration.ZERO));
            this.admin = client;
            this.rules = started.add(new RulesFollower(
                    kafka, "hereabouts-history-rules", config.topics(), config.descriptors(), outcome -> {}));
            this.generations = started.add(GenerationsTopic.follow(
                    kafka, "hereabouts-history-generations", config.topics(), TIMEOUT, change -> {}));
        } catch (InterruptedException | TimeoutException | RuntimeException e) {
            started.close();
            throw e;
        }
        this.messages = started.add(new Feed(started.add(new RecorderMonitor(config, "messages", metrics))));
        this.events = started.add(new Feed(started.add(new RecorderMonitor(config, "events", metrics))));
        repeat("hereabouts-history-supervisor", "start recording the history", this::reconcile);
        repeat("hereabouts-history-maintenance", "delete expired history", this::maintain);
        repeat("hereabouts-history-erasures", "erase history", () -> finishErasures(database));
        repeat("hereabouts-history-size", "limit the size of the history", this::limitSize);
    }

    /**
     * Reads the rules, and starts recording in the background, without waiting for the database.
     *
     * @param database must stay open until the recorder is closed
     * @throws TimeoutException if Kafka does not answer
     * @throws KafkaException if the rules cannot be read
     */
    public static Recorder launch(RecorderConfig config, HistoryDatabase database, MeterRegistry metrics)
            throws InterruptedException, TimeoutException {
        return new Recorder(config, database, metrics);
    }

    /**
     * Returns the history rules, and one for the positions. Of several rules with the same topic filter, the longest
     * {@code keep} counts.
     */
    private List<HistoryRule> historyRules(RuleSet document) {
        SortedMap<String, HistoryRule> byFilter = new TreeMap<>();
        for (HistoryRule rule : document.history()) {
            byFilter.merge(
                    rule.topic().value(), rule, BinaryOperator.maxBy(Comparator.comparingInt(HistoryRule::keepDays)));
        }
        if (config.keepPositionsDays() > 0) {
            byFilter.put(
                    Recording.POSITIONS.value(),
                    new HistoryRule("positions", Recording.POSITIONS, config.keepPositionsDays()));
        }
        return List.copyOf(byFilter.values());
    }

    private void reconcile() throws HistoryException, ExecutionException, InterruptedException {
        TopicCatalogue current = config.topics().at(generations.now().current());
        events.follow(describe(current.events(), current.eventRecorderGroup(), List.of(eventsRule)), () -> false);
        List<HistoryRule> wanted = historyRules(rules.current().rules());
        if (wanted.isEmpty()) {
            messages.close();
            messages.monitor.onProgress(Optional.empty());
            return;
        }
        // The generations are recorded in their order, so a new rule takes the recorder back to the oldest one.
        List<RecordedTopic> complete = new ArrayList<>();
        for (TopicCatalogue older : TopicAdmin.olderGenerations(admin, current)) {
            RecordedTopic closed = describe(older.publications(), older.recorderGroup(), wanted);
            if (needsRecording(closed)) {
                messages.follow(closed, () -> true);
                return;
            }
            complete.add(closed);
        }
        RecordedTopic open = describe(current.publications(), current.recorderGroup(), wanted);
        messages.follow(open, () -> !generations.now().published().equals(current.generation()));
        if (!complete.isEmpty() && !open.equals(joined) && hasBegun(open)) {
            for (int i = 0; i < complete.size(); i++) {
                join(complete.get(i), i + 1 < complete.size() ? complete.get(i + 1) : open);
            }
            joined = open;
        }
    }

    /** Returns whether each rule has a checkpoint in the partition that {@link Checkpoint#join} changes. */
    private boolean hasBegun(RecordedTopic topic) throws HistoryException {
        Map<TopicFilter, Long> first = Checkpoint.offsetsOf(database.read(sql -> Checkpoint.load(sql, topic)))
                .getOrDefault(0, Map.of());
        return topic.rules().stream().allMatch(rule -> first.containsKey(rule.topic()));
    }

    /** Marks the quiet time between two generations as recorded, unless Kafka may have deleted records of that time. */
    private void join(RecordedTopic older, RecordedTopic newer)
            throws HistoryException, ExecutionException, InterruptedException {
        if (new ConsumerGroups(admin)
                .offsets(newer.group(), newer.name()).values().stream().allMatch(log -> log.start() == 0)) {
            database.write(sql -> Checkpoint.join(sql, older.id(), newer.id()));
        }
    }

    /** Returns whether any rule has not reached the end of a Kafka topic that is closed for writes. */
    private boolean needsRecording(RecordedTopic closed)
            throws HistoryException, ExecutionException, InterruptedException {
        Map<Integer, Map<TopicFilter, Long>> recorded;
        try {
            recorded = Checkpoint.offsetsOf(database.read(sql -> Checkpoint.load(sql, closed)));
        } catch (HistoryException e) {
            if (messages.topic != null) {
                throw e;
            }
            // Only a running consumer reports the failure of the database.
            return true;
        }
        return new ConsumerGroups(admin)
                .offsets(closed.group(), closed.name()).entrySet().stream().anyMatch(partition -> {
                    Map<TopicFilter, Long> next = recorded.getOrDefault(partition.getKey(), Map.of());
                    ConsumerGroups.Offsets log = partition.getValue();
                    return closed.rules().stream()
                            .anyMatch(rule -> next.getOrDefault(rule.topic(), log.start()) < log.end());
                });
    }

    private RecordedTopic describe(String name, String group, List<HistoryRule> wanted)
            throws ExecutionException, InterruptedException {
        TopicDescription topic = requireNonNull(
                admin.describeTopics(List.of(name)).allTopicNames().get().get(name));
        return new RecordedTopic(
                name, topic.topicId().toString(), topic.partitions().size(), group, wanted);
    }

    /** Stores changed rules, and then deletes what has expired by these rules, in short transactions. */
    private void maintain() throws HistoryException, InterruptedException {
        RuleSet document = rules.current().rules();
        List<HistoryRule> wanted = Stream.concat(historyRules(document).stream(), Stream.of(eventsRule))
                .toList();
        Instant now = Instant.now();
        if (document.digest().equals(storedDigest) && MONOTONIC.instant().isBefore(nextExpiry)) {
            return;
        }
        database.write(sql -> {
            Recording.replaceAll(sql, wanted);
            MaxSpeeds.replaceAll(sql, document.collections());
        });
        storedDigest = document.digest();
        nextExpiry = MONOTONIC.instant().plus(EXPIRY_INTERVAL);
        deleteExpired(database, now);
        TopicCatalogue current = config.topics().at(generations.now().current());
        Duration inKafka = Collections.max(List.of(
                TopicAdmin.retentionOf(admin, current.publications(), current.retention()),
                TopicAdmin.retentionOf(admin, current.events(), current.retention())));
        Instant forgotten = now.minus(inKafka.plusDays(config.keepEventsDays()));
        database.write(sql -> {
            Erasures.expire(sql, forgotten);
            ReplayTable.expire(sql, forgotten);
        });
    }

    private void limitSize() throws HistoryException {
        long maxBytes = database.read(sql -> config.maxBytes().orElseGet(sql.dialect()::defaultMaxBytes));
        if (trim(database, maxBytes)) {
            if (trims.count() == 0) {
                LOG.warn(
                        "The history has reached history.max-bytes ({}), so its oldest rows are deleted early",
                        maxBytes);
            }
            trims.increment();
        }
    }

    /** Deletes history until it is within the limit, and returns whether it has exceeded the limit. */
    static boolean trim(HistoryDatabase database, long maxBytes) throws HistoryException {
        database.write(sql -> SizeLimit.closeLargeSegments(sql, maxBytes));
        HistoryDatabase.Query<Boolean> step = sql -> SizeLimit.deleteSome(sql, maxBytes);
        boolean wasTooLarge = database.writeAndGet(step);
        if (wasTooLarge) {
            writeUntilDone(database, step);
        }
        return wasTooLarge;
    }

    static void finishErasures(HistoryDatabase database) throws HistoryException {
        writeUntilDone(database, sql -> Erasures.deleteSome(sql) || ReplayedMessages.undoSome(sql));
    }

    static void deleteExpired(HistoryDatabase database, Instant now) throws HistoryException {
        database.write(sql -> Recording.markExpired(sql, now));
        writeUntilDone(
                database,
                sql -> MessageTables.dropExpired(sql, now)
                        || EventTables.deleteExpired(sql, now)
                        || Removals.deleteExpired(sql, now));
    }

    private static void writeUntilDone(HistoryDatabase database, HistoryDatabase.Query<Boolean> step)
            throws HistoryException {
        boolean hasMore = true;
        while (hasMore && !Thread.currentThread().isInterrupted()) {
            hasMore = database.writeAndGet(step);
        }
    }

    /** Repeats a step on a thread of its own, periodically and after each change of the rules. */
    private void repeat(String name, String purpose, Step step) {
        Semaphore changes = new Semaphore(1);
        rules.onChange(changes::release);
        Thread thread = DaemonThreads.named(name).newThread(() -> {
            String lastFailure = "";
            while (!Thread.currentThread().isInterrupted()) {
                try {
                    var _ = changes.tryAcquire(RECONCILE_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
                    step.run();
                    lastFailure = "";
                } catch (InterruptedException e) {
                    return;
                } catch (HistoryException | ExecutionException | RuntimeException e) {
                    if (!isReportedElsewhere(e) && !e.toString().equals(lastFailure)) {
                        LOG.warn("Cannot {}, and will try again: {}", purpose, e.toString());
                        lastFailure = e.toString();
                    }
                }
            }
        });
        thread.setUncaughtExceptionHandler((failed, error) -> CriticalThreads.died(error));
        thread.start();
        started.add(() -> {
            thread.interrupt();
            thread.join(TIMEOUT.toMillis());
        });
    }

    /** Returns true for the outages of Kafka and of the database, for conflicts, and while the recorder closes. */
    private boolean isReportedElsewhere(Exception failure) {
        return Thread.currentThread().isInterrupted()
                || Causes.isCausedBy(failure, RetriableException.class)
                || (failure instanceof HistoryException history
                        && (history.reason() == HistoryException.Reason.CONFLICT
                                || !events.monitor.failure().isEmpty()));
    }

    /** The recording of either messages or events. Its consumer is replaced when the Kafka topic or a rule changes. */
    private final class Feed implements AutoCloseable {

        private final RecorderMonitor monitor;
        private @Nullable RecordedTopic topic;
        private volatile Optional<TopicFollower> follower = Optional.empty();

        Feed(RecorderMonitor monitor) {
            this.monitor = monitor;
        }

        void follow(RecordedTopic wanted, BooleanSupplier isSuperseded) {
            if (!wanted.equals(topic)) {
                close();
                follower =
                        Optional.of(new TopicRecorder(config, database, admin, wanted, isSuperseded, monitor).start());
                topic = wanted;
            }
        }

        Optional<String> dead() {
            return follower.flatMap(TopicFollower::dead);
        }

        @Override
        public void close() {
            follower.ifPresent(TopicFollower::close);
            follower = Optional.empty();
            topic = null;
        }
    }

    @Override
    public Optional<String> dead() {
        return messages.dead().or(events::dead).or(rules::dead).or(generations::dead);
    }

    /**
     * Reports the recorder as not ready only if a thread is stuck. Its process must go on serving while the database
     * returns errors, which the {@link RecorderMonitor} reports.
     */
    @Override
    public List<String> notReady() {
        return Stream.of(messages, events)
                .flatMap(feed -> feed.follower.flatMap(TopicFollower::stalled).stream())
                .toList();
    }

    @Override
    public void close() {
        started.close();
    }
}
