package io.hereabouts.field.group;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;

/** The counters {@code hereabouts.field.overlay.*}, which an edge without a group reports too. Thread-safe. */
public final class GroupMetrics {
    final Counter rejected;
    final Counter lost;

    public GroupMetrics(MeterRegistry registry) {
        this.rejected = registry.counter("hereabouts.field.overlay.rejected");
        this.lost = registry.counter("hereabouts.field.overlay.lost");
    }
}
