package io.hereabouts.bridge.diagnostics;

import io.hereabouts.bridge.delivery.FailingFilters;
import io.hereabouts.bridge.delivery.FailingFilters.Failing;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.security.RefusalLog;
import io.hereabouts.bridge.session.ClientDirectory;
import io.hereabouts.security.Audit;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The mistakes of clients that cause no refusal, and that would otherwise go unnoticed: a content filter that fails on
 * every message, and a client id that several devices use. Confined to the edge loop once it is constructed.
 */
public final class ClientProblems {

    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(1);
    private static final int MAX_REPORTS = 5;
    private static final int MAX_FILTERS_OF_CLIENT = 3;

    private final FailingFilters filters;
    private final RefusalLog log;
    private final ClientDirectory sessions;

    /** Starts to pass the failing content filters to the log. */
    public ClientProblems(EdgeLoop loop, FailingFilters filters, RefusalLog log, ClientDirectory sessions) {
        this.filters = filters;
        this.log = log;
        this.sessions = sessions;
        loop.every(REPORT_INTERVAL, () -> filters.takeUnreported(MAX_REPORTS).forEach(this::report));
    }

    private void report(Failing failing) {
        sessions.find(failing.subscription().client()).ifPresent(session -> {
            var sender = new RefusalLog.Sender(
                    session.client(), session.remote().user(), session.remote().address());
            log.problem(sender, "failing_filter", failing.description(), failing.messages());
        });
    }

    /** Returns the current problems of a client, as texts that are safe to print. */
    List<String> of(String client) {
        return Stream.concat(
                        log.sharedId(client).stream(),
                        filters.of(client).stream().limit(MAX_FILTERS_OF_CLIENT).map(Failing::description))
                .map(Audit::escaped)
                .toList();
    }
}
