package io.hereabouts.world.importing.osm;

import crosby.binary.Osmformat;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A decoder for the nodes, ways and relations in one block of an OpenStreetMap PBF file. Longitude and latitude are in
 * units of 10⁻⁷ degrees, the precision of OpenStreetMap. More precise coordinates are rounded.
 */
final class OsmBlock {

    private final Osmformat.PrimitiveBlock block;
    private final Map<Integer, String> strings = new HashMap<>();

    OsmBlock(Osmformat.PrimitiveBlock block) {
        this.block = block;
    }

    interface Nodes {
        void node(long id, int lon, int lat, Map<String, String> tags);
    }

    interface Ways {
        void way(long id, long[] nodes, Map<String, String> tags) throws IOException;
    }

    interface Relations {
        void relation(long id, Osmformat.Relation relation, Map<String, String> tags);
    }

    boolean hasNodes() {
        return block.getPrimitivegroupList().stream()
                .anyMatch(group -> group.getNodesCount() > 0 || group.getDense().getIdCount() > 0);
    }

    boolean hasWays() {
        return block.getPrimitivegroupList().stream().anyMatch(group -> group.getWaysCount() > 0);
    }

    void nodes(Nodes each) {
        for (Osmformat.PrimitiveGroup group : block.getPrimitivegroupList()) {
            for (Osmformat.Node node : group.getNodesList()) {
                each.node(
                        node.getId(),
                        lon(node.getLon()),
                        lat(node.getLat()),
                        tags(node.getKeysList(), node.getValsList()));
            }
            if (group.hasDense()) {
                dense(group.getDense(), each);
            }
        }
    }

    /**
     * Decodes nodes in the DenseNodes format of PBF. Each id and coordinate is stored as the difference from the
     * previous node. The tags of all nodes are in one list of keys and values, in which a 0 ends the tags of a node.
     */
    private void dense(Osmformat.DenseNodes nodes, Nodes each) {
        long id = 0;
        long lon = 0;
        long lat = 0;
        int at = 0;
        for (int i = 0; i < nodes.getIdCount(); i++) {
            id += nodes.getId(i);
            lon += nodes.getLon(i);
            lat += nodes.getLat(i);
            Map<String, String> tags = Map.of();
            while (at < nodes.getKeysValsCount() && nodes.getKeysVals(at) != 0) {
                if (tags.isEmpty()) {
                    tags = new HashMap<>();
                }
                tags.put(string(nodes.getKeysVals(at)), string(nodes.getKeysVals(at + 1)));
                at += 2;
            }
            at++;
            each.node(id, lon(lon), lat(lat), tags);
        }
    }

    void ways(Ways each) throws IOException {
        for (Osmformat.PrimitiveGroup group : block.getPrimitivegroupList()) {
            for (Osmformat.Way way : group.getWaysList()) {
                long[] nodes = new long[way.getRefsCount()];
                long node = 0;
                for (int i = 0; i < nodes.length; i++) {
                    node += way.getRefs(i);
                    nodes[i] = node;
                }
                each.way(way.getId(), nodes, tags(way.getKeysList(), way.getValsList()));
            }
        }
    }

    void relations(Relations each) {
        for (Osmformat.PrimitiveGroup group : block.getPrimitivegroupList()) {
            for (Osmformat.Relation relation : group.getRelationsList()) {
                each.relation(relation.getId(), relation, tags(relation.getKeysList(), relation.getValsList()));
            }
        }
    }

    private Map<String, String> tags(List<Integer> keys, List<Integer> values) {
        if (keys.isEmpty()) {
            return Map.of();
        }
        Map<String, String> tags = new HashMap<>();
        for (int i = 0; i < keys.size(); i++) {
            tags.put(string(keys.get(i)), string(values.get(i)));
        }
        return tags;
    }

    String string(int index) {
        return strings.computeIfAbsent(
                index, i -> block.getStringtable().getS(i).toStringUtf8());
    }

    private int lon(long raw) {
        return rounded(block.getLonOffset() + block.getGranularity() * raw);
    }

    private int lat(long raw) {
        return rounded(block.getLatOffset() + block.getGranularity() * raw);
    }

    /**
     * Converts from 10⁻⁹ to 10⁻⁷ degrees. Values beyond the range of an int are clamped, so that an overflow cannot
     * turn an invalid coordinate into a valid one.
     */
    private static int rounded(long nanodegrees) {
        long rounded = Math.floorDiv(nanodegrees + 50, 100);
        return Math.clamp(rounded, -Integer.MAX_VALUE, Integer.MAX_VALUE);
    }
}
