package io.hereabouts.resolver.filters;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.record.SliceIds;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the Kafka topic {@code filters} as a list of writes, with two views. A running router ignores a write
 * unless its epoch version is newer, or it is a removal with the same epoch version. A reader after a compaction sees
 * the last write of each key.
 */
final class SimulatedFilters {

    private final List<Write> log = new ArrayList<>();
    private final Map<String, EpochVersion> newest = new HashMap<>();
    private final Map<String, String> live = new TreeMap<>();
    private final Map<String, String> last = new TreeMap<>();
    /** Writes of former owners that have not arrived yet. */
    private final Deque<Write> onTheirWay = new ArrayDeque<>();
    /** For each neighborhood, a lower bound for the world version from which its slices were resolved. */
    private final Map<NeighborhoodId, Long> installed = new HashMap<>();

    private final boolean late;

    /**
     * Creates an empty Kafka topic.
     *
     * @param late true if the writes that an owner had not completed when it died may still arrive later
     */
    SimulatedFilters(boolean late) {
        this.late = late;
    }

    /** Appends the first {@code atMost} writes. The rest are lost, or stay in flight if late writes are enabled. */
    void write(List<Write> writes, int atMost) {
        for (int i = 0; i < writes.size(); i++) {
            if (i >= atMost) {
                if (late) {
                    onTheirWay.add(writes.get(i));
                }
            } else if (late) {
                append(writes.get(i));
            } else {
                appendInOrder(writes.get(i));
            }
        }
    }

    /**
     * Appends and returns the oldest write of a former owner that is still in flight, or returns null if there is none.
     */
    @Nullable
    Write arrive() {
        Write write = onTheirWay.poll();
        if (write != null) {
            append(write);
        }
        return write;
    }

    /**
     * Returns the highest ownership epoch among the writes in flight, or 0. A real owner learns that epoch from the
     * metadata of the committed offsets.
     */
    long lateEpoch() {
        return onTheirWay.stream()
                .mapToLong(write -> write.epochVersion().epoch())
                .max()
                .orElse(0);
    }

    /** Records the world version from which the neighborhood's slices were resolved. 0 means unknown. */
    void installed(NeighborhoodId id, long worldVersion) {
        installed.put(id, worldVersion);
    }

    long installed(NeighborhoodId id) {
        return installed.getOrDefault(id, 0L);
    }

    private void append(Write write) {
        log.add(write);
        String key = key(write);
        set(last, key, value(write));
        int order = write.epochVersion().compareTo(newest.getOrDefault(key, EpochVersion.NONE));
        if (order > 0 || (order == 0 && value(write) == null)) {
            newest.put(key, write.epochVersion());
            set(live, key, value(write));
        }
    }

    /**
     * Like {@link #append}, but asserts that the write has a newer epoch version than its key, and that an interest
     * follows its slice.
     */
    private void appendInOrder(Write write) {
        assertThat(write.epochVersion())
                .as("%s", write)
                .isGreaterThan(newest.getOrDefault(key(write), EpochVersion.NONE));
        if (write instanceof Write.PutInterest put
                && !put.interest().neighborhood().isEverywhere()) {
            assertThat(live)
                    .as("an interest comes after its slice")
                    .containsKey(sliceKey(put.partition(), put.interest().neighborhood()));
        }
        append(write);
    }

    FilterInventory inventory() {
        FilterInventory inventory = SampleFilters.emptyInventory();
        for (Write write : log) {
            if (write instanceof Write.PutSlice w) {
                inventory.slicePut(
                        w.partition(),
                        w.neighborhood(),
                        w.epochVersion(),
                        w.slice().count(),
                        w.filter().total(),
                        w.filter().worldVersion());
            } else if (write instanceof Write.DropSlice w) {
                inventory.sliceDeleted(w.partition(), w.neighborhood(), w.epochVersion());
            } else if (write instanceof Write.PutInterest w) {
                inventory.interestPut(w.partition(), w.interest(), w.epochVersion());
            } else if (write instanceof Write.DropInterest w) {
                inventory.interestDeleted(w.partition(), w.interest(), w.epochVersion());
            }
        }
        return inventory;
    }

    Map<String, String> live() {
        return live;
    }

    Map<String, String> last() {
        return last;
    }

    /** Returns the expected content of both views if exactly these interests are active, by resolution from scratch. */
    static Map<String, String> expected(Set<Interest> active, SimulatedWorld world, int partitions) {
        Map<String, String> expected = new TreeMap<>();
        for (Interest interest : active) {
            NeighborhoodId id = interest.neighborhood();
            Map<Integer, List<String>> shares = new HashMap<>();
            if (id.isEverywhere()) {
                for (int p = 0; p < partitions; p++) {
                    expected.put(interestKey(p, interest), "");
                }
            }
            for (EntityId entity : world.members(id)) {
                shares.computeIfAbsent(Partitions.partitionOf(entity, partitions), p -> new ArrayList<>())
                        .add(entity.value());
            }
            shares.forEach((p, ids) -> {
                expected.put(sliceKey(p, id), String.join(" ", ids));
                expected.put(interestKey(p, interest), "");
            });
        }
        return expected;
    }

    private static void set(Map<String, String> view, String key, @Nullable String value) {
        if (value == null) {
            view.remove(key);
        } else {
            view.put(key, value);
        }
    }

    private static String key(Write write) {
        return switch (write) {
            case Write.PutSlice w -> sliceKey(w.partition(), w.neighborhood());
            case Write.DropSlice w -> sliceKey(w.partition(), w.neighborhood());
            case Write.PutInterest w -> interestKey(w.partition(), w.interest());
            case Write.DropInterest w -> interestKey(w.partition(), w.interest());
        };
    }

    private static @Nullable String value(Write write) {
        if (write instanceof Write.PutSlice w) {
            return String.join(" ", ids(w));
        }
        return write instanceof Write.PutInterest ? "" : null;
    }

    private static List<String> ids(Write.PutSlice write) {
        List<String> ids = new ArrayList<>();
        byte[] bytes = new byte[write.slice().ids().remaining()];
        write.slice().ids().duplicate().get(bytes);
        try {
            SliceIds.decode(bytes, write.slice().count(), id -> ids.add(new String(id, StandardCharsets.UTF_8)));
        } catch (UndecodableException e) {
            throw new AssertionError(e);
        }
        return ids;
    }

    private static String sliceKey(int partition, NeighborhoodId id) {
        return partition + " S " + id;
    }

    private static String interestKey(int partition, Interest interest) {
        return partition + " I " + interest;
    }
}
