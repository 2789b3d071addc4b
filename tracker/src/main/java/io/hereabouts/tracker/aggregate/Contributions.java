package io.hereabouts.tracker.aggregate;

import io.hereabouts.rules.event.AggregateRule;
import io.hereabouts.schemas.avro.Contribution;
import io.hereabouts.schemas.avro.SentContribution;
import io.hereabouts.schemas.mqtt.ReplayId;
import io.hereabouts.schemas.mqtt.ReplayedTimes;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.state.Measured;
import io.hereabouts.schemas.state.Values;
import io.hereabouts.schemas.state.ValuesInput;
import io.hereabouts.tracker.message.StateBudget;
import io.hereabouts.tracker.message.StateBudget.Part;
import io.hereabouts.tracker.time.Uptime;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What one entity contributes to the aggregates of its places, as a function of its latest state. An instance is a
 * working copy that belongs to an {@code EntityTrack}. Times are epoch milliseconds. Not thread-safe.
 */
public final class Contributions {

    /** The latest state of the entity, according to either its live or its replayed messages. */
    public interface Member {

        /** Returns the values; none if the entity has sent no such message. */
        Values values();

        /** Returns the time from which the age of the entity counts, given the values that an aggregate reads. */
        Measured age(Values read);

        /** Returns the {@link ReplayId} of a replayed value. */
        String replayOf(Measured value);

        /** Returns the {@linkplain ReplayedTimes#bounds bounds} of the rows of a value's replay; empty if unknown. */
        List<Long> replayedTimesOf(Measured value);

        /**
         * Returns the member with only the values of each replay, the most recently active replay first. The list is
         * empty if the values are live. An entity's only replay may have no values here.
         */
        List<Member> byReplay();

        /** Returns the ids of a collection's geofences that contain the entity's position. */
        List<String> geofences(String collection);

        /** Returns the properties of the entity in the world model. */
        Map<String, String> properties();
    }

    /**
     * Decides which values of a member are fresh. A live value ages from its measurement, and a replayed one from its
     * arrival. A value that was fresh when it arrived does not expire during an outage.
     *
     * @param expiredUntil the time up to which values have expired. It is remembered, because the uptime is unknown for
     *     a moment after a task has started.
     */
    private record MaxAge(long millis, boolean isReplayed, long expiredUntil) {

        long start(Measured value) {
            return isReplayed ? value.arrival() : value.time();
        }

        boolean isFresh(Measured value) {
            return start(value) > expiredUntil && start(value) + millis > value.arrival();
        }

        long due(Measured value, Uptime uptime) {
            return uptime.due(value.arrival(), start(value) + millis - value.arrival());
        }

        /** Returns this age after the timers of the values have run until the end of the uptime. */
        MaxAge after(Stream<Measured> values, Uptime uptime) {
            long until = values.filter(value -> isFresh(value) && due(value, uptime) <= uptime.until())
                    .mapToLong(this::start)
                    .reduce(expiredUntil, Math::max);
            return new MaxAge(millis, isReplayed, until);
        }
    }

    private final String entity;
    private final Aggregates aggregates;
    private final Member live;
    private final Member replayed;
    private final StateBudget budget;
    private final Map<String, SentContribution> sent = new LinkedHashMap<>(0);
    private final Map<String, byte @Nullable []> records = new LinkedHashMap<>(0);
    private boolean changed;

    public Contributions(
            String entity,
            List<SentContribution> stored,
            Aggregates aggregates,
            Member live,
            Member replayed,
            StateBudget budget) {
        this.entity = entity;
        this.aggregates = aggregates;
        this.live = live;
        this.replayed = replayed;
        this.budget = budget;
        stored.forEach(each -> sent.put(each.getRule(), each));
    }

    /** Returns the keys of the records that a deleted entity must remove from the Kafka topic. */
    public static List<String> keysOf(String entity, List<SentContribution> stored) {
        return stored.stream()
                .flatMap(each -> each.getPlaces().stream().map(place -> key(place, each.getRule(), entity)))
                .toList();
    }

    private static String key(String place, String source, String entity) {
        return ContributionKeys.ofResult(place, source) + entity;
    }

    /**
     * Computes the contributions anew. The caller must have applied all publications up to the end of the uptime,
     * because payloads expire until then.
     */
    public void update(Uptime uptime) {
        for (String source : List.copyOf(sent.keySet())) {
            if (aggregates.hasRemoved(ContributionKeys.ruleOfSource(source))) {
                replace(source, null);
            }
        }
        aggregates.resolved().forEach((name, aggregate) -> {
            for (boolean isReplayed : new boolean[] {false, true}) {
                String source = ContributionKeys.source(name, isReplayed);
                replace(source, compute(source, aggregate, uptime));
            }
        });
    }

    private Member memberOf(String source) {
        return ContributionKeys.isReplayed(source) ? replayed : live;
    }

    /** A replay of other readings leaves the contribution to the last replay whose values the aggregate reads. */
    private Member contributorOf(String source, Aggregate aggregate) {
        Member member = memberOf(source);
        List<Member> replays = member.byReplay();
        if (replays.size() < 2 || isRead(replays.getFirst(), aggregate)) {
            return member;
        }
        return replays.stream()
                .skip(1)
                .filter(each -> isRead(each, aggregate))
                .findFirst()
                .orElse(member);
    }

    private boolean isRead(Member member, Aggregate aggregate) {
        Values read = member.values().onTopics(aggregate.rule().topic()::matches);
        return !read.payloads().isEmpty() && aggregate.values().reads(inputOf(member, read, aggregate.rule()));
    }

    /** The properties are read first, because CEL would turn an outage of the world model into a missing value. */
    private ValuesInput inputOf(Member member, Values values, AggregateRule rule) {
        return new ValuesInput(values, entity, rule.readsProperties() ? member.properties() : Map.of());
    }

    private @Nullable SentContribution compute(String source, Aggregate aggregate, Uptime uptime) {
        AggregateRule rule = aggregate.rule();
        Member member = contributorOf(source, aggregate);
        if (member.values().payloads().isEmpty()) {
            return null;
        }
        List<String> places = aggregate.membership() == null
                ? member.geofences(Objects.requireNonNull(rule.collection()))
                : aggregate.membership().placesOf(entity);
        if (places.isEmpty()) {
            return null;
        }
        SentContribution before = sent.get(source);
        long expiredUntil =
                (before != null && before.getMaxAge() == rule.maxAgeMillis()) ? before.getExpiredUntil() : 0;
        MaxAge maxAge = new MaxAge(rule.maxAgeMillis(), ContributionKeys.isReplayed(source), expiredUntil)
                .after(timesOf(memberOf(source), rule), uptime);
        ByteBuffer value = ByteBuffer.wrap(Framing.encode(evaluate(member, aggregate, maxAge)));
        SentContribution after = new SentContribution(source, places, value, maxAge.millis, maxAge.expiredUntil);
        boolean fits = (before != null && before.getPlaces().equals(places))
                || budget.grow(Part.PLACES, StateBudget.bytesOf(after) - StateBudget.bytesOf(before));
        return fits ? after : null;
    }

    /** Returns the times whose age can change what a member contributes. */
    private static Stream<Measured> timesOf(Member member, AggregateRule rule) {
        Values read = member.values().onTopics(rule.topic()::matches);
        Stream<Measured> times =
                rule.fields().isEmpty() ? Stream.concat(read.times(), Stream.of(member.age(read))) : read.times();
        List<Member> replays = member.byReplay();
        return replays.size() < 2
                ? times
                : Stream.concat(
                        times,
                        replays.stream()
                                .flatMap(each -> each.values()
                                        .onTopics(rule.topic()::matches)
                                        .times()));
    }

    private Contribution evaluate(Member member, Aggregate aggregate, MaxAge maxAge) {
        AggregateRule rule = aggregate.rule();
        Values read = member.values().onTopics(rule.topic()::matches);
        Values fresh = read.onlyFresh(maxAge::isFresh);
        boolean isRecent = rule.fields().isEmpty()
                ? !read.payloads().isEmpty() && maxAge.isFresh(member.age(read))
                : !fresh.payloads().isEmpty();
        Optional<List<Double>> values =
                isRecent ? aggregate.values().of(inputOf(member, fresh, rule)) : Optional.empty();
        Optional<Measured> lastReplayed =
                maxAge.isReplayed ? read.times().max(Comparator.comparingLong(Measured::arrival)) : Optional.empty();
        // Without an arrival, other readings cannot give their replay the result of the place.
        Optional<Measured> lastRead = lastReplayed.filter(_ -> values.isPresent() || isRead(member, aggregate));
        return new Contribution(
                rule.digest(),
                values.isPresent(),
                maxAge.isReplayed,
                values.isPresent() || maxAge.isReplayed ? read.newestTime().orElse(0) : 0,
                values.orElse(List.of()),
                lastReplayed.map(member::replayOf).orElse(ReplayId.NONE),
                lastRead.map(Measured::arrival).orElse(0L),
                lastRead.map(member::replayedTimesOf).orElse(List.of()));
    }

    private void replace(String source, @Nullable SentContribution after) {
        SentContribution before = after == null ? sent.remove(source) : sent.put(source, after);
        if (Objects.equals(before, after)) {
            return;
        }
        changed = true;
        if (before != null && (after == null || !before.getPlaces().equals(after.getPlaces()))) {
            before.getPlaces().forEach(place -> records.put(key(place, source, entity), null));
        }
        if (after != null) {
            after.getPlaces()
                    .forEach(place -> records.put(
                            key(place, source, entity), after.getValue().array()));
        }
    }

    /** Returns when the next value expires; {@link Uptime#NEVER} if none counts. */
    public long nextDue(Uptime uptime) {
        long next = Uptime.NEVER;
        for (SentContribution each : sent.values()) {
            String source = each.getRule();
            Aggregate aggregate = aggregates.resolved().get(ContributionKeys.ruleOfSource(source));
            if (aggregate != null) {
                MaxAge maxAge =
                        new MaxAge(each.getMaxAge(), ContributionKeys.isReplayed(source), each.getExpiredUntil());
                next = timesOf(memberOf(source), aggregate.rule())
                        .filter(maxAge::isFresh)
                        .mapToLong(value -> maxAge.due(value, uptime))
                        .reduce(next, Math::min);
            }
        }
        return next;
    }

    public boolean hasChanged() {
        return changed;
    }

    /** Returns the records that the changes write to the Kafka topic, by key. A null value is a tombstone. */
    public Map<String, byte @Nullable []> records() {
        return records;
    }

    public List<SentContribution> toStored() {
        return List.copyOf(sent.values());
    }
}
