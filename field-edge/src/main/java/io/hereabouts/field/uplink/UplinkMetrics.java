package io.hereabouts.field.uplink;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;

/** The counters of the publications that pass between this edge and its uplink. Thread-safe. */
final class UplinkMetrics {
    final Counter uploaded;
    final Counter downloaded;
    final Counter deadLetters;

    UplinkMetrics(MeterRegistry registry) {
        this.uploaded = registry.counter("hereabouts.field.uploaded");
        this.downloaded = registry.counter("hereabouts.field.downloaded");
        this.deadLetters = registry.counter("hereabouts.field.dead.letters");
    }
}
