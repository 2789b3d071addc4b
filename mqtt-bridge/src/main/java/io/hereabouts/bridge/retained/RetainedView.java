package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.RetainedKey;
import java.util.Comparator;
import java.util.HashSet;
import java.util.NavigableSet;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The retained messages that subscribers get, indexed by topic name, entity and place. The view changes in the step of
 * the edge loop that dispatches a delivery. A subscription that begins to match therefore finds the earlier messages
 * here, and gets the later ones live.
 *
 * <p>Only the edge loop may change the view, and call {@link #newest} and {@link #watch}. Any thread may search it.
 */
public final class RetainedView<M extends RetainedMessage> {
    private static final Comparator<RetainedKey> BY_ENTITY =
            Comparator.comparing(RetainedKey::entity).thenComparing(RetainedKey::topic);

    /** A link in the list of changed keys, which only the open {@link Watch}es keep in memory. */
    private static final class Change {
        @Nullable
        RetainedKey key;

        @Nullable
        Change next;
    }

    /** Collects the keys that change while another thread searches the view. */
    final class Watch {
        private Change next = end;

        /** Ends the watch, and returns the keys that have changed since it began. Must be called once. */
        Set<RetainedKey> close() {
            watches--;
            Set<RetainedKey> keys = new HashSet<>();
            for (; next.next != null; next = next.next) {
                keys.add(next.key);
            }
            next = new Change();
            return keys;
        }
    }

    private final RetainedIndex<M> byTopic = new RetainedIndex<>();
    private final NavigableSet<RetainedKey> byEntity = new ConcurrentSkipListSet<>(BY_ENTITY);
    private final RetainedPlaces byPlace = new RetainedPlaces();
    private final Watermarks newest = new Watermarks();
    private Change end = new Change();
    private int watches;

    public void put(M message) {
        RetainedKey key = message.key();
        M before = byTopic.put(key, message);
        if (before == null && Keys.isEntity(key.entity())) {
            byEntity.add(key);
        }
        if (message.hasPlace() || (before != null && before.hasPlace())) {
            byPlace.put(message);
        }
        newest.advance(message.position());
        changed(key);
    }

    public void remove(RetainedKey key) {
        if (byTopic.remove(key) != null) {
            byEntity.remove(key);
            byPlace.remove(key);
            changed(key);
        }
    }

    private void changed(RetainedKey key) {
        if (watches > 0) {
            end.key = key;
            end.next = new Change();
            end = end.next;
        }
    }

    /** Lets the open watches report the keys of an entity that has entered or left a neighborhood. */
    void touch(String entity) {
        if (watches > 0) {
            ofEntity(entity).forEach(message -> changed(message.key()));
        }
    }

    Watch watch() {
        watches++;
        return new Watch();
    }

    /** Returns the highest position in each partition that a message of the view has had so far. */
    Watermarks newest() {
        return newest.copy();
    }

    /** Returns the index by topic name, which the caller must not change. */
    public RetainedIndex<M> byTopic() {
        return byTopic;
    }

    /** Returns the index by place, which the caller must not change. */
    public RetainedPlaces byPlace() {
        return byPlace;
    }

    boolean isEmpty() {
        return byTopic.keys().isEmpty();
    }

    Stream<M> ofEntity(String entity) {
        return byEntity.tailSet(new RetainedKey("", entity)).stream()
                .takeWhile(key -> key.entity().equals(entity))
                .flatMap(key -> Stream.ofNullable(byTopic.get(key)));
    }
}
