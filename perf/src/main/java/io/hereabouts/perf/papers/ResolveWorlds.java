package io.hereabouts.perf.papers;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.perf.harness.Interrupts;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.PostgisServer;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.TemporaryDatabase;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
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

/** The same world model in memory and in a temporary PostGIS database. Closing it drops the database. */
final class ResolveWorlds implements AutoCloseable {

    static final ResolutionLimits LIMITS = new ResolutionLimits(10_000_000, Duration.ofMinutes(10));
    private static final DescriptorParser PARSER = new DescriptorParser(DescriptorLimits.DEFAULT);
    private static final int CHANGE_SET = 50_000;

    private final WorldModel memory = new InMemoryWorld(LIMITS);
    private final TemporaryDatabase database;
    private final PostgisWorld postgis;

    private ResolveWorlds(TemporaryDatabase database, PostgisWorld postgis) {
        this.database = database;
        this.postgis = postgis;
    }

    /** Creates the temporary database, and loads the entities into both world models. */
    static ResolveWorlds fill(PostgisServer server, List<PhysicalEntity> entities, Progress progress)
            throws MeasurementException, InterruptedException {
        TemporaryDatabase database = TemporaryDatabase.create(server);
        try {
            PostgisWorld postgis =
                    PostgisWorld.open(PostgisConnection.of(database.url(), server.user(), server.password()), LIMITS);
            ResolveWorlds worlds = new ResolveWorlds(database, postgis);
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
        try (Connection connection = database.connect()) {
            TemporaryDatabase.execute(connection, "VACUUM ANALYZE hereabouts.entity");
        }
    }

    WorldModel memory() {
        return memory;
    }

    WorldModel postgis() {
        return postgis;
    }

    /** Parses a descriptor that a benchmark has generated. */
    static NeighborhoodDescriptor parse(String json) {
        try {
            return PARSER.parse(json);
        } catch (InvalidDescriptorException e) {
            throw new IllegalStateException("the descriptor of a benchmark is invalid", e);
        }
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
