package io.hereabouts.tracker.webhook;

import io.hereabouts.rules.webhook.WebhookProgress;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The metrics and the log messages of one webhook, for the partitions of this process. Thread-safe. */
final class WebhookMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(WebhookMonitor.class);
    private static final long REFUSAL_LOG_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    private final String name;
    private final MeterRegistry registry;
    private final List<Meter> meters = new ArrayList<>();
    private final Map<AttemptOutcome.Kind, Counter> requests = new EnumMap<>(AttemptOutcome.Kind.class);
    private final Counter lost;
    private volatile WebhookProgress progress = WebhookProgress.NONE;
    private long refusalLoggedAt = System.nanoTime() - REFUSAL_LOG_INTERVAL_NANOS;

    WebhookMonitor(String name, MeterRegistry registry) {
        this.name = name;
        this.registry = registry;
        for (AttemptOutcome.Kind kind : AttemptOutcome.Kind.values()) {
            String outcome = kind.name().toLowerCase(Locale.ROOT);
            requests.put(
                    kind, registry.counter("hereabouts.tracker.webhook.requests", "webhook", name, "outcome", outcome));
        }
        this.lost = registry.counter("hereabouts.tracker.webhook.lost", "webhook", name);
        meters.addAll(requests.values());
        meters.add(lost);
        gauge("hereabouts.tracker.webhook.backlog", () -> progress.backlog());
        gauge("hereabouts.tracker.webhook.delay.seconds", this::delaySeconds);
    }

    private void gauge(String metric, Supplier<Number> value) {
        meters.add(Gauge.builder(metric, value).tag("webhook", name).register(registry));
    }

    private double delaySeconds() {
        long oldestAt = progress.oldestAt();
        return oldestAt == 0 ? 0 : Math.max(0, System.currentTimeMillis() - oldestAt) / 1_000.0;
    }

    synchronized void attempted(AttemptOutcome outcome) {
        Objects.requireNonNull(requests.get(outcome.kind())).increment();
        long now = System.nanoTime();
        if (outcome.kind() == AttemptOutcome.Kind.REFUSED && now - refusalLoggedAt >= REFUSAL_LOG_INTERVAL_NANOS) {
            refusalLoggedAt = now;
            LOG.warn(
                    "Webhook {} has written an event to the Kafka topic dead-letters: {}; logged at most once a minute",
                    name,
                    outcome.detail());
        }
    }

    void lost(long events, String why) {
        lost.increment((double) events);
        LOG.error("Webhook {} has lost events: {}", name, why);
    }

    /** Sets the gauges, and logs when an outage begins and when it ends. */
    synchronized void update(WebhookProgress now) {
        if (now.failing() && !progress.failing()) {
            LOG.warn("Webhook {} cannot send, so its events wait in Kafka: {}", name, now.error());
        } else if (!now.failing() && progress.failing()) {
            LOG.warn("Webhook {} no longer fails", name);
        }
        progress = now;
    }

    void removeMetrics() {
        meters.forEach(registry::remove);
    }
}
