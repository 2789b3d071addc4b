package io.hereabouts.system;

import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.world.writing.WorldTarget;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.GeometryFactory;

/**
 * A stack with the edges east and west. The world has a zone that contains the sensors {@code sensor/0},
 * {@code sensor/1} and so on. {@code sensor/out} is outside the zone, and at first so is {@code sensor/mover}.
 */
final class ZoneEdges extends Cluster {

    /** The number of sensors that are always in the zone. */
    static final int SENSORS = 4;

    /** The descriptor of all sensors in the zone. */
    static final String IN_ZONE = "{\"stages\":[{\"references\":[\"zone/1\"],\"categories\":[\"sensor\"]}]}";

    private static final GeometryFactory GEOMETRY = new GeometryFactory();

    private final AtomicInteger clients = new AtomicInteger();
    private final EmbeddedStack stack;
    private final WorldTarget world;
    private final int westPort;

    ZoneEdges(Path directory) throws Exception {
        super(directory);
        try {
            stack = startStack(entities());
            world = add(stack.wiring().worldTarget());
            westPort = startEdge("west").port();
        } catch (Exception e) {
            close();
            throw e;
        }
    }

    private static List<PhysicalEntity> entities() {
        List<PhysicalEntity> entities = new ArrayList<>();
        entities.add(entity("zone/1", "zone", new Envelope(13, 14, 52, 53)));
        entities.add(sensor("sensor/out", false));
        entities.add(sensor("sensor/mover", false));
        for (int i = 0; i < SENSORS; i++) {
            entities.add(sensor("sensor/" + i, true));
        }
        return entities;
    }

    private static PhysicalEntity sensor(String id, boolean inside) {
        return entity(id, "sensor", new Envelope(new Coordinate(inside ? 13.5 : 15.5, 52.5)));
    }

    private static PhysicalEntity entity(String id, String category, Envelope place) {
        return new PhysicalEntity(
                EntityId.of(id), GEOMETRY.toGeometry(place), new TreeSet<>(List.of(Category.of(category))));
    }

    int westPort() {
        return westPort;
    }

    RetainedClient east() {
        return new RetainedClient(stack.mqttPort(), name("east-" + clients.incrementAndGet()));
    }

    RetainedClient west() {
        return new RetainedClient(westPort, name("west-" + clients.incrementAndGet()));
    }

    /** Moves {@code sensor/mover} into the zone or out of it. */
    void move(boolean inside) throws Exception {
        world.upsert(sensor("sensor/mover", inside));
        world.finish();
    }

    /** Returns, in record order, whether each record in {@code retained} for this topic name and entity has a value. */
    List<Boolean> retained(String topic, String entity) {
        String key = new String(new RetainedKey(topic, entity).bytes(), StandardCharsets.UTF_8);
        return TopicValues.of(kafka, topics.retained()).getOrDefault(key, List.of());
    }

    /** Returns for each key in {@code publications}, in record order, whether each record has a value. */
    Collection<List<Boolean>> publications() {
        return TopicValues.of(kafka, topics.publications()).values();
    }
}
