package io.hereabouts.connectors.replay.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.connectors.replay.EventWindow;
import io.hereabouts.connectors.replay.Pace;
import io.hereabouts.connectors.replay.ReplayConfig;
import io.hereabouts.connectors.replay.ReplayReport;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.connectors.replay.Speed;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.city.RealCity;
import io.hereabouts.testkit.data.PublishedData;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.GZIPInputStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Replays real readings of Berlin's sensors from the files that the city published. */
@Tag("real-data")
class RealReadingsIT {

    private static final Path EXAMPLES = Path.of("..", "docs", "examples");

    @Test
    void shouldReplayAMonthOfBerlinsDetectors() throws Exception {
        Path data = realCity().resolve(RealCity.READINGS);
        Map<String, Integer> expected = new TreeMap<>();
        for (String line : rows(data)) {
            expected.merge(line.substring(0, line.indexOf(';')), 1, Integer::sum);
        }
        int rows = expected.values().stream().mapToInt(Integer::intValue).sum();
        RowMapping mapping = RowMapping.load(EXAMPLES.resolve("berlin-verkehrsdetektion.json"));

        try (ReplayKafka kafka = new ReplayKafka()) {
            ReplayReport report = kafka.replay(ReplayConfig.of(List.of(data), mapping), 10_000);
            System.out.println("Berlin, March 2024: " + report);
            assertThat(report.bad()).isZero();
            assertThat(report.warnings()).isEqualTo(Map.of("gap_shifted", 146L));
            assertThat(report.acknowledged()).isEqualTo(rows).isGreaterThan(100_000);

            Map<String, Integer> found = new TreeMap<>();
            Map<String, Long> last = new HashMap<>();
            for (ConsumerRecord<byte[], byte[]> record : kafka.read()) {
                String entity = new String(record.key(), StandardCharsets.UTF_8);
                Publication publication = Framing.decode(record.value(), Publication.class);
                found.merge(entity, 1, Integer::sum);
                assertThat(publication.getEventTime()).isGreaterThan(last.getOrDefault(entity, Long.MIN_VALUE));
                last.put(entity, publication.getEventTime());
            }
            assertThat(found).isEqualTo(expected);
        }
    }

    /**
     * The file is sorted by detector. It has hour 2 of that night but not hour 3, because the clocks of the data source
     * changed late.
     */
    @Test
    void shouldReplayTheNightOfTheSpringChangeAnHourASecondInEventTimeOrderAcrossDetectors() throws Exception {
        Path data = realCity().resolve(RealCity.READINGS);
        Map<Long, Set<String>> expected = new TreeMap<>();
        Map<String, String> hours = Map.of(
                "30.03.2024;22", "2024-03-30T21:00:00Z",
                "30.03.2024;23", "2024-03-30T22:00:00Z",
                "31.03.2024;0", "2024-03-30T23:00:00Z",
                "31.03.2024;1", "2024-03-31T00:00:00Z",
                "31.03.2024;2", "2024-03-31T01:00:00Z",
                "31.03.2024;4", "2024-03-31T02:00:00Z");
        List<String> timesInFile = new ArrayList<>();
        for (String line : rows(data)) {
            String[] columns = line.split(";", 4);
            String time = hours.get(columns[1] + ";" + columns[2]);
            if (time != null) {
                timesInFile.add(time);
                expected.computeIfAbsent(Instant.parse(time).toEpochMilli(), t -> new TreeSet<>())
                        .add(columns[0]);
            }
        }
        assertThat(timesInFile).isNotEqualTo(timesInFile.stream().sorted().toList());
        assertThat(expected).hasSize(6);

        RowMapping mapping = RowMapping.load(EXAMPLES.resolve("berlin-verkehrsdetektion.json"));
        ReplayConfig config = ReplayConfig.of(List.of(data), mapping)
                .withPace(Pace.MAX.withSpeed(Speed.parse("3600")))
                .withWindow(EventWindow.ALL.from("2024-03-30T22:00", mapping).to("2024-03-31T05:00", mapping));
        try (ReplayKafka kafka = new ReplayKafka()) {
            ReplayReport report = kafka.replay(config, 1_000);
            System.out.println("Berlin, 31 March 2024: " + report);
            assertThat(report.warnings()).isEqualTo(Map.of("gap_shifted", 146L));
            assertThat(report.bad()).isZero();
            assertThat(report.took()).isBetween(Duration.ofSeconds(5), Duration.ofMinutes(2));

            Map<Long, Set<String>> found = new TreeMap<>();
            Map<Long, Long> firstArrival = new TreeMap<>();
            Map<Long, Long> lastArrival = new TreeMap<>();
            for (ConsumerRecord<byte[], byte[]> record : kafka.read()) {
                long time = Framing.decode(record.value(), Publication.class).getEventTime();
                found.computeIfAbsent(time, t -> new TreeSet<>()).add(new String(record.key(), StandardCharsets.UTF_8));
                firstArrival.merge(time, record.timestamp(), Math::min);
                lastArrival.merge(time, record.timestamp(), Math::max);
            }
            assertThat(found).isEqualTo(expected);
            long before = 0;
            for (Map.Entry<Long, Long> first : firstArrival.entrySet()) {
                assertThat(first.getValue())
                        .as("arrival of %s", Instant.ofEpochMilli(first.getKey()))
                        .isGreaterThan(before);
                before = lastArrival.getOrDefault(first.getKey(), 0L);
            }
        }
    }

    @Test
    void shouldReplayAnOctoberOfBerlinsCountersWithoutTwoRowsAtOneTime() throws Exception {
        Path data = realCity().resolve("sensors/berlin-zaehlt/bzm_telraam_2024_10.csv.gz");
        RowMapping mapping = RowMapping.load(EXAMPLES.resolve("berlin-zaehlt.json"));
        try (ReplayKafka kafka = new ReplayKafka()) {
            ReplayReport report = kafka.replay(ReplayConfig.of(List.of(data), mapping), 10_000);
            System.out.println("Berlin counts, October 2024: " + report);
            assertThat(report.bad()).isZero();
            assertThat(report.warnings()).isEqualTo(Map.of("overlap_earlier", 18L, "overlap_later", 18L));
            Set<String> times = new HashSet<>();
            for (ConsumerRecord<byte[], byte[]> record : kafka.read()) {
                times.add(new String(record.key(), StandardCharsets.UTF_8)
                        + Framing.decode(record.value(), Publication.class).getEventTime());
            }
            assertThat(times).hasSize(rows(data).size()).hasSize(41_387);
        }
    }

    private static Path realCity() {
        return PublishedData.require("world");
    }

    /** Returns the lines of a gzip file without the header line. It uses none of the code under test. */
    private static List<String> rows(Path file) throws IOException {
        try (BufferedReader lines = new BufferedReader(
                new InputStreamReader(new GZIPInputStream(Files.newInputStream(file)), StandardCharsets.UTF_8))) {
            return lines.lines().skip(1).toList();
        }
    }
}
