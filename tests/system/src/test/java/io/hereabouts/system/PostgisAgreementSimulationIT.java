package io.hereabouts.system;

import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.world.postgis.PostgisConnection;
import java.nio.file.Path;
import java.util.stream.LongStream;

/** Runs the simulation with the history in PostGIS. */
class PostgisAgreementSimulationIT extends AgreementSimulationTest {

    static LongStream seeds() {
        return LongStream.of(2);
    }

    @Override
    HistoryDatabase openHistory(Path directory) {
        TestPostgis.Database postgis = TestPostgis.shared().newDatabase();
        return HistoryDatabase.postgis(PostgisConnection.of(postgis.url(), postgis.user(), postgis.password()));
    }
}
