package io.hereabouts.resolver.filters;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What edges say in their Kafka topic of interests, and what they are told. */
final class SimulatedEdges {

    /** A record of the topic; a tombstone has no request id. */
    record Said(Interest interest, @Nullable Long requestId) {}

    /** Whom something is told about what. */
    private record Told(EdgeId edge, NeighborhoodId neighborhood) {}

    /** What is told. */
    private record News(long version, int entities, List<EntityId> missing, String failure) {}

    private final List<Said> log = new ArrayList<>();
    private final Set<Long> answered = new HashSet<>();
    /** Answered as active, and not left since. */
    private final Set<Interest> promised = new HashSet<>();
    /** The last that each edge was told of what it holds. */
    private final Map<Told, News> told = new HashMap<>();

    void join(Interest interest) {
        log.add(new Said(interest, end()));
    }

    void leave(Interest interest) {
        promised.remove(interest);
        told.remove(new Told(interest.edge(), interest.neighborhood()));
        log.add(new Said(interest, null));
    }

    /** The offset of what is said next. */
    long end() {
        return log.size();
    }

    Said said(long offset) {
        return log.get((int) offset);
    }

    /** What edges hold of what can be resolved, with its descriptors. */
    Map<Interest, String> held() {
        Map<Interest, String> held = new LinkedHashMap<>();
        for (Said said : log) {
            if (said.requestId == null) {
                held.remove(said.interest);
            } else if (!said.interest.neighborhood().equals(SimulatedWorld.REFUSED)) {
                held.put(said.interest, descriptor(said.interest));
            }
        }
        return held;
    }

    static String descriptor(Interest interest) {
        return interest.neighborhood().value();
    }

    Set<Interest> promised() {
        return promised;
    }

    /** Who is refused what it held leaves it. */
    void take(Reply reply) {
        Request request = reply.request();
        Interest interest = request.interest();
        answered.add(request.requestId());
        if (reply.refusal() == null) {
            if (held().containsKey(interest) && isLast(request)) {
                promised.add(interest);
            }
            told.merge(
                    new Told(interest.edge(), interest.neighborhood()),
                    new News(reply.worldVersion(), reply.entityCount(), List.of(), ""),
                    (before, now) -> before.version < now.version ? now : before);
        } else if (!interest.neighborhood().equals(SimulatedWorld.REFUSED) && isLast(request)) {
            leave(interest);
        }
    }

    void take(StatusUpdate status) {
        for (EdgeId edge : status.edges()) {
            told.put(
                    new Told(edge, status.neighborhood()),
                    new News(status.worldVersion(), status.entityCount(), status.missing(), status.failure()));
        }
    }

    /** Whether the interest was not left after the request. */
    private boolean isLast(Request request) {
        for (int i = log.size() - 1; i >= 0; i--) {
            if (log.get(i).interest.equals(request.interest()) && log.get(i).requestId == null) {
                return i < request.requestId();
            }
        }
        return true;
    }

    /** Every request has its answer. */
    void assertAreAnswered() {
        for (Said said : log) {
            if (said.requestId != null) {
                assertThat(answered).contains(said.requestId);
            }
        }
    }

    /** Each edge knows, of what it holds, what a resolution from scratch gives. */
    void assertAreTold(SimulatedWorld world) {
        for (Interest interest : held().keySet()) {
            NeighborhoodId id = interest.neighborhood();
            News news = told.get(new Told(interest.edge(), id));
            if (!id.isEverywhere()) {
                assertThat(Objects.requireNonNull(news, "nothing was told of " + interest))
                        .as("%s", interest)
                        .isEqualTo(new News(news.version, world.members(id).size(), world.unknown(id), ""));
            }
        }
    }
}
