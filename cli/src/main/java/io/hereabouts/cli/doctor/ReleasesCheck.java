package io.hereabouts.cli.doctor;

import io.hereabouts.runtime.release.ProcessReport;
import io.hereabouts.runtime.release.Release;
import io.hereabouts.runtime.release.ReleasesLog;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The check {@code releases} of {@code doctor}, which lists the releases that run, and the stamp of the data. */
final class ReleasesCheck {

    static final String NAME = "releases";

    private ReleasesCheck() {}

    /** Returns a text such as "5.0.0 runs 2 × edge, router; 5.1.0 runs edge; the data needs 5.0.0 or newer". */
    static String describe(ReleasesLog log, Instant now) {
        Map<Release, Map<String, Long>> commandsByRelease = log.running(now).stream()
                .collect(Collectors.groupingBy(
                        ProcessReport::release,
                        TreeMap::new,
                        Collectors.groupingBy(ProcessReport::command, TreeMap::new, Collectors.counting())));
        String running = commandsByRelease.entrySet().stream()
                .map(release -> release.getKey() + " runs " + list(release.getValue()))
                .collect(Collectors.joining("; "));
        return (running.isEmpty() ? "no process has reported its release" : running)
                + log.stamp()
                        .map(stamp -> "; the data needs " + stamp + " or newer")
                        .orElse("");
    }

    private static String list(Map<String, Long> counts) {
        return counts.entrySet().stream()
                .map(command -> (command.getValue() == 1 ? "" : command.getValue() + " × ") + command.getKey())
                .collect(Collectors.joining(", "));
    }
}
