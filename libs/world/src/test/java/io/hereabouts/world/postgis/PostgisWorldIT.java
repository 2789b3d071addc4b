package io.hereabouts.world.postgis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.FaultProxy;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldModelContract;
import io.hereabouts.world.WorldUnavailableException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.GeometryFactory;

final class PostgisWorldIT extends WorldModelContract {

    private static final String KIOSKS = "{\"stages\":[{\"references\":[{\"wkt\":\"POINT (0 0)\"}],"
            + "\"categories\":[\"kiosk\"],\"where\":{\"relation\":\"disjoint\"},\"match\":\"none\"}]}";

    private static final String KIOSK_INDEXES =
            "SELECT count(*) FROM pg_indexes WHERE tablename = 'entity' AND indexdef LIKE '%WHERE (''kiosk''%'";

    @Override
    protected WorldModel newWorld(ResolutionLimits limits) throws Exception {
        return PostgisWorlds.reset(limits);
    }

    @Test
    void shouldKeepTheWorldWhenOpenedAgain() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        try (PostgisWorld world = PostgisWorlds.open(database, ResolutionLimits.DEFAULT)) {
            world.apply(kiosks(3));
        }
        try (PostgisWorld world = PostgisWorlds.open(database, ResolutionLimits.DEFAULT)) {
            assertThat(world.version()).isEqualTo(1);
            assertThat(world.resolve(descriptor(KIOSKS)).selected()).hasSize(3);
        }
    }

    @Test
    void shouldRefuseADatabaseThatNeedsANewerRelease() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        PostgisWorlds.open(database, ResolutionLimits.DEFAULT).close();
        try (Connection connection = DriverManager.getConnection(database.url(), database.user(), database.password());
                Statement statement = connection.createStatement()) {
            statement.execute("""
                    INSERT INTO hereabouts.flyway_schema_history
                        (installed_rank, version, description, type, script, installed_by, execution_time, success)
                    VALUES (999, '999', 'needs hereabouts 99.1.0', 'SQL', 'V999__needs_hereabouts_99.1.0.sql', '', 0, true)
                    """);
        }

        assertThatThrownBy(() -> PostgisWorlds.open(database, ResolutionLimits.DEFAULT))
                .hasMessageContaining("needs Hereabouts 99.1.0 or newer");
    }

    @Test
    void shouldGoOnWhenTheServerEndedItsConnections() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        try (PostgisWorld world = PostgisWorlds.open(database, ResolutionLimits.DEFAULT)) {
            world.apply(kiosks(3));
            for (int i = 0; i < 5; i++) {
                assertThat(world.resolve(descriptor(KIOSKS)).selected()).hasSize(3);
                database.terminateConnections();
                assertThat(world.apply(kiosks(3))).isEqualTo(2L + i);
                database.terminateConnections();
            }
        }
    }

    @Test
    void shouldDistinguishOutageFromBadDescriptorAndRecover() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        try (FaultProxy proxy = FaultProxy.to(database.host(), database.port())) {
            PostgisConnection connection = through(proxy, database, 2);
            try (PostgisWorld world = PostgisWorld.open(connection, ResolutionLimits.DEFAULT)) {
                world.apply(kiosks(3));
                proxy.cut();
                assertThatThrownBy(() -> world.resolve(descriptor(KIOSKS)))
                        .isInstanceOf(WorldUnavailableException.class)
                        .hasMessageContaining("127.0.0.1:" + proxy.port());
                assertThatThrownBy(() -> world.apply(kiosks(4))).isInstanceOf(WorldUnavailableException.class);
                assertThatThrownBy(world::version).isInstanceOf(WorldUnavailableException.class);
                proxy.restore();
                // The test waits because the connection pool reconnects at growing intervals.
                Awaitility.await()
                        .atMost(Duration.ofSeconds(60))
                        .ignoreExceptionsInstanceOf(WorldUnavailableException.class)
                        .untilAsserted(() -> assertThat(
                                        world.resolve(descriptor(KIOSKS)).selected())
                                .hasSize(3));
                assertThat(world.entity(EntityId.of("k3"))).as("refused change").isEmpty();
            }
            proxy.cut();
            assertThatThrownBy(() -> PostgisWorld.open(connection, ResolutionLimits.DEFAULT))
                    .isInstanceOf(WorldUnavailableException.class);
        }
    }

    @Test
    void shouldRefuseWhatTakesTooLong() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        try (PostgisWorld patient = PostgisWorlds.open(database, ResolutionLimits.DEFAULT);
                PostgisWorld hasty = PostgisWorlds.open(database, new ResolutionLimits(10_000, Duration.ofMillis(5)))) {
            patient.apply(kiosks(3000));
            // No machine can test thousands of candidates in two stages within 5 ms.
            NeighborhoodDescriptor expensive = descriptor("{\"stages\":[{\"references\":[{\"wkt\":\"POINT (0 0)\"}],"
                    + "\"categories\":[\"kiosk\"],\"where\":{\"relation\":\"dwithin\",\"distance\":100000000}},"
                    + "{\"from\":[0],\"references\":[{\"wkt\":\"POINT (9 9)\"}],\"categories\":[\"kiosk\"],"
                    + "\"where\":{\"relation\":\"relate\",\"pattern\":\"FF0FFF0F2\"},\"match\":\"all\"}]}");
            UnresolvableException refused =
                    catchThrowableOfType(UnresolvableException.class, () -> hasty.resolve(expensive));
            assertThat(refused.reason()).isEqualTo(UnresolvableException.Reason.TOO_SLOW);
            assertThat(hasty.apply(kiosks(3000)))
                    .as("what takes longer, and may")
                    .isEqualTo(2);
        }
    }

    @Test
    void shouldNotWaitForEverForWhatAnotherHasLocked() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        try (PostgisWorld world = PostgisWorlds.open(database, new ResolutionLimits(10, Duration.ofMillis(200)));
                Connection other = DriverManager.getConnection(database.url(), database.user(), database.password());
                Statement statement = other.createStatement()) {
            // A scan has no time limit. The next statement on the same connection must have the limit again.
            assertThat(world.scan(e -> {})).isZero();
            other.setAutoCommit(false);
            statement.execute("LOCK TABLE hereabouts.entity");
            UnresolvableException refused =
                    catchThrowableOfType(UnresolvableException.class, () -> world.resolve(descriptor(KIOSKS)));
            assertThat(refused.reason()).isEqualTo(UnresolvableException.Reason.TOO_SLOW);
            assertThatThrownBy(() -> world.missing(Set.of(EntityId.of("k1"))))
                    .isInstanceOf(WorldUnavailableException.class);
        }
    }

    @Test
    @Tag("slow")
    void shouldNotWaitForEverForADatabaseThatIsSilent() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        try (FaultProxy proxy = FaultProxy.to(database.host(), database.port())) {
            PostgisConnection connection = through(proxy, database, 1);
            try (PostgisWorld world = PostgisWorld.open(connection, new ResolutionLimits(10, Duration.ofMillis(200)))) {
                // The pool does not validate a connection that was just used, so the resolution gets the silent
                // connection.
                assertThat(world.version()).isZero();
                proxy.blackhole();
                assertThatThrownBy(() -> world.resolve(descriptor(KIOSKS)))
                        .isInstanceOfAny(UnresolvableException.class, WorldUnavailableException.class);
            }
        }
    }

    @Test
    @Tag("slow")
    void shouldNotWaitForEverForChangesOfADatabaseThatIsSilent() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        try (FaultProxy proxy = FaultProxy.to(database.host(), database.port())) {
            PostgisConnection connection = through(proxy, database, 1);
            try (PostgisWorld world = PostgisWorld.open(connection, new ResolutionLimits(10, Duration.ofMillis(200)))) {
                assertThat(world.version()).isZero();
                proxy.blackhole();
                assertThatThrownBy(() -> world.awaitChanges(0, Duration.ZERO))
                        .isInstanceOf(WorldUnavailableException.class);
            }
        }
    }

    @Test
    void shouldBeginAgainWhatLostAgainstAnother() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        try (PostgisWorld world = PostgisWorlds.open(database, ResolutionLimits.DEFAULT)) {
            // The trigger counts its calls in a sequence, because a rollback does not reset a sequence.
            database.sql("CREATE SEQUENCE lost;"
                    + " CREATE FUNCTION lose() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN"
                    + " IF nextval('public.lost') % 10 IN (1, 2) THEN"
                    + " RAISE EXCEPTION 'lost' USING ERRCODE = 'serialization_failure'; END IF;"
                    + " RETURN NULL; END $$;"
                    + " CREATE TRIGGER lose AFTER INSERT ON hereabouts.entity EXECUTE FUNCTION lose()");

            assertThat(world.apply(kiosks(3))).isEqualTo(1);

            assertThat(database.sql("SELECT last_value FROM lost")).isEqualToIgnoringWhitespace("3");
            database.sql("ALTER SEQUENCE lost INCREMENT 10 RESTART 11");
            assertThatThrownBy(() -> world.apply(kiosks(4)))
                    .isInstanceOf(WorldUnavailableException.class)
                    .hasMessageContaining("conflicts with other writers");
            assertThat(world.version()).isEqualTo(1);
        }
    }

    @Test
    void shouldHandScanRowsOfManyFetches() throws Exception {
        try (PostgisWorld world = PostgisWorlds.open()) {
            world.apply(kiosks(2500));
            List<EntityId> ids = new ArrayList<>();
            world.scan(e -> ids.add(e.id()));
            assertThat(ids).hasSize(2500).doesNotHaveDuplicates();
        }
    }

    @Test
    void shouldPassNoEntityTwiceIfAScanLosesItsConnection() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        try (PostgisWorld world = PostgisWorlds.open(database, ResolutionLimits.DEFAULT)) {
            world.apply(kiosks(2500));
            List<EntityId> ids = new ArrayList<>();

            Throwable failure = catchThrowable(() -> world.scan(entity -> {
                if (ids.isEmpty()) {
                    database.terminateConnections();
                }
                ids.add(entity.id());
            }));

            assertThat(ids.size()).isEqualTo(Set.copyOf(ids).size());
            assertThat(failure).isInstanceOf(WorldUnavailableException.class).hasMessageContaining("connection lost");

            // A connection that is lost before the first entity is replaced.
            assertThat(world.version()).isEqualTo(1);
            database.terminateConnections();
            ids.clear();
            world.scan(entity -> ids.add(entity.id()));
            assertThat(ids).hasSize(2500);
        }
    }

    @Test
    void shouldHaveAnIndexForEachLargeCategory() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        try (PostgisWorld world = PostgisWorlds.open(database, ResolutionLimits.DEFAULT)) {
            world.apply(kiosks(999));
            world.index();
            assertThat(database.sql(KIOSK_INDEXES)).isEqualToIgnoringWhitespace("0");
            world.apply(kiosks(1000));
            world.index();
            world.index();
            assertThat(database.sql(KIOSK_INDEXES)).isEqualToIgnoringWhitespace("1");
            assertThat(world.resolve(descriptor(
                                    KIOSKS.replace("disjoint", "equals").replace("none", "any")))
                            .selected())
                    .hasSize(1000);
        }
    }

    private static PostgisConnection through(FaultProxy proxy, TestPostgis.Database database, int connections) {
        return new PostgisConnection(
                "jdbc:postgresql://127.0.0.1:" + proxy.port() + "/" + database.name(),
                database.user(),
                database.password(),
                connections,
                Duration.ofMillis(500));
    }

    private static NeighborhoodDescriptor descriptor(String json) throws Exception {
        return new DescriptorParser(DescriptorLimits.DEFAULT).parse(json);
    }

    private static ChangeSet kiosks(int count) {
        GeometryFactory factory = new GeometryFactory();
        ChangeSet.Builder changes = ChangeSet.builder();
        for (int i = 0; i < count; i++) {
            changes.upsert(new PhysicalEntity(
                    EntityId.of("k" + i),
                    factory.createPoint(new Coordinate(0, 0)),
                    new TreeSet<>(List.of(Category.of("kiosk")))));
        }
        return changes.build();
    }
}
