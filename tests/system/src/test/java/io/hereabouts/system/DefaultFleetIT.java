package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static java.net.URLEncoder.encode;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.collect.Lists;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.WebhookReceiver;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.operation.distance.IndexedFacetDistance;

/**
 * Sets up a fleet in the shortest way: a guessed publish rule, one collection, one alarm and a webhook, and no setting.
 * Each of some buses of Austin has two devices. One sends the bus's track as it is. The other adds noise and stray
 * fixes, quotes its numbers, reports local times, repeats messages and uploads buffers. Both must give the same events,
 * state, track and distance.
 */
class DefaultFleetIT {

    private static final int BUSES = 20;
    private static final ZoneOffset LOCAL = ZoneOffset.ofHours(-5);
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final GeometryFactory GEOMETRIES = new GeometryFactory();

    /** The largest error of a coordinate, which is about 5 m. */
    private static final double NOISE_DEGREES = 0.00005;

    /** Nearer to a border than these 50 m, noise or the order of a buffer could rightly change an event. */
    private static final double BORDER_DEGREES = 0.0005;

    private static final String RULES = """
            {'collections': {'districts': {'geofences': {'stages': [{'categories': ['district']}]}}},
             'alarms': {'fast': {'raise': 'payload.speed > 15'}},
             'webhooks': {'office': {'events': '#', 'url': '%s'}}}
            """;

    private record Fix(Instant time, double lon, double lat, double speed) {

        String exact() {
            return "{\"time\": \"%s\", \"lon\": %s, \"lat\": %s, \"speed\": %s}".formatted(time, lon, lat, speed);
        }

        String localAndQuoted() {
            String local = DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(LocalDateTime.ofInstant(time, LOCAL));
            return "{\"time\": \"%s\", \"lon\": \"%s\", \"lat\": \"%s\", \"speed\": \"%s\"}"
                    .formatted(local, lon, lat, speed);
        }

        double metersTo(Fix other) {
            return new Location(lon, lat).distance(new Location(other.lon, other.lat));
        }
    }

    private final Random random = new Random(7);
    private final Instant start = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    private IndexedFacetDistance borders;
    private ApiClient api;

    /** The text that the guessed rule puts before the name of a device. */
    private String prefix;

    private int strays;
    private int buffers;

    @Test
    void shouldGiveTheAnswersOfTheCleanData(@TempDir Path directory) throws Exception {
        Path austin = PublishedData.require("tracks/austin").resolve("tracks/austin");
        Path districts = austin.resolve("council-districts.geojson.gz");
        try (WebhookReceiver office = new WebhookReceiver(0);
                ChildProcess up = Launcher.up(directory).start();
                MqttTestClient gateway = MqttTestClient.connected(up.port("mqtt"), "gateway")) {
            api = new ApiClient(
                    URI.create("http://127.0.0.1:" + up.port("console")), "Content-Type", "application/json");
            importDistricts(districts, up);
            setUpFleet(gateway, office);
            borders = bordersOf(Austin.districts(districts));
            Map<String, List<Fix>> tracks = tracks(austin);

            tracks.forEach((bus, fixes) -> {
                publish(gateway, "buses/clean" + bus, Lists.transform(fixes, Fix::exact));
                publish(gateway, "buses/rough" + bus, Lists.transform(disturb(fixes), Fix::localAndQuoted));
            });

            assertThat(strays).isGreaterThan(3 * BUSES);
            assertThat(buffers).isGreaterThan(BUSES);
            // The tracker sorts a buffer until no further part of it has arrived for some seconds.
            await().pollInterval(Duration.ofSeconds(2)).untilAsserted(() -> {
                assertSameEvents(tracks, office);
                for (Map.Entry<String, List<Fix>> bus : tracks.entrySet()) {
                    assertSameAnswers(bus.getKey(), bus.getValue());
                }
            });
        }
    }

    private static void importDistricts(Path file, ChildProcess up) throws InterruptedException {
        String kafka = "127.0.0.1:" + up.port("kafka");
        try (ChildProcess command = Launcher.command(
                        "world", "import", file, "--category", "district", "--number-ids", "--repair", "--kafka", kafka)
                .start()) {
            assertThat(command.awaitExit(Duration.ofMinutes(2)))
                    .as(command.output())
                    .isZero();
        }
    }

    /** Accepts the rule that the console guesses for a first device, and waits until that device causes a post. */
    private void setUpFleet(MqttTestClient gateway, WebhookReceiver office) throws Exception {
        api.expect(200, "PATCH", "rules", RULES.formatted(office.url("/")));
        Runnable report = () -> {
            Fix downtown = new Fix(Instant.now().truncatedTo(ChronoUnit.SECONDS), -97.7431, 30.2672, 0);
            publish(gateway, "buses/first1", List.of(downtown.localAndQuoted()));
        };
        report.run();
        JsonNode guess = await().until(
                        () -> api.expect(200, "GET", "devices/unrecognized", "").at("/guesses/0"), JsonNode::isObject);
        String pattern = encode(guess.path("topic").asText(), UTF_8);
        api.expect(200, "PUT", "rules/publish/" + pattern, guess.path("rule").toString());
        await().pollInterval(Duration.ofSeconds(1)).until(() -> {
            report.run();
            return !office.posts().isEmpty();
        });
        String entity =
                JSON.readTree(office.posts().getFirst().body()).path("entity").asText();
        assertThat(entity).endsWith("/first1");
        prefix = entity.replace("first1", "");
    }

    private static IndexedFacetDistance bordersOf(List<PhysicalEntity> districts) {
        List<Geometry> rings =
                districts.stream().map(each -> each.geometry().getBoundary()).toList();
        return new IndexedFacetDistance(GEOMETRIES.buildGeometry(rings));
    }

    /** Returns the tracks of the first buses with a hundred fixes, moved in time so that they have just ended. */
    private Map<String, List<Fix>> tracks(Path austin) throws Exception {
        List<String[]> day = Austin.day(austin);
        Duration shift = Duration.between(OffsetDateTime.parse(day.getLast()[1]).toInstant(), start.minusSeconds(600));
        Map<String, SortedMap<Instant, Fix>> byBus = new TreeMap<>();
        for (String[] row : day) {
            Instant time = OffsetDateTime.parse(row[1]).toInstant().plus(shift);
            Fix fix = new Fix(time, Double.parseDouble(row[6]), Double.parseDouble(row[5]), Double.parseDouble(row[2]));
            if (fix.lat != 0) {
                byBus.computeIfAbsent(row[0], bus -> new TreeMap<>()).put(time, fix);
            }
        }
        Map<String, List<Fix>> tracks = new TreeMap<>();
        byBus.forEach((bus, fixes) -> {
            if (fixes.size() >= 100 && tracks.size() < BUSES) {
                tracks.put(bus, List.copyOf(fixes.values()));
            }
        });
        return tracks;
    }

    /** Returns a track in the order in which a rough device sends it. A buffer follows the first fix after it. */
    private List<Fix> disturb(List<Fix> track) {
        List<Fix> sent = new ArrayList<>();
        for (List<Fix> part : Lists.partition(track, 30)) {
            int first = 5 + random.nextInt(10);
            int end = first + 3 + random.nextInt(6);
            if (end < part.size() && part.subList(first, end + 1).stream().allMatch(this::isClearOfBorders)) {
                List<Fix> after = roughen(part.subList(end, part.size()));
                List<Fix> buffer = roughen(part.subList(first, end));
                sent.addAll(roughen(part.subList(0, first)));
                sent.add(after.getFirst());
                sent.addAll(random.nextBoolean() ? buffer : buffer.reversed());
                sent.addAll(after.subList(1, after.size()));
                buffers++;
            } else {
                sent.addAll(roughen(part));
            }
        }
        return sent;
    }

    /** Adds noise, duplicates and stray fixes of 6 to 11 km to consecutive fixes. */
    private List<Fix> roughen(List<Fix> fixes) {
        List<Fix> rough = new ArrayList<>();
        for (int i = 0; i < fixes.size(); i++) {
            Fix fix = fixes.get(i);
            Fix noisy = isClearOfBorders(fix) ? moved(fix, 0, random.nextDouble(NOISE_DEGREES)) : fix;
            rough.add(noisy);
            if (random.nextInt(20) == 0) {
                rough.add(noisy);
            }
            Fix next = fixes.get(Math.min(i + 1, fixes.size() - 1));
            if (random.nextInt(15) == 0 && next.time.isAfter(fix.time.plusSeconds(60)) && fix.metersTo(next) < 2_500) {
                rough.add(moved(fix, 40, random.nextDouble(0.065, 0.1)));
                strays++;
            }
        }
        return rough;
    }

    private Fix moved(Fix fix, int seconds, double degrees) {
        double angle = random.nextDouble(2 * Math.PI);
        return new Fix(
                fix.time.plusSeconds(seconds),
                fix.lon + degrees * Math.cos(angle),
                fix.lat + degrees * Math.sin(angle),
                fix.speed);
    }

    private boolean isClearOfBorders(Fix fix) {
        return borders.distance(GEOMETRIES.createPoint(new Coordinate(fix.lon, fix.lat))) > BORDER_DEGREES;
    }

    private static void publish(MqttTestClient gateway, String topic, List<String> payloads) {
        payloads.stream()
                .map(payload -> gateway.publishAsync(MqttPackets.message(topic, AT_LEAST_ONCE, payload)))
                .toList()
                .forEach(CompletableFuture::join);
    }

    /** Compares how often the webhook has got each event. The times of the events around a buffer rightly differ. */
    private void assertSameEvents(Map<String, List<Fix>> tracks, WebhookReceiver office) throws Exception {
        Map<String, Map<String, Integer>> counts = new TreeMap<>();
        Set<String> ids = new HashSet<>();
        for (WebhookReceiver.Post post : office.posts()) {
            JsonNode event = JSON.readTree(post.body());
            if (ids.add(post.id())) {
                counts.computeIfAbsent(event.path("entity").asText(), bus -> new TreeMap<>())
                        .merge(
                                event.path("event").asText()
                                        + event.path("geofence").asText(),
                                1,
                                Integer::sum);
            }
        }
        tracks.forEach((bus, fixes) -> {
            Map<String, Integer> clean = counts.getOrDefault(prefix + "clean" + bus, Map.of());
            assertThat(clean.getOrDefault("raised", 0)).as(bus).isEqualTo(timesTooFast(fixes));
            assertThat(counts.get(prefix + "rough" + bus)).as(bus).isNotEmpty().isEqualTo(clean);
        });
    }

    private static int timesTooFast(List<Fix> fixes) {
        int times = 0;
        for (int i = 0; i < fixes.size(); i++) {
            times += fixes.get(i).speed > 15 && (i == 0 || fixes.get(i - 1).speed <= 15) ? 1 : 0;
        }
        return times;
    }

    private void assertSameAnswers(String bus, List<Fix> fixes) throws Exception {
        String clean = encode(prefix + "clean" + bus, UTF_8);
        String rough = encode(prefix + "rough" + bus, UTF_8);
        assertThat(visits(rough)).as(bus).isNotEmpty().isEqualTo(visits(clean));
        assertThat(placesAndAlarms(rough)).as(bus).isEqualTo(placesAndAlarms(clean));
        for (String device : List.of(clean, rough)) {
            JsonNode state = get("state/" + device);
            assertIsAt(state, state.at("/properties/eventTime"), fixes.getLast());
            List<JsonNode> track = api.allPages("history/track/" + device + "?" + range(), "features");
            assertThat(track).as(device).hasSameSizeAs(fixes);
            for (int i = 0; i < fixes.size(); i++) {
                assertIsAt(track.get(i), track.get(i).at("/properties/time"), fixes.get(i));
            }
        }
        double meters = meters(clean);
        assertThat(meters(rough)).as(bus).isCloseTo(meters, within(100 + meters / 100));
    }

    private static void assertIsAt(JsonNode feature, JsonNode time, Fix fix) {
        assertThat(Instant.parse(time.asText())).isEqualTo(fix.time);
        assertThat(feature.at("/geometry/coordinates/0").asDouble()).isCloseTo(fix.lon, within(NOISE_DEGREES));
        assertThat(feature.at("/geometry/coordinates/1").asDouble()).isCloseTo(fix.lat, within(NOISE_DEGREES));
    }

    private List<String> visits(String device) throws Exception {
        return api.allPages("history/visits?entity=" + device + "&" + range(), "visits").stream()
                .map(visit -> visit.path("geofence") + " " + visit.path("entered") + " " + visit.path("left"))
                .sorted()
                .toList();
    }

    private List<Object> placesAndAlarms(String device) throws Exception {
        JsonNode state = get("state/" + device).path("properties");
        return List.of(
                Set.copyOf(state.path("geofences").findValuesAsText("geofence")),
                state.path("alarms").findValuesAsText("rule"),
                state.at("/payloads/0/payload/speed").asDouble(Double.NaN));
    }

    private double meters(String device) throws Exception {
        return get("history/series?kind=distance&step=86400&entity=" + device + "&" + range())
                .path("series")
                .valueStream()
                .mapToDouble(step -> step.required("distance").asDouble())
                .sum();
    }

    private String range() {
        return "from=" + start.minus(Duration.ofDays(1)) + "&to=" + start;
    }

    private JsonNode get(String path) throws Exception {
        return api.expect(200, "GET", path, "");
    }
}
