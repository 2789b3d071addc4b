package io.hereabouts.cli.doctor;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.rules.store.RulesStore;
import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/**
 * The check {@code history} of {@code doctor}. It reads the recorder's lag from its consumer groups, and its current
 * error from the metadata of their offsets, so it needs no access to the database. For one thread, once.
 */
final class HistoryCheck {

    static final String NAME = "history";

    /** The time for which a record may wait without a warning. A recorder that keeps up needs a few seconds. */
    private static final Duration MAX_DELAY = Duration.ofMinutes(1);

    private final Wiring wiring;
    private Check.State stateIfRead = Check.State.OK;

    HistoryCheck(Wiring wiring) {
        this.wiring = wiring;
    }

    Check run() throws InterruptedException {
        Check check = Check.of(NAME, this::examine);
        return check.isOk() ? new Check(NAME, stateIfRead, check.detail(), check.millis()) : check;
    }

    private String examine() throws Exception {
        try (TopicAdmin topicAdmin = new TopicAdmin(wiring.kafka(), wiring.topics());
                RulesStore rules = new RulesStore(wiring.kafka(), wiring.topics());
                Admin admin = Admin.create(wiring.kafka().base("hereabouts-doctor"))) {
            TopicCatalogue current = topicAdmin.currentCatalogue();
            return examine(
                    new ConsumerGroups(admin),
                    TopicAdmin.olderGenerations(admin, current),
                    current,
                    rules.newest().hasHistoryRule());
        }
    }

    private String examine(ConsumerGroups groups, List<TopicCatalogue> older, TopicCatalogue current, boolean hasRule)
            throws Exception {
        boolean isPostgis = wiring.settings().world().kind() == StackSettings.Kind.POSTGIS;
        String process = isPostgis ? "'hereabouts tracker'" : "'hereabouts console'";
        List<OffsetAndMetadata> commits = new ArrayList<>(groups.commits(current.eventRecorderGroup()));
        List<OffsetAndMetadata> ofMessages = new ArrayList<>(groups.commits(current.recorderGroup()));
        long publications = groups.lag(current.recorderGroup(), current.publications());
        for (TopicCatalogue old : older) {
            long rest = groups.lag(old.recorderGroup(), old.publications());
            if (rest > 0) {
                ofMessages.addAll(groups.commits(old.recorderGroup()));
                publications += rest;
            }
        }
        // The recorder can have turned positions off in settings that this command lacks. It then commits nothing.
        boolean recordsMessages = hasRule || (wiring.recorder().keepPositionsDays() > 0 && !ofMessages.isEmpty());
        if (recordsMessages) {
            commits.addAll(ofMessages);
        }
        if (commits.isEmpty()) {
            stateIfRead = hasRule ? Check.State.WARNING : Check.State.SKIPPED;
            return "no recorder has run yet; start " + process + " if you want history";
        }
        long events = groups.lag(current.eventRecorderGroup(), current.events());
        String lag = (recordsMessages ? "lag of " + publications + " in publications and " : "no history rule, lag of ")
                + events + " in events";
        for (OffsetAndMetadata commit : commits) {
            if (!commit.metadata().isEmpty()) {
                throw new FailedException(commit.metadata().replaceAll("\\s+", " ") + "; " + lag
                        + "; nothing is lost if you correct this within topics.retention");
            }
        }
        // A recorder with an embedded database commits offsets without joining the group.
        if (isPostgis && groups.members(current.eventRecorderGroup()).orElse(0) == 0) {
            return warning("no recorder is running, " + lag + "; start " + process);
        }
        Instant due = Instant.now().minus(MAX_DELAY);
        boolean isBehind = groups.isBehind(current.eventRecorderGroup(), current.events(), due)
                || (recordsMessages && groups.isBehind(current.recorderGroup(), current.publications(), due));
        return isBehind
                ? warning("the recorder is stopped or more than " + MAX_DELAY.toSeconds() + " s behind, " + lag
                        + "; check that " + process + " runs, and read its log. If it cannot keep up with the"
                        + " positions, give it and this command history.keep-positions=0d")
                : lag;
    }

    private String warning(String text) {
        stateIfRead = Check.State.WARNING;
        return text;
    }
}
