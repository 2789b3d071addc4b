package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.ogc.OgcWithoutHttp;
import io.hereabouts.console.state.StateWithoutKafka;
import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.Measure;
import io.hereabouts.history.MessageSelection;
import io.hereabouts.history.RecorderWithoutKafka;
import io.hereabouts.history.SeriesKind;
import io.hereabouts.history.Steps;
import io.hereabouts.history.TimeRange;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.system.Town.Arrival;
import io.hereabouts.system.Town.Message;
import io.hereabouts.tracker.TrackerDriver;
import io.hereabouts.tracker.aggregate.AggregatorDriver;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the tracker, the aggregator, the console's state and the history on the messages of a {@link Town}, without
 * Kafka and with a simulated clock, and compares their answers with the {@link TownModel} after each round.
 */
class AgreementSimulationTest implements Agreement.Api {

    private static final int ROUNDS = 16;
    private static final int MAX_AGE = 5 * Town.ROUND;

    private final TownModel model = new TownModel(MAX_AGE);
    private final Agreement agreement = new Agreement(model, this, MAX_AGE);
    private List<Town.StateAlarm> stateAlarms = Town.STATE_ALARMS;
    private TrackerDriver tracker;
    private AggregatorDriver aggregator;
    private StateWithoutKafka console;
    private HistoryDatabase database;
    private RecorderWithoutKafka recorder;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory.resolve("tracker"));
        for (var site : Town.world().entrySet()) {
            tracker.addSite(site.getKey(), site.getValue());
        }
        String rules = Town.rules(MAX_AGE, stateAlarms);
        tracker.useRules(rules);
        aggregator = new AggregatorDriver(tracker, directory.resolve("aggregator"));
        console = new StateWithoutKafka(tracker.world);
        database = HistoryDatabase.embedded(directory.resolve("history"));
        recorder = new RecorderWithoutKafka(
                database, RuleSet.parse(rules, DescriptorLimits.DEFAULT).history());
    }

    @AfterEach
    void stop() {
        database.close();
        aggregator.close();
        tracker.close();
    }

    @Test
    void shouldAgreeWithTheModelAfterEachRound() throws Exception {
        simulate(Long.getLong("hereabouts.agreement.seed", 1));
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(2, Long.getLong("hereabouts.agreement.seeds", 10));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("extended")
    void shouldAgreeForFurtherSeeds(long seed) throws Exception {
        simulate(seed);
    }

    private void simulate(long seed) throws Exception {
        Town town = new Town(seed);
        Random faults = new Random(seed);
        long start = now().getEpochSecond();
        for (int round = 1; round <= ROUNDS; round++) {
            long end = start + (long) round * Town.ROUND;
            if (round % 3 == 0) {
                String entity = town.forget();
                tracker.publish(entity, tracker.message(TrackerTopics.FORGET, ""));
                model.forget(entity);
            }
            for (Arrival arrival : town.round(end - Town.ROUND)) {
                passUntil(arrival.time());
                tracker.publish(arrival.message().entity(), publication(arrival.message()));
                model.add(arrival.message(), arrival.time());
                if (faults.nextInt(100) == 0) {
                    // The driver of the new task has none of the unread output.
                    passUntil(now().getEpochSecond() + 1);
                    tracker.failOver();
                }
            }
            if (round == ROUNDS / 2) {
                stateAlarms = Town.LATER_STATE_ALARMS;
                tracker.useRules(Town.rules(MAX_AGE, stateAlarms));
            }
            passUntil(end - 2);
            console.update(tracker.states());
            recorder.catchUp(tracker.publications());
            try {
                agreement.check(start, now().getEpochSecond(), now().getEpochSecond(), stateAlarms);
            } catch (AssertionError e) {
                throw new AssertionError("Seed " + seed + ", round " + round + ": " + e.getMessage(), e);
            }
        }
    }

    private Instant now() {
        return Instant.ofEpochMilli(tracker.now());
    }

    private void passUntil(long second) throws Exception {
        while (now().getEpochSecond() < second) {
            aggregator
                    .pass(Duration.ofSeconds(Math.min(5, second - now().getEpochSecond())))
                    .forEach(result -> observe(result.value));
            tracker.events().forEach(this::observe);
            tracker.readStateRecords();
        }
    }

    private void observe(Publication publication) {
        agreement.onPublication(
                publication.getTopic(),
                UTF_8.decode(publication.getPayload().duplicate()).toString(),
                ReplayedProperty.isIn(publication, UserPropertyNames.DEFAULT));
    }

    /** Returns the record that an edge writes for a message. */
    private Publication.Builder publication(Message message) {
        long time = message.time() * 1_000;
        Publication.Builder publication = TrackerDriver.dated(tracker.message(message.topic(), message.payload()), time)
                .setPublicationId(UUID.randomUUID().toString().replace("-", ""));
        message.lon().ifPresent(lon -> publication.setLocation(new LonLat(lon, Town.LATITUDE, 0f, true, time)));
        List<UserProperty> properties = new ArrayList<>(publication.getUserProperties());
        if (message.replayed()) {
            properties.add(ReplayedProperty.mark(UserPropertyNames.DEFAULT));
        }
        return publication.setUserProperties(properties);
    }

    @Override
    public JsonNode state(Map<String, String> parameters) throws Exception {
        return asSent(console.search(parameters, now()));
    }

    @Override
    public JsonNode ogc() throws Exception {
        return asSent(OgcWithoutHttp.features(console.states()));
    }

    @Override
    public JsonNode series(List<String> entities, String field, String kind, long from, long to) throws Exception {
        TimeRange range = new TimeRange(Instant.ofEpochSecond(from), Instant.ofEpochSecond(to));
        Duration maxAge = kind.equals("level") ? Duration.ofSeconds(MAX_AGE) : null;
        return asSent(new HistoryQueries(database)
                .series(
                        new MessageSelection(
                                range, entities.stream().map(EntityId::of).toList(), null, null),
                        new Measure(field, SeriesKind.parse(kind), maxAge, null, null),
                        new Steps(Duration.ofSeconds(Agreement.STEP), ZoneOffset.UTC),
                        now())
                .steps());
    }

    private static JsonNode asSent(Object answer) throws Exception {
        return Request.JSON.readTree(Request.JSON.writeValueAsString(answer));
    }
}
