package io.hereabouts.cli.doctor;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.Plural;
import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.status.TrackerLimit;
import io.hereabouts.schemas.status.TrackerStatus;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;

/**
 * The check {@code tracker} of {@code doctor}. It reads the lag and the {@link TrackerStatus} from the trackers'
 * consumer groups. The tracker is optional, so the check is skipped where no tracker has run. For one thread, once.
 */
final class TrackerCheck {

    static final String NAME = "tracker";

    /**
     * The lag, in records, above which the check is a warning. The alert {@code HereaboutsTrackerLag} has the same
     * threshold.
     */
    private static final long MAX_LAG = 10_000;

    private final KafkaConnection kafka;
    private final TopicCatalogue configured;
    private Check.State stateIfRead = Check.State.OK;

    TrackerCheck(KafkaConnection kafka, TopicCatalogue configured) {
        this.kafka = kafka;
        this.configured = configured;
    }

    Check run() throws InterruptedException {
        Check check = Check.of(NAME, this::examine);
        return check.isOk() ? new Check(NAME, stateIfRead, check.detail(), check.millis()) : check;
    }

    private String examine() throws Exception {
        try (TopicAdmin topicAdmin = new TopicAdmin(kafka, configured);
                Admin admin = Admin.create(kafka.base("hereabouts-doctor"))) {
            TopicCatalogue topics = topicAdmin.currentCatalogue();
            ConsumerGroups groups = new ConsumerGroups(admin);
            ConsumerGroups.Trackers trackers = groups.trackers(topics);
            if (trackers.members().isEmpty()) {
                stateIfRead = Check.State.SKIPPED;
                return "no tracker has run yet; start 'hereabouts tracker' if you want latest state and events";
            }
            int threads = trackers.members().getAsInt();
            long publications = trackers.lag();
            long events = groups.lag(topics.eventForwarderGroup(), topics.events());
            String lag = "lag of " + publications + " in publications and " + events + " in events";
            if (threads == 0) {
                throw new FailedException(
                        "no tracker is running, " + lag + "; start 'hereabouts tracker', or delete the"
                                + " consumer group " + trackers.group() + " if you no longer use the tracker");
            }
            String summary = Plural.of(threads, "stream thread", "stream threads") + ", " + lag;
            Optional<String> full = TrackerStatus.anyFull(trackers.statuses());
            if (full.isPresent()) {
                throw new FailedException(full.get());
            }
            if (Math.max(publications, events) > MAX_LAG) {
                stateIfRead = Check.State.WARNING;
                return summary + "; if the lag does not fall, read the trackers' logs, and add trackers";
            }
            String limits = reachedLimits(trackers.statuses());
            stateIfRead = limits.isEmpty() ? Check.State.OK : Check.State.HINT;
            return summary + limits;
        }
    }

    /** Returns a further line for each limit that a tracker has reached in the last hour. */
    static String reachedLimits(List<TrackerStatus> statuses) {
        return Stream.of(TrackerLimit.values())
                .flatMap(limit -> statuses.stream()
                        .flatMap(status -> limit.reportIn(status).stream())
                        .limit(1))
                .map(text -> System.lineSeparator() + "  The tracker " + text + ".")
                .collect(Collectors.joining());
    }
}
