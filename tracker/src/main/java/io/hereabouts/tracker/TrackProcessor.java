package io.hereabouts.tracker;

import io.hereabouts.runtime.kafka.DeadLetters;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.RerouteHeader;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.tracker.entity.EntityQuota;
import io.hereabouts.tracker.message.Outcome;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.rules.ResolvedRules;
import io.hereabouts.tracker.silence.MemberScan;
import io.hereabouts.tracker.time.TimerClock;
import io.hereabouts.tracker.time.Uptime;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.streams.processor.Cancellable;
import org.apache.kafka.streams.processor.PunctuationType;
import org.apache.kafka.streams.processor.api.ContextualProcessor;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;

/**
 * The task of one partition of {@code publications}. It passes each record to {@link Updates} or {@link Forgetting},
 * and once a second does the work that no record causes: the {@link Sweep} and the {@link EntityTimers}. All of them
 * read and write entities through {@link Tracks}. Confined to its stream thread.
 */
final class TrackProcessor extends ContextualProcessor<byte[], byte[], byte[], byte[]> {

    private static final Duration PUNCTUATION_INTERVAL = Duration.ofSeconds(1);

    /**
     * The time that all tasks together may spend on firing timers in each punctuation. They may spend the same time
     * again on scanning their state stores, and on forgetting entities.
     */
    private static final long PUNCTUATION_NANOS = Duration.ofMillis(250).toNanos();

    private final TrackerConfig config;
    private final Generation generation;
    private final Supplier<ResolvedRules> rules;
    private final TimerClock clock;
    private final EntityQuota quota;
    private final TrackerMetrics metrics;
    private final ThreadLocal<Commits> commitsOfThread;

    private List<Cancellable> punctuations = List.of();
    private Commits commits;
    private EntityTimers timers;
    private RuleStarts starts;
    private Tracks tracks;
    private TaskDeadLetters deadLetters;
    private Updates updates;
    private Forgetting forgetting;
    private Sweep sweep;

    @SuppressWarnings("NullAway.Init") // Kafka Streams calls init first.
    TrackProcessor(
            TrackerConfig config,
            Generation generation,
            Supplier<ResolvedRules> rules,
            TimerClock clock,
            EntityQuota quota,
            TrackerMetrics metrics,
            ThreadLocal<Commits> commitsOfThread) {
        this.config = config;
        this.generation = generation;
        this.rules = rules;
        this.clock = clock;
        this.quota = quota;
        this.metrics = metrics;
        this.commitsOfThread = commitsOfThread;
    }

    @Override
    public void init(ProcessorContext<byte[], byte[]> context) {
        super.init(context);
        int partition = context.taskId().partition();
        int partitions = generation.partitions();
        commits = commitsOfThread.get();
        timers = new EntityTimers(clock, partition, partitions, context::currentSystemTimeMs);
        TaskOutput output = new TaskOutput(
                context, generation, () -> rules.get().hasAggregates(), commits, config.names(), metrics);
        MemberScan members = new MemberScan(partition, partitions);
        starts = new RuleStarts(() -> clock.processedUntil(partition), context::currentSystemTimeMs);
        Supplier<ResolvedRules> reached = () -> starts.versionOf(rules.get());
        tracks = new Tracks(context, quota, config.memory().cachedStates(), reached, starts, timers, members, output);
        deadLetters = new TaskDeadLetters(context);
        updates = new Updates(tracks, clock, deadLetters, metrics.limits());
        forgetting = new Forgetting(tracks, output, config.retention());
        sweep = new Sweep(tracks, forgetting, members, reached, starts);

        commits.add(context, tracks.store()::flush);
        punctuations = List.of(
                context.schedule(PUNCTUATION_INTERVAL, PunctuationType.WALL_CLOCK_TIME, now -> punctuate()),
                context.schedule(Tracks.WRITE_CHECK_INTERVAL, PunctuationType.WALL_CLOCK_TIME, tracks::writeOverdue));
    }

    @Override
    public void process(Record<byte[], byte[]> record) {
        commits.scheduleWithin(context(), Commits.REGULAR_INTERVAL);
        timers.recordRead(record.timestamp());
        starts.recordRead(record.timestamp());
        try {
            if (!Keys.isProbe(record.key())) {
                metrics.publication(dispatch(record));
            }
        } catch (UndecodableException e) {
            metrics.publication(deadLetters.write(record, DeadLetters.UNDECODABLE, e.getMessage()));
        }
    }

    private Outcome dispatch(Record<byte[], byte[]> record) throws UndecodableException {
        if (record.key() == null || record.key().length == 0 || record.value() == null) {
            throw new UndecodableException("the record has no key or no value");
        }
        if (Keys.isForgetPrefix(record.key())) {
            return forgetting.forgetPrefix(record);
        }
        if (!Keys.isEntity(record.key())) {
            return Outcome.NO_ENTITY;
        }
        if (RerouteHeader.isIn(record.headers())) {
            return Outcome.SKIPPED;
        }
        int partition = Partitions.partitionOf(record.key(), generation.partitions());
        if (partition != context().taskId().partition()) {
            return deadLetters.write(record, DeadLetters.MISROUTED, "the entity belongs to partition " + partition);
        }
        Report report =
                Report.decode(record.key(), record.value(), record.headers(), record.timestamp(), config.names());
        if (report.isForgetRequest()) {
            return forgetting.forget(report);
        }
        return report.changesState() ? updates.apply(report, record) : Outcome.SKIPPED;
    }

    private void punctuate() {
        Uptime processed = timers.advance(rules.get().geofences().moving());
        long nanos = PUNCTUATION_NANOS / quota.tasks();
        forgetting.resume(System.nanoTime() + nanos);
        if (starts.awaitsPosition(rules.get())) {
            return;
        }
        sweep.resume(processed, System.nanoTime() + nanos);
        sweep.addMembers(System.nanoTime() + nanos);
        timers.fire(processed, entity -> tracks.refresh(entity, processed), System.nanoTime() + nanos);
    }

    @Override
    public void close() {
        // A task keeps its punctuations when it is initialized again.
        punctuations.forEach(Cancellable::cancel);
        commits.remove(context());
        tracks.store().close();
    }
}
