package io.hereabouts.world.importing.osm;

import crosby.binary.Osmformat;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;

/**
 * An OpenStreetMap relation of type {@code multipolygon} or {@code boundary}, whose member ways form the border of an
 * area. Callers must not modify the array that {@link #ways} returns.
 */
final class AreaRelation {

    private static final Set<String> TYPES = Set.of("multipolygon", "boundary");
    private static final Set<String> BORDER = Set.of("outer", "inner", "", "exclave", "enclave");

    private final long id;
    private final Map<String, String> tags;
    private final String position;
    private final long[] ways;

    private AreaRelation(long id, Map<String, String> tags, String position, long[] ways) {
        this.id = id;
        this.tags = tags;
        this.position = position;
        this.ways = ways;
    }

    static boolean isArea(Map<String, String> tags) {
        return TYPES.contains(tags.getOrDefault("type", ""));
    }

    /**
     * Creates an OpenStreetMap relation with only the member ways that form its border. Ignores member nodes, member
     * relations, and ways with other roles, such as {@code label} or {@code subarea}.
     */
    static AreaRelation of(
            long id, Map<String, String> tags, String position, Osmformat.Relation members, OsmBlock block) {
        long[] ways = new long[members.getMemidsCount()];
        int count = 0;
        long member = 0;
        for (int i = 0; i < ways.length; i++) {
            member += members.getMemids(i);
            if (members.getTypes(i) == Osmformat.Relation.MemberType.WAY
                    && BORDER.contains(block.string(members.getRolesSid(i)))) {
                ways[count++] = member;
            }
        }
        return new AreaRelation(id, tags, position, Arrays.copyOf(ways, count));
    }

    long id() {
        return id;
    }

    Map<String, String> tags() {
        return tags;
    }

    /** Returns the position of this OpenStreetMap relation in the file, for use in messages. */
    String position() {
        return position;
    }

    /** Returns the ids of the ways that form the border. */
    long[] ways() {
        return ways;
    }
}
