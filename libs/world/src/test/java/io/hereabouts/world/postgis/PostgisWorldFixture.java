package io.hereabouts.world.postgis;

import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.world.ResolutionLimits;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** The base class for tests that each need their own database with a world model in it. */
abstract class PostgisWorldFixture {

    TestPostgis.Database database;
    PostgisWorld world;

    @BeforeEach
    void openWorld() throws Exception {
        database = TestPostgis.shared().newDatabase();
        world = PostgisWorlds.open(database, ResolutionLimits.DEFAULT);
    }

    @AfterEach
    void closeWorld() {
        world.close();
    }
}
