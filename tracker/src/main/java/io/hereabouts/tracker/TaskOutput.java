package io.hereabouts.tracker;

import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.OwnPositionHeader;
import io.hereabouts.schemas.kafka.TaskHeader;
import io.hereabouts.schemas.kafka.UserHeader;
import io.hereabouts.schemas.mqtt.ReplayPeriod;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.TrackerEvent;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;
import org.jspecify.annotations.Nullable;

/**
 * Writes the records of a task to the Kafka topics {@code events}, {@code state} and {@code contributions}, and asks
 * for their commit.
 *
 * <p>A commit stops the stream thread until Kafka has synced each partition that was written. What only replays have
 * changed is therefore committed later than live data, and does not keep the tracker committing for as long as a replay
 * runs. That holds only while the task alone writes to its partitions, because readers of committed records cannot pass
 * an open transaction. Confined to the task's stream thread.
 */
final class TaskOutput {

    /** The time for which a transaction stays open after its first live event. */
    private static final Duration EVENT_COMMIT_DELAY = Duration.ofMillis(45);

    /** The time for which a transaction without live events stays open after its first change. */
    private static final Duration STATE_COMMIT_DELAY = Duration.ofMillis(250);

    private final ProcessorContext<byte[], byte[]> context;
    private final Generation generation;
    private final BooleanSupplier hasAggregates;
    private final Commits commits;
    private final UserPropertyNames names;
    private final TrackerMetrics metrics;

    TaskOutput(
            ProcessorContext<byte[], byte[]> context,
            Generation generation,
            BooleanSupplier hasAggregates,
            Commits commits,
            UserPropertyNames names,
            TrackerMetrics metrics) {
        this.context = context;
        this.generation = generation;
        this.hasAggregates = hasAggregates;
        this.commits = commits;
        this.names = names;
        this.metrics = metrics;
    }

    /** Tells the recorder which periods replays have evaluated. Call it before the events of these periods. */
    void periods(String entity, List<ReplayPeriod> periods) {
        for (ReplayPeriod period : periods) {
            Publication notice = PublicationSink.command(TrackerEvent.PUBLISHER, ReplayPeriod.TOPIC, period.toJson())
                    .build();
            forward(
                    TrackerTopology.EVENTS,
                    entity,
                    Framing.encode(notice),
                    new RecordHeaders(),
                    Commits.REGULAR_INTERVAL);
        }
    }

    /** @param replayOf returns the id of the replay that has caused a replayed event */
    void events(String entity, List<TrackerEvent> events, Function<TrackerEvent, String> replayOf) {
        for (TrackerEvent event : events) {
            forward(
                    TrackerTopology.EVENTS,
                    entity,
                    Framing.encode(event.toPublication(names, replayOf.apply(event))),
                    new RecordHeaders(),
                    commitDelayOf(event));
            if (event.isPublished()) {
                metrics.event(event);
            }
        }
    }

    private static Duration commitDelayOf(TrackerEvent event) {
        if (!event.isReplayed()) {
            return EVENT_COMMIT_DELAY;
        }
        return event.isPublished() ? STATE_COMMIT_DELAY : Commits.REGULAR_INTERVAL;
    }

    /** Writes the latest state of an entity, which is the part of {@code tracked} that applications read. */
    void state(String entity, TrackedEntity tracked, EntityState state) {
        Headers headers = new RecordHeaders();
        UserHeader.write(headers, tracked.getOwner().equals(Report.NO_USER) ? null : tracked.getOwner());
        if (tracked.getHasOwnPosition()) {
            OwnPositionHeader.write(headers);
        }
        Duration commitDelay = Tracks.isOnlyReplayed(tracked) ? Commits.REGULAR_INTERVAL : STATE_COMMIT_DELAY;
        forward(TrackerTopology.STATE, entity, Framing.encode(state), headers, commitDelay);
    }

    void stateTombstone(String entity) {
        forward(TrackerTopology.STATE, entity, null, new RecordHeaders());
    }

    /** Writes a contribution to an aggregate, or a tombstone if the value is null. */
    void contribution(String key, byte @Nullable [] value) {
        forward(TrackerTopology.CONTRIBUTIONS, key, value, new RecordHeaders());
    }

    /** Passes a request to erase history on to the recorder, after the events that it erases. */
    void erasure(String key, Publication request, long appendedAt) {
        Publication copy =
                Publication.newBuilder(request).setEventTime(appendedAt).build();
        Headers task = new TaskHeader(context.taskId().partition(), generation.partitions()).toHeaders();
        forward(TrackerTopology.EVENTS, key, Framing.encode(copy), task);
    }

    /** Tells the recorder that a feed has removed its item from an entity that remains. */
    void itemRemoval(String entity, Publication request, long appendedAt) {
        Publication copy =
                Publication.newBuilder(request).setEventTime(appendedAt).build();
        forward(TrackerTopology.EVENTS, entity, Framing.encode(copy), new RecordHeaders());
    }

    /** Notifies the recorder, the edges and the other trackers that the tracker has decided to delete an entity. */
    void expiry(String entity, long time) {
        Publication expiry = PublicationSink.command(TrackerTopics.EXPIRY_PUBLISHER, TrackerTopics.FORGET, "")
                .setEventTime(time)
                .build();
        forward(TrackerTopology.EVENTS, entity, Framing.encode(expiry), new RecordHeaders());
    }

    /** Asks for the commit of what replays have changed, as soon as if it were live state. */
    void commitSoon() {
        commits.scheduleWithin(context, STATE_COMMIT_DELAY);
    }

    /** Asks for the commit of a change to the state store. */
    void storeChanged() {
        commits.scheduleWithin(context, Commits.REGULAR_INTERVAL);
    }

    private void forward(String sink, String key, byte @Nullable [] value, Headers headers) {
        forward(sink, key, value, headers, liveDelayOf(sink));
    }

    private void forward(String sink, String key, byte @Nullable [] value, Headers headers, Duration commitDelay) {
        commits.scheduleWithin(context, sharesPartitions() ? liveDelayOf(sink) : commitDelay);
        context.forward(
                new Record<>(key.getBytes(StandardCharsets.UTF_8), value, context.currentSystemTimeMs(), headers),
                sink);
    }

    private static Duration liveDelayOf(String sink) {
        return sink.equals(TrackerTopology.EVENTS) ? EVENT_COMMIT_DELAY : STATE_COMMIT_DELAY;
    }

    /**
     * Returns whether the live data of other transactions can be in the partitions that this task writes to. A partition
     * expansion adds tasks, but no partitions of {@code events} and {@code state}. The results of aggregates go to all
     * partitions of {@code events}.
     */
    private boolean sharesPartitions() {
        return generation.number() > 1 || hasAggregates.getAsBoolean();
    }
}
