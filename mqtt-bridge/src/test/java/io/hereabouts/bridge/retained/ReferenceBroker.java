package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Expiry;
import io.hereabouts.bridge.retained.SimulatedCluster.Version;
import io.hereabouts.schemas.kafka.RetainedKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;

/**
 * The specification of retained messages: one sequential broker. A PUBLISH takes effect at some moment before its
 * PUBACK, or at any later moment if it never gets a PUBACK.
 */
final class ReferenceBroker {
    private final List<Version> published = new ArrayList<>();

    /** For each acknowledged version, the number of versions that had been published by its PUBACK. */
    private final Map<Integer, Integer> acknowledgedAt = new HashMap<>();

    private final Map<RetainedKey, Version> lastAcknowledged = new HashMap<>();
    private final Map<RetainedKey, Map<Integer, Version>> lastByPartition = new LinkedHashMap<>();

    int nextNumber() {
        return published.size();
    }

    Version version(int number) {
        return published.get(number);
    }

    /** Returns the first empty message for a key, from this number on. */
    Optional<Version> firstClearing(RetainedKey key, int from) {
        return published.stream()
                .skip(from)
                .filter(each -> each.clears() && each.key().equals(key))
                .findFirst();
    }

    List<Version> laterThan(Version version) {
        return published.stream()
                .skip(version.number() + 1L)
                .filter(each -> each.key().equals(version.key()))
                .toList();
    }

    void publish(Version version) {
        published.add(version);
        lastByPartition
                .computeIfAbsent(version.key(), first -> new TreeMap<>())
                .put(version.position().partition(), version);
    }

    void acknowledge(Version version) {
        acknowledgedAt.put(version.number(), published.size());
        lastAcknowledged.merge(version.key(), version, BinaryOperator.maxBy(Comparator.comparingInt(Version::number)));
    }

    /** Returns the newest acknowledged version of each key. */
    List<Version> acknowledged() {
        return List.copyOf(lastAcknowledged.values());
    }

    Set<RetainedKey> keys() {
        return lastByPartition.keySet();
    }

    /** Returns the versions that the broker may retain in the end. There are several only after concurrent writes. */
    List<Version> possiblyLast(RetainedKey key) {
        Collection<Version> last = lastByPartition.getOrDefault(key, Map.of()).values();
        return last.stream()
                .filter(each -> last.stream()
                        .noneMatch(other -> acknowledgedAt.containsKey(other.number())
                                && other.number() >= acknowledgedAt.getOrDefault(each.number(), Integer.MAX_VALUE)))
                .toList();
    }

    /** Returns whether a version is a message that the broker certainly retains at this time. */
    boolean retains(Version version, long now) {
        return isMessage(version, now) && possiblyLast(version.key()).equals(List.of(version));
    }

    static boolean isMessage(Version version, long now) {
        return !version.clears() && Expiry.of(version.message().publication(), 0) > now;
    }
}
