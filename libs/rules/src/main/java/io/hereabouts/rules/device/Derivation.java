package io.hereabouts.rules.device;

import io.hereabouts.edgeapi.DerivedReport;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.model.topic.TopicName;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The publications that a mapping with {@code to} makes of one input. Immutable, if nobody changes the payloads.
 *
 * @param publications in the order of the times that were read; those without a time come last, in the order of their
 *     items
 * @param problems why items, or the whole input, gave no publication
 * @param areaAsPoint the {@code geometry} of {@code location}, such as {@code item.geometry}, if it has turned an area
 *     into a point, and {@code geofence} has no {@code geometry}; otherwise null
 */
public record Derivation(
        List<Derived> publications,
        List<Problem> problems,
        @Nullable String areaAsPoint) {

    public Derivation(List<Derived> publications, List<Problem> problems) {
        this(publications, problems, null);
    }

    /**
     * A derived publication.
     *
     * @param index the position of its item in the list of {@code each}, from 0; null without {@code each}
     * @param payload JSON in UTF-8
     * @param hasOwnTime whether the time was read from the item alone, and not from the list's envelope
     * @param hasValues whether the payload is an object with a field that is not null
     * @param missingFields for each of the {@code fields} that was left out, the reason
     */
    public record Derived(
            @Nullable Integer index,
            TopicName topic,
            ByteBuffer payload,
            Metadata metadata,
            boolean hasOwnTime,
            boolean hasValues,
            Map<String, String> missingFields) {

        Derived with(Metadata other) {
            return new Derived(index, topic, payload, other, hasOwnTime, hasValues, missingFields);
        }
    }

    /**
     * The reason why an item was left out.
     *
     * @param index the position of the item, from 0; null if the problem concerns the whole input
     * @param key {@code payload}, {@code each}, {@code to}, {@code entity}, {@code geofence} or another key of
     *     the mapping
     * @param items how many items were left out for this reason, which are consecutive; 1 for the whole input
     * @param entity the entity of the item; null if it is unknown
     */
    public record Problem(
            @Nullable Integer index,
            String key,
            String reason,
            int items,
            @Nullable EntityId entity) {
        Problem(@Nullable Integer index, String key, String reason, int items) {
            this(index, key, reason, items, null);
        }

        /** Describes the problem for people, such as {@code item 3, to: item.id has no value}. */
        @Override
        public String toString() {
            return (index == null ? "" : "item " + index + ", ") + key + ": " + reason;
        }
    }

    /**
     * Dates each repetition of an item a millisecond later, so that it is a reading of its own and not a duplicate. The
     * result depends only on the list, so a list that is sent twice still counts once.
     *
     * @param ofMessage the time that the items without one will get, in milliseconds since 1970; empty if they get none
     */
    public Derivation withDistinctItems(OptionalLong ofMessage) {
        return mapEntities((entity, items) -> EqualItems.separate(items, ofMessage));
    }

    /**
     * Replaces the publications of each entity, except those that only clear a retained message.
     *
     * @param change gets the entity's id, which is empty if there is none, and returns as many publications as it gets
     */
    Derivation mapEntities(BiFunction<String, List<Derived>, List<Derived>> change) {
        Map<String, List<Integer>> positions = new HashMap<>();
        for (int i = 0; i < publications.size(); i++) {
            EntityId entity = publications.get(i).metadata().entity();
            if (publications.get(i).payload().hasRemaining()) {
                positions
                        .computeIfAbsent(entity == null ? "" : entity.value(), absent -> new ArrayList<>(1))
                        .add(i);
            }
        }
        List<Derived> all = new ArrayList<>(publications);
        positions.forEach((entity, at) -> {
            List<Derived> changed =
                    change.apply(entity, at.stream().map(publications::get).toList());
            for (int i = 0; i < at.size(); i++) {
                all.set(at.get(i), changed.get(i));
            }
        });
        return new Derivation(all, problems, areaAsPoint);
    }

    /** Leaves out the publications that have ended at this time, in milliseconds since 1970. That is no problem. */
    Derivation withoutEnded(long now) {
        return new Derivation(
                publications.stream().filter(one -> !hasEnded(one, now)).toList(), problems);
    }

    /** Replaces each publication that has ended with an empty one, which has only its entity and its end. */
    Derivation clearingEnded(long now) {
        UnaryOperator<Derived> emptied = one -> new Derived(
                one.index(),
                one.topic(),
                ByteBuffer.allocate(0),
                new Metadata(
                        one.metadata().entity(),
                        null,
                        OptionalLong.empty(),
                        null,
                        one.metadata().expires(),
                        false,
                        false,
                        Map.of(),
                        null,
                        Metadata.ZoneDoubts.NONE),
                /* hasOwnTime= */ false,
                /* hasValues= */ false,
                Map.of());
        return new Derivation(
                publications.stream()
                        .map(one -> hasEnded(one, now) ? emptied.apply(one) : one)
                        .toList(),
                problems);
    }

    private static boolean hasEnded(Derived publication, long now) {
        return publication.metadata().expires().orElse(Long.MAX_VALUE) <= now;
    }

    /**
     * Describes the first publications and problems for people.
     *
     * @param place formats a location
     */
    public DerivedReport report(Function<Location, String> place) {
        return new DerivedReport(
                publications.size(),
                publications.stream()
                        .limit(DerivedReport.MAX_LISTED)
                        .map(one -> describe(one, place))
                        .toList(),
                problems.stream().mapToInt(Problem::items).sum(),
                problems.stream()
                        .limit(DerivedReport.MAX_LISTED)
                        .map(Problem::toString)
                        .toList(),
                problems.isEmpty()
                        && publications.stream()
                                .allMatch(one -> one.metadata().problems().isEmpty()));
    }

    private static DerivedReport.Publication describe(Derived one, Function<Location, String> place) {
        Metadata read = one.metadata();
        List<String> missing = new ArrayList<>();
        read.problems().forEach((value, reason) -> missing.add(value + ": " + reason));
        one.missingFields().forEach((name, reason) -> missing.add("field " + name + ": " + reason));
        return new DerivedReport.Publication(
                one.index(),
                one.topic().value(),
                read.entity() == null ? null : read.entity().value(),
                read.location() == null ? null : place.apply(read.location().location()),
                read.time().isEmpty() ? null : Timestamps.format(read.time().getAsLong()),
                MissingValueException.shortened(
                        StandardCharsets.UTF_8.decode(one.payload().duplicate()).toString()),
                missing);
    }
}
