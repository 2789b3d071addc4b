package io.hereabouts.runtime.ops;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Decides what a process says about outages: one line when a dependency is lost, and one when it is back. A component
 * that stays not ready although all dependencies answer, as with a deleted Kafka topic or a full disk, gets such a pair
 * of lines, too. For one thread.
 */
final class Outages {

    /** One unanswered request may be this process' own pause. */
    private static final Duration DEPENDENCY_GRACE = Duration.ofSeconds(1);

    /** Longer than an ordinary rebalance. */
    private static final Duration COMPONENT_GRACE = Duration.ofSeconds(20);

    private final List<Dependency> dependencies;
    private final Supplier<List<Health>> components;
    private final Map<String, Duration> failingSince = new HashMap<>();
    private final Set<String> reported = new HashSet<>();

    Outages(List<Dependency> dependencies, Supplier<List<Health>> components) {
        this.dependencies = List.copyOf(dependencies);
        this.components = components;
    }

    /**
     * Asks, and returns the lines that are due.
     *
     * @param now of a clock that does not go back
     */
    List<String> check(Duration now) {
        List<String> lines = new ArrayList<>();
        boolean allAnswer = true;
        for (Dependency dependency : dependencies) {
            String name = dependency.name();
            List<String> problems = dependency.problems().get();
            if (problems.isEmpty()) {
                end(name, now, " is back after ", lines);
            } else {
                allAnswer = false;
                if (isDue(name, now, DEPENDENCY_GRACE)) {
                    lines.add("Lost " + name + ": " + String.join("; ", problems) + "; retrying");
                }
            }
        }
        if (!allAnswer) {
            // the components' time starts again when the cause is gone
            failingSince.keySet().removeIf(name -> !reported.contains(name) && !isDependency(name));
            return lines;
        }
        for (Health health : components.get()) {
            if (health.isHealthy()) {
                end(health.component(), now, " is ready again after ", lines);
            } else if (isDue(health.component(), now, COMPONENT_GRACE)) {
                lines.add(health.component() + " is not ready: " + String.join("; ", health.reasons()));
            }
        }
        return lines;
    }

    private boolean isDependency(String name) {
        return dependencies.stream().anyMatch(dependency -> dependency.name().equals(name));
    }

    private boolean isDue(String name, Duration now, Duration grace) {
        Duration since = failingSince.computeIfAbsent(name, first -> now);
        return now.minus(since).compareTo(grace) >= 0 && reported.add(name);
    }

    private void end(String name, Duration now, String text, List<String> lines) {
        Duration since = failingSince.remove(name);
        if (since != null && reported.remove(name)) {
            lines.add(name + text + now.minus(since).toSeconds() + " s");
        }
    }
}
