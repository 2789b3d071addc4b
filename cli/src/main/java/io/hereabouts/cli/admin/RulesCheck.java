package io.hereabouts.cli.admin;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.Plural;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.rules.store.RulesMonitor;
import io.hereabouts.rules.store.RulesStatus;
import io.hereabouts.rules.store.RulesStatus.Follower;
import io.hereabouts.rules.store.RulesStore;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The check {@code rules} of {@code doctor}. It fails if a process has refused the newest version of the rules. It is a
 * warning if a process does not use that version yet, or if a rule has a problem. For one thread, once.
 */
final class RulesCheck {

    static final String NAME = "rules";

    private final Wiring wiring;
    private Check.State stateIfRead = Check.State.OK;

    RulesCheck(Wiring wiring) {
        this.wiring = wiring;
    }

    Check run() throws InterruptedException {
        Check check = Check.of(NAME, this::examine);
        return check.isOk() ? new Check(NAME, stateIfRead, check.detail(), check.millis()) : check;
    }

    private String examine() throws FailedException, InterruptedException {
        try (RulesStore store = new RulesStore(wiring.kafka(), wiring.topics());
                RulesMonitor monitor = wiring.rulesMonitor()) {
            long newest = store.newest().number();
            RulesStatus status = monitor.status();
            List<Follower> differing = status.processes().stream()
                    .filter(each -> each.version() != newest || each.refusal() != null)
                    .toList();
            String stored = newest == 0 ? "none are stored" : "version " + newest + " is stored";
            if (differing.isEmpty() && status.problems().isEmpty()) {
                int users = status.processes().size();
                return newest == 0
                        ? stored
                        : stored + ", and " + Plural.of(users, "process uses", "processes use") + " it";
            }
            String findings = Stream.concat(differing.stream(), status.problems().stream())
                    .map(Object::toString)
                    .collect(Collectors.joining("; ", stored + "; ", ""));
            if (status.behind(newest).stream().anyMatch(each -> each.refusal() != null)) {
                throw new FailedException(findings);
            }
            stateIfRead = Check.State.WARNING;
            return findings;
        }
    }
}
