package io.hereabouts.tracker.aggregate;

import io.hereabouts.schemas.kafka.Partitions;
import java.nio.charset.StandardCharsets;

/**
 * The keys of the Kafka topic {@code contributions}: the place, the aggregate and the member, separated by U+0000. The
 * first two parts with their separators are the key of a result. Stateless.
 */
public final class ContributionKeys {

    private static final char SEPARATOR = '\0';

    private ContributionKeys() {}

    static String ofResult(String place, String rule) {
        return place + SEPARATOR + rule + SEPARATOR;
    }

    /** Returns the key of the result to which a contribution belongs. */
    static String resultOf(String key) {
        return key.substring(0, key.lastIndexOf(SEPARATOR) + 1);
    }

    static String place(String key) {
        return key.substring(0, key.indexOf(SEPARATOR));
    }

    static String rule(String key) {
        return key.substring(key.indexOf(SEPARATOR) + 1, key.lastIndexOf(SEPARATOR));
    }

    /** Returns the partition of a key, which depends only on its place. */
    public static int partitionOf(String key, int partitions) {
        return Partitions.partitionOf(place(key).getBytes(StandardCharsets.UTF_8), partitions);
    }
}
