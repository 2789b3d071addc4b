package io.hereabouts.rules.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.schemas.kafka.UserHeader;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * The last versions of the rules, built by applying the records of the Kafka topic {@code rules} in order.
 *
 * <p>Kafka has no compare-and-set, but the order of its one partition provides it. A writer that has read version 7
 * writes a record with the number 8. A record is a version only if its number exceeds that of every earlier record, so
 * all readers agree that the first of two such writers has won. Each key is unique, so that compaction never replaces
 * the winner by the loser. Writers delete the {@link #obsolete} records by tombstones. Not thread-safe.
 */
final class RulesLog {

    static final int KEPT_VERSIONS = 20;

    private static final Pattern KEY = Pattern.compile("(\\d{1,18})\\|.+");

    /** The kept versions by key, oldest first. */
    private final SequencedMap<String, RulesVersion> versions = new LinkedHashMap<>();

    private final Set<String> obsolete = new LinkedHashSet<>();
    private RulesVersion newest = RulesVersion.NONE;
    private String newestKey = "";
    private long newestOffset;

    /** Returns a new key for a record that is to become the version after {@code base}. */
    static String keyAfter(long base) {
        return (base + 1) + "|" + UUID.randomUUID();
    }

    /** Applies the next record, and ignores it if Hereabouts has not written it. Records may be applied again. */
    void apply(ConsumerRecord<byte[], byte[]> record) {
        String key = new String(record.key(), UTF_8);
        Matcher parts = KEY.matcher(key);
        if (!parts.matches() || record.value() == null) {
            obsolete.remove(key);
            return;
        }
        long number = Long.parseLong(parts.group(1));
        if (number > newest.number()) {
            String user = Objects.requireNonNullElse(UserHeader.read(record.headers()), "");
            newest = new RulesVersion(
                    number,
                    new String(record.value(), UTF_8),
                    user,
                    record.timestamp(),
                    TimesHeader.WEBHOOKS.read(record.headers()).orElse(Map.of()),
                    TimesHeader.RULES.read(record.headers()));
            newestKey = key;
            newestOffset = record.offset();
            versions.put(key, newest);
        } else if (!versions.containsKey(key)) {
            obsolete.add(key);
        }
        if (versions.size() > KEPT_VERSIONS) {
            String oldest = versions.firstEntry().getKey();
            versions.remove(oldest);
            obsolete.add(oldest);
        }
    }

    RulesVersion newest() {
        return newest;
    }

    /** Returns the offset of the record of the newest version, or 0 if there is no version. */
    long newestOffset() {
        return newestOffset;
    }

    /** Returns a test for the record of the version that is the newest now. No other Kafka topic has that record. */
    Predicate<ConsumerRecord<byte[], byte[]>> newestRecord() {
        byte[] key = newestKey.getBytes(UTF_8);
        return record -> Arrays.equals(record.key(), key);
    }

    /** Returns the kept versions, newest first. */
    List<RulesVersion> versions() {
        return List.copyOf(versions.sequencedValues().reversed());
    }

    /** Returns the version that the record with this key has become, or empty if another record came first. */
    Optional<RulesVersion> versionOf(String key) {
        return Optional.ofNullable(versions.get(key));
    }

    /** Returns the keys of the losers and of the versions that are no longer kept, unless they have a tombstone. */
    List<String> obsolete() {
        return List.copyOf(obsolete);
    }
}
