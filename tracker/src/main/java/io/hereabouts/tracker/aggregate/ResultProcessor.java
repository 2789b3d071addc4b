package io.hereabouts.tracker.aggregate;

import io.hereabouts.schemas.avro.Contribution;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.ReplayId;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.ReplayedTimes;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.tracker.aggregate.Tally.Result;
import io.hereabouts.tracker.message.TrackerEvent;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.processor.Cancellable;
import org.apache.kafka.streams.processor.PunctuationType;
import org.apache.kafka.streams.processor.api.ContextualProcessor;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.ValueAndTimestamp;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes the results of the places in one partition. A contribution only marks its place, which is then computed at
 * most once in the interval {@code every}. The cost of a message therefore does not grow with the size of its place.
 *
 * <p>A place has a live result, and while no live member reports, it can have a replayed result on the same topic name.
 * Each has its own key and its own interval, so a replay neither changes nor delays the live result. Confined to its
 * stream thread.
 */
final class ResultProcessor extends ContextualProcessor<String, byte[], String, byte[]> {

    static final String CONTRIBUTIONS = "contributions";

    /** The store with the last result of each place, by which unchanged and removed results are recognized. */
    static final String RESULTS = TopicCatalogue.AGGREGATOR_STORE;

    private static final Logger LOG = LoggerFactory.getLogger(ResultProcessor.class);
    private static final Duration INTERVAL = Duration.ofMillis(200);

    /** The delay of a place's first result, in which the trackers write the contributions for a new rule. */
    private static final long FIRST_RESULT_MILLIS = 3_000;

    /** How long a result waits for contributions that were computed for another version of its rule. */
    private static final long RULE_CHANGE_MILLIS = 120_000;

    /** How long a replayed result waits for the other members after it has lost one; see {@link #isBeingUndone}. */
    private static final long UNDO_MILLIS = 5_000;

    private static final Result CLEARED = new Result("", null, ReplayId.NONE);

    /** The last progress of a replayed result, and the time until which the result waits. */
    private record Seen(ContributingReplay progress, long waitsUntil) {}

    private final Supplier<Aggregates> current;
    private final int partitions;
    private final UserPropertyNames names;

    /** The keys of the results that may be outdated, each with the time from which it may be computed. */
    private final Map<String, Long> due = new LinkedHashMap<>();

    private final Map<String, Long> computedAt = new HashMap<>();

    /** Since when each result has had contributions for another version of its rule. */
    private final Map<String, Long> mixedSince = new HashMap<>();

    private final Map<String, Seen> seen = new HashMap<>();

    private KeyValueStore<String, ValueAndTimestamp<byte[]>> contributions;
    private KeyValueStore<String, ValueAndTimestamp<String>> results;
    private Cancellable punctuation;
    private @Nullable Aggregates lastMarked;
    private long lastMarkedAt;

    @SuppressWarnings("NullAway.Init") // Kafka Streams calls init first.
    ResultProcessor(Supplier<Aggregates> current, int partitions, UserPropertyNames names) {
        this.current = current;
        this.partitions = partitions;
        this.names = names;
    }

    @Override
    public void init(ProcessorContext<String, byte[]> context) {
        super.init(context);
        contributions = context.getStateStore(CONTRIBUTIONS);
        results = context.getStateStore(RESULTS);
        lastMarked = null;
        // With the same start time, the tasks punctuate together, and so share their commits.
        punctuation = context.schedule(Instant.EPOCH, INTERVAL, PunctuationType.WALL_CLOCK_TIME, this::punctuate);
    }

    @Override
    public void close() {
        punctuation.cancel();
    }

    @Override
    public void process(Record<String, byte[]> record) {
        if (record.key().chars().filter(c -> c == 0).count() == 2) {
            mark(ContributionKeys.resultOf(record.key()));
        }
    }

    private void mark(String key) {
        due.computeIfAbsent(key, absent -> {
            Aggregate aggregate = current.get().resolved().get(ContributionKeys.rule(key));
            ValueAndTimestamp<String> last = results.get(key);
            long now = context().currentSystemTimeMs();
            if (last == null) {
                return now + FIRST_RESULT_MILLIS;
            }
            // A time in the future comes from a clock that has been set back, or from the clock of another tracker.
            long since = Math.min(now, computedAt.getOrDefault(key, last.timestamp()));
            return aggregate == null ? now : since + aggregate.rule().everyMillis();
        });
    }

    private void punctuate(long now) {
        Aggregates aggregates = current.get();
        if (!aggregates.equals(lastMarked) || now < lastMarkedAt) {
            markAll(aggregates, now);
        }
        List<String> ready = due.entrySet().stream()
                .filter(entry -> entry.getValue() <= now)
                .map(Map.Entry::getKey)
                .toList();
        long deadline = System.nanoTime() + INTERVAL.toNanos();
        for (int i = 0; i < ready.size() && System.nanoTime() - deadline < 0; i++) {
            due.remove(ready.get(i));
            update(ready.get(i), aggregates, now);
        }
    }

    /** Marks the places of this partition, and those that have had a result, after the rules or places have changed. */
    private void markAll(Aggregates aggregates, long now) {
        lastMarked = aggregates;
        lastMarkedAt = now;
        // The interval may have become shorter, or the clock may have been set back.
        due.values().removeIf(time -> time > now + FIRST_RESULT_MILLIS);
        aggregates
                .resolved()
                .forEach((name, aggregate) -> aggregate.places().stream()
                        .map(place -> ContributionKeys.ofResult(place, name))
                        .filter(key -> ContributionKeys.partitionOf(key, partitions)
                                == context().taskId().partition())
                        .forEach(this::mark));
        try (var all = results.all()) {
            all.forEachRemaining(entry -> mark(entry.key));
        }
    }

    private void update(String key, Aggregates aggregates, long now) {
        String rule = ContributionKeys.rule(key);
        String place = ContributionKeys.place(key);
        Aggregate aggregate = aggregates.resolved().get(rule);
        if (aggregate == null || !aggregate.places().contains(place)) {
            computedAt.remove(key);
            mixedSince.remove(key);
            seen.remove(key);
            if ((aggregate != null || aggregates.hasRemoved(rule)) && results.get(key) != null) {
                results.delete(key);
                if (!ContributionKeys.isReplayed(key)) {
                    publish(place, rule, CLEARED, now);
                }
            }
            return;
        }
        ContributingReplay progress = null;
        if (ContributionKeys.isReplayed(key)) {
            progress = new ContributingReplay();
            scan(key, aggregate, progress::add);
            if (isBeingUndone(key, progress, now)) {
                due.put(key, now);
                return;
            }
        }
        Tally tally = read(key, aggregate, progress);
        if (!tally.isMixed()) {
            mixedSince.remove(key);
        } else if (now - mixedSince.computeIfAbsent(key, first -> now) < RULE_CHANGE_MILLIS) {
            due.put(key, now + 1_000);
            return;
        }
        computedAt.put(key, now);
        String liveKey = ContributionKeys.ofResult(place, rule);
        boolean isLive = key.equals(liveKey);
        if (!isLive
                && (!tally.hasReports()
                        || read(liveKey, aggregate, /* progress= */ null).hasReports())) {
            endReplay(key, liveKey);
            return;
        }
        Result result = tally.resultOf(place);
        // An unchanged result is repeated for a new or changed alarm, which would otherwise never test it.
        String text =
                result.payload() + result.rows() + " " + result.replay() + aggregates.alarmsOn(topicOf(place, rule));
        String replayKey = ContributionKeys.ofResult(place, ContributionKeys.source(rule, /* isReplayed= */ true));
        boolean isReplayRetained = isLive && results.get(replayKey) != null;
        if (!text.equals(ValueAndTimestamp.getValueOrNull(results.get(key)))
                || (isReplayRetained && tally.hasReports())) {
            results.put(key, ValueAndTimestamp.make(text, now));
            publish(place, rule, result, now);
            if (isReplayRetained) {
                results.delete(replayKey);
            }
        }
        if (isLive && !tally.hasReports()) {
            mark(replayKey);
        }
    }

    /**
     * Returns whether a replay has recently lost members, and has sent nothing since. An undo reaches the members one
     * after the other, and a result of the remaining ones would bring the replay back.
     */
    private boolean isBeingUndone(String key, ContributingReplay progress, long now) {
        Seen before = seen.get(key);
        long until = 0;
        if (before != null && !progress.hasArrivalAfter(before.progress)) {
            until = Math.min(
                    now + UNDO_MILLIS,
                    progress.hasFewerMembersThan(before.progress) ? Long.MAX_VALUE : before.waitsUntil);
        }
        seen.put(key, new Seen(progress, until));
        return now < until;
    }

    /** Lets the live result be published again if a replayed result is still the retained message. */
    private void endReplay(String replayKey, String liveKey) {
        seen.remove(replayKey);
        ValueAndTimestamp<String> live = results.get(liveKey);
        if (results.get(replayKey) != null) {
            results.delete(replayKey);
            if (live != null) {
                results.put(liveKey, ValueAndTimestamp.make("", live.timestamp()));
            }
            mark(liveKey);
        }
    }

    private Tally read(String key, Aggregate aggregate, @Nullable ContributingReplay progress) {
        Tally found = new Tally(aggregate, progress);
        scan(key, aggregate, found::add);
        return found;
    }

    /** Reads the contributions to a place, without those of former members that no tracker has removed yet. */
    private void scan(String key, Aggregate aggregate, Consumer<Contribution> reader) {
        String place = ContributionKeys.place(key);
        try (var all = contributions.prefixScan(key, new StringSerializer())) {
            all.forEachRemaining(entry -> {
                String member = entry.key.substring(key.length());
                try {
                    if (aggregate.membership() == null
                            || aggregate.membership().placesOf(member).contains(place)) {
                        reader.accept(Framing.decode(entry.value.value(), Contribution.class));
                    }
                } catch (UndecodableException e) {
                    LOG.error("Ignoring the contribution of {} to {}: {}", member, place, e.getMessage());
                }
            });
        }
    }

    private static String topicOf(String place, String rule) {
        return TrackerTopics.AGGREGATES + rule + "/" + TrackerTopics.escape(place);
    }

    private void publish(String place, String rule, Result result, long now) {
        ReplayedTimes rows = result.rows();
        Publication publication = Publication.newBuilder()
                .setTopic(topicOf(place, rule))
                .setPublicationId(UUID.randomUUID().toString().replace("-", ""))
                .setPublisher(TrackerEvent.PUBLISHER)
                .setEdge("")
                .setQos(1)
                .setRetain(true)
                .setEventTime(rows == null ? now : rows.last())
                .setPayloadFormatIndicator(1)
                .setContentType("application/json")
                .setCorrelationData(rows == null ? null : rows.toCorrelationData())
                .setUserProperties(rows == null ? List.of() : ReplayedProperty.marks(result.replay(), names))
                .setPayload(StandardCharsets.UTF_8.encode(result.payload()))
                .build();
        context().forward(new Record<>(place, Framing.encode(publication), now));
        context().commit();
    }
}
