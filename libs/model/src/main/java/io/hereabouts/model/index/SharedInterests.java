package io.hereabouts.model.index;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Group;
import io.hereabouts.model.share.Rendezvous;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The shared subscription groups of each neighborhood in a {@link FilterIndex}, with the edges that have members in
 * each group. Not thread-safe.
 *
 * <p>A publication goes to one edge of a group. {@link Rendezvous} hashing chooses that edge by the publication's
 * entity, among the live edges, or among all edges if none is alive. Shared interests are stored apart from the
 * unshared {@link UnsharedInterests}, so that they add no cost to those.
 */
final class SharedInterests {

    private static final int GROUP_BYTES = 160;
    private static final int MEMBER_BYTES = 56;

    /** An edge that has at least one subscriber in a group, with the epoch and version of that edge's interest. */
    private static final class Member {
        final int edge;
        final EdgeId id;
        final long hash;
        long epoch;
        long version;

        Member(int edge, EdgeId id, long epoch, long version) {
            this.edge = edge;
            this.id = id;
            this.hash = Rendezvous.hash(id.value());
            this.epoch = epoch;
            this.version = version;
        }
    }

    /** One shared subscription group, with all edges that have subscribers in it. */
    private static final class Edges {
        final long handle;
        final int neighborhood;
        int filter;
        final List<Member> members = new ArrayList<>(2);

        Edges(long handle, int neighborhood, int filter) {
            this.handle = handle;
            this.neighborhood = neighborhood;
            this.filter = filter;
        }

        @Nullable
        Member member(int edge) {
            for (Member member : members) {
                if (member.edge == edge) {
                    return member;
                }
            }
            return null;
        }
    }

    private final Map<Integer, List<Edges>> byNeighborhood = new HashMap<>();
    private final Map<Group, Edges> groups = new HashMap<>();
    private final Predicate<EdgeId> isAlive;
    private int size;

    /**
     * Creates an empty table.
     *
     * @param isAlive tests whether an edge has been seen recently; called whenever an edge is chosen
     */
    SharedInterests(Predicate<EdgeId> isAlive) {
        this.isAlive = isAlive;
    }

    /** Returns the number of shared interests, which is the number of (group, edge) pairs. */
    int size() {
        return size;
    }

    /** Returns whether the neighborhood with this code has at least one group. */
    boolean hasAny(int neighborhood) {
        return size > 0 && byNeighborhood.containsKey(neighborhood);
    }

    /** Returns whether the edge with this code has an interest in the group. */
    boolean contains(Group shared, int edge) {
        return find(shared, edge) != null;
    }

    private @Nullable Member find(Group shared, int edge) {
        Edges group = groups.get(shared);
        return group == null ? null : group.member(edge);
    }

    /** Adds an edge that is not in the group yet, and creates the group if necessary. */
    void add(Group shared, int neighborhood, int filter, int edge, EdgeId id, long epoch, long version) {
        Edges group = groups.computeIfAbsent(shared, s -> {
            Edges made = new Edges(shared.handle(), neighborhood, filter);
            byNeighborhood
                    .computeIfAbsent(neighborhood, n -> new ArrayList<>(1))
                    .add(made);
            return made;
        });
        group.members.add(new Member(edge, id, epoch, version));
        size++;
    }

    /**
     * Updates the epoch and version of an edge's interest, if the given ones are newer.
     *
     * @return false if the edge is not in the group
     */
    boolean renew(Group shared, int edge, long epoch, long version) {
        Member member = find(shared, edge);
        if (member != null && EpochVersions.isAfter(epoch, version, member.epoch, member.version)) {
            member.epoch = epoch;
            member.version = version;
        }
        return member != null;
    }

    /** Returns whether the edge is in the group, and a removal with this epoch and version is at least as new. */
    boolean isRemovable(Group shared, int edge, long epoch, long version) {
        Member member = find(shared, edge);
        return member != null && !EpochVersions.isAfter(member.epoch, member.version, epoch, version);
    }

    /** Removes an edge from a group, and deletes the group if it is then empty. */
    void remove(Group shared, int edge) {
        Edges group = groups.get(shared);
        if (group == null || !group.members.removeIf(member -> member.edge == edge)) {
            return;
        }
        size--;
        if (group.members.isEmpty()) {
            groups.remove(shared);
            byNeighborhood.computeIfPresent(group.neighborhood, (n, all) -> {
                all.remove(group);
                return all.isEmpty() ? null : all;
            });
        }
    }

    /**
     * Replaces the topic filter codes after {@link TopicFilters#renumber}. {@code moved} maps old codes to new codes.
     */
    void renumber(int[] moved) {
        groups.values().forEach(group -> group.filter = moved[group.filter]);
    }

    /**
     * Adds one edge to the result for each of the neighborhood's groups whose topic filter matches.
     *
     * @param entity the {@link Rendezvous} hash of the entity id
     */
    void addChosen(int neighborhood, long entity, CurrentTopic name, TopicCache.@Nullable Entry known, Matches out) {
        for (Edges group : byNeighborhood.getOrDefault(neighborhood, List.of())) {
            if (name.matches(known, group.filter)) {
                Member chosen = choose(group.members, entity);
                if (chosen != null) {
                    out.add(chosen.edge, group.handle);
                }
            }
        }
    }

    /**
     * Adds the edge that receives a publication that {@code origin} could not deliver. The first choice is another live
     * edge. The second choice is {@code origin} itself, if it is alive or is the only edge. The last choice is another
     * edge that is not alive.
     */
    void addForReroute(Group shared, long key, EdgeId origin, Matches out) {
        Edges group = groups.get(shared);
        if (group == null) {
            return;
        }
        List<Member> others = group.members.stream()
                .filter(member -> !member.id.equals(origin))
                .toList();
        boolean othersOnly = anyAlive(others) || (!others.isEmpty() && !anyAlive(group.members));
        Member chosen = choose(othersOnly ? others : group.members, key);
        if (chosen != null) {
            out.add(chosen.edge, group.handle);
        }
    }

    /** Adds the edge that follows {@code origin} in the key's order of preference. Adds nothing if there is none. */
    void addNext(Group shared, long key, EdgeId origin, Matches out) {
        Edges group = groups.get(shared);
        if (group == null) {
            return;
        }
        long tried = Rendezvous.weight(key, Rendezvous.hash(origin.value()));
        Member chosen = choose(
                group.members.stream()
                        .filter(member -> Rendezvous.weight(key, member.hash) < tried)
                        .toList(),
                key);
        if (chosen != null) {
            out.add(chosen.edge, group.handle);
        }
    }

    private boolean anyAlive(List<Member> members) {
        return members.stream().anyMatch(member -> isAlive.test(member.id));
    }

    private @Nullable Member choose(List<Member> members, long entity) {
        return Rendezvous.choose(members, entity, member -> member.hash, member -> isAlive.test(member.id));
    }

    long heapBytes() {
        return (long) GROUP_BYTES * groups.size() + (long) MEMBER_BYTES * size;
    }
}
