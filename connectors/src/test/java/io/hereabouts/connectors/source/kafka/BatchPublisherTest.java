package io.hereabouts.connectors.source.kafka;

import static io.hereabouts.connectors.source.kafka.SourceRecordsTest.record;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.connectors.RegistryClient;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BatchPublisherTest {

    private final MeterRegistry metrics = new SimpleMeterRegistry();
    private final List<MemorySink> opened = new ArrayList<>();
    private final List<ProducerRecord<byte[], byte[]>> deadLetters = new ArrayList<>();
    private int flushesUntilOutage = Integer.MAX_VALUE;
    private boolean areDeadLettersRefused;
    private Optional<String> outage = Optional.empty();

    @Test
    void shouldKeepItsProducerWhileADiskIsFull() throws Exception {
        BatchPublisher publisher = publisher(null);
        publisher.add(List.of(record(0, "{}")));
        outage = Optional.of("the disk is full");

        assertThatThrownBy(() -> publisher.flush(false))
                .isInstanceOf(KafkaException.class)
                .hasMessage("the disk is full");

        outage = Optional.empty();
        assertThat(publisher.flush(false)).hasSize(1);
        assertThat(opened).hasSize(1);
        assertThat(payloads()).containsExactly("{}");
    }

    @Test
    void shouldPublishInOrderAndReturnEveryRecordOnceForTheCommit() throws Exception {
        BatchPublisher publisher = publisher(null);
        var batch = List.of(record(0, "{\"n\":0}"), record(1, "{oops"), record(2, null), record(3, "{\"n\":3}"));
        publisher.add(batch);

        assertThat(publisher.flush(false)).isEqualTo(batch);

        assertThat(publisher.isIdle()).isTrue();
        assertThat(publisher.flush(false)).isEmpty();
        assertThat(payloads()).containsExactly("{\"n\":0}", "{\"n\":3}");
        assertThat(deadLetters).singleElement().satisfies(letter -> {
            assertThat(letter.topic()).isEqualTo("dead-letters");
            assertThat(letter.value()).asString(UTF_8).isEqualTo("{oops");
            assertThat(letter.headers().lastHeader("source-offset").value())
                    .asString(UTF_8)
                    .isEqualTo("1");
        });
        assertThat(count("published")).isEqualTo(2);
        assertThat(count("tombstones")).isEqualTo(1);
        assertThat(count("dead.letters", "reason", "json")).isEqualTo(1);
    }

    @Test
    void shouldRepeatAFailedBatchWithTheSameIdsAndANewProducer() throws Exception {
        BatchPublisher publisher = publisher(null);
        publisher.add(List.of(record(0, "{\"n\":0}"), record(1, null), record(2, "{\"n\":2}")));
        flushesUntilOutage = 0;

        assertThatThrownBy(() -> publisher.flush(false)).isInstanceOf(KafkaException.class);
        assertThat(publisher.isIdle()).isFalse();
        assertThat(count("published")).isZero();

        flushesUntilOutage = Integer.MAX_VALUE;
        assertThat(publisher.flush(false)).hasSize(3);
        assertThat(opened).map(sink -> sink.isClosed).containsExactly(true, false);
        assertThat(opened.get(1).sent).hasSize(2).isEqualTo(opened.get(0).sent);
        assertThat(count("published")).isEqualTo(2);
        assertThat(count("tombstones")).isEqualTo(1);
    }

    @Test
    void shouldHoldBackTheCommitUntilKafkaHasTheDeadLettersAndNotPublishAgain() throws Exception {
        BatchPublisher publisher = publisher(null);
        publisher.add(List.of(record(0, "{oops"), record(1, "{}")));
        areDeadLettersRefused = true;

        assertThatThrownBy(() -> publisher.flush(false)).isInstanceOf(KafkaException.class);
        assertThat(count("dead.letters", "reason", "json")).isZero();

        areDeadLettersRefused = false;
        assertThat(publisher.flush(false)).hasSize(2);
        assertThat(deadLetters).hasSize(1);
        assertThat(payloads()).containsExactly("{}");
    }

    @Test
    void shouldPublishTheGoodItemsOfARecordAndKeepTheRecordAsADeadLetter() throws Exception {
        String mapping = "{each: payload, entity: '{item.id}', to: t}";
        BatchPublisher publisher =
                publisherOf(SourceRecordsTest.records(mapping, false, null, UserPropertyNames.DEFAULT));
        publisher.add(List.of(record(0, "[{\"id\":1},{},{\"id\":2}]")));

        publisher.flush(false);

        assertThat(payloads()).containsExactly("{\"id\":1}", "{\"id\":2}");
        assertThat(count("dead.letters", "reason", "entity")).isEqualTo(1);
    }

    @Test
    @Tag("extended")
    void shouldWriteLongListsInPartsAndRepeatOnlyTheFailedPart() throws Exception {
        String mapping = "{each: payload, entity: '{item.id}', to: t}";
        BatchPublisher publisher =
                publisherOf(SourceRecordsTest.records(mapping, false, null, UserPropertyNames.DEFAULT));
        // Each record gives about 1 MB of publications, so the batch has more than two parts of 16 MiB.
        String list = Collections.nCopies(10, "{\"id\":1,\"x\":\"" + "x".repeat(90_000) + "\"}")
                .toString();
        publisher.add(
                IntStream.range(0, 40).mapToObj(offset -> record(offset, list)).toList());
        flushesUntilOutage = 1;

        assertThatThrownBy(() -> publisher.flush(false)).isInstanceOf(KafkaException.class);
        int firstPart = (int) count("published");
        assertThat(firstPart).isBetween(100, 200);

        flushesUntilOutage = Integer.MAX_VALUE;
        assertThat(publisher.flush(false)).hasSize(40);
        assertThat(opened.get(1).sent).hasSize(400 - firstPart);
        assertThat(opened.stream()
                        .flatMap(sink -> sink.sent.stream())
                        .map(Publication::getPublicationId)
                        .distinct())
                .hasSize(400);
    }

    @Test
    void shouldNeitherRejectNorOvertakeARecordWhileTheRegistryIsDown() throws Exception {
        BatchPublisher publisher = publisher(RegistryClient.at("http://127.0.0.1:1"));
        publisher.add(List.of(record(0, null), record(1, "\0\0\0\0\1x"), record(2, "{}")));

        assertThatThrownBy(() -> publisher.flush(false)).isInstanceOf(KafkaException.class);
        assertThatThrownBy(() -> publisher.flush(false)).isInstanceOf(KafkaException.class);

        assertThat(payloads()).isEmpty();
        assertThat(deadLetters).isEmpty();
        assertThat(count("tombstones")).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"false, false, 0", "true, false, 1", "false, true, 1"})
    void shouldWaitForRoutersAndTrackersOnlyWithHistoryOrWhileCatchingUp(
            String replayed, boolean isCatchingUp, int waits) throws Exception {
        BatchPublisher publisher = publisher(null);
        publisher.add(List.of(record(0, "{}", "replayed", replayed)));

        publisher.flush(isCatchingUp);

        assertThat(opened.get(0).waits).isEqualTo(waits);
    }

    private BatchPublisher publisher(@Nullable RegistryClient registry) throws InvalidDocumentException {
        return publisherOf(SourceRecordsTest.records(false, registry, UserPropertyNames.DEFAULT));
    }

    private BatchPublisher publisherOf(SourceRecords records) {
        return new BatchPublisher(records, this::open, this::sendDeadLetter, "dead-letters", metrics);
    }

    private PublicationSink open() {
        MemorySink sink = new MemorySink();
        opened.add(sink);
        return sink;
    }

    private Future<RecordMetadata> sendDeadLetter(ProducerRecord<byte[], byte[]> letter, Callback acknowledged) {
        if (areDeadLettersRefused) {
            acknowledged.onCompletion(null, new TimeoutException());
            return CompletableFuture.failedFuture(new TimeoutException());
        }
        deadLetters.add(letter);
        acknowledged.onCompletion(null, null);
        return CompletableFuture.completedFuture(null);
    }

    private List<String> payloads() {
        return opened.stream()
                .flatMap(sink -> sink.sent.stream())
                .map(publication ->
                        UTF_8.decode(publication.getPayload().duplicate()).toString())
                .toList();
    }

    private double count(String name, String... tags) {
        return metrics.get("hereabouts.source." + name).tags(tags).counter().count();
    }

    private final class MemorySink implements PublicationSink {
        private final List<Publication> sent = new ArrayList<>();
        private int waits;
        private boolean isClosed;

        @Override
        public void send(EntityId entity, Publication publication) {
            sent.add(publication);
        }

        @Override
        public void awaitCapacity(Consumer<String> onWait) {
            waits++;
        }

        @Override
        public Optional<String> outage() {
            return outage;
        }

        @Override
        public void flush() throws SinkFailedException {
            if (flushesUntilOutage-- <= 0) {
                throw new SinkFailedException("Kafka is down", new TimeoutException());
            }
        }

        @Override
        public long acknowledged() {
            return sent.size();
        }

        @Override
        public void close() {
            isClosed = true;
        }
    }
}
