package io.hereabouts.cli.admin;

import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.rules.store.RulesMonitor;
import io.hereabouts.rules.store.RulesStore;
import io.hereabouts.rules.webhook.WebhookStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;

/** The checks {@code webhook} of {@code doctor}, one for each webhook in the stored rules. They send no request. */
final class WebhookChecks {

    private static final String NAME = "webhook";

    /** For how long after its last error a webhook that has given up events is a warning. */
    private static final Duration RECENT = Duration.ofHours(1);

    private WebhookChecks() {}

    static List<Check> run(Wiring wiring) throws InterruptedException {
        List<WebhookStatus> statuses = new ArrayList<>();
        Check reading = Check.of(NAME, () -> {
            try (RulesStore store = new RulesStore(wiring.kafka(), wiring.topics());
                    RulesMonitor monitor = wiring.rulesMonitor()) {
                statuses.addAll(monitor.webhooks(store.newest()));
                return "";
            }
        });
        return reading.isOk()
                ? statuses.stream()
                        .map(each -> check(each, Instant.now(), reading.millis()))
                        .toList()
                : List.of(reading);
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
        return new Check(NAME, isOk ? Check.State.OK : Check.State.WARNING, detail.toString(), millis);
    }
}
