package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.connectors.source.feed.SourceWithoutKafka;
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
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.system.Town.Message;
import io.hereabouts.tracker.TrackerDriver;
import io.hereabouts.tracker.aggregate.AggregatorDriver;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Lets a feed list and omit a van that sends its own position, and a garage that sends none. After each omission, all
 * answers must agree with a model that has never heard of the feed.
 */
class FeedOmissionAgreementTest implements Agreement.Api {

    private static final int MAX_AGE = 5 * Town.ROUND;
    private static final String RULES = Town.rules(MAX_AGE, MAX_AGE, Town.STATE_ALARMS);
    private static final String MAPPING = """
            each: payload
            to: 'feed/shared/{item.kind}'
            entity: '{item.kind}/2'
            location: {lon: item.lon, lat: item.lat}
            fields: {delay: item.delay}
            """;
    private static final String ITEM = "{\"kind\": \"%s\", \"lon\": %s, \"lat\": " + Town.LATITUDE + ", \"delay\": 60}";

    private final TownModel model = new TownModel(MAX_AGE);
    private final Agreement agreement = new Agreement(model, this, MAX_AGE);
    private TrackerDriver tracker;
    private AggregatorDriver aggregator;
    private StateWithoutKafka console;
    private HistoryDatabase database;
    private RecorderWithoutKafka recorder;
    private SourceWithoutKafka feed;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        RuleSet rules = RuleSet.parse(RULES, DescriptorLimits.DEFAULT);
        tracker = new TrackerDriver(directory.resolve("tracker"));
        for (var site : Town.world().entrySet()) {
            tracker.addSite(site.getKey(), site.getValue());
        }
        tracker.useRules(RULES);
        aggregator = new AggregatorDriver(tracker, directory.resolve("aggregator"));
        console = new StateWithoutKafka(tracker.world);
        database = HistoryDatabase.embedded(directory.resolve("history"));
        recorder = new RecorderWithoutKafka(database, rules);
        feed = new SourceWithoutKafka(MAPPING, rules);
    }

    @AfterEach
    void stop() {
        database.close();
        aggregator.close();
        tracker.close();
    }

    @Test
    void shouldAgreeWithTheDevicesAloneAfterEachOmission() throws Exception {
        Random random = new Random(1);
        long start = now();
        for (int round = 0; round < 6; round++) {
            double lon = random.nextBoolean() ? 13.405 : 13.415;
            send("van/2", Optional.of(lon), random);
            send("garage/2", Optional.empty(), random);
            poll(ITEM.formatted("van", lon) + "," + ITEM.formatted("garage", random.nextBoolean() ? 13.39 : lon));
            assertThat(state(Map.of("filter", "payload.delay == 60"))).hasSize(2);

            // The first answer without any item removes nothing.
            poll("");
            poll("");

            agreement.check(start, now(), now(), Town.STATE_ALARMS);
        }
    }

    private void send(String entity, Optional<Double> lon, Random random) {
        Map<String, Optional<Object>> fields =
                Map.of("load", Optional.of(random.nextInt(12)), "temp", Optional.of(random.nextInt(12)));
        Message message = new Message(entity, "town/" + entity + "/main", now(), lon, fields, false, false);
        Publication.Builder publication =
                TrackerDriver.dated(tracker.message(message.topic(), message.payload()), tracker.now());
        lon.ifPresent(x -> publication.setLocation(new LonLat(x, Town.LATITUDE, 0f, true, tracker.now())));
        tracker.publish(entity, publication);
        model.add(message, now());
    }

    /** Gives the source an answer, and lets a third of a round pass. */
    private void poll(String items) throws Exception {
        feed.poll(List.of(("[" + items + "]").getBytes(UTF_8)), tracker.now());
        feed.publish(tracker.now())
                .forEach(each -> tracker.write(each.entity().value(), Framing.encode(each.publication())));
        for (int second = 0; second < Town.ROUND / 3; second += 5) {
            aggregator.pass(Duration.ofSeconds(5)).forEach(result -> observe(result.value));
            tracker.events().forEach(this::observe);
            tracker.readStateRecords();
        }
        console.update(tracker.states());
        recorder.catchUp(tracker.publications(), List.of());
    }

    private void observe(Publication publication) {
        String payload = UTF_8.decode(publication.getPayload().duplicate()).toString();
        agreement.onPublication(publication.getTopic(), payload, /* replayed= */ false);
    }

    private long now() {
        return tracker.now() / 1_000;
    }

    @Override
    public JsonNode state(Map<String, String> parameters) throws Exception {
        return asSent(console.search(parameters, Instant.ofEpochSecond(now())));
    }

    @Override
    public JsonNode ogc() throws Exception {
        return asSent(OgcWithoutHttp.features(console.states()));
    }

    @Override
    public JsonNode series(List<String> entities, String field, String kind, long from, long to) throws Exception {
        TimeRange range = new TimeRange(Instant.ofEpochSecond(from), Instant.ofEpochSecond(to));
        Duration maxAge = kind.equals("level") ? Duration.ofSeconds(MAX_AGE) : null;
        List<EntityId> ids = entities.stream().map(EntityId::of).toList();
        return asSent(new HistoryQueries(database)
                .series(
                        new MessageSelection(range, ids, null, null),
                        new Measure(field, SeriesKind.parse(kind), maxAge, null, null),
                        new Steps(Duration.ofSeconds(Agreement.STEP), ZoneOffset.UTC),
                        Instant.ofEpochSecond(now()))
                .steps());
    }

    private static JsonNode asSent(Object answer) throws Exception {
        return Request.JSON.readTree(Request.JSON.writeValueAsString(answer));
    }
}
