package io.hereabouts.world.importing.osm;

import io.hereabouts.world.importing.CategoryRule;
import io.hereabouts.world.importing.ImportRules;
import io.hereabouts.world.importing.RawFeature;
import io.hereabouts.world.importing.RawFeature.Kind;
import io.hereabouts.world.importing.ReadProgress;
import io.hereabouts.world.importing.Shape;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A reader of the features in an OpenStreetMap PBF file. It makes four passes over the file:
 *
 * <ol>
 *   <li>It reads the relations, to find their member ways.
 *   <li>It reads the ways, to find the nodes whose locations are needed.
 *   <li>It reads the nodes, stores the needed locations, and returns the tagged nodes as features.
 *   <li>It reads the ways again, and returns them as features. The relations are returned last.
 * </ol>
 *
 * <p>Each pass after the first reads only the blocks that it needs, so a file in the usual order is read about twice.
 * Any other order works too. The heap contains one block, the relations and their member ways. Node locations are
 * stored on disk; see {@link NodeLocations}. No geometry is built for a feature without a category. Not thread-safe.
 */
final class OsmFeatures implements RawFeature.Source {

    private static final int PASSES = 4;
    private static final String NO_CATEGORY = "no category";

    /**
     * The maximum number of entries on the heap if the rules limit complexity. An entry takes about 100 bytes, so a tag
     * is one entry, a feature is several, and many ids share one.
     */
    private static final int MAX_ENTRIES = 1_000_000;

    private static final int ENTRIES_PER_FEATURE = 4;
    private static final int IDS_PER_ENTRY = 12;

    private enum Stage {
        BEFORE,
        NODES,
        WAYS,
        RELATIONS
    }

    private final BlobReader blobs;
    private final OsmPass pass;
    private final CategoryRule categories;
    private final MemberWays members = new MemberWays();
    private final NodeLocations locations = new NodeLocations();
    private final OsmShapes shapes;
    private final boolean isLimited;
    private final Queue<AreaRelation> relations = new ArrayDeque<>();

    /** The features of the current block. Their geometries are built one at a time, when they are requested. */
    private final Queue<Supplier<RawFeature>> ready = new ArrayDeque<>();

    private long entriesOfRelations;
    private long entriesOfReady;
    private Stage stage = Stage.BEFORE;

    OsmFeatures(BlobReader blobs, ImportRules rules, ReadProgress progress) throws IOException {
        this.blobs = blobs;
        this.pass = new OsmPass(blobs, progress, PASSES);
        this.categories = rules.categories();
        this.isLimited = rules.limitComplexity();
        this.shapes = new OsmShapes(locations, members, isLimited);
    }

    @Override
    public @Nullable RawFeature next() throws IOException {
        try {
            while (ready.isEmpty() && advance()) {
                // A block may contain no feature, so continue with the next block.
                entriesOfReady = 0;
            }
        } catch (IndexOutOfBoundsException e) {
            // A corrupt block refers to an index beyond the end of one of its lists.
            throw pass.malformed(e);
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
        return ready.isEmpty() ? null : ready.remove().get();
    }

    @Override
    public boolean hasUniqueIds() {
        return true;
    }

    /**
     * Processes the next block of the file or the next OpenStreetMap relation, and queues its features. Returns false
     * when the whole file has been processed.
     */
    private boolean advance() throws IOException {
        switch (stage) {
            case BEFORE -> {
                collectRelations();
                collectWays();
                pass.overNodes();
                stage = Stage.NODES;
            }
            case NODES -> {
                OsmBlock block = pass.next();
                if (block == null) {
                    pass.overWays();
                    stage = Stage.WAYS;
                } else {
                    block.nodes(this::node);
                }
            }
            case WAYS -> {
                OsmBlock block = pass.next();
                if (block == null) {
                    stage = Stage.RELATIONS;
                } else {
                    block.ways(this::way);
                }
            }
            default -> {
                AreaRelation relation = relations.poll();
                if (relation == null) {
                    return false;
                }
                ready.add(() -> shapes.relation(relation));
            }
        }
        return true;
    }

    private void collectRelations() throws IOException {
        pass.overAll();
        for (OsmBlock next = pass.next(); next != null; next = pass.next()) {
            OsmBlock block = next;
            block.relations((id, relation, tags) -> {
                if (AreaRelation.isArea(tags) && isWanted(tags, Shape.AREA)) {
                    AreaRelation area = AreaRelation.of(id, withoutType(tags), pass.position(), relation, block);
                    relations.add(area);
                    keep(ENTRIES_PER_FEATURE + tags.size() + area.ways().length / IDS_PER_ENTRY);
                    for (long way : area.ways()) {
                        members.need(way);
                    }
                } else if (!tags.isEmpty()) {
                    String reason = AreaRelation.isArea(tags) ? NO_CATEGORY : "relation that is not an area";
                    leaveOut("relation/" + id, reason);
                }
            });
        }
        members.prepare();
    }

    /**
     * Returns a copy of an OpenStreetMap relation's tags from which the tag {@code type} is removed. That tag has a
     * value such as {@code multipolygon}, and says nothing about the mapped object.
     */
    private static Map<String, String> withoutType(Map<String, String> tags) {
        Map<String, String> withoutType = new HashMap<>(tags);
        withoutType.remove("type");
        return withoutType;
    }

    private void collectWays() throws IOException {
        pass.overWays();
        for (OsmBlock block = pass.next(); block != null; block = pass.next()) {
            block.ways((id, nodes, tags) -> {
                boolean member = members.isNeeded(id);
                if (member) {
                    members.put(id, nodes);
                    keep(nodes.length / IDS_PER_ENTRY);
                }
                if (member || (!tags.isEmpty() && isWanted(tags, AreaRule.shape(nodes, tags)))) {
                    for (long node : nodes) {
                        locations.need(node);
                    }
                }
            });
        }
        locations.prepare();
    }

    private void node(long id, int lon, int lat, Map<String, String> tags) {
        locations.put(id, lon, lat);
        if (!tags.isEmpty()) {
            if (isWanted(tags, Shape.POINT)) {
                queue(tags, position -> shapes.node(id, lon, lat, tags, position));
            } else {
                leaveOut("node/" + id, NO_CATEGORY);
            }
        }
    }

    private void way(long id, long[] nodes, Map<String, String> tags) {
        if (!tags.isEmpty()) {
            if (isWanted(tags, AreaRule.shape(nodes, tags))) {
                queue(tags, position -> shapes.way(id, nodes, tags, position));
            } else {
                leaveOut("way/" + id, NO_CATEGORY);
            }
        }
    }

    private void leaveOut(String id, String reason) {
        queue(Map.of(), position -> RawFeature.without(Kind.LEFT_OUT, position, id, Map.of(), reason));
    }

    private void queue(Map<String, String> tags, Function<String, RawFeature> atPosition) {
        String position = pass.position();
        ready.add(() -> atPosition.apply(position));
        entriesOfReady += ENTRIES_PER_FEATURE + tags.size();
        requireFewEntries();
    }

    private void keep(long entries) {
        entriesOfRelations += entries;
        requireFewEntries();
    }

    private void requireFewEntries() {
        if (isLimited && entriesOfRelations + entriesOfReady > MAX_ENTRIES) {
            throw new UncheckedIOException(blobs.malformed(
                    "too many relations, or features in one block, for an upload; use 'hereabouts world import'"));
        }
    }

    /**
     * Returns true if the category rule assigns a category to these tags. Also returns true if the rule throws, so that
     * the feature is built and later reported as invalid.
     */
    private boolean isWanted(Map<String, String> tags, Shape shape) {
        if (isLimited) {
            // All features of a block can share one huge tag, so the listener must be able to stop within a block.
            pass.reportProgress();
        }
        try {
            return !categories.apply(tags, shape).isEmpty();
        } catch (IllegalArgumentException e) {
            return true;
        }
    }

    @Override
    public void close() throws IOException {
        try {
            blobs.close();
        } finally {
            locations.close();
        }
    }
}
