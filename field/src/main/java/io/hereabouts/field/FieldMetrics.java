package io.hereabouts.field;

import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.function.Supplier;

/** The counters and gauges {@code hereabouts.field.*}. Thread-safe. */
final class FieldMetrics {
    final Counter uploaded;
    final Counter downloaded;
    final Counter deadLetters;
    final Counter rejected;
    final Counter lost;

    FieldMetrics(MeterRegistry registry) {
        this.uploaded = registry.counter("hereabouts.field.uploaded");
        this.downloaded = registry.counter("hereabouts.field.downloaded");
        this.deadLetters = registry.counter("hereabouts.field.dead.letters");
        this.rejected = registry.counter("hereabouts.field.overlay.rejected");
        this.lost = registry.counter("hereabouts.field.overlay.lost");
    }

    static void gauges(EdgeRuntime runtime, Supplier<FieldStatus> status) {
        runtime.gauge("hereabouts.field.backlog", () -> status.get().journal().backlog());
        runtime.gauge(
                "hereabouts.field.backlog.bytes", () -> status.get().journal().backlogBytes());
        runtime.gauge(
                "hereabouts.field.journal.bytes", () -> status.get().journal().bytes());
        runtime.gauge(
                "hereabouts.field.journal.damaged",
                () -> status.get().journal().damage().size());
        runtime.gauge(
                "hereabouts.field.uplink.connected", () -> status.get().uplink().connected() ? 1 : 0);
        runtime.gauge(
                "hereabouts.field.uplink.refused.subscriptions",
                () -> status.get().uplink().refusedSubscriptions().size());
        runtime.gauge(
                "hereabouts.field.contact.age.seconds",
                () -> status.get().uplink().contactAgeSeconds());
        runtime.gauge(
                "hereabouts.field.members.age.seconds",
                () -> status.get().members().ageSeconds());
        runtime.gauge(
                "hereabouts.field.overlay.peers",
                () -> status.get().overlay().peers().size());
    }
}
