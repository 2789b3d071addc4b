package io.hereabouts.connectors.replay;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.avro.AppliedReplay;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.mqtt.ReplayId;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.state.Values;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Compares the rows of a guessed mapping with what the trackers know of earlier replays. A guess depends on the name
 * and the columns of a file, so a corrected copy of that file can get other topic names or fields. Its rows would then
 * be counted in addition to the wrong rows. Stateless.
 */
public final class EarlierReplays {

    /** The number of rows from whose entities the compared ones are chosen. */
    private static final int SAMPLED_ROWS = 10_000;

    /** The parts of a message that decide, besides its entity and time, which rows it replaces. */
    private record Shape(String topic, Set<String> fields) {

        /** Includes the fields whose last value was null. */
        static Shape of(StatePayload stored) {
            Set<String> fields = new LinkedHashSet<>(new Values(List.of(stored)).fieldsOn(stored.getTopic()));
            stored.getFieldTimes().forEach(field -> fields.add(field.getName()));
            return new Shape(stored.getTopic(), fields);
        }

        /**
         * A copy has added, removed or renamed columns. Files with different topic names that only share a column, such
         * as a quality, are no copies.
         */
        boolean hasSameReadings(Shape other) {
            Set<String> own = readings();
            Set<String> others = other.readings();
            return !Collections.disjoint(own, others)
                    && (topic.equals(other.topic) || own.containsAll(others) || others.containsAll(own));
        }

        /** Every guessed payload has the field {@code time}, which is no reading. */
        private Set<String> readings() {
            return fields.stream()
                    .filter(field -> !field.equals("time"))
                    .map(field -> field.toLowerCase(Locale.ROOT))
                    .collect(Collectors.toSet());
        }

        @Override
        public String toString() {
            return "the topic name " + topic + " and the fields " + String.join(", ", fields);
        }
    }

    /**
     * What a replay has sent about one entity on one topic name, between two event times in epoch milliseconds.
     *
     * @param replay {@link ReplayId#NONE} for what the replays that the tracker does not list may have sent
     */
    private record Sent(String replay, Shape shape, long since, long until) {
        boolean isListed() {
            return !replay.equals(ReplayId.NONE);
        }
    }

    /** Collects the rows of one entity. Like the tracker, it merges the fields of all of these rows. */
    private static final class Comparison {
        private final EntityId entity;
        private final List<Sent> sent;
        private final Shape guessed;

        /** The different sets of earlier replays that cover a row, each with the time of the first such row. */
        private final Map<List<Sent>, Long> overlaps = new LinkedHashMap<>();

        Comparison(ReplayedReading first, List<Sent> sent) {
            this.entity = first.entity();
            this.sent = sent;
            this.guessed = new Shape(first.topic().value(), new LinkedHashSet<>());
        }

        void add(ReplayedReading row) throws IOException {
            JsonMappers.PAYLOADS.readTree(row.payload()).fieldNames().forEachRemaining(guessed.fields::add);
            long time = row.eventTime();
            overlaps.putIfAbsent(
                    sent.stream()
                            .filter(each -> each.since <= time && time <= each.until)
                            .toList(),
                    time);
        }

        Optional<String> problem() {
            for (Map.Entry<List<Sent>, Long> overlap : overlaps.entrySet()) {
                List<Sent> similar = overlap.getKey().stream()
                        .filter(each -> each.shape.hasSameReadings(guessed))
                        .toList();
                List<Sent> listed = similar.stream().filter(Sent::isListed).toList();
                List<Sent> earlier = listed.isEmpty() ? similar : listed;
                if (!earlier.isEmpty() && earlier.stream().map(Sent::shape).noneMatch(guessed::equals)) {
                    return Optional.of(describe(earlier.getLast(), overlap.getValue()));
                }
            }
            return Optional.empty();
        }

        private String describe(Sent earlier, long time) {
            return "The guess gives " + entity.value() + " at " + Instant.ofEpochMilli(time) + " " + guessed + ", but "
                    + (earlier.isListed() ? "the replay " + earlier.replay + " has" : "an earlier replay may have")
                    + " covered that time with " + earlier.shape + ". "
                    + (earlier.isListed()
                            ? "If these are other readings"
                            : doubtAbout(earlier) + " If these are other readings or another period")
                    + ", save the mapping above, and give it as --mapping FILE. If this file corrects that replay, give"
                    + " it the name and the columns of the earlier file, or first "
                    + (earlier.isListed()
                            ? "run 'hereabouts history undo " + earlier.replay + "'."
                            : "undo or erase the earlier rows, and give the mapping as --mapping FILE.");
        }

        private static String doubtAbout(Sent unlisted) {
            Instant until = Instant.ofEpochMilli(unlisted.until);
            return unlisted.since == 0
                    ? "Version 4.2.0 and earlier have not noted when a replay begins, so any time until " + until
                            + " is uncertain."
                    : "The trackers do not list each replay from " + Instant.ofEpochMilli(unlisted.since) + " to "
                            + until + ", so any time in between is uncertain.";
        }
    }

    private EarlierReplays() {}

    /**
     * Returns the cause and the remedy if a row of the compared entities may repeat a reading of an earlier replay without
     * replacing it. Reads all files if one of these entities has been replayed.
     *
     * @param trackers chooses the compared entities from those of the first rows, and gives their states
     * @throws InvalidFileException if a file does not fit the mapping, or cannot be read
     */
    public static Optional<String> problem(
            ReplayConfig config, Function<Set<EntityId>, Map<EntityId, TrackedEntity>> trackers) throws IOException {
        Map<EntityId, ReplayedReading> firstRows = new LinkedHashMap<>();
        read(config, SAMPLED_ROWS, row -> firstRows.putIfAbsent(row.entity(), row));
        Map<EntityId, TrackedEntity> states = trackers.apply(firstRows.keySet());
        Map<EntityId, Comparison> comparisons = new LinkedHashMap<>();
        firstRows.forEach((entity, row) -> {
            List<Sent> sent = states.containsKey(entity) ? sentTo(states.get(entity)) : List.of();
            if (!sent.isEmpty()) {
                comparisons.put(entity, new Comparison(row, sent));
            }
        });
        read(config, comparisons.isEmpty() ? 0 : Long.MAX_VALUE, row -> {
            Comparison comparison = comparisons.get(row.entity());
            if (comparison != null) {
                comparison.add(row);
            }
        });
        return comparisons.values().stream()
                .flatMap(comparison -> comparison.problem().stream())
                .findFirst();
    }

    private static List<Sent> sentTo(TrackedEntity state) {
        List<StatePayload> merged = Objects.requireNonNullElse(state.getReplayedPayloads(), List.of());
        List<StatePayload> known = new ArrayList<>(merged);
        List<Sent> sent = new ArrayList<>();
        // Version 4.2.0 has not listed its replays.
        long unlistedSince =
                state.getReplays().isEmpty() ? 0 : Objects.requireNonNullElse(state.getUnlistedSince(), Long.MAX_VALUE);
        for (AppliedReplay replay : state.getReplays()) {
            known.addAll(replay.getOwnPayloads());
            if (replay.getId().equals(ReplayId.NONE)) {
                unlistedSince = Math.min(unlistedSince, replay.getSince());
            } else if (replay.getMessages() > 0) {
                for (StatePayload own : replay.getOwnPayloads().isEmpty() ? merged : replay.getOwnPayloads()) {
                    sent.add(new Sent(replay.getId(), Shape.of(own), replay.getSince(), replay.getUntil()));
                }
            }
        }
        // A replay leaves the list when a newer one has replaced all of its values, so it had one of the known shapes.
        for (StatePayload each : known) {
            if (unlistedSince <= each.getTime()) {
                sent.add(new Sent(ReplayId.NONE, Shape.of(each), unlistedSince, each.getTime()));
            }
        }
        sent.removeIf(each -> TrackerTopics.isAggregate(each.shape.topic));
        return sent;
    }

    private interface RowVisitor {
        void visit(ReplayedReading row) throws IOException;
    }

    /** Visits up to {@code limit} valid rows that are within the window, in the order of the files. */
    private static void read(ReplayConfig config, long limit, RowVisitor visitor) throws IOException {
        long count = 0;
        for (int i = 0; i < config.files().size() && count < limit; i++) {
            ReplayFile file = ReplayFile.of(config.files().get(i), i, config.mapping());
            try (RowReader rows = new RowReader(file, config.mapping(), config.window(), RowReader.Listener.NONE)) {
                for (ReplayedReading row = rows.next(); row != null && count++ < limit; row = rows.next()) {
                    visitor.visit(row);
                }
            } catch (DamagedFileException _) {
                // The replay itself reports the file, and goes on with the others.
            }
        }
    }
}
