package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.cluster.publish.KafkaPublicationSink;
import io.hereabouts.connectors.replay.EventWindow;
import io.hereabouts.connectors.replay.PaceClock;
import io.hereabouts.connectors.replay.Replay;
import io.hereabouts.connectors.replay.ReplayConfig;
import io.hereabouts.connectors.replay.ReplayProgress;
import io.hereabouts.connectors.replay.ReplayReport;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.testkit.city.RealCity;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.oracle.Oracle;
import io.hereabouts.world.importing.Feature;
import io.hereabouts.world.importing.FeatureReader;
import io.hereabouts.world.importing.WorldFile;
import io.hereabouts.world.importing.manifest.WorldManifest;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Replays two days of Berlin's traffic detectors through the whole stack, to subscribers of two neighborhoods of the
 * real city.
 */
@Tag("real-data")
class RealCityIT {

    private static final String FILTER = "sensors/+/traffic";
    private static final Path MAPPING = Path.of("../../docs/examples/berlin-verkehrsdetektion.json");

    /**
     * The first day of March 2024 that is replayed. The rest of that month includes the start of daylight saving time.
     */
    private static final int FIRST_DAY = 30;

    @TempDir
    Path directory;

    @Test
    void shouldDeliverEachRowOfANeighborhoodsDetectorsOnce() throws Exception {
        Path data = PublishedData.require("world");
        List<PhysicalEntity> world = world(data);
        Path readings = data.resolve(RealCity.READINGS);
        Map<String, Long> rows = rowsByDetector(readings);
        DescriptorParser parser = new DescriptorParser(DescriptorLimits.DEFAULT);
        Oracle oracle = new Oracle(world, List.of());
        Set<String> x = oracle.resolve(parser.parse(RealCity.DETECTORS_AT_MAIN_ROADS));
        Set<String> y = oracle.resolve(parser.parse(RealCity.DETECTORS_AROUND_NEUKOELLN));
        assertThat(x).hasSize(20);
        assertThat(y).hasSizeGreaterThan(80);

        try (Cluster cluster = new Cluster(directory)) {
            EmbeddedStack stack = cluster.startStack(world);
            Received atX = new Received();
            Received atY = new Received();
            try (MqttTestClient subscriberX = MqttTestClient.connected(stack.mqttPort(), "x", atX::add);
                    MqttTestClient subscriberY = MqttTestClient.connected(stack.mqttPort(), "y", atY::add);
                    MqttTestClient publisher = MqttTestClient.connected(stack.mqttPort(), "p")) {
                assertThat(subscriberX
                                .subscribeAsync(FILTER, 1, RealCity.DETECTORS_AT_MAIN_ROADS, "X")
                                .join()
                                .code())
                        .isEqualTo(1);
                assertThat(subscriberY
                                .subscribeAsync(FILTER, 1, RealCity.DETECTORS_AROUND_NEUKOELLN, "Y")
                                .join()
                                .code())
                        .isEqualTo(1);

                ReplayReport report = replay(readings, stack);
                System.out.println("real city: " + report);
                assertThat(report.acknowledged())
                        .isEqualTo(rows.values().stream()
                                .mapToLong(Long::longValue)
                                .sum());

                Map<String, Long> expectedX = only(rows, x);
                Map<String, Long> expectedY = only(rows, y);
                awaitAll(atX, expectedX);
                awaitAll(atY, expectedY);
                // One more publication about each detector marks the end, because any unexpected message would arrive
                // before it.
                x.forEach(entity -> expectedX.merge(entity, 1L, Long::sum));
                y.forEach(entity -> expectedY.merge(entity, 1L, Long::sum));
                publishAll(publisher, union(x, y));
                awaitAll(atX, expectedX);
                awaitAll(atY, expectedY);
                System.out.println("real city: X got " + atX.total.get() + ", Y got " + atY.total.get());
                assertThat(atX.outOfOrder).isEmpty();
                assertThat(atY.outOfOrder).isEmpty();
                assertThat(atY.total.get()).isGreaterThan(1_500);
            }
        }
    }

    private static ReplayReport replay(Path readings, EmbeddedStack stack) throws Exception {
        try (KafkaPublicationSink sink =
                KafkaPublicationSink.open(stack.wiring().kafka(), stack.wiring().topics())) {
            RowMapping mapping = RowMapping.load(MAPPING);
            return Replay.run(
                    ReplayConfig.of(List.of(readings), mapping)
                            .withWindow(EventWindow.ALL.from("2024-03-" + FIRST_DAY, mapping)),
                    sink,
                    PaceClock.SYSTEM,
                    ReplayProgress.SILENT);
        }
    }

    private static void awaitAll(Received received, Map<String, Long> expected) {
        long total = expected.values().stream().mapToLong(Long::longValue).sum();
        await().atMost(Duration.ofMinutes(4)).until(() -> received.total.get() >= total);
        assertThat(received.counts()).isEqualTo(expected);
    }

    private static void publishAll(MqttTestClient publisher, Set<String> entities) {
        for (String entity : entities) {
            assertThat(publisher
                            .publishAsync("sensors/" + entity + "/traffic", 1, "{\"time\":\"9999\"}", entity)
                            .join()
                            .code())
                    .isZero();
        }
    }

    private static Set<String> union(Set<String> x, Set<String> y) {
        Set<String> union = new TreeSet<>(x);
        union.addAll(y);
        return union;
    }

    private static Map<String, Long> only(Map<String, Long> rows, Set<String> entities) {
        Map<String, Long> only = new TreeMap<>(rows);
        only.keySet().retainAll(entities);
        return only;
    }

    /** Counts each detector's rows from {@link #FIRST_DAY} on, without using the code under test. */
    private static Map<String, Long> rowsByDetector(Path file) throws IOException {
        Map<String, Long> rows = new TreeMap<>();
        try (BufferedReader lines = new BufferedReader(
                new InputStreamReader(new GZIPInputStream(Files.newInputStream(file)), StandardCharsets.UTF_8))) {
            lines.readLine();
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String[] cells = line.split(";", 3);
                if (Integer.parseInt(cells[1].substring(0, 2)) >= FIRST_DAY) {
                    rows.merge(cells[0], 1L, Long::sum);
                }
            }
        }
        return rows;
    }

    private static List<PhysicalEntity> world(Path data) throws IOException {
        List<PhysicalEntity> entities = new ArrayList<>();
        for (WorldFile file : WorldManifest.parse(RealCity.manifest(), data)) {
            try (FeatureReader reader = file.open()) {
                for (Optional<Feature> next = reader.next(); next.isPresent(); next = reader.next()) {
                    if (next.get() instanceof Feature.Entity read) {
                        entities.add(read.entity());
                    }
                }
            }
        }
        return entities;
    }

    /** Counts the messages that a subscriber receives about each entity, and checks their order. */
    private static final class Received {
        private static final ObjectMapper JSON = new ObjectMapper();

        private final Map<String, Long> byEntity = new TreeMap<>();
        private final Map<String, String> lastTime = new HashMap<>();
        private final List<String> outOfOrder = new ArrayList<>();
        private final AtomicLong total = new AtomicLong();

        synchronized void add(Mqtt5Publish publish) {
            String entity = String.valueOf(MqttPackets.propertyValue(publish, "entity"));
            String time;
            try {
                time = JSON.readTree(publish.getPayloadAsBytes()).path("time").asText();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            String before = lastTime.put(entity, time);
            if (before != null && before.compareTo(time) >= 0) {
                outOfOrder.add(entity + ": " + time + " after " + before);
            }
            byEntity.merge(entity, 1L, Long::sum);
            total.incrementAndGet();
        }

        synchronized Map<String, Long> counts() {
            return new TreeMap<>(byEntity);
        }
    }
}
