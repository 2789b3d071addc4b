package io.hereabouts.bridge.neighborhood;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Slice;
import io.hereabouts.schemas.kafka.EpochVersionHeaders;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.SliceIds;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The members of some neighborhoods, read from the slices that resolvers write to the Kafka topic {@code filters}. For
 * each new neighborhood, the cache reads the topic of every generation again from its beginning. It keeps only the
 * slices of the followed neighborhoods. An older slice never replaces a newer one (by ownership epoch, then version).
 * Only the thread of the reader may change the cache; any thread may query it.
 */
public final class MembershipCache implements Membership {

    private static final Logger LOG = LoggerFactory.getLogger(MembershipCache.class);

    private record Place(int generation, int partition) {}

    private record CachedSlice(long epoch, long version, Set<String> ids) {
        boolean isAfter(CachedSlice other) {
            return epoch > other.epoch || (epoch == other.epoch && version > other.version);
        }
    }

    /**
     * The change that a new slice makes to a neighborhood.
     *
     * @param entered the entities that were members in no generation before; empty while the initial state is read
     * @param left the entities that are now members in no generation
     */
    public record Change(NeighborhoodId neighborhood, Set<String> entered, Set<String> left) {}

    private final Map<NeighborhoodId, Map<Place, CachedSlice>> slices = new ConcurrentHashMap<>();

    private final TopicReader reader;
    private final TopicCatalogue topics;
    private final Supplier<Generations> generations;
    private final boolean reportsEntries;

    /** The assigned partitions of {@code filters}, with their generations. */
    private final Map<TopicPartition, Integer> partitions = new HashMap<>();

    /** The end offsets of {@code filters} when each neighborhood was added. Earlier slices are its initial state. */
    private final Map<NeighborhoodId, Map<TopicPartition, Long>> addedAt = new HashMap<>();

    /**
     * @param reader reads committed records; it may have other partitions, which stay assigned
     * @param reportsEntries whether changes say which entities have entered. That needs end offsets, so a new
     *     neighborhood then waits until every partition has a leader
     */
    public MembershipCache(
            TopicReader reader, TopicCatalogue topics, Supplier<Generations> generations, boolean reportsEntries) {
        this.reportsEntries = reportsEntries;
        this.reader = reader;
        this.topics = topics;
        this.generations = generations;
    }

    /** The neighborhoods that the cache follows. */
    public Set<NeighborhoodId> neighborhoods() {
        return Set.copyOf(addedAt.keySet());
    }

    /** Sets the neighborhoods to follow, and applies a change of the generations. Call it before each poll. */
    public void follow(Set<NeighborhoodId> wanted) {
        Map<TopicPartition, Integer> next = wanted.isEmpty() ? Map.of() : topics.filterPartitions(generations.get());
        boolean rewinds = !addedAt.keySet().containsAll(wanted);
        if (rewinds || !next.equals(partitions)) {
            Map<TopicPartition, Long> ends =
                    rewinds && reportsEntries ? reader.consumer().endOffsets(next.keySet()) : Map.of();
            Set<TopicPartition> assignment = new HashSet<>(reader.consumer().assignment());
            assignment.removeAll(partitions.keySet());
            assignment.addAll(next.keySet());
            reader.assign(assignment);
            if (rewinds) {
                reader.seekToBeginning(next.keySet());
            }
            wanted.forEach(neighborhood -> addedAt.putIfAbsent(neighborhood, ends));
            partitions.clear();
            partitions.putAll(next);
        }
        addedAt.keySet().retainAll(wanted);
        slices.keySet().retainAll(wanted);
        slices.values()
                .forEach(slice -> slice.keySet().removeIf(place -> !partitions.containsValue(place.generation())));
    }

    /**
     * Applies a record of {@code filters}, if it is a slice of a followed neighborhood and newer than the cached one.
     */
    public Optional<Change> apply(ConsumerRecord<byte[], byte[]> record) {
        TopicPartition partition = new TopicPartition(record.topic(), record.partition());
        Integer generation = partitions.get(partition);
        if (generation == null || !Keys.isSlice(record.key())) {
            return Optional.empty();
        }
        try {
            NeighborhoodId neighborhood = Keys.parseSlice(record.key());
            Map<TopicPartition, Long> added = addedAt.get(neighborhood);
            if (added == null) {
                return Optional.empty();
            }
            boolean initial = !reportsEntries || record.offset() < added.getOrDefault(partition, 0L);
            return apply(neighborhood, new Place(generation, record.partition()), decode(record))
                    .map(change -> initial ? new Change(neighborhood, Set.of(), change.left()) : change);
        } catch (UndecodableException e) {
            LOG.warn("Skipping the slice at offset {} of {}: {}", record.offset(), partition, e.getMessage());
            return Optional.empty();
        }
    }

    private Optional<Change> apply(NeighborhoodId neighborhood, Place place, CachedSlice next) {
        Map<Place, CachedSlice> ofNeighborhood = slices.computeIfAbsent(neighborhood, n -> new ConcurrentHashMap<>());
        CachedSlice before = ofNeighborhood.get(place);
        if (before != null && before.isAfter(next)) {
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

    /** Whether the slices of the current generation have the entity. */
    public boolean containsNow(NeighborhoodId neighborhood, EntityId entity) {
        return contains(generations.get().current(), neighborhood, entity.value(), entity.bytes());
    }

    /** Whether the slices of any generation have the entity. */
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

    /** The entities of a neighborhood, once for each generation. */
    @Override
    public List<String> of(NeighborhoodId neighborhood) {
        List<String> all = new ArrayList<>();
        slices.getOrDefault(neighborhood, new HashMap<>()).values().forEach(slice -> all.addAll(slice.ids()));
        return all;
    }

    private static CachedSlice decode(ConsumerRecord<byte[], byte[]> record) throws UndecodableException {
        if (record.value() == null) {
            // A tombstone without epoch and version, for example one written by hand, counts as older than any slice.
            return new CachedSlice(
                    EpochVersionHeaders.epoch(record.headers()).orElse(Long.MIN_VALUE),
                    EpochVersionHeaders.version(record.headers()).orElse(Long.MIN_VALUE),
                    Set.of());
        }
        Slice slice = Framing.decode(record.value(), Slice.class);
        ByteBuffer packed = slice.getIds();
        byte[] bytes = new byte[packed.remaining()];
        packed.duplicate().get(bytes);
        Set<String> ids = new HashSet<>();
        SliceIds.decode(bytes, slice.getCount(), id -> ids.add(new String(id, StandardCharsets.UTF_8)));
        return new CachedSlice(slice.getOwnerEpoch(), slice.getVersion(), ids);
    }
}
