package io.hereabouts.system;

import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.testkit.city.RealCity;
import io.hereabouts.testkit.data.PublishedData;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Rows in the formats of Austin's buses and Berlin's detectors, and the history that follows from these rows alone.
 *
 * @param world the districts of Austin and the detectors of Berlin
 * @param positions the columns of each bus position, in the order of time
 * @param readings the lines of the detectors' file, without the header
 */
record HistoryInput(List<PhysicalEntity> world, List<String[]> positions, List<String> readings) {

    /** The detectors east of 13.4° E. */
    static final String EAST_BERLIN = """
            {"stages": [{"references": [{"wkt": "POLYGON ((13.4 52, 14 52, 14 53, 13.4 53, 13.4 52))"}],
                         "categories": ["detector"], "where": {"relation": "within"}}]}
            """;

    private static final String HEADER =
            "mq_name;tag;stunde;qualitaet;q_kfz_mq_hr;v_kfz_mq_hr;q_pkw_mq_hr;v_pkw_mq_hr;q_lkw_mq_hr;v_lkw_mq_hr";
    private static final DateTimeFormatter DAY = DateTimeFormatter.ofPattern("dd.MM.yyyy");

    /** The first hour of summer time. The detectors call it 2:00, which is the same instant in winter time. */
    private static final LocalDateTime SUMMER = LocalDateTime.parse("2024-03-31T03:00");

    record Fix(Instant time, double lon, double lat, String topic, double speed) {}

    /** Loads a whole day of the buses and a whole month of the detectors, or skips the calling test. */
    static HistoryInput real() throws IOException {
        Path austin = PublishedData.require("tracks/austin").resolve("tracks/austin");
        Path month = PublishedData.require("sensors").resolve(RealCity.READINGS);
        Map<String, PhysicalEntity> detectors = new HashMap<>();
        Files.readAllLines(month.resolveSibling("Stammdaten_2022_07_20.csv")).stream()
                .skip(1)
                .map(line -> line.split(";", -1))
                .forEach(row -> detectors.putIfAbsent(
                        row[0], entity(row[0], "detector", "POINT (" + row[11] + " " + row[12] + ")")));
        List<PhysicalEntity> world = new ArrayList<>(detectors.values());
        world.addAll(Austin.districts(austin.resolve("council-districts.geojson.gz")));
        return new HistoryInput(
                world,
                Austin.day(austin),
                Austin.rows(month).stream().map(line -> line[0]).toList());
    }

    /** Makes up six buses that keep crossing a district, and four detectors on the day when summer time begins. */
    static HistoryInput generated() {
        List<PhysicalEntity> world = new ArrayList<>();
        world.add(entity("district/1", "district", "POLYGON ((-97.5 30, -97 30, -97 31, -97.5 31, -97.5 30))"));
        List<String[]> positions = new ArrayList<>();
        for (int n = 0; n < 600; n++) {
            Instant time = Instant.parse("2017-03-21T12:00:00Z").plusSeconds(15L * n);
            positions.add("%d,%s,%d.5,7,1,30.2,-97.%02d5,North"
                    .formatted(n % 6, time, n % 40, n % 100)
                    .split(",", -1));
        }
        List<String> readings = new ArrayList<>();
        for (int n = 3; n < 7; n++) {
            world.add(entity("TE" + n, "detector", "POINT (13." + n + "5 52.5)"));
            for (int hour : List.of(0, 1, 2, 4, 5, 6)) {
                readings.add("TE%d;31.03.2024;%d;1.0;9;%d;9;50;0;-1".formatted(n, hour, n * n + hour));
            }
        }
        return new HistoryInput(world, positions, readings);
    }

    private static PhysicalEntity entity(String id, String category, String wkt) {
        return new PhysicalEntity(
                EntityId.of(id), GeometryCodec.readWkt(wkt), new TreeSet<>(Set.of(Category.of(category))));
    }

    String placeInADistrict() {
        return world.stream()
                .filter(entity -> entity.id().value().equals("district/1"))
                .findFirst()
                .orElseThrow()
                .geometry()
                .getInteriorPoint()
                .toText();
    }

    /** Returns one of several equal parts of both files, counted from 0. */
    HistoryInput part(int index, int parts) {
        return new HistoryInput(world, part(positions, index, parts), part(readings, index, parts));
    }

    private static <T> List<T> part(List<T> rows, int index, int parts) {
        return rows.subList(rows.size() * index / parts, rows.size() * (index + 1) / parts);
    }

    /** Replays both files with the mappings of the documentation, and returns when Kafka has all rows. */
    void replay(Cluster cluster, Path directory) throws Exception {
        Path file = Files.write(
                directory.resolve("readings.csv"),
                Stream.concat(Stream.of(HEADER), readings.stream()).toList());
        RowMapping mapping = RowMapping.load(Path.of("../../docs/examples/berlin-verkehrsdetektion.json"));
        Austin.replay(file, mapping, cluster.kafka, cluster.topics).join();
        Path buses = Austin.write(positions, directory);
        Austin.replay(
                        buses,
                        RowMapping.load(Path.of("../../docs/examples/austin-buses.json")),
                        cluster.kafka,
                        cluster.topics)
                .join();
    }

    /** Returns the fixes of each bus. A bus without a fix reports the position 0,0, and one row is a duplicate. */
    Map<String, List<Fix>> tracks() {
        Set<List<String>> seen = new HashSet<>();
        return positions.stream()
                .filter(row -> Double.parseDouble(row[5]) != 0 && seen.add(List.of(row[0], row[1])))
                .collect(Collectors.groupingBy(
                        row -> "bus/" + row[0], Collectors.mapping(HistoryInput::fix, Collectors.toList())));
    }

    private static Fix fix(String[] row) {
        return new Fix(
                OffsetDateTime.parse(row[1]).toInstant(),
                Double.parseDouble(row[6]),
                Double.parseDouble(row[5]),
                "buses/" + row[3],
                Double.parseDouble(row[2]));
    }

    /** Returns the speeds in {@link #EAST_BERLIN} for each hour. */
    SortedMap<Instant, IntSummaryStatistics> hourlySpeeds() {
        Set<String> east = world.stream()
                .filter(entity -> entity.geometry().getCoordinate().getX() > 13.4)
                .map(entity -> entity.id().value())
                .collect(Collectors.toSet());
        return readings.stream()
                .map(line -> line.split(";", -1))
                .filter(row -> east.contains(row[0]))
                .collect(Collectors.groupingBy(
                        HistoryInput::hour, TreeMap::new, Collectors.summarizingInt(row -> Integer.parseInt(row[5]))));
    }

    private static Instant hour(String[] reading) {
        LocalDateTime local = LocalDate.parse(reading[1], DAY).atTime(Integer.parseInt(reading[2]), 0);
        return local.toInstant(ZoneOffset.ofHours(local.isBefore(SUMMER) ? 1 : 2));
    }
}
