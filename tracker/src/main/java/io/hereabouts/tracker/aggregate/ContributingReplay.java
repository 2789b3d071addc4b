package io.hereabouts.tracker.aggregate;

import io.hereabouts.schemas.avro.Contribution;
import io.hereabouts.schemas.mqtt.ReplayId;
import io.hereabouts.schemas.mqtt.ReplayedTimes;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the replay that has last sent a value to a place, and the event time that it has reached there. The replayed
 * result of the place belongs to that replay and that time. Not thread-safe.
 */
final class ContributingReplay {

    private static final Comparator<Contribution> BY_ARRIVAL =
            Comparator.comparingLong(Contribution::getArrival).thenComparingLong(Contribution::getTime);

    private final Map<String, Long> times = new HashMap<>();
    private final Map<String, Integer> members = new HashMap<>();
    private final Map<String, ReplayedTimes> rows = new HashMap<>();
    private @Nullable Contribution last;

    void add(Contribution member) {
        times.merge(member.getReplay(), member.getTime(), Math::max);
        members.merge(member.getReplay(), 1, Integer::sum);
        if (!member.getReplayedTimes().isEmpty()) {
            rows.merge(member.getReplay(), new ReplayedTimes(member.getReplayedTimes()), ReplayedTimes::union);
        }
        if (last == null || BY_ARRIVAL.compare(member, last) > 0) {
            last = member;
        }
    }

    String replay() {
        return last == null ? ReplayId.NONE : last.getReplay();
    }

    /** Returns the event time in epoch milliseconds. */
    long time() {
        return times.getOrDefault(replay(), 0L);
    }

    /** Returns the times of the rows that the replay has sent to the members, up to its {@link #time}. */
    ReplayedTimes rows() {
        return ReplayedTimes.at(time()).union(rows.get(replay())).upTo(time());
    }

    boolean hasArrivalAfter(ContributingReplay earlier) {
        return last != null && (earlier.last == null || last.getArrival() > earlier.last.getArrival());
    }

    /** Returns whether some members of the same replay are gone, but not all. */
    boolean hasFewerMembersThan(ContributingReplay earlier) {
        int left = members.getOrDefault(earlier.replay(), 0);
        return left > 0 && left < earlier.members.getOrDefault(earlier.replay(), 0);
    }
}
