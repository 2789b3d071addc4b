package io.hereabouts.console.upload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.importing.guess.ImportChoices;
import io.hereabouts.world.importing.guess.ImportGuess;
import io.hereabouts.world.importing.guess.ImportOption;
import io.hereabouts.world.memory.InMemoryWorld;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class UploadTest {

    @Test
    void shouldCountEachIdOnceInItsCategory() throws IOException {
        byte[] text = "id,lon,lat\na,1,2\nb,1,2\nb,1,3\n".getBytes(UTF_8);
        Upload upload = new Upload("ada", "stops.csv", text.length);
        try {
            upload.append(0, text);
            Upload.Reading reading = upload.newReading();
            ImportChoices given = new ImportChoices(Map.of(ImportOption.ID, "id"));
            ImportGuess guess = ImportGuess.of(upload.content(), upload.name(), given, reading);

            var read =
                    UploadedEntities.read(List.of(guess.reader(guess.choices().rules())), reading, Long.MAX_VALUE);

            assertThat(read.summary().byCategory()).isEqualTo(Map.of("stop", 2L));
            assertThat(read.summary().duplicates()).isOne();
        } finally {
            upload.delete();
        }
    }

    @Test
    void shouldBeBusyOnlyUntilTheLatestPassHasEnded() throws Exception {
        byte[] text = "id,lon,lat\na,1,2\n".getBytes(UTF_8);
        Upload upload = new Upload("ada", "stops.csv", text.length);
        try (InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
                UploadsApi api = new UploadsApi(world, world::apply)) {
            upload.append(0, text);
            Upload.Reading canceled = upload.newReading();
            var _ = upload.newReading();
            canceled.end();
            assertThat(upload.progress().busy()).isTrue();

            var _ = api.preview(upload, new ImportChoices(Map.of()), UploadFixtures.WRITER);

            assertThat(upload.progress().busy()).isFalse();
        } finally {
            upload.delete();
        }
    }

    @Test
    void shouldKeepStoredIdsWithoutShowingThemToACallerWhoMayNotRead() throws Exception {
        String rows = "name,lon,lat\nRose bed,1,1\nHerb bed,2,2\nPond side,3,3\nOld lawn,4,4\n";
        try (InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
                UploadsApi api = new UploadsApi(world, world::apply)) {
            write(api, "secret.csv", rows);

            UploadsApi.Outcome outcome =
                    write(api, "probe.csv", rows.replace("3,3", "x,3").replace("bed,2", "garden,2"));

            assertThat(outcome.rejected()).isOne();
            assertThat(outcome.toString()).doesNotContain("secret");
            assertThat(world.entity(EntityId.of("secret/2"))
                            .flatMap(each -> each.properties().displayName()))
                    .contains("Herb garden");
        }
    }

    @Test
    void shouldKeepAnIdThatWasStoredAsTheTableSpellsIt() throws Exception {
        // The id of a feature stays as it is written, as that of a row did in version 4.2.0.
        String stored = """
                {"type": "Feature", "id": "12.0", "geometry": {"type": "Point", "coordinates": [1, 1]}}""";
        var options = Map.of(ImportOption.CATEGORY, "gate", ImportOption.ID_PREFIX, "g-");
        var withColumn = Map.of(ImportOption.CATEGORY, "gate", ImportOption.ID_PREFIX, "g-", ImportOption.ID, "id");
        try (InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
                UploadsApi api = new UploadsApi(world, world::apply)) {
            write(api, "gates.geojson", stored, options);

            write(api, "gates.csv", "id,lon,lat\n12.0,2,2\n13.0,3,3\n", withColumn);

            Map<String, String> places = new HashMap<>();
            world.scan(each -> places.put(each.id().value(), each.geometry().toText()));
            assertThat(places).isEqualTo(Map.of("g-12.0", "POINT (2 2)", "g-13", "POINT (3 3)"));
        }
    }

    @Test
    void shouldLimitTheRowsWhoseIdsItCompares() throws Exception {
        // The rows are all one place, so the limit on entities does not apply.
        String rows = "id,lon,lat\na,1,1\nb,1,1\n" + "c,1,1\n".repeat(2 * UploadedEntities.MAX_ENTITIES);
        Map<ImportOption, String> options = Map.of(ImportOption.ID, "id", ImportOption.KEEP_IDS, "true");

        assertThatThrownBy(() -> UploadFixtures.previewWith("a.csv", rows.getBytes(UTF_8), options, Map.of()))
                .hasMessageContaining("more entities than");
    }

    private static UploadsApi.Outcome write(UploadsApi api, String name, String text) throws Exception {
        return write(api, name, text, Map.of());
    }

    private static UploadsApi.Outcome write(UploadsApi api, String name, String text, Map<ImportOption, String> options)
            throws Exception {
        Upload upload = new Upload("ada", name, text.length());
        try {
            upload.append(0, text.getBytes(UTF_8));
            return api.write(upload, new ImportChoices(options), UploadFixtures.WRITER, /* mayDiscard= */ true);
        } finally {
            upload.delete();
        }
    }

    @Test
    void shouldNotMistakeAnArrayWithinAnObjectForOneLargeFeature() throws Exception {
        String station = "{\"lon\":1,\"lat\":2}" + " ".repeat(100_000);
        String json = "{\"data\":{\"stations\":[" + (station + ",").repeat(99) + station + "]}}";

        assertThat(UploadFixtures.preview("a.json", json.getBytes(UTF_8)).features())
                .hasSize(100);
    }

    @Test
    void shouldAllowProcessorTimeInProportionToTheSizeAsSent() throws IOException {
        Upload upload = new Upload("ada", "a.csv.gz", 500_000);
        AtomicLong seconds = new AtomicLong(100);
        Upload.Reading reading = upload.newReading(() -> TimeUnit.SECONDS.toNanos(seconds.get()));
        try {
            seconds.addAndGet(14);
            reading.featureEnded();
            seconds.incrementAndGet();

            assertThatThrownBy(reading::featureEnded).hasMessageContaining("more than 15 s");
            assertThatThrownBy(() -> reading.read(1, 2)).hasFieldOrPropertyWithValue("status", 413);
        } finally {
            upload.delete();
        }
    }

    @Test
    void shouldPointToTheCommandForTooMuchOpenStreetMapData() {
        Upload.requireOsmWithin(8 << 20, 8 << 20);

        assertThatThrownBy(() -> Upload.requireOsmWithin((8 << 20) + 1, 8 << 20))
                .hasMessageContainingAll("8 MiB", "world import");
    }
}
