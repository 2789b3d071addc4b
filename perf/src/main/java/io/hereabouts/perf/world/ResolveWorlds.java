package io.hereabouts.perf.world;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.perf.harness.Interrupts;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.PostgisServer;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.TemporaryDatabase;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.memory.InMemoryWorld;
import io.hereabouts.world.postgis.PostgisConnection;
import io.hereabouts.world.postgis.PostgisWorld;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * The same world model in memory and in a temporary PostGIS database, which hand-written SQL can also query. Closing it
 * drops the database.
 */
public final class ResolveWorlds implements AutoCloseable {

    static final ResolutionLimits LIMITS = new ResolutionLimits(10_000_000, Duration.ofMinutes(10));
    private static final int CHANGE_SET = 50_000;

    private final WorldModel memory = new InMemoryWorld(LIMITS);
    private final TemporaryDatabase database;
    private final PostgisWorld postgis;
    private final Connection connection;

    private ResolveWorlds(TemporaryDatabase database, PostgisWorld postgis, Connection connection) {
        this.database = database;
        this.postgis = postgis;
        this.connection = connection;
    }

    /** Creates the temporary database, and loads the entities into both world models. */
    public static ResolveWorlds fill(PostgisServer server, List<PhysicalEntity> entities, Progress progress)
            throws MeasurementException, InterruptedException {
        TemporaryDatabase database = TemporaryDatabase.create(server);
        try {
            Connection connection = database.connect();
            PostgisWorld postgis =
                    PostgisWorld.open(PostgisConnection.of(database.url(), server.user(), server.password()), LIMITS);
            ResolveWorlds worlds = new ResolveWorlds(database, postgis, connection);
            worlds.fill(entities, progress);
            return worlds;
        } catch (SQLException | WorldUnavailableException e) {
            database.close();
            Interrupts.check();
            throw new MeasurementException("cannot load the world into PostGIS", e);
        } catch (InterruptedException | RuntimeException e) {
            database.close();
            throw e;
        }
    }

    private void fill(List<PhysicalEntity> entities, Progress progress)
            throws WorldUnavailableException, SQLException, InterruptedException {
        for (int from = 0; from < entities.size(); from += CHANGE_SET) {
            Interrupts.check();
            ChangeSet changes = ChangeSet.upsert(entities.subList(from, Math.min(entities.size(), from + CHANGE_SET)));
            memory.apply(changes);
            postgis.apply(changes);
        }
        progress.line("indexing");
        postgis.index();
        // Hand-written SQL needs this index for distances in meters. The world model itself does not need it.
        TemporaryDatabase.execute(connection, "CREATE INDEX ON hereabouts.entity USING gist ((geom::geography))");
        TemporaryDatabase.execute(connection, "VACUUM ANALYZE hereabouts.entity");
    }

    public ResolveCandidate memory() {
        return of(memory);
    }

    public ResolveCandidate postgis() {
        return of(postgis);
    }

    ResolveCandidate sql() {
        return new PlainSql(connection);
    }

    String versions() throws SQLException {
        return TemporaryDatabase.versions(connection);
    }

    private static ResolveCandidate of(WorldModel world) {
        return query -> world.resolve(query.descriptor()).selected();
    }

    @Override
    public void close() {
        // The interrupt flag is cleared meanwhile, because the pool would otherwise not wait for its connections to
        // close.
        boolean interrupted = Thread.interrupted();
        postgis.close();
        database.close();
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
