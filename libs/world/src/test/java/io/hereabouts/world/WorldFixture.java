package io.hereabouts.world;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.io.ParseException;
import org.locationtech.jts.io.WKTReader;

/** The base class for tests that need a new world model each. Entities are given in WKT, and descriptors in JSON. */
abstract class WorldFixture {

    static final DescriptorParser PARSER = new DescriptorParser(DescriptorLimits.DEFAULT);
    /** The maximum number of entities in a neighborhood. */
    static final int MAX_ENTITIES = 50;

    WorldModel world;

    /** Returns a new, empty world model. */
    protected abstract WorldModel newWorld(ResolutionLimits limits) throws Exception;

    @BeforeEach
    void openWorld() throws Exception {
        world = newWorld(new ResolutionLimits(MAX_ENTITIES, Duration.ofSeconds(30)));
    }

    @AfterEach
    void closeWorld() {
        world.close();
    }

    void put(String id, String category, String wkt) throws Exception {
        world.apply(ChangeSet.upsert(List.of(entity(id, category, wkt))));
    }

    /** Replaces the properties of an entity by the one property {@code tier}. */
    void setTier(String id, String tier) throws Exception {
        PhysicalEntity entity = world.entity(EntityId.of(id)).orElseThrow();
        world.apply(ChangeSet.upsert(List.of(entity.with(new EntityProperties(Map.of("tier", tier))))));
    }

    List<String> resolve(String json) throws Exception {
        return world.resolve(PARSER.parse(json)).selected().stream()
                .map(EntityId::value)
                .toList();
    }

    static String stage(String reference, List<String> categories, String where) {
        return "{\"stages\":[{\"references\":[\"" + reference + "\"],\"categories\":[\""
                + String.join("\",\"", categories) + "\"],\"where\":" + where + "}]}";
    }

    static String near(String reference, String category, double metres) {
        return stage(reference, List.of(category), "{\"relation\":\"dwithin\",\"distance\":" + metres + "}");
    }

    static PhysicalEntity entity(String id, String category, String wkt) throws ParseException {
        return new PhysicalEntity(EntityId.of(id), geometry(wkt), new TreeSet<>(Set.of(Category.of(category))));
    }

    static Geometry geometry(String wkt) throws ParseException {
        return new WKTReader().read(wkt);
    }
}
