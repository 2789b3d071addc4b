package io.hereabouts.bridge.neighborhood;

import io.hereabouts.bridge.runtime.LruCache;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Slice;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.FilterBytes;
import io.hereabouts.schemas.record.SliceIds;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A cache of the entities in selected neighborhoods, read from the slices that resolvers write to the Kafka topic
 * {@code filters}.
 *
 * <p>The cache reads that Kafka topic once, starting when the first neighborhood is followed. For each further
 * neighborhood, it fetches only that neighborhood's slices, at the offsets in a {@link SliceIndex}. An older slice
 * never replaces a newer one; slices are ordered by ownership epoch, and then by version.
 *
 * <p>Only the thread of the reader may change the cache. Any thread may query it.
 */
public final class MembershipCache implements Membership {

    private static final Logger LOG = LoggerFactory.getLogger(MembershipCache.class);

    private static final int RECENT_ENTRY_BYTES = 150;

    private record RecentKey(int generation, SliceIndex.Ref ref) {}

    private record Place(int generation, int partition) {}

    private record CachedSlice(SliceIndex.Ref ref, Set<String> ids) {}

    /**
     * The change that a new slice makes to a neighborhood.
     *
     * @param entered the entities that have become members, and were not members in any generation before; empty for
     *     an old slice that is read again because its neighborhood has just been added
     * @param left the entities that are no longer members in any generation
     */
    public record Change(NeighborhoodId neighborhood, Set<String> entered, Set<String> left) {}

    /**
     * The cached slices of each followed neighborhood. A neighborhood is followed exactly if it is a key of this map.
     */
    private final Map<NeighborhoodId, Map<Place, CachedSlice>> slices = new ConcurrentHashMap<>();

    private final TopicReader reader;
    private final TopicCatalogue topics;
    private final Supplier<Generations> generations;

    /**
     * The slice index of each generation that is being read, by the name of that generation's {@code filters} topic.
     */
    private final Map<String, SliceIndex> indexes = new HashMap<>();

    /**
     * The most recently read slices of neighborhoods that are not followed, still encoded. They often save a second
     * fetch, because a neighborhood is usually followed just after it was resolved. A slice is removed as soon as it is
     * replaced or deleted.
     */
    private final LruCache<RecentKey, byte[]> recent;

    /** The generations whose partitions are assigned to the reader; null until the first neighborhood is followed. */
    private @Nullable Generations assigned;

    /**
     * Creates a cache that follows no neighborhood yet.
     *
     * @param reader must read only committed records. Partitions of other Kafka topics stay assigned to it.
     * @param recentBytes the memory for the recent slices of neighborhoods that are not followed yet
     */
    public MembershipCache(
            TopicReader reader, TopicCatalogue topics, Supplier<Generations> generations, long recentBytes) {
        this.reader = reader;
        this.topics = topics;
        this.generations = generations;
        this.recent = new LruCache<>(recentBytes, (key, value) -> RECENT_ENTRY_BYTES + value.length);
    }

    /**
     * Follows exactly these neighborhoods, and discards all others. Also does the work of {@link #followGenerations}.
     * Takes time linear in the number of neighborhoods.
     */
    public void follow(Set<NeighborhoodId> wanted) {
        followGenerations();
        slices.keySet().retainAll(wanted);
        wanted.forEach(this::add);
    }

    /**
     * Follows one more neighborhood. Its members are complete when the reader next reaches the end of its partitions.
     * All polled records must have been {@linkplain #apply applied} before this call.
     */
    public void add(NeighborhoodId neighborhood) {
        if (assigned == null) {
            assign(generations.get());
        }
        if (slices.putIfAbsent(neighborhood, new ConcurrentHashMap<>()) == null) {
            indexes.values().forEach(index -> index.of(neighborhood).forEach(ref -> load(neighborhood, index, ref)));
        }
    }

    private void load(NeighborhoodId neighborhood, SliceIndex index, SliceIndex.Ref ref) {
        byte[] value = recent.get(new RecentKey(index.generation, ref));
        if (value == null && !ref.deleted()) {
            index.readAgain(ref);
            return;
        }
        try {
            Objects.requireNonNull(slices.get(neighborhood))
                    .put(new Place(index.generation, ref.partition()), decode(ref, value));
        } catch (UndecodableException e) {
            LOG.warn("Skipping a slice of neighborhood {}: {}", neighborhood, e.getMessage());
        }
    }

    /**
     * Updates the reader's partitions if a partition expansion has added or removed a generation. Call this method or
     * {@link #follow} before each poll.
     */
    public void followGenerations() {
        if (assigned != null && !assigned.equals(generations.get())) {
            assign(generations.get());
        }
    }

    private void assign(Generations next) {
        Map<TopicPartition, Integer> partitions = topics.filterPartitions(next);
        Set<TopicPartition> assignment = new HashSet<>(reader.consumer().assignment());
        assignment.removeIf(partition -> indexes.containsKey(partition.topic()));
        assignment.addAll(partitions.keySet());
        reader.assign(assignment);
        assigned = next;
        partitions.forEach((partition, generation) ->
                indexes.computeIfAbsent(partition.topic(), topic -> new SliceIndex(generation, topic, reader)));
        Set<Integer> numbers = Set.copyOf(partitions.values());
        indexes.values().removeIf(index -> !numbers.contains(index.generation));
        slices.values().forEach(slice -> slice.keySet().removeIf(place -> !numbers.contains(place.generation())));
    }

    /** Applies a polled record of {@code filters}. Returns the change to a followed neighborhood, if there is one. */
    public Optional<Change> apply(ConsumerRecord<byte[], byte[]> record) {
        SliceIndex index = indexes.get(record.topic());
        if (index == null) {
            return Optional.empty();
        }
        SliceIndex.Reading reading = index.advance(record.partition(), record.offset());
        if (reading == SliceIndex.Reading.DUPLICATE || !Keys.isSlice(record.key())) {
            return Optional.empty();
        }
        TopicPartition partition = new TopicPartition(record.topic(), record.partition());
        try {
            NeighborhoodId neighborhood = Keys.parseSlice(record.key());
            SliceIndex.Ref ref = SliceIndex.Ref.of(record);
            index.put(neighborhood, ref)
                    .ifPresent(replaced -> recent.remove(new RecentKey(index.generation, replaced)));
            if (!slices.containsKey(neighborhood)) {
                if (!ref.deleted()) {
                    recent.put(new RecentKey(index.generation, ref), record.value());
                }
                return Optional.empty();
            }
            boolean isOld = reading == SliceIndex.Reading.REQUESTED;
            return apply(neighborhood, new Place(index.generation, record.partition()), decode(ref, record.value()))
                    .map(change -> isOld ? new Change(neighborhood, Set.of(), change.left()) : change);
        } catch (UndecodableException e) {
            LOG.warn("Skipping the slice at offset {} of {}: {}", record.offset(), partition, e.getMessage());
            return Optional.empty();
        }
    }

    private Optional<Change> apply(NeighborhoodId neighborhood, Place place, CachedSlice next) {
        Map<Place, CachedSlice> ofNeighborhood = Objects.requireNonNull(slices.get(neighborhood));
        CachedSlice before = ofNeighborhood.get(place);
        if (before != null && before.ref().isAfter(next.ref())) {
            return Optional.empty();
        }
        Set<String> ids = before == null ? Set.of() : before.ids();
        ofNeighborhood.put(place, next);
        Set<String> entered = without(next.ids(), ids);
        Set<String> left = without(ids, next.ids());
        ofNeighborhood.forEach((other, slice) -> {
            if (other.generation() != place.generation()) {
                entered.removeAll(slice.ids());
                left.removeAll(slice.ids());
            }
        });
        return entered.isEmpty() && left.isEmpty()
                ? Optional.empty()
                : Optional.of(new Change(neighborhood, entered, left));
    }

    private static Set<String> without(Set<String> all, Set<String> some) {
        Set<String> rest = new HashSet<>();
        for (String each : all) {
            if (!some.contains(each)) {
                rest.add(each);
            }
        }
        return rest;
    }

    /** Returns whether the entity is in the neighborhood, according to the slices of the current generation only. */
    public boolean containsNow(NeighborhoodId neighborhood, EntityId entity) {
        return contains(generations.get().current(), neighborhood, entity.value(), entity.bytes());
    }

    /** Returns whether the entity is in the neighborhood, according to the slices of any generation. */
    @Override
    public boolean contains(NeighborhoodId neighborhood, String entity) {
        byte[] key = entity.getBytes(StandardCharsets.UTF_8);
        return generations.get().all().stream().anyMatch(generation -> contains(generation, neighborhood, entity, key));
    }

    private boolean contains(Generation generation, NeighborhoodId neighborhood, String entity, byte[] key) {
        Map<Place, CachedSlice> ofNeighborhood = slices.getOrDefault(neighborhood, Map.of());
        CachedSlice slice = ofNeighborhood.get(
                new Place(generation.number(), Partitions.partitionOf(key, generation.partitions())));
        return slice != null && slice.ids().contains(entity);
    }

    @Override
    public int count(NeighborhoodId neighborhood) {
        return slices.getOrDefault(neighborhood, new HashMap<>()).values().stream()
                .mapToInt(slice -> slice.ids().size())
                .sum();
    }

    /**
     * Returns the ids of the neighborhood's entities. During a partition expansion, an id occurs once for each
     * generation.
     */
    @Override
    public List<String> of(NeighborhoodId neighborhood) {
        List<String> all = new ArrayList<>();
        slices.getOrDefault(neighborhood, new HashMap<>()).values().forEach(slice -> all.addAll(slice.ids()));
        return all;
    }

    @Override
    public List<Set<String>> slices(NeighborhoodId neighborhood, Predicate<SourcePosition> test) {
        List<Set<String>> found = new ArrayList<>();
        slices.getOrDefault(neighborhood, Map.of()).forEach((place, slice) -> {
            if (test.test(new SourcePosition(
                    place.generation(), place.partition(), slice.ref().offset()))) {
                found.add(slice.ids());
            }
        });
        return found;
    }

    /** Returns the position of a polled record of {@code filters}; empty if its generation is no longer read. */
    public Optional<SourcePosition> positionOf(ConsumerRecord<byte[], byte[]> record) {
        return Optional.ofNullable(indexes.get(record.topic()))
                .map(index -> new SourcePosition(index.generation, record.partition(), record.offset()));
    }

    private static CachedSlice decode(SliceIndex.Ref ref, byte @Nullable [] value) throws UndecodableException {
        if (value == null) {
            return new CachedSlice(ref, Set.of());
        }
        Slice slice = FilterBytes.slice(value);
        ByteBuffer packed = slice.getIds();
        byte[] bytes = new byte[packed.remaining()];
        packed.duplicate().get(bytes);
        Set<String> ids = new HashSet<>();
        SliceIds.decode(bytes, slice.getCount(), id -> ids.add(new String(id, StandardCharsets.UTF_8)));
        return new CachedSlice(ref, ids);
    }
}
