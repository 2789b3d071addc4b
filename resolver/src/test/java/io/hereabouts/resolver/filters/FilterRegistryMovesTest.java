package io.hereabouts.resolver.filters;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.resolver.ownership.InputOffset;
import io.hereabouts.schemas.descriptor.AreaCodec;
import io.hereabouts.schemas.descriptor.MovingReferences;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.UnknownReferences;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.filter.FilterBuilder;
import io.hereabouts.world.memory.InMemoryWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.locationtech.jts.geom.Geometry;

/** Tests how the registry follows moving entities, with a world model in memory and simulated time. */
class FilterRegistryMovesTest {

    private static final String NEAR_BUS = "{\"stages\":[{\"references\":[\"bus/7\"],\"categories\":[\"gate\"],"
            + "\"where\":{\"relation\":\"dwithin\",\"distance\":200}}],\"select\":[0]}";
    private static final String FOLLOWING = MovingReferences.mark(NEAR_BUS);
    private static final Location AT_GATE = new Location(1, 1);
    private static final Location AWAY = new Location(2, 2);

    @AutoClose
    private final InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);

    private final FilterBuilder filters = new FilterBuilder(world, SampleFilters.PARTITIONS);
    private final Map<String, Location> positions = new HashMap<>();
    private final List<Write> writes = new ArrayList<>();
    private final List<Reply> replies = new ArrayList<>();
    private final List<StatusUpdate> statuses = new ArrayList<>();
    private FilterRegistry registry = SampleFilters.registry(SampleFilters.emptyInventory(), 1);
    private int resolutions;
    private long resolutionMillis;
    private long now;

    @BeforeEach
    void fillWorld() throws Exception {
        put("gate/1", AT_GATE.point());
        put("bus/7", PhysicalEntity.NO_GEOMETRY);
    }

    @Test
    void shouldSendTheCircleAroundAnEntityWheneverItMovesWithoutResolvingOrWriting() throws Exception {
        Reply reply = join("AROUND (van/1, 500)");
        assertThat(reply.refusal()).isNull();
        assertThat(reply.area()).isNull();
        assertThat(reply.warning()).startsWith("entity 'van/1' has no recent position");

        for (Location position : List.of(AT_GATE, AWAY)) {
            positions.put("van/1", position);
            pass(PositionChecks.CHECK_MILLIS + 100);
            assertThat(AreaCodec.read(Objects.requireNonNull(status().area()))).isEqualTo(new Circle(position, 500));
            assertThat(status().warning()).isEmpty();
        }
        pass(10_000);
        assertThat(statuses).hasSize(2);

        positions.clear();
        pass(PositionChecks.CHECK_MILLIS + 100);
        assertThat(status().area()).isNull();
        assertThat(status().warning()).isEqualTo(reply.warning());
        assertThat(resolutions).isEqualTo(1);
        assertThat(writes).isEmpty();
    }

    @Test
    void shouldReplaceALostStatusWithTheCurrentOneWhileTheEdgeIsInterested() throws Exception {
        positions.put("van/1", AT_GATE);
        Interest interest = join("AROUND (van/1, 500)").request().interest();
        var recipient = new StatusUpdate.Recipient(interest.neighborhood(), interest.edge());
        positions.put("van/1", AWAY);
        pass(1_000);

        assertThat(registry.unsent(recipient).statuses()).containsExactly(status());

        registry.leave(interest, new InputOffset(0, 9), now);
        assertThat(registry.unsent(recipient).statuses()).isEmpty();
    }

    @Test
    void shouldFollowAnEntityThatWasImportedWithAPointAndStayWhereItHasParked() throws Exception {
        put("van/1", AT_GATE.point());
        Reply reply = join("AROUND (van/1, 500)");
        assertThat(AreaCodec.read(Objects.requireNonNull(reply.area()))).isEqualTo(new Circle(AT_GATE, 500));
        assertThat(reply.warning()).isEmpty();

        positions.put("van/1", AWAY);
        pass(1_000);
        assertThat(AreaCodec.read(Objects.requireNonNull(status().area()))).isEqualTo(new Circle(AWAY, 500));
        assertThat(status().warning()).isEmpty();

        positions.clear();
        pass(1_000);
        assertThat(AreaCodec.read(Objects.requireNonNull(status().area()))).isEqualTo(new Circle(AWAY, 500));
        assertThat(status().warning()).isEmpty();
    }

    @Test
    void shouldNotRefuseAGeofenceAroundAPointWhileThePositionsAreLoading() throws Exception {
        var filter = filters.build("AROUND (gate/1, 500)", UnknownReferences.REFUSE, entity -> {
            throw UnresolvableException.positionsUnavailable();
        });

        assertThat(AreaCodec.read(Objects.requireNonNull(filter.area()))).isEqualTo(new Circle(AT_GATE, 500));
    }

    @Test
    void shouldPreferTheGeometryOfAnEntityToItsPositionForAsLongAsItHasOne() throws Exception {
        positions.put("road/1", AWAY);
        put("road/1", GeometryCodec.readWkt("LINESTRING (0 0, 1 0)"));

        var area = AreaCodec.read(
                Objects.requireNonNull(join("AROUND (road/1, 500)").area()));
        assertThat(area.covers(new Location(0.5, 0.0045))).isTrue();
        assertThat(area.covers(new Location(0.5, 0.0046))).isFalse();

        put("road/1", PhysicalEntity.NO_GEOMETRY);
        assertThat(AreaCodec.read(Objects.requireNonNull(status().area()))).isEqualTo(new Circle(AWAY, 500));
    }

    @Test
    void shouldFollowAMovingReferenceAndBeEmptyWithoutItsPosition() throws Exception {
        assertThat(join(FOLLOWING).warning()).startsWith("entity 'bus/7' has no recent position");

        positions.put("bus/7", AT_GATE);
        pass(1_100);
        assertThat(status().entityCount()).isEqualTo(1);
        assertThat(status().warning()).isEmpty();
        assertThat(writes).hasExactlyElementsOfTypes(Write.PutSlice.class, Write.PutInterest.class);

        writes.clear();
        positions.put("bus/7", new Location(1, 1.001));
        pass(5_000);
        assertThat(resolutions).isEqualTo(3);
        assertThat(writes).as("the members are the same").isEmpty();

        positions.clear();
        pass(PositionChecks.CHECK_MILLIS + 100);
        assertThat(status().entityCount()).isZero();
        assertThat(status().warning()).startsWith("entity 'bus/7' has no recent position");
        assertThat(world.version()).isEqualTo(2);
    }

    /** A tracker needs up to 1.35 s of the two seconds within which a position counts. */
    @Test
    void shouldFollowAMoveWithinHalfASecondEvenRightAfterAResolution() throws Exception {
        join(FOLLOWING);

        for (int move = 1; move <= 4; move++) {
            positions.put("bus/7", move % 2 == 1 ? AT_GATE : AWAY);
            pass(400);

            assertThat(statuses).hasSize(move);
            assertThat(status().entityCount()).isEqualTo(move % 2);
        }
    }

    @Test
    void shouldLeaveMostOfTheTimeToOthersIfAResolutionIsSlow() throws Exception {
        join(FOLLOWING);
        resolutionMillis = 2_000;

        driveUntil(60_000);

        assertThat(resolutions).isBetween(6, 7);
    }

    @Test
    void shouldResolveARequestAheadOfAllNeighborhoodsThatHaveMoved() throws Exception {
        for (int metres = 1; metres <= 50; metres++) {
            join(FOLLOWING.replace("200", String.valueOf(metres)));
        }
        positions.put("bus/7", AT_GATE);

        assertThat(registry.followPositions(this::positionOf, 2_000).resolutions())
                .hasSize(1);
        assertThat(registry.waitingRefreshes()).isEqualTo(49);
        assertThat(join(FOLLOWING).entityCount()).isEqualTo(1);
    }

    @Test
    void shouldUseNoPositionForAnUnmarkedDescriptorEvenIfTheReferenceLosesItsGeometry() throws Exception {
        positions.put("bus/7", AT_GATE);
        join(FOLLOWING);
        assertThat(Objects.requireNonNull(join(NEAR_BUS).refusal()).reason()).matches(MovingReferences::areReportedIn);

        put("bus/7", AWAY.point());
        assertThat(join(NEAR_BUS).refusal()).isNull();
        put("bus/7", PhysicalEntity.NO_GEOMETRY);
        pass(5_000);
        positions.clear();
        pass(5_000);

        assertThat(statuses)
                .filteredOn(status -> status.neighborhood().equals(NeighborhoodId.ofCanonical(NEAR_BUS)))
                .singleElement()
                .satisfies(status -> {
                    assertThat(status.entityCount()).isZero();
                    assertThat(status.warning()).matches(MovingReferences::areReportedIn);
                });
    }

    @Test
    void shouldReportNoMovingReferenceBecauseOfTheWordsInAnEntityId() throws Exception {
        String words = Objects.requireNonNull(join(NEAR_BUS).refusal()).reason();

        Refusal refusal =
                Objects.requireNonNull(join(NEAR_BUS.replace("bus/7", words)).refusal());

        assertThat(refusal.reason()).contains("unknown entity").matches(text -> !MovingReferences.areReportedIn(text));
    }

    @Test
    void shouldFollowAgainAfterATakeover() throws Exception {
        positions.put("bus/7", AT_GATE);

        takeOver(join(FOLLOWING).request(), FOLLOWING);
        positions.put("bus/7", AWAY);
        pass(1_100);

        assertThat(statuses).last().extracting(StatusUpdate::entityCount).isEqualTo(0);
        assertThat(writes).last().isInstanceOf(Write.DropSlice.class);
    }

    @Test
    void shouldStillReportAReferenceThatHasLostItsGeometryAfterATakeover() throws Exception {
        // The second reference keeps a slice in Kafka, so that the next owner restores the neighborhood from there.
        String nearBoth = NEAR_BUS.replace("\"bus/7\"", "\"bus/7\",\"depot/1\"");
        put("depot/1", AT_GATE.point());
        put("bus/7", AWAY.point());
        ActivationRequest request = join(nearBoth).request();
        put("bus/7", PhysicalEntity.NO_GEOMETRY);
        put("gate/2", AT_GATE.point());
        statuses.clear();

        takeOver(request, nearBoth);
        pass(1);

        assertThat(statuses).isNotEmpty().allSatisfy(status -> {
            assertThat(status.warning()).matches(MovingReferences::areReportedIn);
            assertThat(status.missing()).containsExactly(EntityId.of("bus/7"));
        });
    }

    private void takeOver(ActivationRequest held, String descriptor) throws Exception {
        FilterInventory inventory = SampleFilters.emptyInventory();
        for (Write write : writes) {
            var record = FilterRecords.toRecord("filters", write);
            FilterRecords.read(
                    new ConsumerRecord<>("filters", record.partition(), 0, record.key(), record.value()), inventory);
        }
        registry = new FilterRegistry(inventory, 2, SampleFilters.PARTITIONS, 0, 1, ResolutionExecutor::footprint);
        perform(registry.reconcile(Map.of(held.interest(), descriptor), world.version(), now));
        perform(registry.checked(world.missing(registry.references())));
    }

    private void driveUntil(long end) throws Exception {
        while (now < end) {
            positions.put("bus/7", new Location(now / 1e6, 0));
            pass(1);
        }
    }

    /** Lets time pass, with a timer that is as coarse as the resolver's. */
    private void pass(long millis) throws Exception {
        for (long end = now + millis; now < end; ) {
            now += 110;
            perform(registry.followPositions(this::positionOf, now));
        }
    }

    private Reply join(String descriptor) throws Exception {
        perform(registry.join(SampleFilters.request(NeighborhoodId.ofCanonical(descriptor), 1), descriptor));
        return replies.getLast();
    }

    private void put(String id, Geometry geometry) throws Exception {
        var category = new TreeSet<>(Set.of(Category.of(id.substring(0, id.indexOf('/')))));
        long version = world.apply(ChangeSet.upsert(
                List.of(new PhysicalEntity(EntityId.of(id), geometry, category, EntityProperties.NONE))));
        perform(registry.changed(world.awaitChanges(version - 1, Duration.ZERO).get(0), now)
                .decision());
    }

    private void perform(Decision decision) throws Exception {
        writes.addAll(decision.writes());
        replies.addAll(decision.replies());
        statuses.addAll(decision.statuses());
        for (Decision.Resolve resolve : decision.resolutions()) {
            resolutions++;
            now += resolutionMillis;
            try {
                var filter = filters.build(resolve.descriptor(), resolve.unknown(), this::positionOf);
                perform(registry.resolved(resolve.neighborhood(), filter, now));
            } catch (UnresolvableException e) {
                perform(registry.refused(resolve.neighborhood(), Refusal.of(e), now));
            }
        }
    }

    private Optional<Location> positionOf(EntityId entity) {
        return Optional.ofNullable(positions.get(entity.value()));
    }

    private StatusUpdate status() {
        return statuses.getLast();
    }
}
