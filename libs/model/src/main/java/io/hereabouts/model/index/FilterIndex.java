package io.hereabouts.model.index;

import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Group;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.share.Rendezvous;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The routing table of one Kafka partition, which finds the edges that must receive a publication. It maps each entity
 * to the neighborhoods whose slices contain it, and each neighborhood to its interests (topic filter, edge). A lookup
 * also searches the {@link DirectInterests}, which the indexes of all partitions share. Not thread-safe: each router
 * task has its own index.
 *
 * <p>Each write carries an ownership epoch and a version, so writes may arrive in any order and more than once. A write
 * has no effect if the index already has a newer write or a newer removal. A removal also wins over a write of the same
 * version. For that purpose, the index keeps tombstones for the latest {@code maxTombstones} removals until they
 * {@linkplain #ageTombstones expire}. A slice without an interest matches nothing, and neither does an interest in a
 * neighborhood whose slice is missing.
 *
 * <p>The cost of a lookup does not depend on the total number of entities and topic filters. It grows with the
 * interests, shared or not, in the neighborhoods that contain the entity, and with the matching plain subscriptions
 * ({@link NeighborhoodId#EVERYWHERE}).
 */
public final class FilterIndex {

    /** The number of unused entities that a bulk load may always keep, so that it rarely has to delete them. */
    private static final int SPARE_ENTITIES_WHILE_LOADING = 65_536;

    private final EntityTable entities = new EntityTable();
    private final TopicFilters filters = new TopicFilters();
    private final PlainGroups plainGroups = new PlainGroups();
    private final DirectInterests direct;
    private final TopicCache topics;
    private final CurrentTopic name;
    private final Tombstones tombstones;
    private final SharedInterests shares;

    private final NeighborhoodRoutes routes = new NeighborhoodRoutes();
    private final NeighborhoodTable neighborhoods = new NeighborhoodTable(routes);
    private final Slices slices = new Slices();
    private final UnsharedInterests interests = new UnsharedInterests(routes);
    private final IntStack found = new IntStack();

    private final Map<EdgeId, Integer> edgeCodes = new HashMap<>();
    private EdgeId[] edges = new EdgeId[8];

    /** The number of unshared interests, for each edge that has any. */
    private final Map<EdgeId, Integer> unsharedByEdge = new HashMap<>();

    private final long[] regionHandles = new long[Region.MAX_PER_LOCATION];
    private int regions;

    private boolean loading;
    private long pairs;

    /** Creates an empty index that has no direct interests, and considers every edge alive. */
    public FilterIndex(int maxTombstones, long topicCacheBytes) {
        this(maxTombstones, topicCacheBytes, edge -> true, new DirectInterests());
    }

    /**
     * Creates an empty index.
     *
     * @param maxTombstones the number of removals to remember; at least 1
     * @param topicCacheBytes the size limit of the cache that stores which topic filters match which topic names
     * @param isAlive tests whether an edge has been seen recently. A shared subscription group prefers such edges.
     * @param direct the direct interests. This index only reads them, and any thread may change them.
     */
    public FilterIndex(int maxTombstones, long topicCacheBytes, Predicate<EdgeId> isAlive, DirectInterests direct) {
        this.direct = direct;
        this.shares = new SharedInterests(isAlive);
        this.tombstones = new Tombstones(maxTombstones);
        this.topics = new TopicCache(filters, topicCacheBytes);
        this.name = new CurrentTopic(filters, topics);
    }

    /**
     * Starts the initial bulk load of this empty index. Until {@link #loaded} is called, writes are much cheaper, but
     * the results of lookups are undefined.
     */
    public void load() {
        loading = true;
    }

    /**
     * Finishes the bulk load that {@link #load} started. Takes time in proportion to the (entity, neighborhood) pairs.
     */
    public void loaded() {
        entities.fill(neighborhoods.codes(), slices);
        loading = false;
    }

    /**
     * Replaces the whole slice of a neighborhood, unless the index has a write or removal that is at least as new.
     *
     * @param ids the ids of the slice's entities in UTF-8; duplicates are allowed
     * @throws IllegalArgumentException if the neighborhood is {@code *} or a region, or if an id does not have 1 to 256
     *     bytes. The index is then unchanged.
     */
    public void applySlice(NeighborhoodId id, long epoch, long version, List<byte[]> ids) {
        if (!id.hasMembers()) {
            throw new IllegalArgumentException("the neighborhood " + id + " has no slices");
        }
        for (byte[] entity : ids) {
            EntityTable.check(entity);
        }
        int known = neighborhoods.find(id);
        boolean isNew = known == NeighborhoodTable.UNKNOWN;
        if (tombstones.outdates(id, epoch, version) || (!isNew && !slices.isOlder(known, epoch, version))) {
            return;
        }
        tombstones.forget(id);
        int neighborhood = isNew ? create(id) : known;
        int[] wanted = entities.intern(ids);
        replace(neighborhood, wanted);
        slices.put(neighborhood, wanted, epoch, version);
        if (loading && entities.size() > 2 * pairs + SPARE_ENTITIES_WHILE_LOADING) {
            // This deletes the entities that only replaced or removed slices have contained.
            entities.fill(neighborhoods.codes(), slices);
        }
    }

    /** Removes the slice of a neighborhood, unless the slice was written after this epoch and version. */
    public void removeSlice(NeighborhoodId id, long epoch, long version) {
        int known = neighborhoods.find(id);
        boolean isThere = known != NeighborhoodTable.UNKNOWN && slices.has(known);
        if (isThere && slices.isAfter(known, epoch, version)) {
            return;
        }
        if (!tombstones.outdates(id, epoch, version)) {
            tombstones.remember(id, epoch, version);
        }
        if (isThere) {
            replace(known, new int[0]);
            slices.remove(known);
            forgetIfUnused(known);
        }
    }

    /**
     * Adds an interest, unless the index has a removal of that interest that is at least as new.
     *
     * @return whether the interest is now active, through this write or an earlier one
     * @throws IllegalArgumentException if the interest is {@linkplain Interest#isDirect direct}
     */
    public boolean applyInterest(Interest interest, long epoch, long version) {
        requireNotDirect(interest);
        if (tombstones.outdates(interest, epoch, version)) {
            return false;
        }
        tombstones.forget(interest);
        int edge = edgeCode(interest.edge());
        NeighborhoodId id = indexedUnder(interest);
        int known = neighborhoods.find(id);
        int neighborhood = known == NeighborhoodTable.UNKNOWN ? create(id) : known;
        if (interest.isShared()) {
            share(neighborhood, interest, edge, epoch, version);
            return true;
        }
        int filter = filters.find(interest.topicFilter());
        if (filter == TopicFilters.UNKNOWN
                || !interests.renew(neighborhood, NeighborhoodRoutes.interest(filter, edge), epoch, version)) {
            int used = filters.use(interest.topicFilter());
            interests.add(neighborhood, NeighborhoodRoutes.interest(used, edge), epoch, version);
            unsharedByEdge.merge(interest.edge(), 1, Integer::sum);
        }
        return true;
    }

    /**
     * Removes an interest, unless the interest was written after this epoch and version.
     *
     * @throws IllegalArgumentException if the interest is {@linkplain Interest#isDirect direct}
     */
    public void removeInterest(Interest interest, long epoch, long version) {
        requireNotDirect(interest);
        if (tombstones.outdates(interest, epoch, version)) {
            return;
        }
        int edge = edgeCodes.getOrDefault(interest.edge(), -1);
        int neighborhood = neighborhoods.find(indexedUnder(interest));
        if (interest.isShared()) {
            unshare(neighborhood, interest, edge, epoch, version);
            return;
        }
        int filter = filters.find(interest.topicFilter());
        long written = NeighborhoodRoutes.interest(filter, edge);
        // The packed interest is negative if this index does not know the topic filter or the edge.
        if (neighborhood == NeighborhoodTable.UNKNOWN || written < 0 || !interests.contains(neighborhood, written)) {
            tombstones.remember(interest, epoch, version);
        } else if (interests.isRemovable(neighborhood, written, epoch, version)) {
            tombstones.remember(interest, epoch, version);
            interests.remove(neighborhood, written);
            unsharedByEdge.computeIfPresent(interest.edge(), (same, count) -> count == 1 ? null : count - 1);
            filters.release(filter);
            forgetIfUnused(neighborhood);
            renumberFilters();
        }
    }

    /**
     * Ages all tombstones by one tick. The caller defines the length of a tick by how often it calls this method.
     *
     * @param maxTicks the age beyond which a tombstone is deleted. An older write of its key can then take effect
     *     again.
     */
    public void ageTombstones(int maxTicks) {
        tombstones.age(maxTicks);
    }

    private static void requireNotDirect(Interest interest) {
        if (interest.isDirect()) {
            throw new IllegalArgumentException(interest + " is direct, and belongs in DirectInterests");
        }
    }

    /**
     * Returns the neighborhood id under which an interest is stored. A group of plain shared subscriptions is stored
     * under the group's own id, like a neighborhood without a slice, and is found through {@link PlainGroups}.
     */
    private static NeighborhoodId indexedUnder(Interest interest) {
        return interest.neighborhood().isEverywhere() ? interest.group().id() : interest.neighborhood();
    }

    private void share(int neighborhood, Interest interest, int edge, long epoch, long version) {
        Group group = interest.group();
        if (!shares.renew(group, edge, epoch, version)) {
            int filter = filters.use(interest.topicFilter());
            shares.add(group, neighborhood, filter, edge, interest.edge(), epoch, version);
            interests.setShared(neighborhood, true);
            if (interest.neighborhood().isEverywhere()) {
                plainGroups.add(interest.topicFilter(), neighborhood);
            }
        }
    }

    private void unshare(int neighborhood, Interest interest, int edge, long epoch, long version) {
        Group group = interest.group();
        if (neighborhood == NeighborhoodTable.UNKNOWN || !shares.contains(group, edge)) {
            tombstones.remember(interest, epoch, version);
        } else if (shares.isRemovable(group, edge, epoch, version)) {
            tombstones.remember(interest, epoch, version);
            shares.remove(group, edge);
            filters.release(filters.find(interest.topicFilter()));
            interests.setShared(neighborhood, shares.hasAny(neighborhood));
            if (interest.neighborhood().isEverywhere() && !shares.hasAny(neighborhood)) {
                plainGroups.remove(interest.topicFilter(), neighborhood);
            }
            forgetIfUnused(neighborhood);
            renumberFilters();
        }
    }

    /**
     * Finds the edges that must receive a publication because of its entity or a plain subscription. For a publication
     * with a location, call {@link #lookupRegions} next.
     *
     * @param entity the entity id in UTF-8
     * @param topic contains the topic name in UTF-8: {@code length} bytes, at least 1, beginning at {@code from}
     * @param out is cleared, and then receives the result
     */
    public void lookup(byte[] entity, byte[] topic, int from, int length, Matches out) {
        out.begin(edges, edgeCodes.size());
        int count = entities.neighborhoods(entity, found);
        boolean hasPlain = direct.hasPlain() || !plainGroups.isEmpty();
        if (count == 0 && !hasPlain) {
            return;
        }
        TopicCache.Entry known = name.next(topic, from, length);
        if (hasPlain) {
            known = known == null ? name.find() : known;
            addEverywhere(entity, known, out);
        }
        if (count > 0) {
            out.entityIsKnown();
        }
        boolean shared = false;
        for (int i = 0; i < count; i++) {
            shared |= addInterested(found.get(i), known, out);
        }
        if (shared) {
            addShared(Rendezvous.hash(entity), count, known, out);
        }
    }

    /**
     * Adds the edges that have a matching interest in a region that contains the location. Call this method directly
     * after {@link #lookup}, with the same entity, topic name and {@code out}.
     */
    public void lookupRegions(double lon, double lat, byte[] entity, byte[] topic, int from, int length, Matches out) {
        if (regions == 0 && !direct.hasRegions()) {
            return;
        }
        int count = Region.handlesAt(lon, lat, regionHandles);
        TopicCache.Entry known = name.next(topic, from, length);
        String topicName = known == null ? new String(topic, from, length, StandardCharsets.UTF_8) : known.name;
        for (int i = 0; i < count; i++) {
            long handle = regionHandles[i];
            direct.forEachMatching(handle, topicName, edge -> out.add(edgeCode(edge, out), handle));
            int region = neighborhoods.findRegion(handle);
            if (region != NeighborhoodTable.UNKNOWN) {
                shares.addChosen(region, Rendezvous.hash(entity), name, known, out);
            }
        }
    }

    /**
     * Finds the edges that may have a subscription to events. Such a subscription is never shared, and is routed by a
     * neighborhood or by {@link Region#EARTH}.
     *
     * @param out is cleared, and then receives each of these edges with the given handle
     */
    public void lookupDetectingEdges(long handle, Matches out) {
        out.begin(edges, edgeCodes.size());
        unsharedByEdge.keySet().forEach(edge -> out.add(edgeCode(edge, out), handle));
        direct.edgesOnEarth().forEach(edge -> out.add(edgeCode(edge, out), handle));
    }

    /**
     * Finds the next edge of a shared subscription group for a publication with a geofence, after one edge found no
     * member inside that geofence. Edges are tried in the order in which {@link #lookup} prefers them, so each edge
     * receives the publication at most once.
     *
     * @param entity the same entity id as in the original lookup
     * @param origin the interest of the edge that has no member inside the geofence
     * @param out receives one edge, or no edge if all have been tried
     */
    public void lookupNextEdge(byte[] entity, Interest origin, Matches out) {
        out.begin(edges, edgeCodes.size());
        shares.addNext(origin.group(), Rendezvous.hash(entity), origin.edge(), out);
    }

    /**
     * Finds another edge of a shared subscription group for a publication that one edge could not deliver.
     *
     * @param entity the entity id in UTF-8
     * @param origin the interest of the edge that could not deliver. That edge is chosen again only if no other edge of
     *     the group is alive.
     * @param hops how often the publication has been rerouted. The choice depends on this number, so that the
     *     publication does not go back and forth between two edges.
     * @param out receives one edge, or no edge if the group no longer has members
     */
    public void lookupForReroute(byte[] entity, Interest origin, int hops, Matches out) {
        out.begin(edges, edgeCodes.size());
        shares.addForReroute(origin.group(), Rendezvous.weight(Rendezvous.hash(entity), hops), origin.edge(), out);
    }

    /** Returns the number of (entity, neighborhood) pairs, which is the total size of all slices. */
    public long pairs() {
        return pairs;
    }

    /** Returns the number of active interests, not counting the direct interests. */
    public long interests() {
        return interests.size() + shares.size();
    }

    /** Returns the number of distinct entities that are in at least one neighborhood. */
    public int entities() {
        return entities.size();
    }

    /**
     * Returns the estimated heap size in bytes of the slices, the interests and the cached topic names. Tombstones and
     * direct interests are not included. Takes constant time.
     */
    public long heapBytes() {
        return entities.heapBytes()
                + filters.heapBytes()
                + topics.heapBytes()
                + routes.heapBytes()
                + shares.heapBytes()
                + plainGroups.heapBytes()
                + neighborhoods.heapBytes()
                + slices.heapBytes()
                + interests.heapBytes();
    }

    private void addEverywhere(byte[] entity, TopicCache.Entry topic, Matches out) {
        // The modification count is read before the interests, so that after a concurrent change the next lookup reads
        // the interests again.
        long modCount = direct.plainModCount() + plainGroups.modCount();
        if (!topic.isUpToDate(modCount)) {
            topics.edgesOfEverywhere(topic, matchEverywhere(topic.name, out), modCount);
        }
        for (int edge : topic.edgesOfEverywhere()) {
            if (edge >= 0) {
                out.add(edge, NeighborhoodId.EVERYWHERE.handle());
            } else {
                shares.addChosen(~edge, Rendezvous.hash(entity), name, topic, out);
            }
        }
    }

    /**
     * Finds the plain subscriptions that match a topic name. The result contains the code of each edge with a matching
     * interest, and the bitwise complement ({@code ~code}) of the code of each matching shared subscription group.
     */
    private int[] matchEverywhere(String topicName, Matches out) {
        Set<Integer> codes = new HashSet<>();
        direct.forEachMatching(NeighborhoodId.EVERYWHERE.handle(), topicName, edge -> codes.add(edgeCode(edge, out)));
        plainGroups.forEachMatching(topicName, group -> codes.add(~group));
        int[] matching = new int[codes.size()];
        int next = 0;
        for (int code : codes) {
            matching[next++] = code;
        }
        return matching;
    }

    private void addShared(long entity, int count, TopicCache.@Nullable Entry known, Matches out) {
        for (int i = 0; i < count; i++) {
            if (routes.interest(found.get(i)) == NeighborhoodRoutes.SHARED) {
                shares.addChosen(found.get(i), entity, name, known, out);
            }
        }
    }

    /**
     * Adds the edges that have a matching unshared interest in the neighborhood with this code.
     *
     * @return whether the neighborhood also has shared interests
     */
    private boolean addInterested(int code, TopicCache.@Nullable Entry known, Matches out) {
        long only = routes.interest(code);
        if (only >= 0) {
            if (name.matches(known, NeighborhoodRoutes.filter(only))) {
                out.addDistinct(NeighborhoodRoutes.edge(only), routes.handle(code));
            }
        } else if (only != NeighborhoodRoutes.NOBODY) {
            interests.addMatching(code, name, known, out);
        }
        return only == NeighborhoodRoutes.SHARED;
    }

    /**
     * Updates the entity table for a neighborhood's new slice. Entities that stay in the slice are not touched. During
     * a bulk load, only the number of pairs is updated.
     */
    private void replace(int neighborhood, int[] wanted) {
        int[] present = slices.entities(neighborhood);
        pairs += wanted.length - present.length;
        if (loading) {
            return;
        }
        forEachMissing(wanted, present, entity -> entities.add(entity, neighborhood));
        forEachMissing(present, wanted, entity -> entities.remove(entity, neighborhood));
        entities.compact();
    }

    private static void forEachMissing(int[] from, int[] in, java.util.function.IntConsumer each) {
        int at = 0;
        for (int value : from) {
            while (at < in.length && in[at] < value) {
                at++;
            }
            if (at == in.length || in[at] != value) {
                each.accept(value);
            }
        }
    }

    private int create(NeighborhoodId id) {
        regions += id.isRegion() ? 1 : 0;
        int neighborhood = neighborhoods.create(id);
        slices.create(neighborhood);
        interests.create(neighborhood);
        return neighborhood;
    }

    private void forgetIfUnused(int neighborhood) {
        if (!slices.has(neighborhood) && routes.interest(neighborhood) == NeighborhoodRoutes.NOBODY) {
            regions -= neighborhoods.isRegion(neighborhood) ? 1 : 0;
            neighborhoods.remove(neighborhood);
        }
    }

    private void renumberFilters() {
        if (!filters.isMostlyDead()) {
            return;
        }
        int[] moved = filters.renumber();
        shares.renumber(moved);
        interests.renumber(moved, neighborhoods.codes());
        topics.clear();
    }

    /** Returns the code of an edge during a lookup. The edge of a direct interest may be new to this index. */
    private int edgeCode(EdgeId edge, Matches out) {
        int code = edgeCode(edge);
        out.setEdges(edges, edgeCodes.size());
        return code;
    }

    private int edgeCode(EdgeId edge) {
        Integer known = edgeCodes.get(edge);
        if (known != null) {
            return known;
        }
        int code = edgeCodes.size();
        if (code == edges.length) {
            edges = Arrays.copyOf(edges, code * 2);
        }
        edges[code] = edge;
        edgeCodes.put(edge, code);
        return code;
    }
}
