package io.hereabouts.runtime.kafka;

import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The status that a tracker reports to {@code hereabouts doctor}, the console and the other trackers. A tracker commits
 * its status as the metadata of its offsets in the Kafka topic {@code events}. The status of a stopped tracker is
 * therefore overwritten when another tracker takes over its partitions. Immutable.
 *
 * @param file a digest of the rules in effect, which is the same for two files that differ only in their layout
 * @param full a message that says whose new entities the tracker ignores; empty if it accepts all new entities
 * @param problems one message for each rule of the file that is not in effect or cannot cause events
 */
public record TrackerStatus(String file, Optional<String> full, List<String> problems) {

    /** The error message for the case that the running trackers use different rules; see {@link #differ}. */
    public static final String DIFFERENT_FILES =
            "The running trackers use different rules, so some entities get no events or wrong events; give all trackers the same tracker.file";

    /**
     * The maximum length of a status in the metadata of an offset. Kafka allows 4,096 bytes by default, and a character
     * takes up to three bytes.
     */
    private static final int MAX_CHARACTERS = 1_300;

    /** The beginning of the line of the metadata that contains {@link #full}. */
    private static final String FULL = "full: ";

    /** Reads the distinct statuses from the committed offsets of the event forwarders' consumer group. */
    public static List<TrackerStatus> of(Collection<@Nullable OffsetAndMetadata> committed) {
        return committed.stream()
                .filter(Objects::nonNull)
                .map(offset -> offset.metadata().lines().toList())
                .filter(lines -> !lines.isEmpty())
                .map(TrackerStatus::parse)
                .distinct()
                .toList();
    }

    private static TrackerStatus parse(List<String> lines) {
        Optional<String> full = lines.stream()
                .filter(line -> line.startsWith(FULL))
                .map(line -> line.substring(FULL.length()))
                .findFirst();
        return new TrackerStatus(lines.get(0), full, lines.subList(full.isPresent() ? 2 : 1, lines.size()));
    }

    /** Returns the message of one tracker that ignores new entities, or empty if none of the trackers does. */
    public static Optional<String> anyFull(List<TrackerStatus> statuses) {
        return statuses.stream().flatMap(status -> status.full.stream()).findFirst();
    }

    /** Returns whether the trackers with these statuses use different rules. */
    public static boolean differ(List<TrackerStatus> statuses) {
        return statuses.stream().map(TrackerStatus::file).distinct().count() > 1;
    }

    /** Returns this status as the metadata of an offset. Problems that do not fit are cut off. */
    public String toMetadata() {
        String text = Stream.of(Stream.of(file), full.map(FULL::concat).stream(), problems.stream())
                .flatMap(lines -> lines)
                .map(line -> line.replaceAll("\\s+", " "))
                .collect(Collectors.joining("\n"));
        return text.substring(0, Math.min(MAX_CHARACTERS, text.length()));
    }
}
