package io.hereabouts.system;

import io.hereabouts.runtime.ops.Health;
import io.hereabouts.runtime.ops.ProcessHealth;
import java.util.List;

/** Reads the reasons that {@code /health/ready} would report. */
final class NotReady {

    private NotReady() {}

    /** Returns each reason as {@code component: reason}, or an empty list if all components are ready. */
    static List<String> reasons(ProcessHealth health) {
        return health.ready().stream()
                .filter(each -> each.state() != Health.State.READY)
                .flatMap(each -> each.reasons().stream().map(reason -> each.component() + ": " + reason))
                .toList();
    }
}
