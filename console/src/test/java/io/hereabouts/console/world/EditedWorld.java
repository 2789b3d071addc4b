package io.hereabouts.console.world;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;

/** A world model of random entities between 0° and 1°, with a plain map of the same entities as an oracle. */
public final class EditedWorld {

    private static final GeometryFactory GEOMETRIES = new GeometryFactory();

    private final InMemoryWorld model = new InMemoryWorld(ResolutionLimits.DEFAULT);
    private final Map<EntityId, PhysicalEntity> entities = new HashMap<>();
    private final Random random;
    private final int size;

    public EditedWorld(long seed, int size) {
        this.random = new Random(seed);
        this.size = size;
        apply(ChangeSet.upsert(IntStream.range(0, size).mapToObj(this::entity).toList()));
    }

    public InMemoryWorld model() {
        return model;
    }

    /** Adds, replaces or deletes up to three entities as one world version. */
    public void edit() {
        ChangeSet.Builder changes = ChangeSet.builder();
        for (int left = random.nextInt(1, 4); left > 0; left--) {
            PhysicalEntity entity = entity(random.nextInt(size + size / 4));
            var _ = random.nextInt(4) == 0 ? changes.delete(entity.id()) : changes.upsert(entity);
        }
        apply(changes.build());
    }

    void apply(ChangeSet changes) {
        model.apply(changes);
        entities.putAll(changes.upserts());
        entities.keySet().removeAll(changes.deletes());
    }

    public WorldIndex newIndex() {
        return new WorldIndex(model.version(), List.copyOf(entities.values()));
    }

    PhysicalEntity entity(int number) {
        Geometry point = GEOMETRIES.createPoint(new Coordinate(random.nextDouble(), random.nextDouble()));
        Geometry geometry = switch (random.nextInt(20)) {
            case 0 -> PhysicalEntity.NO_GEOMETRY;
            case 1 -> point.buffer(0.01, 1);
            default -> point;
        };
        return new PhysicalEntity(
                EntityId.of("e/" + number),
                geometry,
                new TreeSet<>(Set.of(Category.of(random.nextInt(100) == 0 ? "rare" : "common"))),
                new EntityProperties(
                        Map.of("name", (random.nextBoolean() ? "Mühle " : "Straße ") + random.nextInt(50))));
    }
}
