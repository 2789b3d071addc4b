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
 * The filters of one partition: entity → neighborhoods (from slices) → interests (topic filter, edge). A lookup also
 * finds the {@link DirectInterests}, which the indexes of all partitions share.
 *
 * <p>Each write carries (owner epoch, version). Writes may arrive in any order and more than once: a write older than
 * what is known has no effect, even if what is known is a removal; the latest {@code maxTombstones} removals are
 * remembered until they {@linkplain #ageTombstones expire}. A removal wins over a write of the same version. A slice
 * without an interest matches nothing, nor does an interest without a slice.
 *
 * <p>The cost of a lookup does not depend on how many entities and topic filters there are. It grows with the
 * interests, shared ones included, of the neighborhoods that hold the entity, and with the plain subscriptions
 * ({@link NeighborhoodId#EVERYWHERE}) that match. Not thread-safe: each task has its own.
 */
public final class FilterIndex {

    private final EntityTable entities = new EntityTable();
    private final TopicFilters filters = new TopicFilters();
    private final PlainGroups plainGroups = new PlainGroups();
    private final DirectInterests direct;
    private final TopicCache topics;
    private final CurrentTopic name;
    private final Tombstones tombstones;
    private final SharedInterests shares;

    private final Routes routes = new Routes();
    private final NeighborhoodTable neighborhoods = new NeighborhoodTable(routes);
    private final Slices slices = new Slices();
    private final Interests interests = new Interests(routes);
    private final IntStack found = new IntStack();

    private final Map<EdgeId, Integer> edgeCodes = new HashMap<>();
    private EdgeId[] edges = new EdgeId[8];

    private final long[] regionHandles = new long[Region.MAX_PER_LOCATION];
    private int regions;

    private boolean loading;
    private long pairs;

    /** An empty index that has no direct interests, and takes every edge to be alive. */
    public FilterIndex(int maxTombstones, long topicCacheBytes) {
        this(maxTombstones, topicCacheBytes, edge -> true, new DirectInterests());
    }

    /**
     * An empty index.
     *
     * @param maxTombstones how many removals are remembered, at least 1
     * @param topicCacheBytes how many bytes may be spent on remembering topic names
     * @param isAlive whether an edge was heard of lately; within a group, edges that were are preferred
     * @param direct is only read by this index; any thread may change it
     */
    public FilterIndex(int maxTombstones, long topicCacheBytes, Predicate<EdgeId> isAlive, DirectInterests direct) {
        this.direct = direct;
        this.shares = new SharedInterests(isAlive);
        this.tombstones = new Tombstones(maxTombstones);
        this.topics = new TopicCache(filters, topicCacheBytes);
        this.name = new CurrentTopic(filters, topics);
    }

    /**
     * Begins to fill this empty index. Until {@link #loaded}, writes cost much less and no entity is in a neighborhood.
     */
    public void load() {
        loading = true;
    }

    /** Ends the loading that {@link #load} began; takes time proportional to the (entity, neighborhood) pairs. */
    public void loaded() {
        entities.fill(neighborhoods.codes(), slices);
        loading = false;
    }

    /**
     * Replaces the neighborhood's slice as a whole, unless this write is older than what is known.
     *
     * @param ids the entities' UTF-8 bytes, duplicates allowed
     * @throws IllegalArgumentException if the neighborhood has no members or an id is not 1 to 256 bytes; nothing is
     *     changed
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
    }

    /** Removes the neighborhood's slice, unless it was written after this version. */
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
     * Adds an interest, unless this write is older than its removal.
     *
     * @return whether the interest is active now, by this write or by another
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
                || !interests.renew(neighborhood, Routes.interest(filter, edge), epoch, version)) {
            int used = filters.use(interest.topicFilter());
            interests.add(neighborhood, Routes.interest(used, edge), epoch, version);
        }
        return true;
    }

    /**
     * Removes an interest, unless it was written after this version.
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
        long written = Routes.interest(filter, edge);
        // negative if nobody uses the topic filter or has such an edge
        if (neighborhood == NeighborhoodTable.UNKNOWN || written < 0 || !interests.contains(neighborhood, written)) {
            tombstones.remember(interest, epoch, version);
        } else if (interests.isRemovable(neighborhood, written, epoch, version)) {
            tombstones.remember(interest, epoch, version);
            interests.remove(neighborhood, written);
            filters.release(filter);
            forgetIfUnused(neighborhood);
            renumberFilters();
        }
    }

    /**
     * Makes each remembered removal one tick older; the caller decides how long a tick is.
     *
     * @param maxTicks a removal that is then older is forgotten, so that an older write takes effect again
     */
    public void ageTombstones(int maxTicks) {
        tombstones.age(maxTicks);
    }

    private static void requireNotDirect(Interest interest) {
        if (interest.isDirect()) {
            throw new IllegalArgumentException(interest + " is direct, and belongs in DirectInterests");
        }
    }

    /** A group of {@code *} is kept like a neighborhood without a slice, which is found by its topic filter. */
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
     * Finds who is interested in a publication.
     *
     * @param entity the entity's UTF-8 bytes
     * @param topic holds the topic name as UTF-8, {@code length} bytes, at least 1, from {@code from}
     * @param out filled with the answer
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
     * Adds to the answer of the {@link #lookup} just made those who are interested in a region that has the location.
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
     * Finds the next edge of a group for a publication with a geofence, in the order in which {@link #lookup} prefers
     * them: so each gets it once at most.
     *
     * @param entity as for that lookup
     * @param origin the interest of the edge that has no member inside the geofence
     * @param out filled with the answer: one edge, or none after the last
     */
    public void lookupNextEdge(byte[] entity, Interest origin, Matches out) {
        out.begin(edges, edgeCodes.size());
        shares.addNext(origin.group(), Rendezvous.hash(entity), origin.edge(), out);
    }

    /**
     * Finds another edge for a publication that one edge could not deliver to its group.
     *
     * @param entity the entity's UTF-8 bytes
     * @param origin the interest that could not be served; its edge is chosen again only if no other edge of the group
     *     lives
     * @param hops how often the publication was rerouted; the choice differs each time, so that it does not go back
     *     and forth between two edges
     * @param out filled with the answer: one edge, or none if the group has no members any more
     */
    public void lookupForReroute(byte[] entity, Interest origin, int hops, Matches out) {
        out.begin(edges, edgeCodes.size());
        shares.addForReroute(origin.group(), Rendezvous.weight(Rendezvous.hash(entity), hops), origin.edge(), out);
    }

    /** (entity, neighborhood) pairs. */
    public long pairs() {
        return pairs;
    }

    /** The number of active interests, without the direct interests. */
    public long interests() {
        return interests.size() + shares.size();
    }

    /** Entities that are in a neighborhood. */
    public int entities() {
        return entities.size();
    }

    /** Estimates the heap of slices, interests and cached topic names, without removals and direct interests. O(1). */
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
        // The count is read before the interests, so a concurrent change makes the next lookup read them again.
        long modCount = direct.plainModCount() + plainGroups.modCount();
        if (!topic.isStamped(modCount)) {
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

    /** Returns the code of each edge with a matching interest in {@code *}, and {@code ~code} of each such group. */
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
            if (routes.interest(found.get(i)) == Routes.SHARED) {
                shares.addChosen(found.get(i), entity, name, known, out);
            }
        }
    }

    /** Adds the edges that are interested through this neighborhood alone; true if it has shared interests, too. */
    private boolean addInterested(int code, TopicCache.@Nullable Entry known, Matches out) {
        long only = routes.interest(code);
        if (only >= 0) {
            if (name.matches(known, Routes.filter(only))) {
                out.addFirst(Routes.edge(only), routes.handle(code));
            }
        } else if (only != Routes.NOBODY) {
            interests.addMatching(code, name, known, out);
        }
        return only == Routes.SHARED;
    }

    /**
     * Changes which entities the neighborhood holds; those that stay are not touched. While loading, only counts the
     * pairs.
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
        if (!slices.has(neighborhood) && routes.interest(neighborhood) == Routes.NOBODY) {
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
