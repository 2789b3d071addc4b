package io.hereabouts.world.importing.ids;

import static io.hereabouts.world.importing.guess.ImportOption.CATEGORY;
import static io.hereabouts.world.importing.guess.ImportOption.ID;
import static io.hereabouts.world.importing.guess.ImportOption.ID_PREFIX;
import static io.hereabouts.world.importing.guess.ImportOption.KEEP_IDS;
import static io.hereabouts.world.importing.guess.ImportOption.MOVING;
import static io.hereabouts.world.importing.guess.ImportOption.NUMBER_IDS;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.table.TableSample;
import io.hereabouts.world.importing.Feature;
import io.hereabouts.world.importing.FeatureReader;
import io.hereabouts.world.importing.ReadProgress;
import io.hereabouts.world.importing.guess.ImportChoices;
import io.hereabouts.world.importing.guess.ImportGuess;
import io.hereabouts.world.importing.guess.ImportOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** In the tables of these tests, {@code ~} ends a line. */
@SuppressWarnings("NullAway.Init")
class ImportIdsTest {

    private static final String GARDENS = "name,lon,lat~Rose bed,11.1,48~Herb bed,11.2,48~Pond side,11.3,48";
    private static final String CODE = "[0-9a-z]{8}";

    @TempDir
    Path directory;

    private final Map<String, PhysicalEntity> world = new TreeMap<>();
    private final List<String> notes = new ArrayList<>();

    @Test
    void shouldKeepTwoFilesApartWhoseFeaturesAreNumberedFromZero() throws Exception {
        for (int run = 0; run < 2; run++) {
            assertThat(load("parks.geojson", features("0,Elm park,11.5", "1,Oak park,11.51")))
                    .containsExactly("0", "1");
            assertThat(load("schools.geojson", features("0,First school,11.6", "1,Second school,11.61")))
                    .containsExactly("school/0", "school/1");
        }
        assertThat(world).hasSize(4);
        assertThat(notes).contains("Other entities have the same ids, so these get the prefix school/ (--id-prefix).");
    }

    @ParameterizedTest
    @CsvSource({"LfdNr,1,2", "id,G1,G2", "station_id,7,9"})
    void shouldKeepTwoListsWithTheSameIdsApart(String column, String first, String second) throws Exception {
        String table = column + ",name,lon,lat~" + first + ",KIND one,11.1,LAT~" + second + ",KIND two,11.2,LAT";
        String wells = table.replace("KIND", "Well").replace("LAT", "48");
        String pumps = table.replace("KIND", "Pump").replace("LAT", "49");

        List<String> wellIds = load("wells.csv", wells);
        assertThat(load("pumps.csv", pumps)).containsExactly("pump/" + first, "pump/" + second);
        assertThat(load("wells.csv", wells)).isEqualTo(wellIds);
        assertThat(world).hasSize(4);

        Map<String, PhysicalEntity> oneByOne = Map.copyOf(world);
        world.clear();
        for (int run = 0; run < 2; run++) {
            load(List.of(input("wells.csv", wells, Map.of()), input("pumps.csv", pumps, Map.of())));
            assertThat(world).isEqualTo(oneByOne);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"gardens", "gardens-fixed", "gardens (1)", "gardens_v2", "export"})
    void shouldRecognizeACorrectedFileUnderAnyName(String name) throws Exception {
        assertThat(load(
                        "gardens.geojson",
                        features(",Rose bed,11.1", ",Herb bed,11.2", ",Pond side,11.3", ",A b,11.4")))
                .containsExactly("garden/1", "garden/2", "garden/3", "garden/4");

        List<String> ids = load(
                name + ".geojson", features(",New lawn,11.9", ",A b,11.4", ",Pond side,11.3001", ",Herb garden,11.2"));

        assertThat(ids.getFirst()).matches("garden/" + CODE);
        assertThat(ids).endsWith("garden/4", "garden/3", "garden/2");
        assertThat(world.values())
                .hasSize(5)
                .allMatch(each -> each.categories().toString().equals("[garden]"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = " => ",
            value = {
                // A place has moved far, all names have changed, all places have moved, and a column was added.
                "name,lon,lat~Herb bed,12.2,48~Pond side,11.3,48 => 2 3",
                "name,lon,lat~C c,11.3,48~B b,11.2,48~A a,11.1,48 => 3 2 1",
                "name,lon,lat~Pond side,48,11.3~Rose bed,48,11.1~Herb bed,48,11.2 => 3 1 2",
                "name,size,lon,lat~Pond side,big,11.3,48~Rose bed,big,11.1,48 => 3 1",
                // An export has added row numbers or other ids.
                "fid,name,lon,lat~1,Herb bed,11.2,48~2,Pond side,11.3,48 => 2 3",
                "id,name,lon,lat~71,Herb bed,11.2,48~72,Pond side,11.3,48 => 2 3",
                "id,name,lon,lat~3,Herb bed,11.2,48~72,Pond side,11.3,48~73,Rose bed,11.1,48 => 2 3 1"
            })
    void shouldRecognizeEachKindOfCorrection(String table, String numbers) throws Exception {
        load("gardens.csv", GARDENS);

        assertThat(String.join(" ", load("gardens-fixed.csv", table)))
                .isEqualTo(numbers.replaceAll("\\d", "garden/$0"));
        assertThat(world).hasSize(3);
    }

    @Test
    void shouldRecognizePlacesWithoutProperties() throws Exception {
        load("poles.csv", "lon,lat~1,1~2,2~2,2~3,3~4,4");

        assertThat(load("b.csv", "lon,lat~4.0001,4~2,2~3,3~2,2"))
                .containsExactly("pole/5", "pole/2", "pole/4", "pole/3");
    }

    @Test
    void shouldNotHandTheIdOfADeletedEntityToAnotherPlace() throws Exception {
        load("gardens.csv", GARDENS);
        world.remove("garden/3");

        List<String> ids = load("gardens.csv", GARDENS.replace("Pond side,11.3", "New lawn,11.9"));

        assertThat(ids.getLast()).matches("garden/" + CODE);
    }

    @Test
    void shouldKeepIdsWhenAnExportHasRenumberedTheFeatures() throws Exception {
        load("parks.geojson", features("0,Elm park,11.1", "1,Oak park,11.2", "2,Ash park,11.3"));

        assertThat(load("parks.geojson", features("0,Oak park,11.2", "1,Ash park,11.3")))
                .containsExactly("1", "2");
    }

    @Test
    void shouldFollowTheIdsOfAFileThatHasThem() throws Exception {
        load("sites.csv", "id,name,lon,lat~1,Old shop,11.1,48~2,Old mill,11.2,48");

        assertThat(load("sites-new.csv", "id,name,lon,lat~1,Old shop,11.1,48~2,New mill,12,49~3,New yard,13,49"))
                .containsExactly("site/1", "site/2", "site/3");
    }

    @Test
    void shouldKeepTheIdOfAPlaceWhoseNameWasItsId() throws Exception {
        load("gardens.csv", "name,lon,lat~Rsoe,11.1,48~Herb,11.2,48");

        assertThat(load("gardens-fixed.csv", "name,lon,lat~Rose,11.1,48~Herb,11.2,48~Pond,11.3,48"))
                .containsExactly("Rsoe", "Herb", "Pond");
        assertThat(load("gardens.csv", "name,lon,lat~Rose bed,11.1,48~Herb,11.2,48"))
                .containsExactly("Rsoe", "Herb");
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = " => ",
            value = {
                "bins => name,lon,lat~Bin a,11.1,48~Bin b,11.2,48~Bin c,11.3,48",
                "bus-stop-bins => lon,lat~11.1,48~11.2,48~11.3,48",
                "bins => name,liters,lon,lat~Main St,50,11.1,48~Mill St,50,11.2,48~Elm St,90,11.3,48",
                "bins => name,lon,lat~Main St,11.1,48~Bin b,12.2,48~Bin c,12.3,48",
                "towns => name,lon,lat~Main St,21.1,48~Mill St,21.2,48~Elm St,21.3,48"
            })
    void shouldKeepBinsApartFromTheBusStopsAtWhichTheyStand(String name, String table) throws Exception {
        load("bus-stops.csv", "name,lines,lon,lat~Main St,a,11.1,48~Mill St,a,11.2,48~Elm St,b,11.3,48");

        load(name + ".csv", table);

        assertThat(world).hasSize(6);
    }

    @Test
    void shouldKeepTwoKindsOfDevicesAtTheSameSitesApart() throws Exception {
        load("air.csv", "id,name,lon,lat~A1,Main St,11.1,48~A2,Mill St,11.2,48");

        assertThat(load("noise.csv", "id,name,lon,lat~N1,Main St,11.1,48~N2,Mill St,11.2,48"))
                .containsExactly("N1", "N2");
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = " => ",
            value = {
                "name,lon,lat~A a,1,1~B b,2,2~C c,3,3 => name,lon,lat~D d,1,1~E e,5,5~F f,6,6",
                "fid,name,lon,lat~1,A a,1,1~2,B b,2,2~3,C c,3,3 => fid,name,lon,lat~1,D d,1,1~2,E e,5,5~3,F f,6,6"
            })
    void shouldKeepTwoListsOfOneCategoryApart(String first, String second) throws Exception {
        for (String table : List.of(first, second, first, second)) {
            load("export.csv", table);
        }

        assertThat(world).hasSize(6);
    }

    @Test
    void shouldKeepTwoListsApartInSpiteOfAFooter() throws Exception {
        load("export.csv", "fid,name,lon,lat~1,A a,1,1~2,B b,2,2~3,C c,3,3~Source: the city");
        load("export.csv", "fid,name,lon,lat~1,D d,4,4~2,E e,5,5~3,F f,6,6~Source: the city");

        assertThat(world).hasSize(6);
    }

    @Test
    void shouldLoseNoPlaceToAnotherSpellingOfItsId() throws Exception {
        String places = IntStream.rangeClosed(1, 30)
                .mapToObj(n -> "{\"id\": \"%s\", \"lon\": %d, \"lat\": 1}".formatted(n == 30 ? "1.0" : n, n))
                .collect(joining(",", "[", "]"));

        load("gates.json", places);

        assertThat(world).hasSize(30);
    }

    @Test
    void shouldKeepTheIdsThatAnEarlierGuessHasStored() throws Exception {
        String shops = "house_number,name,lon,lat~5,Old shop,11.1,48~7,Old mill,11.2,48~5,Old yard,11.3,48";
        load("shops.csv", shops, Map.of(ID, "house_number", ID_PREFIX, "house/"));

        assertThat(load("shops.csv", shops)).endsWith("house/7", "house/5");
        assertThat(world).hasSize(3);
    }

    @ParameterizedTest
    @CsvSource({
        "gates, gate/, 1.0|2.0|3.0",
        "export, gate/, 1|2|3.0",
        "export, gate/, 7.0|9.0|4.0",
        "gates, '', 1.0|2.0|3.0",
        "export, '', 12.0|9.0|40.0",
        "gates, '', G1| G2 |G3",
        "export, '', ' G1 | G2 | G3 '"
    })
    void shouldKeepIdsThatWereStoredAsTheFileSpellsThem(String name, String prefix, String cells) throws Exception {
        List<String> ids =
                Stream.of(cells.split("\\|")).map(cell -> prefix + cell).toList();
        String table = "id,lon,lat~%s,1,1~%s,2,2~%s,3,3".formatted((Object[]) cells.split("\\|"));
        load("gates.csv", table);
        List<PhysicalEntity> stored = List.copyOf(world.values());
        world.clear();
        for (PhysicalEntity each : stored) {
            String id = ids.get((int) each.geometry().getCoordinate().x - 1);
            world.put(id, new PhysicalEntity(EntityId.of(id), each.geometry(), each.categories(), each.properties()));
        }

        assertThat(load(name + ".csv", table)).isEqualTo(ids);
        assertThat(load("gates.csv", table.replace(",2,2", ",8,8"))).isEqualTo(ids);
    }

    @ParameterizedTest
    @CsvSource({"0;0, ;", "0;0, 0;0", "10;54, ;"})
    void shouldNotRecognizeAListByARowWithoutAPosition(String first, String second) throws Exception {
        String kiel = "id;name;lon;lat~1;Ramp 1;10.1;54.3~2;Ramp 2;" + first;
        String ulm = "id;name;lon;lat~1;Ramp 1;9.9;48.4~2;Ramp 2;" + second;
        load("kiel.csv", kiel);
        assertThat(load("ulm.csv", ulm)).startsWith("ulm/1");

        world.clear();
        load("kiel.csv", kiel, Map.of(CATEGORY, "ramp"));
        assertThat(settle(List.of(input("ulm.csv", ulm, Map.of(CATEGORY, "ramp"))))
                        .getFirst()
                        .problem())
                .isPresent();
    }

    @Test
    void shouldReadTheWorldModelOnceHoweverLargeItIs() throws Exception {
        load("gates.csv", "id,name,lon,lat~1,North,1,1~2,South,2,2");
        PhysicalEntity gate = world.values().iterator().next();
        List<String> scans = new ArrayList<>();

        var settled = ImportIds.settle(
                List.of(input("gates.csv", "id,name,lon,lat~1,South,2,2", Map.of())),
                each -> {
                    scans.add("scan");
                    for (int i = 0; i <= 100_000; i++) {
                        each.accept(new PhysicalEntity(EntityId.of("other/x" + i), gate.geometry(), gate.categories()));
                    }
                    world.values().forEach(each);
                },
                ReadProgress.NONE);

        assertThat(write(settled)).containsExactly("gate/2");
        assertThat(scans).hasSize(1);
    }

    @Test
    void shouldPreferTheColumnWhoseIdsAreStored() throws Exception {
        String table = "id,code,name,lon,lat~7,X1,Main St,11.1,48~9,X2,Mill St,11.2,48";
        load("sensors.csv", table, Map.of(ID, "code", ID_PREFIX, "detector/", CATEGORY, "detector"));

        assertThat(load("sensors.csv", table + "~11,X3,Elm St,11.3,48"))
                .containsExactly("detector/X1", "detector/X2", "detector/X3");
    }

    @Test
    void shouldRestoreAnExportWithItsOwnIds() throws Exception {
        load("gardens.csv", GARDENS, Map.of(ID_PREFIX, "other/"));
        String export = features("\"garden/1\",Rose bed,11.1", "\"garden/2\",Herb bed,11.2", "\"G1\",Main gate,12");

        assertThat(load("gardens.geojson", export)).containsExactly("garden/1", "garden/2", "G1");
    }

    @Test
    void shouldChangeNoIdsThatTheUserHasChosen() throws Exception {
        load("gardens.csv", GARDENS);
        String table = "id,name,lon,lat~1,Pond side,11.3,48~2,Herb bed,11.2,48";

        assertThat(load("gardens.csv", table, Map.of(ID, "id"))).containsExactly("1", "2");
        assertThat(load("pumps.csv", table, Map.of(ID, "id"))).containsExactly("1", "2");
        assertThat(load("gardens.csv", table, Map.of(NUMBER_IDS, "true", ID_PREFIX, "garden/")))
                .containsExactly("garden/1", "garden/2");
    }

    @Test
    void shouldImportTheSamePlacesAgainIfTheUserNamesAnotherCategory() throws Exception {
        load("gardens.csv", GARDENS);

        assertThat(load("gardens.csv", GARDENS, Map.of(CATEGORY, "plot"))).startsWith("plot/1");
    }

    @Test
    void shouldKnowTheEntityOfARefusedRow() throws Exception {
        load("gardens.csv", GARDENS);

        assertThat(load("gardens.csv", "name,lon,lat~Pond side,11.3,~Herb bed,11.2,48~,,x~Rose bed,11.1,48"))
                .startsWith("refused garden/3", "garden/2");
        assertThat(load("gardens.csv", "name,lon,lat~,11.3,~Herb bed,11.2,48~Rose bed,11.1,48"))
                .startsWith("refused null");
    }

    @Test
    void shouldNotTakeARefusedRowForANewPlaceIfItsNameIsCommon() throws Exception {
        String benches = "name,lon,lat~Bench,11.1,48~Bench,11.2,48~Bench,11.3,48";
        load("benches.csv", benches);

        assertThat(load("benches.csv", benches.replace("11.2", "x")))
                .containsExactly("bench/1", "refused null", "bench/3");
    }

    @Test
    void shouldLoseNoRowToAnIdThatRepeatsBeyondTheSample() throws Exception {
        String rows = IntStream.rangeClosed(0, TableSample.MAX_ROWS)
                .mapToObj(n -> "~G" + n % TableSample.MAX_ROWS + ",11.5," + (40 + n * 0.001))
                .collect(joining());

        assertThat(load("gates.csv", "id,lon,lat" + rows))
                .doesNotHaveDuplicates()
                .contains("G0", "G1");
        assertThat(notes).singleElement().asString().contains("line 10002 repeats");
    }

    @Test
    void shouldKeepTheOtherIdsOfAColumnInWhichOneRepeatsOrIsMissing() throws Exception {
        String table = "id,lon,lat~10,1,1~20,2,2~30,3,3~,4,4~20,5,5~60,6,6";

        List<String> ids = load("sensors.csv", table);

        assertThat(String.join(" ", ids).replace("sensor/", "")).matches("10 " + CODE + " 30 " + CODE + " 20 60");
        assertThat(load("sensors.csv", table + "~70,7,7")).containsAll(ids).endsWith("sensor/70");
        assertThat(load("sensors.csv", table.replace("~20,2", "~25,2").replace("~,4", "~40,4")))
                .isEqualTo(ids);
    }

    @Test
    void shouldNotDoubleARepeatedRowThatAnEarlierImportHasStoredOnce() throws Exception {
        String table = "id,lon,lat~G1,1,1~G2,2,2~G3,3,3~G2,2,2";
        load("gates.csv", table, Map.of(ID, "id"));

        assertThat(load("gates.csv", table + "~G4,4,4")).containsExactly("G1", "G2", "G3", "G2", "G4");
    }

    @Test
    void shouldLeaveARepeatedIdWithThePlaceThatHasIt() throws Exception {
        String table = "id,lon,lat~G1,1,1~G2,2,2~G3,3,3";
        load("gates.csv", table);

        assertThat(load("gates.csv", table + "~G2,4,4"))
                .startsWith("G1", "G2", "G3")
                .doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @ValueSource(strings = {"name,lon,lat~East,LON,48~OTHER,LON,49", "fid,name,lon,lat~1,East,LON,48~2,OTHER,LON,49"})
    void shouldKeepTwoPlacesOfOneCategoryApartThatShareOnlyAName(String table) throws Exception {
        for (int run = 0; run < 2; run++) {
            load("munich.csv", table.replace("LON", "11").replace("OTHER", "West"), Map.of(CATEGORY, "yard"));
            load("vienna.csv", table.replace("LON", "16").replace("OTHER", "North"), Map.of(CATEGORY, "yard"));
            assertThat(world).hasSize(4);
        }
    }

    @ParameterizedTest
    @CsvSource({"vienna.csv, West", "yards.csv, North"})
    void shouldAskWhetherPlacesHaveMovedIfTheNamesLeaveItOpen(String name, String second) throws Exception {
        load("munich.csv", "name,lon,lat~East,11,48~West,10,48", Map.of(CATEGORY, "yard"));
        String table = "name,lon,lat~East,16,48~" + second + ",15,48";

        assertThat(settle(List.of(input(name, table, Map.of(CATEGORY, "yard"))))
                        .getFirst()
                        .problem())
                .hasValueSatisfying(problem -> assertThat(problem).contains("East", "--keep-ids"));
        assertThat(load(name, table, Map.of(CATEGORY, "yard", KEEP_IDS, "true")))
                .containsExactly("East", second);
        assertThat(load(name, table.replace(",48", ",47"), Map.of(CATEGORY, "yard", ID_PREFIX, "depot/")))
                .containsExactly("depot/East", "depot/" + second);
    }

    @Test
    void shouldKeepTwoMapsApartThatHaveALayerOfTheSameName() throws Exception {
        Map<String, String> maps = new TreeMap<>(Map.of(
                "munich.kml", "name,lon,lat~East,11,48~West,10,48",
                "vienna.kml", "name,lon,lat~East,16,48~North,16,49"));
        for (int run = 0; run < 2; run++) {
            for (var map : maps.entrySet()) {
                var layer = input("Yards.csv", map.getValue(), Map.of());
                load(List.of(new ImportIds.Input(
                        layer.name(), map.getKey(), layer.given(), layer.guessed(), layer.rules(), layer.reader())));
            }
            assertThat(world).hasSize(4);
        }
    }

    @Test
    void shouldKeepTwoLayersOfOneCategoryApartThatShareAName() throws Exception {
        for (int run = 0; run < 2; run++) {
            load(List.of(
                    input("yards.csv", "name,lon,lat~East,11,48~West,10,48", Map.of(CATEGORY, "site")),
                    input("gates.csv", "name,lon,lat~East,16,48~North,16,49", Map.of(CATEGORY, "site"))));
            assertThat(world).hasSize(4);
        }
    }

    @Test
    void shouldFollowTheIdsUnderWhichVehiclesPublish() throws Exception {
        load("vans.csv", "id,name~1,Ann Lee~2,Bob Ray", Map.of(MOVING, "true"));

        assertThat(load("vans.csv", "id,name~1,Bob Ray~2,Ann Lee", Map.of(MOVING, "true")))
                .containsExactly("van/1", "van/2");
    }

    @Test
    void shouldKeepEveryIdThroughRandomEdits() throws Exception {
        Random random = new Random(132);
        Map<Integer, String> rows = new HashMap<>();
        Map<Integer, String> idOfPlace = new HashMap<>();
        int next = 0;
        for (int version = 0; version < 30; version++) {
            do {
                rows.put(next, "Place " + next + "," + (next++ * 0.01) + ",48");
            } while (rows.size() < 20);
            List<Integer> places = new ArrayList<>(rows.keySet());
            Collections.shuffle(places, random);
            String table = places.stream().map(rows::get).collect(joining("~", "name,lon,lat~", ""));

            List<String> ids = load("list " + (char) ('a' + random.nextInt(5)) + ".csv", table);

            for (int i = 0; i < places.size(); i++) {
                idOfPlace.putIfAbsent(places.get(i), ids.get(i));
                assertThat(ids.get(i)).isEqualTo(idOfPlace.get(places.get(i)));
            }
            world.keySet().retainAll(ids);
            rows.remove(places.get(0));
            rows.compute(places.get(1), (_, row) -> "Renamed " + row);
            rows.compute(places.get(2), (_, row) -> String.valueOf(row).replaceFirst("[^,]*$", "4" + ids.size() % 7));
        }
        assertThat(idOfPlace.values()).doesNotHaveDuplicates();
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldMatchManyPlacesThatAreAllAlikeInLinearTime() throws Exception {
        load("poles.csv", "lon,lat" + "~1,1".repeat(110_000));

        List<String> ids = load("poles.csv", "lon,lat" + "~2,2".repeat(30_000) + "~1,1".repeat(110_000));

        assertThat(ids.getLast()).isEqualTo("pole/110000");
        assertThat(world.size()).isEqualTo(140_000);
    }

    /** Returns points from texts of the form {@code id,name,lon}. An empty id is omitted. */
    private static String features(String... points) {
        return Stream.of(points)
                .map(point -> point.split(",", -1))
                .map(each -> """
                        {"type": "Feature", %s "properties": {"name": "%s"},
                         "geometry": {"type": "Point", "coordinates": [%s, 48]}}""".formatted(each[0].isEmpty() ? "" : "\"id\": " + each[0] + ",", each[1], each[2]))
                .collect(joining(",", "{\"type\": \"FeatureCollection\", \"features\": [", "]}"));
    }

    private List<String> load(String name, String text) throws Exception {
        return load(name, text, Map.of());
    }

    /** Imports a file, and checks that the reported options lead to the same ids, on which the console relies. */
    private List<String> load(String name, String text, Map<ImportOption, String> given) throws Exception {
        var settled = settle(List.of(input(name, text, given)));
        if (text.length() > 10_000) {
            return write(settled);
        }
        ImportChoices reported = settled.getFirst().choices();
        var again = settle(List.of(input(name, text, reported.values())));
        assertThat(again.getFirst().choices().hasAny(KEEP_IDS)).isEqualTo(reported.hasAny(KEEP_IDS));
        List<String> ids = write(settled);
        assertThat(write(again)).isEqualTo(ids);
        return ids;
    }

    private void load(List<ImportIds.Input> inputs) throws Exception {
        write(settle(inputs));
    }

    private ImportIds.Input input(String name, String text, Map<ImportOption, String> options) throws IOException {
        Path file = Files.writeString(directory.resolve(name), text.replace('~', '\n'));
        ImportChoices given = new ImportChoices(options);
        ImportGuess guess = ImportGuess.of(file, name, given, ReadProgress.NONE);
        return new ImportIds.Input(
                name, name, given, guess.choices(), guess.choices().rules(), guess::reader);
    }

    private List<ImportIds.Settled> settle(List<ImportIds.Input> inputs) throws Exception {
        return ImportIds.settle(inputs, each -> world.values().forEach(each), ReadProgress.NONE);
    }

    private List<String> write(List<ImportIds.Settled> files) throws IOException {
        List<String> ids = new ArrayList<>();
        for (ImportIds.Settled settled : files) {
            notes.addAll(settled.notes());
            assertThat(settled.problem()).isEmpty();
            try (FeatureReader reader = settled.file().open()) {
                for (var next = reader.next(); next.isPresent(); next = reader.next()) {
                    if (next.get() instanceof Feature.Entity read) {
                        world.put(read.entity().id().value(), read.entity());
                        ids.add(read.entity().id().value());
                    } else if (next.get() instanceof Feature.Bad bad) {
                        ids.add("refused " + bad.id());
                    }
                }
            }
        }
        return ids;
    }
}
