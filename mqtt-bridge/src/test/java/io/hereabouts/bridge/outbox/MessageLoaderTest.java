package io.hereabouts.bridge.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.bridge.delivery.ScriptedLog;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.record.Framing;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class MessageLoaderTest {

    private static final EdgeId EDGE = EdgeId.of("e");

    private final ScriptedLog log = new ScriptedLog();
    private final MessageLoader loader = new MessageLoader(log);
    private final List<RecordRef> refs = IntStream.range(0, 1_000)
            .mapToObj(i ->
                    log.append(EDGE, i, ScriptedLog.publication("m" + i, 1, 0)).ref())
            .toList();

    @Test
    void shouldReadEachBatchOnceForAllWhoWait() {
        var first = loader.load(List.of(refs.get(500), refs.get(900), refs.get(3)));
        var second = loader.load(List.of(refs.get(4), refs.get(500), refs.get(510)));

        assertThat(log.answer()).isEqualTo(3);
        assertThat(ids(first)).containsExactly("m500", "m900", "m3");
        assertThat(ids(second)).containsExactly("m4", "m500", "m510");
    }

    @Test
    void shouldFindNothingThatIsDeletedReplacedOrUnreadable() {
        TopicPartition deliveries = log.of(EDGE);
        log.deleteBefore(EDGE, 10);
        log.append(deliveries, new byte[1], new byte[] {1});

        var loaded = loader.load(List.of(
                refs.get(9),
                refs.get(10),
                new RecordRef(deliveries, 11, 77, 0, 0),
                new RecordRef(deliveries, 1_000, 0, 0, 0),
                new RecordRef(deliveries, 5_000, 0, 0, 0),
                new RecordRef(log.of(EdgeId.of("gone")), 0, 0, 0, 0)));
        log.answer();

        assertThat(ids(loaded)).containsExactly("", "m10", "", "", "", "");
    }

    @Test
    void shouldLookUpScatteredMessagesAtOnceWhileABacklogIsRead() {
        var backlog = loader.load(refs);
        var scattered = loader.load(List.of(refs.get(200), refs.get(550), refs.get(999)));

        log.answerWaiting();

        assertThat(ids(scattered)).containsExactly("m200", "m550", "m999");
        assertThat(backlog).filteredOn(CompletableFuture::isDone).hasSize(100);
    }

    @Test
    void shouldReadAgainForAnotherRecordAtTheSameOffset() {
        var loaded = loader.load(List.of(new RecordRef(log.of(EDGE), 11, 77, 0, 0), refs.get(11)));

        assertThat(log.answer()).isEqualTo(2);
        assertThat(ids(loaded)).containsExactly("", "m11");
    }

    @Test
    void shouldLoadARetainedPublication() {
        TopicPartition retained = new TopicPartition("retained", 3);
        Publication publication = ScriptedLog.publication("r", 1, 0);
        var record = log.append(retained, new RetainedKey("a", "car").bytes(), Framing.encode(publication));

        var loaded = loader.load(List.of(RecordRef.of(retained, record, publication)));
        log.answer();

        assertThat(loaded.get(0)).isCompletedWithValue(Optional.of(new Message("car", publication, 0, null, null)));
    }

    private static List<String> ids(List<CompletableFuture<Optional<Message>>> loaded) {
        assertThat(loaded).allMatch(CompletableFuture::isDone);
        return loaded.stream()
                .map(each -> each.join()
                        .map(message -> message.publication().getPublicationId())
                        .orElse(""))
                .toList();
    }
}
