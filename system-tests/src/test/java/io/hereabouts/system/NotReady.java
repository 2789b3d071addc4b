package io.hereabouts.system;

import io.hereabouts.runtime.ops.Health;
import io.hereabouts.runtime.ops.ProcessHealth;
import java.util.List;

/** What {@code /health/ready} would say. */
final class NotReady {

    private NotReady() {}

    /** As {@code component: reason}; empty if everything is ready. */
    static List<String> reasons(ProcessHealth health) {
        return health.ready().stream()
                .filter(each -> each.state() != Health.State.READY)
                .flatMap(each -> each.reasons().stream().map(reason -> each.component() + ": " + reason))
                .toList();
    }
}
