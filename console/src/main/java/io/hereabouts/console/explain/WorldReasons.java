package io.hereabouts.console.explain;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.edgeapi.Step;
import io.hereabouts.edgeapi.Step.Check;
import io.hereabouts.edgeapi.Step.Result;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.descriptor.MovingReferences;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.explaining.Finding;
import io.hereabouts.world.explaining.MembershipExplainer;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Rewords the checks of neighborhoods and moving stages with the reason from the world model, that is, why the entity
 * or location is inside or outside. The result of a check is never changed, because the routers and the edge decide
 * what is delivered.
 *
 * <p>A client can have thousands of neighborhoods, so no further neighborhood is examined after three seconds. Use one
 * instance for each question. Not thread-safe.
 */
final class WorldReasons {

    private static final Duration TIME_LIMIT = Duration.ofSeconds(3);

    private record Key(String descriptor, Step step) {}

    private final Explainer.World world;
    private final PositionSource positions;
    private final DescriptorParser parser;
    private final @Nullable EntityId entity;
    private final @Nullable Location location;
    private final Map<Key, Step> known = new HashMap<>();
    private @Nullable Instant deadline;

    WorldReasons(
            Explainer.World world,
            PositionSource positions,
            DescriptorParser parser,
            @Nullable EntityId entity,
            @Nullable Location location) {
        this.world = world;
        this.positions = positions;
        this.parser = parser;
        this.entity = entity;
        this.location = location;
    }

    /**
     * Returns the step with the reason from the world model as its text. Returns the step unchanged if it does not
     * depend on the world model, or if the time limit has passed.
     *
     * @param descriptor the canonical descriptor, marked if the subscription follows its moving references
     */
    Step refine(Step step, String descriptor) throws InterruptedException {
        boolean concernsWorld = step.check() == Check.NEIGHBORHOOD
                ? entity != null
                : step.check() == Check.MOVING_STAGE && location != null;
        if (!concernsWorld || step.result() == Result.UNKNOWN) {
            return step;
        }
        Key key = new Key(descriptor, step);
        if (!known.containsKey(key) && (deadline == null || MONOTONIC.instant().isBefore(deadline))) {
            known.put(key, new Step(step.check(), step.result(), reason(step, descriptor)));
        }
        return known.getOrDefault(key, step);
    }

    private String reason(Step step, String descriptor) throws InterruptedException {
        Finding finding;
        deadline = Objects.requireNonNullElseGet(
                deadline, () -> MONOTONIC.instant().plus(TIME_LIMIT));
        try {
            MembershipExplainer membership = new MembershipExplainer(
                    world.open(),
                    parser.parse(MovingReferences.unmark(descriptor)),
                    MovingReferences.isMarked(descriptor) ? positions : PositionSource.NONE);
            finding = step.check() == Check.NEIGHBORHOOD
                    ? membership.ofEntity(Objects.requireNonNull(entity))
                    : membership.ofLocation(
                            Objects.toString(entity, "the message's location"), Objects.requireNonNull(location));
        } catch (WorldUnavailableException
                | UnresolvableException
                | InvalidDescriptorException
                | TooComplexException e) {
            return step.text() + "; the world model cannot say why: " + e.getMessage();
        }
        if (step.result() == Result.NOTE || finding.isInside() == (step.result() == Result.PASSED)) {
            return finding.reason();
        }
        return step.text() + ", because the resolver has not caught up with the world model, where " + finding.reason();
    }
}
