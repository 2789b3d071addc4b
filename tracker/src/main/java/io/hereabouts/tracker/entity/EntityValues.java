package io.hereabouts.tracker.entity;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.mqtt.ItemRemoval;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.state.Measured;
import io.hereabouts.schemas.state.Values;
import io.hereabouts.schemas.status.TrackerLimit;
import io.hereabouts.tracker.message.Report;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Values} of one entity. Replayed values are kept apart, so that they never replace live ones. An instance
 * is a working copy that belongs to an {@link EntityTrack}. Not thread-safe.
 */
final class EntityValues {

    private final Consumer<TrackerLimit> onLimit;

    private Values live = Values.NONE;

    private Values replayed = Values.NONE;

    /** @param stored the stored state, or null for a new entity */
    EntityValues(@Nullable TrackedEntity stored, boolean hasOwnLiveMessages, Consumer<TrackerLimit> onLimit) {
        this.onLimit = onLimit;
        if (stored == null) {
            return;
        }
        live = new Values(stored.getPayloads());
        if (stored.getReplayedPayloads() != null) {
            replayed = new Values(stored.getReplayedPayloads());
        } else if (!hasOwnLiveMessages) {
            // Version 4.0.0 kept replayed values in the place of live ones, without their time of arrival.
            for (StatePayload old :
                    live.onTopics(topic -> !TrackerTopics.isAggregate(topic)).payloads()) {
                ByteBuffer payload = Objects.requireNonNullElse(old.getPayload(), ByteBuffer.allocate(0));
                Measured measured = new Measured(old.getTime(), stored.getLastHeard());
                replayed = replayed.replacedBy(old.getTopic(), payload, measured);
            }
            live = live.onTopics(TrackerTopics::isAggregate);
        }
    }

    /** Merges the payload of a message into the values. */
    void store(Report report) {
        ByteBuffer payload = report.publication().getPayload();
        if (report.isResult()) {
            storeResult(report);
        } else if (report.isLive()) {
            Measured measured = new Measured(timeIn(live, report), report.appendedAt());
            live = live.after(report.topic(), payload, measured, onLimit);
        } else {
            long time = Math.min(timeIn(replayed, report), report.appendedAt());
            replayed = replayed.after(report.topic(), payload, new Measured(time, report.appendedAt()), onLimit);
        }
    }

    /** A result is complete, and replaces the last one whatever its time. A live result also ends a replayed one. */
    private void storeResult(Report report) {
        ByteBuffer payload = report.publication().getPayload();
        Measured measured = new Measured(report.reading().time(), report.appendedAt());
        replayed = replayed.onTopics(topic -> !topic.equals(report.topic()));
        if (report.clearsResult()) {
            live = live.onTopics(topic -> !topic.equals(report.topic()));
        } else if (report.isLive()) {
            live = live.replacedBy(report.topic(), payload, measured);
        } else {
            replayed = replayed.replacedBy(report.topic(), payload, measured);
        }
    }

    /** Removes the values of an item. Returns a JSON object that has {@code null} for each field that is gone. */
    ByteBuffer remove(ItemRemoval item) {
        List<String> fields = item.fields();
        List<String> before = live.fieldsOn(item.topic());
        live = live.withoutFields(
                item.topic(), fields == null ? name -> true : new HashSet<>(fields)::contains, item.until());
        ObjectNode lost = JsonMappers.PLAIN.createObjectNode();
        before.forEach(lost::putNull);
        return StandardCharsets.UTF_8.encode(
                lost.remove(live.fieldsOn(item.topic())).toString());
    }

    /** Returns whether anything is left of the entity's live messages. The results of aggregates do not count. */
    boolean hasOwnLiveValues() {
        return live.payloads().stream()
                .anyMatch(each -> !TrackerTopics.isAggregate(each.getTopic()) && !Values.hasOnlyRemovedFields(each));
    }

    private static long timeIn(Values values, Report report) {
        StatePayload last = values.on(report.topic());
        return report.timeAfter(last == null ? 0 : last.getTime());
    }

    Values live() {
        return live;
    }

    Values replayed() {
        return replayed;
    }

    /**
     * Returns the payloads for the latest state, oldest first. A replayed result of an aggregate hides the live one, as
     * it does in the retained message.
     *
     * @param withOwnReplay whether the entity's own replayed payloads are shown on topic names without a live one
     */
    List<StatePayload> shown(boolean withOwnReplay) {
        if (replayed.payloads().isEmpty()) {
            return live.payloads();
        }
        Values ofReplay = replayed.onTopics(
                topic -> TrackerTopics.isAggregate(topic) || (withOwnReplay && live.on(topic) == null));
        List<StatePayload> payloads = new ArrayList<>(
                live.onTopics(topic -> ofReplay.on(topic) == null).payloads());
        payloads.addAll(ofReplay.payloads());
        payloads.sort(Comparator.comparingLong(StatePayload::getTime));
        return payloads;
    }

    /** Returns whether a topic filter matches a replayed result of an aggregate, and no live payload that is shown. */
    boolean showsOnlyReplayedResults(TopicFilter filter) {
        Values results = replayed.onTopics(topic -> TrackerTopics.isAggregate(topic) && filter.matches(topic));
        return !results.payloads().isEmpty()
                && live.onTopics(topic -> filter.matches(topic) && results.on(topic) == null)
                        .payloads()
                        .isEmpty();
    }
}
