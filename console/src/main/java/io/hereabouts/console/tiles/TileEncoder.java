package io.hereabouts.console.tiles;

import io.github.sebasbaumh.mapbox.vectortile.adapt.jts.JtsAdapter;
import io.github.sebasbaumh.mapbox.vectortile.adapt.jts.MvtEncoder;
import io.github.sebasbaumh.mapbox.vectortile.adapt.jts.UserDataKeyValueMapConverter;
import io.github.sebasbaumh.mapbox.vectortile.adapt.jts.model.JtsLayer;
import io.github.sebasbaumh.mapbox.vectortile.adapt.jts.model.JtsMvt;
import io.github.sebasbaumh.mapbox.vectortile.build.MvtLayerParams;
import io.hereabouts.console.world.WorldIndex;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.PhysicalEntity;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import org.locationtech.jts.algorithm.locate.SimplePointInAreaLocator;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.Point;
import org.locationtech.jts.geom.util.GeometryExtracter;
import org.locationtech.jts.simplify.DouglasPeuckerSimplifier;

/**
 * Encodes the world model as Mapbox Vector Tiles. Stateless.
 *
 * <p>The layer {@code world} contains the entities in drawing order, large polygons first. The layer {@code labels}
 * contains one point for each area that is named or large. That point is in only one tile, so an area that spans
 * several tiles is labeled once.
 */
final class TileEncoder {

    static final String LAYER = "world";
    static final String LABEL_LAYER = "labels";
    static final int MAX_FEATURES = 8_000;

    /** The budget for a tile. An entity is left out if its estimated size does not fit into the rest. */
    private static final int MAX_BYTES = 8 << 20;

    private static final int VERTEX_BYTES = 5;
    private static final Category BUILDING = Category.of("building");

    // These three lengths are in pixels of a tile.
    private static final int MARGIN = 16;
    private static final int MIN_UNNAMED_LABEL_SIZE = 50;
    private static final double TOLERANCE = 0.25;

    private record Candidate(PhysicalEntity entity, Category category, int dimension, Envelope pixels) {
        double size() {
            return pixels.maxExtent();
        }

        boolean hasLabel() {
            return dimension == 2 && (size() >= MIN_UNNAMED_LABEL_SIZE || WorldIndex.name(entity) != null);
        }
    }

    /** Areas, lines and points, each from the largest. The id makes a tile independent of the index's order. */
    private static final Comparator<Candidate> DRAWING_ORDER = Comparator.comparingInt(Candidate::dimension)
            .thenComparingDouble(Candidate::size)
            .reversed()
            .thenComparing(candidate -> candidate.entity().id());

    private record Cell(Category category, long column, long row) {}

    private TileEncoder() {}

    /**
     * Returns the encoded, uncompressed tile.
     *
     * @param hidden the categories to hide, including their subcategories. An entity is omitted only if all of its
     *     categories are hidden.
     */
    static byte[] encode(WorldIndex world, Tile tile, Set<Category> hidden) {
        Envelope square = new Envelope(0, Tile.PIXELS, 0, Tile.PIXELS);
        Envelope clip = square.copy();
        clip.expandBy(MARGIN);
        List<Geometry> features = new ArrayList<>();
        List<Geometry> labels = new ArrayList<>();
        long bytesLeft = MAX_BYTES;
        for (Candidate candidate : thinned(candidates(world, tile, clip, hidden))) {
            Geometry simple = DouglasPeuckerSimplifier.simplify(
                    tile.toPixels(candidate.entity().geometry()), TOLERANCE);
            Geometry clipped =
                    JtsAdapter.createTileGeom(simple, square, clip, simple.getFactory(), MvtLayerParams.DEFAULT, null);
            if (clipped != null && !clipped.isEmpty() && bytes(clipped, candidate) <= bytesLeft) {
                bytesLeft -= bytes(clipped, candidate);
                features.add(feature(clipped, candidate));
                if (candidate.hasLabel()) {
                    label(simple, candidate, square).ifPresent(labels::add);
                }
            }
        }
        return MvtEncoder.encode(
                new JtsMvt(new JtsLayer(LAYER, features), new JtsLayer(LABEL_LAYER, labels)),
                MvtLayerParams.DEFAULT,
                new UserDataKeyValueMapConverter());
    }

    private static long bytes(Geometry clipped, Candidate candidate) {
        long texts = attributes(candidate).values().stream()
                .mapToLong(text -> text.toString().getBytes(StandardCharsets.UTF_8).length)
                .sum();
        return (long) VERTEX_BYTES * clipped.getNumPoints() + (candidate.hasLabel() ? 2 : 1) * texts;
    }

    private static List<Candidate> candidates(WorldIndex world, Tile tile, Envelope clip, Set<Category> hidden) {
        List<Candidate> candidates = new ArrayList<>();
        Map<Category, Boolean> shown = new HashMap<>();
        world.near(
                tile.toDegrees(clip),
                entity -> entity.categories().stream()
                        .filter(own ->
                                shown.computeIfAbsent(own, _ -> hidden.stream().noneMatch(each -> each.selects(own))))
                        // A building that is also a shop or a school is drawn as a building.
                        .min(Comparator.comparing(own -> !BUILDING.selects(own)))
                        .map(category -> new Candidate(
                                entity,
                                category,
                                entity.geometry().getDimension(),
                                tile.toPixels(entity.geometry().getEnvelopeInternal())))
                        .filter(candidate -> candidate.dimension() == 0 || candidate.size() > TOLERANCE)
                        .ifPresent(candidates::add));
        return candidates;
    }

    /**
     * Reduces the candidates to at most {@link #MAX_FEATURES}. Among the entities that are smaller than a grid cell,
     * only the largest of each category in each cell is kept, and the grid is coarsened until few enough remain. Dense
     * areas thus lose entities, while isolated entities and rare categories stay visible. The result is in
     * drawing order.
     */
    private static List<Candidate> thinned(List<Candidate> candidates) {
        List<Candidate> kept = candidates;
        for (double side = 1; kept.size() > MAX_FEATURES && side < Tile.PIXELS; side *= Math.sqrt(2)) {
            Map<Cell, Candidate> largest = new HashMap<>();
            kept = new ArrayList<>();
            for (Candidate each : candidates) {
                if (each.size() > side) {
                    kept.add(each);
                } else {
                    Coordinate center = each.pixels().centre();
                    Cell cell = new Cell(each.category(), Math.round(center.x / side), Math.round(center.y / side));
                    largest.merge(cell, each, BinaryOperator.minBy(DRAWING_ORDER));
                }
            }
            kept.addAll(largest.values());
        }
        return kept.stream().sorted(DRAWING_ORDER).limit(MAX_FEATURES).toList();
    }

    private static Geometry feature(Geometry clipped, Candidate candidate) {
        // Where a geometry only touches the clip border, clipping leaves parts of a lower dimension, which are removed.
        String type = List.of("Point", "LineString", "Polygon").get(candidate.dimension());
        Geometry feature = clipped.getFactory().buildGeometry(GeometryExtracter.extract(clipped, type));
        feature.setUserData(attributes(candidate));
        return feature;
    }

    /** Returns the point at which an area's label is drawn, or empty if that point is in another tile. */
    private static Optional<Geometry> label(Geometry area, Candidate candidate, Envelope square) {
        Point centroid = area.getCentroid();
        Point inside = SimplePointInAreaLocator.isContained(centroid.getCoordinate(), area)
                ? centroid
                : area.getInteriorPoint();
        if (!square.covers(inside.getCoordinate())) {
            return Optional.empty();
        }
        Geometry label = JtsAdapter.createTileGeom(inside, square, inside.getFactory(), MvtLayerParams.DEFAULT, null);
        Map<String, Object> attributes = attributes(candidate);
        attributes.put("size", Math.round(Math.sqrt(area.getArea())));
        label.setUserData(attributes);
        return Optional.of(label);
    }

    private static Map<String, Object> attributes(Candidate candidate) {
        Map<String, Object> attributes = new HashMap<>();
        attributes.put("id", candidate.entity().id().value());
        attributes.put("category", candidate.category().path());
        Optional.ofNullable(WorldIndex.name(candidate.entity())).ifPresent(name -> attributes.put("name", name));
        return attributes;
    }
}
