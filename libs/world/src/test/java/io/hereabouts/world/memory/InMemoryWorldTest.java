package io.hereabouts.world.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.Quantifier;
import io.hereabouts.model.neighborhood.Reference;
import io.hereabouts.model.neighborhood.Stage;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldModelContract;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;

final class InMemoryWorldTest extends WorldModelContract {

    @Override
    protected WorldModel newWorld(ResolutionLimits limits) {
        return new InMemoryWorld(limits);
    }

    @Test
    void shouldRefuseReferencesThatTakeTooMuchMemory() throws Exception {
        InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
        Geometry lake = new GeometryFactory().createPoint(new Coordinate(0, 0)).buffer(1, 2_500);
        world.apply(ChangeSet.upsert(
                IntStream.range(0, 500).mapToObj(i -> entity("lake", i, lake)).toList()));
        DescriptorParser parser = new DescriptorParser(DescriptorLimits.DEFAULT);
        String lakes = "{\"stages\":[{\"references\":[{\"wkt\":\"POINT (0 0)\"}],\"categories\":[\"lake\"]}";

        assertThat(world.resolve(parser.parse(lakes + "]}")).selected()).hasSize(500);
        UnresolvableException refused = catchThrowableOfType(
                UnresolvableException.class,
                () -> world.resolve(parser.parse(lakes + ",{\"from\":[0],\"categories\":[\"boat\"]}]}")));
        assertThat(refused.reason()).isEqualTo(UnresolvableException.Reason.TOO_MANY_ENTITIES);
        assertThat(refused.path()).isEqualTo("$.stages[0]");
    }

    @Test
    void shouldDecideALargeCandidateOnceAmongManyScatteredReferences() throws Exception {
        AtomicLong steps = new AtomicLong();
        InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT, steps::incrementAndGet);
        GeometryFactory factory = new GeometryFactory();
        ChangeSet.Builder entities = ChangeSet.builder();
        entities.upsert(entity("zone", 0, factory.toGeometry(new Envelope(-1, 11, -1, 11))));
        for (int i = 0; i < 1_000; i++) {
            entities.upsert(entity("kiosk", i, factory.createPoint(new Coordinate(i / 100.0, i / 100.0))));
        }
        world.apply(entities.build());

        Resolution resolution = world.resolve(new DescriptorParser(DescriptorLimits.DEFAULT).parse("""
                {"stages": [{"references": ["zone0"], "categories": ["kiosk"]},
                            {"from": [0], "categories": ["zone"], "match": "all"}], "select": [1]}"""));

        assertThat(resolution.selected()).containsExactly(EntityId.of("zone0"));
        assertThat(steps).as("looks at the clock, one for each pair").hasValueLessThan(3_000);
    }

    private static PhysicalEntity entity(String category, int number, Geometry geometry) {
        return new PhysicalEntity(
                EntityId.of(category + number), geometry, new TreeSet<>(List.of(Category.of(category))));
    }

    @Test
    void shouldRefuseWhatTakesTooLong() {
        AtomicLong millis = new AtomicLong();
        ResolutionLimits limits = new ResolutionLimits(10, Duration.ofMillis(5));
        InMemoryWorld world = new InMemoryWorld(limits, () -> millis.incrementAndGet() * 1_000_000);
        ChangeSet.Builder entities = ChangeSet.builder();
        for (int i = 0; i < 10; i++) {
            entities.upsert(new PhysicalEntity(
                    EntityId.of("k" + i),
                    new GeometryFactory().createPoint(new Coordinate(0, 0)),
                    new TreeSet<>(List.of(Category.of("kiosk")))));
        }
        world.apply(entities.build());
        NeighborhoodDescriptor descriptor = NeighborhoodDescriptor.canonical(
                List.of(new Stage(
                        List.of(new Reference.ToGeometry("POINT (0 0)")),
                        List.of(),
                        List.of(Category.of("kiosk")),
                        Condition.INTERSECTS,
                        Quantifier.ANY)),
                List.of());
        UnresolvableException refused =
                catchThrowableOfType(UnresolvableException.class, () -> world.resolve(descriptor));
        assertThat(refused.reason()).isEqualTo(UnresolvableException.Reason.TOO_SLOW);
        assertThat(refused).hasMessageContaining("5 ms");
    }

    @Test
    void shouldTakeVersionsNumberedElsewhere() {
        InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
        ChangeSet nothing = ChangeSet.builder().build();
        assertThat(world.apply(nothing, 7)).isEqualTo(7);
        assertThat(world.apply(nothing, 7)).isEqualTo(7);
        assertThatThrownBy(() -> world.apply(nothing, 5)).isInstanceOf(IllegalArgumentException.class);
        assertThat(world.version()).isEqualTo(7);
    }
}
