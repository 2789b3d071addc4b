package io.hereabouts.connectors.replay.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.hereabouts.cluster.publish.KafkaPublicationSink;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.cluster.publish.PublicationSink.SinkFailedException;
import io.hereabouts.connectors.replay.PaceClock;
import io.hereabouts.connectors.replay.Replay;
import io.hereabouts.connectors.replay.ReplayConfig;
import io.hereabouts.connectors.replay.ReplayFailedException;
import io.hereabouts.connectors.replay.ReplayProgress;
import io.hereabouts.connectors.replay.ReplayReport;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Entity;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.NewPlace;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import java.nio.ByteBuffer;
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
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KafkaReplayIT {

    @TempDir
    private Path directory;

    @Test
    void shouldNotReplaceOrClearANewerLiveRetainedMessage() throws Exception {
        try (ReplayKafka kafka = new ReplayKafka()) {
            retainLive(kafka);

            try (var sink =
                    KafkaPublicationSink.openForReplay(kafka.connection(), kafka.topics, UserPropertyNames.DEFAULT)) {
                sink.send(EntityId.of("a"), replayedRetained(/* bytes= */ 1));
                sink.send(EntityId.of("a"), replayedRetained(/* bytes= */ 0));
                sink.send(EntityId.of("b"), replayedRetained(/* bytes= */ 1));
                sink.flush();
                assertThat(sink.acknowledged()).isEqualTo(3);
            }

            assertThat(retainedEntities(kafka)).containsExactlyInAnyOrder("a", "b", "b");
            assertThat(kafka.read())
                    .map(record -> Framing.decode(record.value(), Publication.class)
                            .getPayload()
                            .remaining())
                    .containsExactly(1, 1, 1, 1);
        }
    }

    @Test
    void shouldRetainWhatTheTrackerDerivesFromAReplay() throws Exception {
        try (ReplayKafka kafka = new ReplayKafka()) {
            retainLive(kafka);

            try (var sink = KafkaPublicationSink.open(kafka.connection(), kafka.topics)) {
                sink.send(EntityId.of("a"), replayedRetained(/* bytes= */ 1));
                sink.flush();
            }

            assertThat(retainedEntities(kafka)).containsExactlyInAnyOrder("a", "a", "b");
        }
    }

    /** Retains a message about "a" that is newer than {@link #replayedRetained}, and an older one about "b". */
    private static void retainLive(ReplayKafka kafka) throws Exception {
        try (TopicAdmin admin = new TopicAdmin(kafka.connection(), kafka.topics)) {
            admin.create(kafka.topics.fixed());
        }
        try (KafkaPublicationSink sink = KafkaPublicationSink.open(kafka.connection(), kafka.topics)) {
            sink.send(EntityId.of("a"), liveRetained(1_709_288_100_001L));
            sink.send(EntityId.of("b"), liveRetained(1_709_288_099_999L));
            sink.flush();
        }
    }

    private static List<String> retainedEntities(ReplayKafka kafka) {
        List<String> retained = new ArrayList<>();
        TopicReader.readAll(
                kafka.connection(),
                kafka.topics.retained(),
                record -> retained.add(assertDoesNotThrow(() -> RetainedKey.parse(record.key()))
                        .entity()));
        return retained;
    }

    private static Publication replayedRetained(int bytes) {
        return Publication.newBuilder(liveRetained(1_709_288_100_000L))
                .setEdge("")
                .setUserProperties(List.of(ReplayedProperty.mark(UserPropertyNames.DEFAULT)))
                .setPayload(ByteBuffer.allocate(bytes))
                .build();
    }

    private static Publication liveRetained(long time) {
        return Publication.newBuilder()
                .setTopic("s")
                .setPublicationId("id" + time)
                .setPublisher("sensor")
                .setEdge("east")
                .setQos(1)
                .setRetain(true)
                .setEventTime(time)
                .setUserProperties(List.of())
                .setPayload(ByteBuffer.allocate(1))
                .build();
    }

    @Test
    void shouldWriteEachRowOnceInItsPartitionAndInTimeOrderForEachEntity() throws Exception {
        StringBuilder csv = new StringBuilder("id,at,v\n");
        for (int i = 0; i < 5_000; i++) {
            csv.append("ü/")
                    .append(i % 97)
                    .append(',')
                    .append((i * 7919L) % 5_000)
                    .append(',')
                    .append(i)
                    .append('\n');
        }
        Path file = Files.writeString(directory.resolve("made.csv"), csv);
        RowMapping mapping = RowMapping.parse("""
                {"entity": "{/id}", "to": "s/{/id}", "time": "/at", "time-format": "epoch-millis",
                 "fields": {"v": "/v"}}""");
        try (ReplayKafka kafka = new ReplayKafka()) {
            ReplayReport report = kafka.replay(ReplayConfig.of(List.of(file), mapping), 50);
            assertThat(report.acknowledged()).isEqualTo(5_000);

            List<ConsumerRecord<byte[], byte[]>> records = kafka.read();
            assertThat(records).hasSize(5_000);
            Set<String> payloads = new HashSet<>();
            Map<String, Long> last = new HashMap<>();
            for (ConsumerRecord<byte[], byte[]> record : records) {
                String entity = new String(record.key(), StandardCharsets.UTF_8);
                Publication publication = Framing.decode(record.value(), Publication.class);
                assertThat(record.partition())
                        .isEqualTo(Partitions.partitionOf(EntityId.of(entity), kafka.topics.partitions()));
                assertThat(publication.getTopic()).isEqualTo("s/" + entity);
                assertThat(publication.getEventTime()).isGreaterThanOrEqualTo(last.getOrDefault(entity, -1L));
                last.put(entity, publication.getEventTime());
                payloads.add(
                        StandardCharsets.UTF_8.decode(publication.getPayload()).toString());
            }
            assertThat(payloads).hasSize(5_000);
            assertThat(last).hasSize(97);
        }
    }

    @Test
    void shouldLocateARowWithoutAFixAtThePointOfItsEntityOrAtItsLastFix() throws Exception {
        Path file = Files.writeString(directory.resolve("van.csv"), "at,x,y\n1,,\n2,7,7\n3,0,0\n4,,\n");
        RowMapping mapping = RowMapping.parse("""
                {"entity": "van", "to": "s", "time": "/at", "time-format": "epoch-millis",
                 "location": {"lon": "/x", "lat": "/y"}, "fields": {"at": "/at"}}""");
        try (ReplayKafka kafka = new ReplayKafka();
                TopicAdmin admin = new TopicAdmin(kafka.connection(), kafka.topics);
                var producer =
                        new KafkaProducer<byte[], byte[]>(kafka.connection().producer("test"))) {
            admin.create(kafka.topics.fixed());
            Entity van = Entity.newBuilder()
                    .setWorldVersion(1)
                    .setCategories(List.of("van"))
                    .setPoint(List.of(13.4, 52.5))
                    .build();
            producer.send(new ProducerRecord<>(
                            kafka.topics.entities(), EntityId.of("van").bytes(), Framing.encode(van)))
                    .get();

            try (var sink =
                    KafkaPublicationSink.openLikeEdge(kafka.connection(), kafka.topics, UserPropertyNames.DEFAULT)) {
                Replay.run(
                        ReplayConfig.of(List.of(file), mapping),
                        new EntityCheckingSink(sink, kafka.connection(), kafka.topics, warning -> {}),
                        PaceClock.SYSTEM,
                        ReplayProgress.SILENT);
            }

            assertThat(kafka.read())
                    .map(record ->
                            Framing.decode(record.value(), Publication.class).getLocation())
                    .map(at -> at.getLon() + " at " + at.getTime())
                    .containsExactly("13.4 at -1", "7.0 at null", "7.0 at -1", "7.0 at -1");
        }
    }

    @Test
    void shouldSendAnEmptyMessageToTheOldPlaceOfARetainedWarning() throws Exception {
        try (ReplayKafka kafka = new ReplayKafka();
                TopicAdmin admin = new TopicAdmin(kafka.connection(), kafka.topics)) {
            admin.create(kafka.topics.fixed());
            for (List<Double> longitudes : List.of(List.of(7.0, 7.0, 8.0), List.of(9.0))) {
                try (var sink = KafkaPublicationSink.openLikeEdge(
                        kafka.connection(), kafka.topics, UserPropertyNames.DEFAULT)) {
                    for (double lon : longitudes) {
                        sink.send(
                                EntityId.of("works"),
                                PublicationSink.command("replay", "warning", "x")
                                        .setRetain(true)
                                        .setLocation(new LonLat(lon, 0.0, 0f, true, null))
                                        .setGeofence("AROUND (500)")
                                        .build());
                    }
                    sink.flush();
                }
            }

            assertThat(kafka.read())
                    .map(record -> Framing.decode(record.value(), Publication.class))
                    .map(each -> each.getLocation().getLon()
                            + Optional.ofNullable(NewPlace.in(each))
                                    .map(NewPlace::location)
                                    .map(to -> " left for " + to.lon())
                                    .orElse(""))
                    .containsExactly("7.0", "7.0", "7.0 left for 8.0", "8.0", "8.0 left for 9.0", "9.0");
        }
    }

    @Test
    void shouldGoToTheNextGenerationBehindAllThatItSent() throws Exception {
        try (ReplayKafka kafka = new ReplayKafka()) {
            KafkaConnection connection = kafka.connection();
            Generations preparing = Generations.only(kafka.topics.generation()).preparing(9);
            TopicCatalogue next = kafka.topics.at(preparing.next().orElseThrow());
            try (TopicAdmin admin = new TopicAdmin(connection, kafka.topics)) {
                admin.create(kafka.topics.fixed());
                admin.create(next.ofGeneration());
            }
            GenerationsTopic.write(connection, kafka.topics, preparing);
            int sent = 0;
            try (KafkaPublicationSink sink =
                    KafkaPublicationSink.open(connection, kafka.topics, 10, Duration.ofSeconds(30))) {
                for (; sent < 500; sent++) {
                    sink.send(EntityId.of("e" + sent % 7), publication(sent));
                }
                GenerationsTopic.write(connection, kafka.topics, preparing.switched());
                for (long end = System.nanoTime() + 60_000_000_000L;
                        kafka.read(next).isEmpty() && System.nanoTime() < end;
                        sent++) {
                    sink.send(EntityId.of("e" + sent % 7), publication(sent));
                    sink.flush();
                }
            }
            List<Integer> before = numbers(kafka.read());
            List<Integer> after = numbers(kafka.read(next));
            assertThat(before).contains(499);
            assertThat(after).isNotEmpty();
            assertThat(before.size() + after.size()).isEqualTo(sent);
            assertThat(before).allMatch(n -> n < after.get(0));
            assertThat(kafka.read(next))
                    .allSatisfy(r -> assertThat(r.partition())
                            .isEqualTo(Partitions.partitionOf(
                                    EntityId.of(new String(r.key(), StandardCharsets.UTF_8)), 9)));
        }
    }

    private static Publication publication(int number) {
        return Publication.newBuilder()
                .setTopic("t")
                .setPublicationId(String.valueOf(number))
                .setPublisher("test")
                .setEdge("")
                .setQos(1)
                .setRetain(false)
                .setEventTime(number)
                .setUserProperties(List.of())
                .setPayload(ByteBuffer.allocate(0))
                .build();
    }

    private static List<Integer> numbers(List<ConsumerRecord<byte[], byte[]>> records) throws Exception {
        List<Integer> numbers = new ArrayList<>();
        for (ConsumerRecord<byte[], byte[]> record : records) {
            numbers.add((int) Framing.decode(record.value(), Publication.class).getEventTime());
        }
        numbers.sort(null);
        return numbers;
    }

    @Test
    void shouldRefuseAKafkaWithoutOurTopicAndOneThatIsNotThere() throws Exception {
        try (ReplayKafka kafka = new ReplayKafka()) {
            assertThatThrownBy(() ->
                            KafkaPublicationSink.open(kafka.connection(), kafka.topics, 10, Duration.ofSeconds(5)))
                    .isInstanceOf(SinkFailedException.class)
                    .hasMessage("Kafka topic " + kafka.topics.publications()
                            + " is missing; create it with 'hereabouts topics init'");
        }
        KafkaConnection nowhere = new KafkaConnection(
                "localhost:1", Map.of("default.api.timeout.ms", "1500", "request.timeout.ms", "1000"));
        assertThatThrownBy(() ->
                        KafkaPublicationSink.open(nowhere, TopicCatalogue.withPartitions(6), 10, Duration.ofSeconds(5)))
                .isInstanceOf(SinkFailedException.class)
                .hasMessageContaining("localhost:1 does not answer");
    }

    @Test
    void shouldFailWithCountsWhenKafkaDoesNotTakeAPublication() throws Exception {
        Path file = Files.writeString(
                directory.resolve("big.csv"), "id,at,v\na,1,x\na,2," + "y".repeat(100_000) + "\na,3,x\n");
        RowMapping mapping = RowMapping.parse("""
                {"entity": "{/id}", "to": "s/{/id}", "time": "/at", "time-format": "epoch-millis",
                 "fields": {"v": "/v"}}""");
        try (ReplayKafka kafka = new ReplayKafka()) {
            kafka.createPublications(Map.of("max.message.bytes", "1000"));
            ReplayFailedException e = catchThrowableOfType(
                    ReplayFailedException.class, () -> kafka.replay(ReplayConfig.of(List.of(file), mapping), 1));
            assertThat(e)
                    .hasMessageContaining("Failed to write a publication to Kafka")
                    .hasMessageContaining("RecordTooLarge");
            assertThat(e.report().acknowledged()).isEqualTo(1);
            assertThat(e.report().sent()).isEqualTo(2);
        }
    }

    @Test
    void shouldGiveTheTwoHoursOfTheAutumnChangeTheirOwnTimes() throws Exception {
        Path made = Files.writeString(directory.resolve("october.csv"), """
                mq_name;tag;stunde;q
                TE001;27.10.2024;1;1
                TE001;27.10.2024;2;2
                TE001;27.10.2024;2;3
                TE001;27.10.2024;3;4
                TE002;27.10.2024;2;5
                TE002;27.10.2024;3;6
                """);
        RowMapping mapping = RowMapping.parse("""
                {"entity": "{/mq_name}", "to": "s/{/mq_name}", "time": "{/tag} {/stunde}",
                 "time-format": "dd.MM.yyyy H", "time-zone": "Europe/Berlin", "fields": {"q": "/q"},
                 "file": {"separator": ";"}}""");
        try (ReplayKafka kafka = new ReplayKafka()) {
            ReplayReport report = kafka.replay(ReplayConfig.of(List.of(made), mapping), 100);
            assertThat(report.warnings()).isEqualTo(Map.of("overlap_earlier", 2L, "overlap_later", 1L));
            Map<String, String> found = new TreeMap<>();
            for (ConsumerRecord<byte[], byte[]> record : kafka.read()) {
                Publication publication = Framing.decode(record.value(), Publication.class);
                found.put(
                        StandardCharsets.UTF_8.decode(publication.getPayload()).toString(),
                        Instant.ofEpochMilli(publication.getEventTime()).toString());
            }
            assertThat(found)
                    .containsExactly(
                            Map.entry("{\"q\":1}", "2024-10-26T23:00:00Z"),
                            Map.entry("{\"q\":2}", "2024-10-27T00:00:00Z"),
                            Map.entry("{\"q\":3}", "2024-10-27T01:00:00Z"),
                            Map.entry("{\"q\":4}", "2024-10-27T02:00:00Z"),
                            Map.entry("{\"q\":5}", "2024-10-27T00:00:00Z"),
                            Map.entry("{\"q\":6}", "2024-10-27T02:00:00Z"));
        }
    }

    @Test
    void shouldBringAllThatIsGoodOfAMessyFileAndRejectTheRestWithLineAndReason() throws Exception {
        Path messy = Files.writeString(
                directory.resolve("messy.csv"),
                String.join(
                        "\r\n",
                        "\ufeffid;zeit;wert",
                        "A;01.03.2024 08:00;12,5",
                        "abc;def;ghi",
                        "B;01.03.2024 07:00;-0,25",
                        "C;01.03.2024 09:00;viel",
                        "\"D\";01.03.2024 06:00;",
                        "E;01.03.2024 10"));
        Path rejects = directory.resolve("rejects.csv");
        RowMapping mapping = RowMapping.parse("""
                {"entity": "{/id}", "to": "s/{/id}", "time": "/zeit", "time-format": "dd.MM.yyyy HH:mm",
                 "time-zone": "Europe/Berlin", "fields": {"wert": "/wert"},
                 "file": {"separator": ";", "decimal": ","}}""");
        try (ReplayKafka kafka = new ReplayKafka()) {
            ReplayReport report =
                    kafka.replay(ReplayConfig.of(List.of(messy), mapping).withRejects(rejects), 100);
            assertThat(report.badLines()).isEqualTo(Map.of("time", 1L, "columns", 1L));
            Map<String, String> found = new TreeMap<>();
            for (ConsumerRecord<byte[], byte[]> record : kafka.read()) {
                found.put(
                        new String(record.key(), StandardCharsets.UTF_8),
                        StandardCharsets.UTF_8
                                .decode(Framing.decode(record.value(), Publication.class)
                                        .getPayload())
                                .toString());
            }
            assertThat(found)
                    .containsExactly(
                            Map.entry("A", "{\"wert\":12.5}"),
                            Map.entry("B", "{\"wert\":-0.25}"),
                            Map.entry("C", "{\"wert\":\"viel\"}"),
                            Map.entry("D", "{\"wert\":null}"));
        }
        String file = messy.toString();
        assertThat(Files.readAllLines(rejects))
                .containsExactly(
                        "\uFEFFfile,line,reason,detail,text",
                        file + ",3,time,\"time: /zeit is 'def', expected dd.MM.yyyy HH:mm\",\"abc;def;ghi\"",
                        file + ",7,columns,\"has 2 columns, expected 3\",\"E;01.03.2024 10\"");
    }
}
