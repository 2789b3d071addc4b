package io.hereabouts.console.rules;

import static io.hereabouts.security.Permission.ADMINISTER;
import static io.javalin.http.HandlerType.POST;

import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.rules.store.RulesMonitor;
import io.hereabouts.rules.store.RulesStore;
import io.hereabouts.rules.webhook.TestEvents;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.schemas.avro.WebhookTestResult;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/** The endpoint that has a tracker send a test event to a webhook, and answers with the outcome. Thread-safe. */
final class WebhookTestApi {

    private record Result(boolean delivered, @Nullable Integer status, String detail) {}

    private final ConsoleConfig config;
    private final RulesStore store;
    private final RulesMonitor monitor;

    /** Limits concurrent tests, because each has Kafka clients of its own and may wait for a slow receiver. */
    private final Shares tests = new Shares("test events", 4, Duration.ZERO);

    WebhookTestApi(ConsoleConfig config, RulesStore store, RulesMonitor monitor) {
        this.config = config;
        this.store = store;
        this.monitor = monitor;
    }

    void addTo(Routes routes) {
        routes.add(POST, "/api/rules/webhooks/{name}/test", ADMINISTER, Routes.limited(tests, this::test));
    }

    private Result test(Request request) throws InterruptedException {
        String name = request.http().pathParam("name");
        if (!store.newest().webhooks().containsKey(name)) {
            throw new HttpStatusException(404, "there is no rule webhooks." + name + "; save the webhook first");
        }
        if (monitor.processes().stream().noneMatch(each -> each.kind().equals("tracker"))) {
            throw new HttpStatusException(503, "no tracker is running; start 'hereabouts tracker'");
        }
        try {
            WebhookTestResult result = TestEvents.send(config.kafka(), config.topics(), name)
                    .orElseThrow(() -> new HttpStatusException(
                            504,
                            "no tracker has answered within " + TestEvents.TIMEOUT.toSeconds()
                                    + " s; run 'hereabouts doctor'"));
            return new Result(result.getDelivered(), result.getStatus(), result.getDetail());
        } catch (ExecutionException e) {
            throw new HttpStatusException(503, "Kafka: " + e.getMessage());
        }
    }
}
