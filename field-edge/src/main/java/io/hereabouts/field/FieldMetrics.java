package io.hereabouts.field;

import io.hereabouts.bridge.runtime.EdgeMetrics;
import java.util.function.Supplier;

/** The gauges {@code hereabouts.field.*}, which report the {@link FieldStatus}. */
final class FieldMetrics {
    private FieldMetrics() {}

    static void gauges(EdgeMetrics metrics, Supplier<FieldStatus> status) {
        metrics.gauge("hereabouts.field.backlog", () -> status.get().journal().backlog());
        metrics.gauge(
                "hereabouts.field.backlog.bytes", () -> status.get().journal().backlogBytes());
        metrics.gauge(
                "hereabouts.field.journal.bytes", () -> status.get().journal().bytes());
        metrics.gauge(
                "hereabouts.field.journal.damaged",
                () -> status.get().journal().damage().size());
        metrics.gauge(
                "hereabouts.field.uplink.connected", () -> status.get().uplink().connected() ? 1 : 0);
        metrics.gauge(
                "hereabouts.field.uplink.refused.subscriptions",
                () -> status.get().uplink().refusedSubscriptions().size());
        metrics.gauge(
                "hereabouts.field.contact.age.seconds",
                () -> status.get().uplink().contactAgeSeconds());
        metrics.gauge(
                "hereabouts.field.members.age.seconds",
                () -> status.get().members().ageSeconds());
        metrics.gauge(
                "hereabouts.field.overlay.peers",
                () -> status.get().overlay().peers().size());
    }
}
