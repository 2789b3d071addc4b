package io.hereabouts.tracker;

import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

/**
 * What a tracker reports about its tracker file, so that {@code doctor} and the other trackers can notice a wrong
 * configuration. A tracker commits its status as the metadata of its offsets in the Kafka topic {@code events}. The
 * status of a stopped tracker is therefore overwritten when another tracker takes over its partitions. Immutable.
 *
 * @param file identifies the rules in effect; the same for two files that differ only in their layout
 * @param problems why rules of the file are not in effect or can cause no events, a sentence each
 */
public record TrackerStatus(String file, List<String> problems) {

    /** The message for trackers whose statuses {@link #differ}. */
    public static final String DIFFERENT_FILES =
            "The running trackers use different rules, so some entities get no events or wrong events; give all trackers the same tracker.file";

    /** Kafka allows 4,096 bytes of metadata by default, and a character takes up to three bytes. */
    private static final int MAX_CHARACTERS = 1_300;

    /** Reads the distinct statuses from the committed offsets of the event forwarders' consumer group. */
    public static List<TrackerStatus> of(Collection<@Nullable OffsetAndMetadata> committed) {
        return committed.stream()
                .filter(Objects::nonNull)
                .map(offset -> offset.metadata().lines().toList())
                .filter(lines -> !lines.isEmpty())
                .map(lines -> new TrackerStatus(lines.get(0), lines.subList(1, lines.size())))
                .distinct()
                .toList();
    }

    /** Whether the trackers with these statuses use different rules. */
    public static boolean differ(List<TrackerStatus> statuses) {
        return statuses.stream().map(TrackerStatus::file).distinct().count() > 1;
    }

    String toMetadata() {
        String text = Stream.concat(Stream.of(file), problems.stream())
                .map(line -> line.replaceAll("\\s+", " "))
                .collect(Collectors.joining("\n"));
        return text.substring(0, Math.min(MAX_CHARACTERS, text.length()));
    }
}
