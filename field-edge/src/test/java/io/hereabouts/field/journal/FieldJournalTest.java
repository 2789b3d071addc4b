package io.hereabouts.field.journal;

import static io.hereabouts.field.journal.RelayedRecords.publication;
import static io.hereabouts.field.journal.RelayedRecords.relayed;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Fencing;
import io.hereabouts.field.overlay.Entry;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.RetainedAge;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the rules for retaining, deduplicating and trimming publications, on a real journal. */
class FieldJournalTest {
    private static final int JOURNAL_BYTES = 1 << 20;

    @TempDir
    Path directory;

    private final EdgeConfig config = EdgeConfig.builder(
                    EdgeId.of("bus"), KafkaConnection.to("unused:0"), TopicCatalogue.withPartitions(1))
            .build();
    private long elapsed;
    private long clockAhead = 100_000;
    private final InstantSource wall = () -> Instant.ofEpochMilli(elapsed + clockAhead);
    private final EdgeLoop loop = new EdgeLoop("edge", wall.withZone(ZoneOffset.UTC), new Fencing()::failOnLoop);
    private JournalStore store;
    private JournalSpace space;
    private FieldJournal journal;

    @BeforeEach
    void open() {
        store = new JournalStore(directory.resolve("journal"));
        space = new JournalSpace(store, directory, JOURNAL_BYTES);
        var metrics = new EdgeMetrics(config.edge(), new SimpleMeterRegistry());
        journal = new FieldJournal(store, space, config, loop, metrics, () -> Instant.ofEpochMilli(elapsed));
    }

    @AfterEach
    void close() {
        store.close();
        loop.close();
    }

    private void retain(String key, String payload) {
        journal.publish(
                key,
                publication(payload)
                        .setPublicationId("id-" + payload)
                        .setEventTime(1_000)
                        .setRetain(true)
                        .build(),
                false);
    }

    private void downloadRetained(String key, String payload) throws UndecodableException {
        journal.receive(relayed(publication(payload).setPublicationId(payload).setRetain(true))
                .setEpoch(0)
                .setKey(key)
                .setRetained(true)
                .build());
    }

    private List<String> retained() {
        List<JournalStore.Row> rows = new ArrayList<>();
        journal.forEachRetained(rows::add);
        return payloads(rows);
    }

    private static List<String> payloads(List<JournalStore.Row> rows) {
        return rows.stream()
                .flatMap(row -> ParsedRow.of(row, UserPropertyNames.DEFAULT).stream())
                .map(parsed -> UTF_8.decode(parsed.publication().getPayload()).toString())
                .toList();
    }

    private int peerRun() {
        return journal.run() ^ 2;
    }

    @Test
    void shouldRetainOneMessageWithoutEntityWhoeverPublishesIt() {
        retain("bus/7", "entity");
        retain(Keys.ofPublisher("a"), "first");
        retain(Keys.ofPublisher("b"), "second");
        assertThat(retained()).containsExactlyInAnyOrder("entity", "second");

        retain(Keys.ofPublisher("c"), "");
        retain("bus/7", "");
        assertThat(retained()).isEmpty();
        assertThat(journal.retainedMemory.used()).isZero();
    }

    @Test
    void shouldPreferItsOwnRetainedMessageUntilThatIsUploaded() throws Exception {
        retain("bus/7", "own");
        downloadRetained("bus/7", "stale");
        assertThat(retained()).containsExactly("own");

        journal.uploaded(journal.run(), 1);
        downloadRetained("bus/7", "newer");
        assertThat(retained()).containsExactly("newer");
    }

    @Test
    void shouldKeepItsWaitingRetainedMessageIfItsClockIsBehind() throws Exception {
        retain("bus/7", "own");
        journal.receive(relayed(publication("stale").setEventTime(3_600_000).setRetain(true))
                .setEpoch(0)
                .setRetained(true)
                .build());
        assertThat(retained()).containsExactly("own");
    }

    @Test
    void shouldFollowTheUplinkIfItsClockIsAhead() throws Exception {
        retain("bus/7", "own");
        journal.uploaded(journal.run(), 1);
        downloadLive("newer", 998);
        assertThat(retained()).containsExactly("newer");

        retain("bus/7", "again");
        journal.uploaded(journal.run(), 2);
        downloadLive("", 999);
        assertThat(retained()).isEmpty();
    }

    private void downloadLive(String payload, long time) throws UndecodableException {
        journal.receive(relayed(publication(payload)
                        .setPublicationId("at" + time)
                        .setEventTime(time)
                        .setRetain(true))
                .setEpoch(0)
                .build());
    }

    @Test
    void shouldSendARetainedMessageWithTheTimeThatItHasWaited() throws Exception {
        retain("bus/7", "own");
        JournalStore.Row row = store.read(0, Long.MAX_VALUE).getFirst();

        Entry sent = journal.outgoing(new JournalStore.Row(0, row.entry(), 40_000, "id", row.pin()));
        Entry relayed = journal.outgoing(new JournalStore.Row(0, sent, 99_000, "id", row.pin()));

        RelayedPublication upload = Framing.decode(relayed.body(), RelayedPublication.class);
        assertThat(RetainedAge.in(Framing.decode(upload.getPublication(), Publication.class)))
                .hasValue(61_000);
        assertThat(RetainedAge.in(UplinkProtocol.unwrap(upload, 0, UserPropertyNames.DEFAULT)))
                .isEmpty();
    }

    @Test
    void shouldNotCountAStepOfItsClockAsWaiting() throws Exception {
        retain("bus/7", "before");
        elapsed += 2_000;
        clockAhead += 3_600_000;
        retain("bus/8", "after");
        elapsed += 1_000;
        assertThat(ages()).containsExactly(3_000L, 1_000L);

        store.close();
        clockAhead += 60_000;
        open();
        assertThat(ages()).endsWith(61_000L);
    }

    private List<Long> ages() throws UndecodableException {
        List<Long> ages = new ArrayList<>();
        for (JournalStore.Row row : store.read(0, Long.MAX_VALUE)) {
            RelayedPublication upload = Framing.decode(journal.outgoing(row).body(), RelayedPublication.class);
            ages.add(RetainedAge.in(Framing.decode(upload.getPublication(), Publication.class))
                    .orElseThrow());
        }
        return ages;
    }

    @Test
    void shouldForgetAnEndedSessionAndSupersedeItAtPeersThatStillHaveIt() {
        Entry ended = new Entry(peerRun() + 1, 1, "subscriber/ended", 5 << 20, new byte[0]);
        journal.append(ended);
        journal.put("subscriber/live", new byte[1]);

        journal.forgetEmptyStates("subscriber/", 100_000);
        assertThat(journal.states("subscriber/")).hasSize(2);
        journal.forgetEmptyStates("subscriber/", 100_001);
        assertThat(journal.states("subscriber/")).map(Entry::name).containsExactly("subscriber/live");

        store.close();
        open();
        journal.put("subscriber/ended", new byte[1]);
        assertThat(journal.states("subscriber/ended")).singleElement().matches(next -> next.supersedes(ended));
    }

    @Test
    void shouldForgetOnlyDownloadedRetainedMessagesAndAcceptThemAgain() throws Exception {
        retain("bus/7", "own");
        downloadRetained("depot", "plan");
        journal.forgetRetained(topic -> true);
        assertThat(retained()).containsExactly("own");

        downloadRetained("depot", "plan");
        assertThat(retained()).containsExactlyInAnyOrder("own", "plan");
    }

    @Test
    void shouldDeliverOnceWhatIsResentOrComesOnTwoPaths() throws Exception {
        Publication resent =
                publication("resent").setPublicationId("other").setQos(2).build();
        assertThat(journal.hasPublished(resent.getPublicationId())).isFalse();
        journal.publish("bus/7", resent, false);
        assertThat(journal.hasPublished(resent.getPublicationId())).isTrue();
        journal.publish("bus/7", resent, false);
        RelayedPublication twice = relayed(publication("twice")).build();
        journal.receive(twice);
        journal.append(new Entry(peerRun(), 1, "bus/7", 0, Framing.encode(twice)));

        assertThat(payloads(store.read(0, JOURNAL_BYTES))).containsExactly("resent", "twice");
        assertThat(journal.versions().get(peerRun())).isOne();
    }

    @Test
    void shouldBeginANewRunWhenAGatewayKnowsMoreOfItsRunThanItself() {
        int run = journal.run();
        retain("bus/7", "unsent");
        journal.uploaded(run, 5);
        assertThat(journal.run()).isNotEqualTo(run);
        assertThat(store.backlog()).isOne();
    }

    @Test
    void shouldSubtractTheWaitingTimeFromTheExpiry() throws Exception {
        byte[] body =
                Framing.encode(relayed(publication("x")).setExpiresIn(60_000L).build());
        Entry sent = journal.outgoing(
                new JournalStore.Row(0, new Entry(peerRun(), 1, "bus/7", 0, body), loop.now() - 45_000, "id", ""));
        assertThat(Framing.decode(sent.body(), RelayedPublication.class).getExpiresIn())
                .isEqualTo(15_000);
    }

    @Test
    void shouldReleaseARetainedMessageButStillUploadItAndKeepItsSuccessor() {
        retain("bus/7", "replaced");
        retain("bus/7", "newer");
        retain("bus/8", "expired");
        List<JournalStore.Row> rows = store.read(0, JOURNAL_BYTES);

        journal.releaseRetained(rows.get(0));
        journal.releaseRetained(rows.get(2));
        assertThat(retained()).containsExactly("newer");
        assertThat(store.read(0, JOURNAL_BYTES)).as("the backlog").hasSize(3);

        journal.uploaded(journal.run(), 3);
        store.trim(store.end());
        assertThat(payloads(store.read(0, JOURNAL_BYTES))).containsExactly("newer");

        journal.releaseRetained(rows.get(1));
        assertThat(store.read(0, JOURNAL_BYTES)).isEmpty();
        assertThat(store.bytes()).isZero();
        assertThat(journal.retainedMemory.used()).isZero();
    }

    @Test
    void shouldTrimNeitherTheBacklogNorARetainedMessage() {
        retain("bus/7", "kept");
        for (int i = 0; i < 12; i++) {
            journal.publish(
                    "bus/7",
                    publication("x".repeat(100_000)).setPublicationId("id" + i).build(),
                    false);
        }
        space.dispatched(store.end());
        space.check();
        assertThat(space.full()).isPresent();
        assertThat(space.notReady()).singleElement().asString().contains("field.journal-bytes");
        assertThat(store.read(0, 2 * JOURNAL_BYTES)).hasSize(13);

        journal.uploaded(journal.run(), 13);
        space.check();
        assertThat(space.full()).isEmpty();
        assertThat(store.bytes()).isLessThanOrEqualTo(JOURNAL_BYTES);
        assertThat(retained()).containsExactly("kept");
    }
}
