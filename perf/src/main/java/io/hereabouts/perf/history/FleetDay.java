package io.hereabouts.perf.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.Recorder;
import io.hereabouts.history.RecorderConfig;
import io.hereabouts.history.TimeRange;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.rules.store.RulesStore;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.publish.KafkaPublicationSink;
import io.hereabouts.runtime.publish.PublicationSink;
import io.hereabouts.runtime.publish.PublicationSink.SinkFailedException;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One day of a fleet, in Kafka topics of its own. All vehicles report at the same times. Not thread-safe. */
final class FleetDay {

    static final int FIXES_PER_VEHICLE = 1_000;
    static final TimeRange DAY =
            new TimeRange(Instant.parse("2026-05-04T00:00:00Z"), Instant.parse("2026-05-05T00:00:00Z"));

    private static final Duration FIX_INTERVAL = Duration.ofDays(1).dividedBy(FIXES_PER_VEHICLE);
    private static final Duration MAX_PAUSE = Duration.ofMinutes(2);
    private static final int PARTITIONS = 12;

    private final RecorderConfig config;
    private final int vehicles;
    private final Random random;
    private int publishedFixes;

    /** The number of rows that the last call of {@link #publishUpTo} has published. */
    private long newRows;

    FleetDay(KafkaConnection kafka, String prefix, int vehicles, long seed)
            throws ExecutionException, InterruptedException {
        TopicCatalogue topics = new TopicCatalogue(prefix, PARTITIONS, (short) 1, Duration.ofDays(1));
        this.config = new RecorderConfig(
                kafka, topics, DescriptorLimits.DEFAULT, UserPropertyNames.DEFAULT, 1, Optional.of(Long.MAX_VALUE));
        this.vehicles = vehicles;
        this.random = new Random(seed);
        try (TopicAdmin admin = new TopicAdmin(kafka, topics);
                RulesStore rules = new RulesStore(kafka, topics)) {
            admin.create(topics.fixed());
            rules.set("history: {fleet: {topic: 'fleet/#'}}", "");
        }
    }

    EntityId randomVehicle() {
        return EntityId.of("van/" + random.nextInt(vehicles));
    }

    /** Returns the time of one of the fixes that have been published. */
    Instant randomTime() {
        return DAY.from().plus(FIX_INTERVAL.multipliedBy(random.nextInt(publishedFixes)));
    }

    /** Publishes until each vehicle has so many fixes. Returns the new rows in the text format of {@code COPY}. */
    byte[] publishUpTo(int fixes) throws SinkFailedException, InterruptedException {
        newRows = (long) (fixes - publishedFixes) * vehicles;
        StringBuilder rows = new StringBuilder();
        try (PublicationSink sink = KafkaPublicationSink.open(config.kafka(), config.topics())) {
            for (; publishedFixes < fixes; publishedFixes++) {
                Instant time = DAY.from().plus(FIX_INTERVAL.multipliedBy(publishedFixes));
                for (int vehicle = 0; vehicle < vehicles; vehicle++) {
                    rows.append(publish(sink, vehicle, time));
                }
            }
            sink.flush();
        }
        return rows.toString().getBytes(UTF_8);
    }

    private String publish(PublicationSink sink, int vehicle, Instant time)
            throws SinkFailedException, InterruptedException {
        EntityId entity = EntityId.of("van/" + vehicle);
        String topic = "fleet/" + vehicle;
        long id = random.nextLong();
        LonLat at = new LonLat(random.nextInt(1_000_000) / 1e6, random.nextInt(1_000_000) / 1e6, 0f, false, null);
        String payload = "{\"speed\": " + random.nextInt(90) + ", \"heading\": " + random.nextInt(360)
                + ", \"fuel\": 41.5, \"door\": \"closed\"}";
        sink.send(
                entity,
                new Publication(
                        topic,
                        at,
                        /* geofence= */ null,
                        HexFormat.of().toHexDigits(id).repeat(2),
                        "perf",
                        /* edge= */ "",
                        /* qos= */ 1,
                        /* retain= */ false,
                        time.toEpochMilli(),
                        null,
                        null,
                        null,
                        null,
                        null,
                        List.of(),
                        UTF_8.encode(payload)));
        return Stream.of(
                        entity,
                        time,
                        id,
                        publishedFixes,
                        time,
                        at.getLon(),
                        at.getLat(),
                        false,
                        topic,
                        payload,
                        "\\N",
                        1)
                .map(String::valueOf)
                .collect(Collectors.joining("\t", "", "\n"));
    }

    /**
     * Runs a recorder until it has stored the new rows, and returns the rows per second. If there are several batches,
     * the clock starts after the first, so that joining the consumer group does not count.
     */
    double recordInto(HistoryDatabase database) throws InterruptedException, TimeoutException {
        MeterRegistry metrics = new SimpleMeterRegistry();
        Counter stored = metrics.counter("hereabouts.history.rows", "table", "messages");
        long begin = System.nanoTime();
        Recorder recorder = Recorder.launch(config, database, metrics);
        try (recorder) {
            double rows = awaitMoreThan(0, stored);
            double uncounted = rows < newRows ? rows : 0;
            begin = rows < newRows ? System.nanoTime() : begin;
            while (rows < newRows) {
                rows = awaitMoreThan(rows, stored);
            }
            return (rows - uncounted) * 1e9 / (System.nanoTime() - begin);
        }
    }

    private static double awaitMoreThan(double rows, Counter stored) throws InterruptedException, TimeoutException {
        long deadline = System.nanoTime() + MAX_PAUSE.toNanos();
        while (stored.count() <= rows) {
            if (System.nanoTime() - deadline > 0) {
                throw new TimeoutException("the recorder has stored nothing for " + MAX_PAUSE.toSeconds() + " s");
            }
            TimeUnit.MILLISECONDS.sleep(5);
        }
        return stored.count();
    }
}
