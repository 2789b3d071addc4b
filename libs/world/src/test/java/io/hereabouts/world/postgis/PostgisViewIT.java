package io.hereabouts.world.postgis;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.Deadline;
import io.hereabouts.world.NeighborhoodSearch;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.UnknownReferences;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;

/** Tests how many SQL statements a resolution needs, and when it needs a transaction. */
final class PostgisViewIT {

    private static final String IN_ZONE = "{\"references\":[\"zone0\"],\"categories\":[\"kiosk\"]}";
    private static final Geometry POINT = new GeometryFactory().createPoint(new Coordinate(0, 0));

    private final List<String> statements = new ArrayList<>();
    private PostgisWorld world;
    private Connection connection;

    @BeforeEach
    void open() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        world = PostgisWorlds.open(database, ResolutionLimits.DEFAULT);
        connection = DriverManager.getConnection(database.url(), database.user(), database.password());
        connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
        put(1, "zone", POINT.buffer(1, 500));
    }

    @AfterEach
    void close() throws Exception {
        connection.close();
        world.close();
    }

    @Test
    void shouldAskOnceForWhatIsAtOneEntity() throws Exception {
        put(3, "kiosk", POINT);

        assertThat(resolve(IN_ZONE, 100, world::version).selected()).hasSize(3);

        assertThat(statements).hasSize(1);
        assertThat(connection.getAutoCommit()).isTrue();
    }

    @Test
    void shouldFetchLargeCandidatesFewAtATime() throws Exception {
        put(70, "kiosk", POINT.buffer(2, 500));

        assertThat(resolve(IN_ZONE, 100, world::version).selected()).hasSize(70);

        assertThat(statements).hasSize(1 + 3);
    }

    @Test
    void shouldTakeACursorForManyCandidates() throws Exception {
        put(12_000, "kiosk", POINT);

        assertThat(resolve(IN_ZONE, 100, world::version).selected()).hasSize(12_000);

        assertThat(connection.getAutoCommit()).isFalse();
    }

    @Test
    void shouldSeeOneWorldThoughItChangesBeforeEachStatement() throws Exception {
        Resolution resolution = resolve(IN_ZONE + ",{\"from\":[0],\"categories\":[\"bench\"]}", 100, () -> {
            put(statements.size(), "kiosk", POINT);
            return put(statements.size(), "bench", POINT);
        });

        // The third statement is the first one in the transaction, so it determines the version.
        assertThat(resolution.worldVersion()).isEqualTo(1 + 2 * 3).isLessThan(world.version());
        assertThat(resolution.stages()).hasSize(2).allMatch(stage -> stage.size() == 3);
    }

    private Resolution resolve(String stages, int maxRows, Callable<?> beforeEachStatement) throws Exception {
        Connection watched = (Connection) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("prepareStatement")) {
                        statements.add((String) arguments[0]);
                        beforeEachStatement.call();
                    }
                    return method.invoke(connection, arguments);
                });
        NeighborhoodDescriptor descriptor =
                new DescriptorParser(DescriptorLimits.DEFAULT).parse("{\"stages\":[" + stages + "]}");
        Deadline deadline = new Deadline(ResolutionLimits.DEFAULT, System::nanoTime);
        NeighborhoodSearch search = new NeighborhoodSearch(
                descriptor, UnknownReferences.REFUSE, PositionSource.NONE, ResolutionLimits.DEFAULT, deadline);
        return PostgisView.resolve(search, watched, deadline, maxRows);
    }

    private long put(int count, String category, Geometry geometry) throws Exception {
        return world.apply(ChangeSet.upsert(IntStream.range(0, count)
                .mapToObj(i -> new PhysicalEntity(
                        EntityId.of(category + i), geometry, new TreeSet<>(List.of(Category.of(category)))))
                .toList()));
    }
}
