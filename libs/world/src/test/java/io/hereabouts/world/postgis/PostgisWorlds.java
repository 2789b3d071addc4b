package io.hereabouts.world.postgis;

import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.WorldUnavailableException;
import org.jspecify.annotations.Nullable;

/** Creates world models in databases of the tests' PostGIS server. */
final class PostgisWorlds {

    private static TestPostgis.@Nullable Database reused;

    private PostgisWorlds() {}

    /** Returns an empty world model. Each call empties and reuses the same database. */
    static synchronized PostgisWorld reset(ResolutionLimits limits) throws WorldUnavailableException {
        if (reused == null) {
            reused = TestPostgis.shared().newDatabase();
            open(reused, limits).close();
        }
        reused.sql("TRUNCATE hereabouts.entity; UPDATE hereabouts.world SET version = 0");
        return open(reused, limits);
    }

    static PostgisWorld open() throws WorldUnavailableException {
        return open(TestPostgis.shared().newDatabase(), ResolutionLimits.DEFAULT);
    }

    static PostgisWorld open(TestPostgis.Database database, ResolutionLimits limits) throws WorldUnavailableException {
        return PostgisWorld.open(PostgisConnection.of(database.url(), database.user(), database.password()), limits);
    }
}
