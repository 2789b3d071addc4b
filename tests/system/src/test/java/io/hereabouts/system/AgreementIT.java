package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static io.hereabouts.testkit.mqtt.MqttPackets.propertyValues;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.connectors.source.feed.FeedSourceConfig;
import io.hereabouts.runtime.fetch.HttpResource;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.system.Town.Arrival;
import io.hereabouts.system.Town.Message;
import io.hereabouts.system.Town.Place;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.tracker.TrackerDriver;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends the messages of a {@link Town} through a real stack, with one MQTT client for each device, and one source and
 * HTTP server for each feed. Compares the answers with the models after each round, and the past states of the feeds at
 * the end. The rounds are dated in the last minutes, so that the test does not have to wait for them.
 */
class AgreementIT {

    private static final int ROUNDS = 6;
    private static final int MAX_AGE = Town.LAG / 2;
    private static final int ITEM_AGE = 60;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final TownModel model = new TownModel(MAX_AGE);
    private final ConsoleAnswers answers = new ConsoleAnswers(() -> this.api, MAX_AGE);
    private final Agreement agreement = new Agreement(model, answers, MAX_AGE);
    private final Set<List<String>> publicationIds = ConcurrentHashMap.newKeySet();
    private final Map<String, MqttTestClient> devices = new HashMap<>();
    private final Map<FeedAgreement, FeedServer> feeds = new LinkedHashMap<>();
    private List<Town.StateAlarm> stateAlarms = Town.STATE_ALARMS;
    private Cluster cluster;
    private EmbeddedStack stack;
    private ChildProcess victim;
    private ApiClient api;
    private MqttTestClient office;
    private MqttTestClient replay;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        cluster = new Cluster(directory, 2);
        cluster.applyRules(Town.rules(MAX_AGE, ITEM_AGE, stateAlarms));
        stack = cluster.startStack(Town.world().entrySet().stream()
                .map(site -> TrackerDriver.site(site.getKey(), site.getValue(), Map.of()))
                .toList());
        // The tracker's timers run only while an edge serves.
        stack.serve(
                cluster.add(OpsEndpoint.open(Settings.opsAddress(cluster.settings()), new ProcessHealth(List.of()))));
        office = cluster.add(MqttTestClient.connected(stack.mqttPort(), "office", this::observe));
        office.subscribe("$hereabouts/aggregates/#", AT_LEAST_ONCE);
        office.subscribe("$hereabouts/events/#", AT_LEAST_ONCE);
        replay = cluster.add(MqttTestClient.connected(stack.mqttPort(), "replay"));
        victim = cluster.startTrackerToKill();
        api = new ApiClient(stack.startConsole(cluster.meters).url(), "Content-Type", "application/json");
        victim.awaitReady();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void shouldAgreeWithTheModelAfterEachRoundThroughAKill() throws Exception {
        long seed = Long.getLong("hereabouts.agreement.seed", 1);
        Town town = new Town(seed);
        startSource(new TownFeed(TownFeed.CARS, seed), MAX_AGE);
        startSource(new TownFeed(TownFeed.BIKES, seed), ITEM_AGE);
        long began = now();
        long start = began - (long) ROUNDS * Town.ROUND;
        for (int round = 1; round <= ROUNDS; round++) {
            long end = start + (long) round * Town.ROUND;
            if (round == ROUNDS) {
                forget(town.forget());
            }
            town.round(end - Town.ROUND).stream().map(Arrival::message).forEach(this::send);
            feeds.forEach((feed, server) -> serveRound(feed, server, end - Town.ROUND));
            long settled = now() + 1;
            if (round == ROUNDS / 2) {
                victim.kill();
                stack.startTracker(cluster.meters);
            } else if (round == ROUNDS / 2 + 1) {
                stateAlarms = Town.LATER_STATE_ALARMS;
                cluster.applyRules(Town.rules(MAX_AGE, ITEM_AGE, stateAlarms));
            }

            await("round " + round)
                    .atMost(TIMEOUT)
                    .pollInterval(Duration.ofMillis(500))
                    .untilAsserted(() -> {
                        agreement.check(start, end, now(), stateAlarms);
                        Town.DISTRICTS.forEach(this::checkMessageTo);
                        for (FeedAgreement feed : feeds.keySet()) {
                            // The items are dated back, so all their own times precede the first removal.
                            feed.check(start, began, Math.max(settled, now() - 2), now());
                        }
                    });
            feeds.keySet().forEach(feed -> feed.remember(Instant.now().truncatedTo(ChronoUnit.MILLIS)));

            // The van returns with a clean session when it sends its next message.
            disconnect("van/" + (1 + round % 4));
        }
        for (FeedAgreement feed : feeds.keySet()) {
            await("past states").atMost(TIMEOUT).untilAsserted(feed::checkPast);
        }
    }

    private void startSource(TownFeed feed, long maxAge) throws Exception {
        FeedServer server = cluster.add(new FeedServer());
        server.serve("{\"items\": []}".getBytes(UTF_8));
        HttpResource url = HttpResource.of(server.url(), List.of("X-Key: " + FeedServer.KEY), name -> FeedServer.KEY);
        RowMapping mapping = RowMapping.parseForFeed(feed.mapping());
        cluster.add(new FeedSourceConfig(feed.kind, url, mapping, Duration.ofMillis(100), line -> {})
                .launch(cluster.settings(), cluster.topics, new SimpleMeterRegistry()));
        feeds.put(new FeedAgreement(feed, agreement, answers, maxAge), server);
    }

    /** Gives each answer of a round to one poll, and the last one to all later polls. */
    private static void serveRound(FeedAgreement feed, FeedServer server, long start) {
        List<TownFeed.Answer> answers = new ArrayList<>();
        for (int second = 0; second < Town.ROUND; second += TownFeed.INTERVAL) {
            answers.add(feed.feed.answer(start + second));
        }
        answers.add(Iterables.getLast(answers));
        answers.forEach(answer -> feed.model.add(answer, now()));
        server.serveInTurn(Lists.transform(answers, TownFeed.Answer::bodies));
        server.awaitPoll();
    }

    private void disconnect(String entity) {
        MqttTestClient device = devices.remove(entity);
        if (device != null) {
            device.disconnect();
        }
    }

    private void forget(String entity) throws Exception {
        // A connected client would keep its own location.
        disconnect(entity);
        api.expect(204, "DELETE", "state/" + URLEncoder.encode(entity, UTF_8), "");
        model.forget(entity);
    }

    private static long now() {
        return Instant.now().getEpochSecond();
    }

    private void send(Message message) {
        List<String> properties = new ArrayList<>(List.of("event-time", Agreement.timestamp(message.time())));
        message.lon().ifPresent(lon -> properties.addAll(List.of("location", Town.point(lon))));
        if (message.replayed()) {
            properties.addAll(List.of("replayed", "true"));
        }
        MqttTestClient client = message.replayed() ? replay : devices.computeIfAbsent(message.entity(), this::connect);
        client.publish(message.topic(), AT_LEAST_ONCE, message.payload(), properties.toArray(String[]::new));
        model.add(message, now());
    }

    private MqttTestClient connect(String entity) {
        MqttTestClient client = cluster.add(MqttTestClient.connected(stack.mqttPort(), entity.replace('/', '-')));
        client.subscribe("commands", AT_LEAST_ONCE);
        return client;
    }

    private void observe(Mqtt5Publish publish) {
        String topic = publish.getTopic().toString();
        // A crash can duplicate an event, which then has the same id.
        if (!topic.startsWith("$hereabouts/events/") || publicationIds.add(propertyValues(publish, "publication-id"))) {
            agreement.onPublication(
                    topic,
                    new String(publish.getPayloadAsBytes(), UTF_8),
                    propertyValues(publish, "replayed").contains("true"));
        }
    }

    private void checkMessageTo(Place district) {
        String command = UUID.randomUUID().toString();
        office.publish("commands", AT_LEAST_ONCE, command, "geofence", "ENTITY (" + district.id() + ")");
        office.publish("commands", AT_LEAST_ONCE, "after " + command);
        devices.forEach((entity, client) -> {
            await().until(() -> client.payloads().contains("after " + command));
            assertThat(client.payloads().contains(command))
                    .as("%s gets a message to %s", entity, district.id())
                    .isEqualTo(district.contains(TownModel.position(entity, model.messages(entity, false))));
        });
    }
}
