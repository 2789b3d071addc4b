package io.hereabouts.rules.device;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.hereabouts.model.event.MessageTime;
import io.hereabouts.rules.device.Derivation.Derived;
import java.time.Duration;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Corrects the live local times that a publish rule reads in the wrong zone. The <em>error</em> of an entity's clock is
 * a number of half hours by which its times steadily differ from their arrival. A buffer passes such differences too,
 * but its times advance faster than its arrivals.
 *
 * <p>Only rules without a named zone are concerned, and other messages cost no lookup. Times and errors are
 * milliseconds. Thread-safe.
 */
public final class ZoneErrors {

    private static final Duration STEP = Duration.ofMinutes(30);

    /** How long the first error of a clock must be steady before it is corrected. */
    private static final long STEADY = 2_000;

    /** How long another error must be steady to replace it, as when daylight saving time ends. */
    private static final long STEADY_TO_CHANGE = 60_000;

    /** Many devices report whole seconds. */
    private static final long RESOLUTION = 1_000;

    /** The number of entities whose clocks are remembered. Further entities can only get the error of their rule. */
    public static final int MAX_CLOCKS = 100_000;

    private static final Duration MAX_IDLE = Duration.ofDays(7);

    /** The first of the consecutive messages that have the same error. */
    private record Run(long error, long reported, long arrival) {

        boolean isSteadyUntil(long time, long now) {
            long passed = now - arrival;
            return Math.abs(time - reported - passed) <= RESOLUTION + passed / 10;
        }
    }

    /**
     * What is known about the clock of one entity.
     *
     * @param known the error that has last been steady, which may be 0; null if there is none yet
     * @param run the messages that have another error; null if the last message has none
     */
    private record DeviceClock(
            @Nullable Long known, @Nullable Run run) {

        static final DeviceClock NEW = new DeviceClock(null, null);

        DeviceClock after(long time, long now, OptionalLong error) {
            if (error.isEmpty() || (known != null && known == error.getAsLong())) {
                return new DeviceClock(known, null);
            }
            if (run != null && run.error == error.getAsLong()) {
                if (now - run.arrival < (known == null ? STEADY : STEADY_TO_CHANGE)) {
                    return this;
                }
                if (run.isSteadyUntil(time, now)) {
                    return new DeviceClock(run.error, null);
                }
            }
            return new DeviceClock(known, new Run(error.getAsLong(), time, now));
        }
    }

    private final Cache<Long, DeviceClock> clocks =
            CacheBuilder.newBuilder().expireAfterAccess(MAX_IDLE).build();

    /** For each rule, the error that an entity has last shown steadily. Most fleets are in one zone. */
    private final Cache<String, Long> ofRules =
            CacheBuilder.newBuilder().maximumSize(1_000).build();

    private final Consumer<PublishRule.Match> onFull;

    /** Creates an instance that does not report its limit. */
    public ZoneErrors() {
        this(rule -> {});
    }

    /** @param onFull is told a message whose clock may need an error of its own, and finds no room */
    public ZoneErrors(Consumer<PublishRule.Match> onFull) {
        this.onFull = onFull;
    }

    /**
     * Returns what a rule has read from an authorized message that is not replayed, with corrected times.
     *
     * @param entity the id of the entity, or any other text that names the device
     * @param onError is told the error if it is not 0, which is positive if the times are ahead
     */
    public Metadata correct(PublishRule.Match rule, String entity, Metadata read, LongConsumer onError) {
        long error = errorOf(rule, entity, read.timeInDoubt(), onError);
        return error == 0 ? read : read.withoutZoneError(error);
    }

    /**
     * Corrects the publications that are derived from a message, by the newest one of each entity.
     *
     * @param isForbidden tests whether the client may not publish an item. Such a client must not set a clock.
     */
    public Derivation correct(
            PublishRule.Match rule, Derivation derived, Predicate<Derived> isForbidden, LongConsumer onError) {
        if (derived.publications().stream()
                .noneMatch(one -> one.metadata().zoneDoubts().exist())) {
            return derived;
        }
        return derived.mapEntities((entity, items) -> {
            OptionalLong newest = items.stream()
                    .flatMapToLong(one -> one.metadata().timeInDoubt().stream())
                    .max();
            long error = items.stream().allMatch(isForbidden) ? 0 : errorOf(rule, entity, newest, onError);
            return items.stream()
                    .map(one -> one.with(one.metadata().withoutZoneError(error)))
                    .toList();
        });
    }

    private long errorOf(PublishRule.Match rule, String entity, OptionalLong inDoubt, LongConsumer onError) {
        if (inDoubt.isEmpty() || !rule.isArrivalReliable()) {
            return 0;
        }
        long time = inDoubt.getAsLong();
        long now = rule.arrival();
        OptionalLong seen = MessageTime.zoneError(time, now, STEP);
        long key = rule.clockOf(entity);
        DeviceClock last = Objects.requireNonNullElse(clocks.getIfPresent(key), DeviceClock.NEW);
        DeviceClock clock = last.after(time, now, seen);
        Long known = clock.known();
        Long ofRule = ofRules.getIfPresent(rule.clocks());
        // Evicting would lose each clock before its second message, because devices report in turn.
        boolean hasRoom = !last.equals(DeviceClock.NEW) || clocks.size() < MAX_CLOCKS;
        if (hasRoom && !clock.equals(last)) {
            clocks.put(key, clock);
        } else if (!hasRoom && seen.isPresent() && seen.getAsLong() != Objects.requireNonNullElse(ofRule, 0L)) {
            onFull.accept(rule);
        }
        if (known != null && !known.equals(ofRule) && seen.equals(OptionalLong.of(known))) {
            ofRules.put(rule.clocks(), known);
        }
        long error = known != null ? known : ofRule != null && seen.equals(OptionalLong.of(ofRule)) ? ofRule : 0;
        if (error != 0) {
            onError.accept(error);
        }
        return error;
    }
}
