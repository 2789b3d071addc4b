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

/**
 * Simulates the edges: the records that they write to {@code interests}, and the replies and statuses that they
 * receive.
 */
final class SimulatedEdges {

    /** A record in {@code interests}. The request id is null for a tombstone, which withdraws the interest. */
    record Said(Interest interest, @Nullable Long requestId) {}

    /** An edge and a neighborhood about which the edge has been notified. */
    private record Told(EdgeId edge, NeighborhoodId neighborhood) {}

    /** The state of a neighborhood as a reply or a status reports it. */
    private record News(long version, int entities, List<EntityId> missing, String failure) {}

    private final List<Said> log = new ArrayList<>();
    private final Set<Long> answered = new HashSet<>();
    /** The interests that were confirmed as active and have not been withdrawn since. */
    private final Set<Interest> promised = new HashSet<>();
    /** The latest state that each edge has received for each of its neighborhoods. */
    private final Map<Told, News> told = new HashMap<>();

    void join(Interest interest) {
        log.add(new Said(interest, end()));
    }

    void leave(Interest interest) {
        promised.remove(interest);
        told.remove(new Told(interest.edge(), interest.neighborhood()));
        log.add(new Said(interest, null));
    }

    /** Returns the end offset of {@code interests}. */
    long end() {
        return log.size();
    }

    Said said(long offset) {
        return log.get((int) offset);
    }

    /**
     * Returns the current interests with their descriptors, except those in the neighborhood that is always refused.
     */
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

    /** Records a reply. If the reply refuses a current interest, the edge withdraws that interest. */
    void take(Reply reply) {
        ActivationRequest request = reply.request();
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

    /** Returns true if the interest has not been withdrawn since the request. */
    private boolean isLast(ActivationRequest request) {
        for (int i = log.size() - 1; i >= 0; i--) {
            if (log.get(i).interest.equals(request.interest()) && log.get(i).requestId == null) {
                return i < request.requestId();
            }
        }
        return true;
    }

    /** Asserts that every request has been answered. */
    void assertAreAnswered() {
        for (Said said : log) {
            if (said.requestId != null) {
                assertThat(answered).contains(said.requestId);
            }
        }
    }

    /** Asserts that the latest state that each edge received for its neighborhoods equals a resolution from scratch. */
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
