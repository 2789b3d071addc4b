package io.hereabouts.runtime.release;

import java.util.List;
import java.util.Objects;

/**
 * The heartbeat of a process in the Kafka topic {@code releases}, which is stored as JSON. Immutable.
 *
 * @param command the command that the process runs, such as {@code edge} or {@code up}
 * @param process the process, as {@code pid@host}
 * @param unknownSchemas the schema ids that the process has met in records, and could not read
 * @param stopped whether the process has stopped, and has left this report only because of its unknown schemas
 */
public record ProcessReport(
        String command, String process, Release release, List<Integer> unknownSchemas, boolean stopped) {

    public ProcessReport {
        Objects.requireNonNull(release);
        unknownSchemas = List.copyOf(unknownSchemas);
    }

    @Override
    public String toString() {
        return command + " " + release + " (" + process + ")";
    }
}
