package io.hereabouts.cli.doctor;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.Plural;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.rules.store.RulesMonitor;
import io.hereabouts.rules.store.RulesStatus;
import io.hereabouts.rules.store.RulesStatus.Follower;
import io.hereabouts.rules.store.RulesStore;
import io.hereabouts.rules.store.RulesVersion;
import io.hereabouts.rules.webhook.WebhookStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The check {@code rules} of {@code doctor}. It fails if a process has refused the newest version of the rules. It is a
 * warning if a process does not use that version yet, or if a rule has a problem. A check {@code webhook} follows
 * for each webhook, which gets no request. For one thread, once.
 */
final class RulesCheck {

    static final String NAME = "rules";

    /** For how long after its last error a webhook that has given up events is a warning. */
    private static final Duration RECENT = Duration.ofHours(1);

    private final Wiring wiring;
    private List<WebhookStatus> webhooks = List.of();
    private Check.State stateIfRead = Check.State.OK;

    RulesCheck(Wiring wiring) {
        this.wiring = wiring;
    }

    List<Check> run() throws InterruptedException {
        Check rules = Check.of(NAME, this::examine);
        return Stream.concat(
                        Stream.of(rules.isOk() ? new Check(NAME, stateIfRead, rules.detail(), rules.millis()) : rules),
                        webhooks.stream().map(each -> check(each, Instant.now(), rules.millis())))
                .toList();
    }

    private String examine() throws FailedException, InterruptedException {
        try (RulesStore store = new RulesStore(wiring.kafka(), wiring.topics());
                RulesMonitor monitor = wiring.rulesMonitor()) {
            RulesVersion version = store.newest();
            long newest = version.number();
            RulesStatus status = monitor.status(version);
            webhooks = status.webhooks();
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
                    .collect(Collectors.joining(";" + System.lineSeparator() + "  ", stored + "; ", ""));
            if (differing.stream().anyMatch(each -> each.version() < newest && each.refusal() != null)) {
                throw new FailedException(findings);
            }
            stateIfRead = Check.State.WARNING;
            return findings;
        }
    }

    static Check check(WebhookStatus webhook, Instant now, long millis) {
        StringJoiner detail = new StringJoiner(", ", webhook.name() + ": ", "");
        boolean isOk = webhook.state().equals(WebhookStatus.OK);
        if (!isOk) {
            detail.add(webhook.state().equals(WebhookStatus.STOPPED) ? "no tracker sends for it" : "failing");
        }
        detail.add("backlog of " + webhook.backlog());
        if (webhook.refused() > 0) {
            detail.add(webhook.refused() + " refused");
        }
        if (webhook.lost() > 0) {
            detail.add("up to " + webhook.lost() + " lost");
        }
        String errorTime = webhook.lastErrorTime();
        if (errorTime != null) {
            detail.add("last error at " + errorTime + ": " + webhook.lastError());
            isOk &= webhook.refused() + webhook.lost() == 0
                    || Instant.parse(errorTime).plus(RECENT).isBefore(now);
        }
        return new Check("webhook", isOk ? Check.State.OK : Check.State.WARNING, detail.toString(), millis);
    }
}
