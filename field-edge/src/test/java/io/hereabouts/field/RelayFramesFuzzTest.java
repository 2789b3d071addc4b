package io.hereabouts.field;

import static io.hereabouts.field.journal.RelayedRecords.framed;
import static io.hereabouts.field.journal.RelayedRecords.publication;
import static io.hereabouts.field.journal.RelayedRecords.relayed;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.hereabouts.bridge.relay.UploadSummary;
import io.hereabouts.field.overlay.Codec;
import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.Filter;
import io.hereabouts.field.overlay.OverlayMessage;
import io.hereabouts.field.overlay.Protocol;
import io.hereabouts.field.overlay.VersionVector;
import io.hereabouts.field.overlay.mft.Mft;
import io.hereabouts.field.overlay.replicate.MemoryJournal;
import io.hereabouts.field.overlay.replicate.Replicate;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.avro.FieldReport;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.testkit.fuzz.InputLimits;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Fuzzes the frames that a field edge sends. An input that begins with 0 is an Avro record for an uplink. Any other
 * input is a CBOR array of messages for a peer in the overlay.
 */
class RelayFramesFuzzTest {
    /**
     * The time and memory that one input may use. The memory limit is higher while Jazzer fuzzes, because its hooks
     * allocate memory for every comparison of strings.
     */
    private static final InputLimits LIMITS =
            new InputLimits(Duration.ofSeconds(6), System.getenv("JAZZER_FUZZ") == null ? 256L << 20 : 4L << 30);

    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;
    private static final OverlayMessage.Stamp STAMP = new OverlayMessage.Stamp(3, 0, 0, 1);
    private static final Filter ALL = Filter.of("#", "");
    private static final String DEEPEST_TOPIC = "a/".repeat(32_000);

    @MethodSource({"uplinkFrames", "overlayFrames"})
    @FuzzTest(maxDuration = "10m")
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldRefuseOrHandleAFrameWithinLimits(byte[] frame) {
        if (frame != null && frame.length > 0) {
            LIMITS.check(frame[0] == 0 ? () -> receiveAtUplink(frame) : () -> receiveAtPeer(frame));
        }
    }

    private static void receiveAtUplink(byte[] frame) {
        try {
            if (Framing.decode(frame) instanceof RelayedPublication relayed) {
                UploadSummary summary = UploadSummary.of(relayed);
                Publication accepted = parse(relayed);
                assertThat(accepted.getTopic()).isEqualTo(summary.topic());
                assertThat(accepted.getPublicationId()).matches("[0-9a-f]{32}");
                assertThat(names(accepted).filter(NAMES.reserved()::contains)).isEmpty();
            }
        } catch (UndecodableException refused) {
            assertThat(refused.getMessage()).isNotEmpty();
        }
    }

    private static Publication parse(RelayedPublication relayed) throws UndecodableException {
        Publication publication = io.hereabouts.bridge.delivery.Message.of(
                        relayed.getKey(), UplinkProtocol.unwrap(relayed, 0, NAMES), 0)
                .publication();
        assertThat(names(publication).filter(Set.of("entity", "location", "geofence", "event-time")::contains))
                .doesNotContain("entity")
                .doesNotHaveDuplicates();
        return publication;
    }

    private static Stream<String> names(Publication publication) {
        return publication.getUserProperties().stream().map(UserProperty::getName);
    }

    private static void receiveAtPeer(byte[] frame) {
        OverlayMessage[] messages;
        try {
            messages = Codec.decode(frame, OverlayMessage[].class);
        } catch (IllegalArgumentException refused) {
            return;
        }
        Peer peer = new Peer();
        for (Protocol protocol : List.of(
                new Mft("self", 7, peer, peer, new Random(1), 100),
                new Replicate(new MemoryJournal(0), peer, peer, new Random(1), 1_000))) {
            protocol.tick(0);
            protocol.subscribe("local", Set.of(ALL));
            // The limits are meant for one frame, so only the first few messages of an input are used.
            for (int i = 0; i < Math.min(messages.length, 8); i++) {
                protocol.received("peer", messages[i]);
                protocol.tick(500L * i);
            }
            protocol.linkDown("peer", List.of());
            protocol.tick(60_000);
        }
    }

    private static final class Peer implements Protocol.Network, Protocol.Host {
        @Override
        public void broadcast(OverlayMessage message) {}

        @Override
        public void send(String peer, OverlayMessage message) {}

        @Override
        public void deliver(String subscriber, Entry publication, boolean replayed) {
            TopicName.parse(publication.name());
            try {
                parse(Framing.decode(publication.body(), RelayedPublication.class));
            } catch (UndecodableException refused) {
                assertThat(refused.getMessage()).isNotEmpty();
            }
        }

        @Override
        public void subscribedElsewhere(String subscriber, Set<Filter> filters) {}

        @Override
        public void lost(long entries) {
            assertThat(entries).isPositive();
        }
    }

    static Stream<byte[]> uplinkFrames() {
        LonLat origin = new LonLat(0.0, 0.0, 0f, false, null);
        List<UserProperty> properties = List.of(
                new UserProperty("entity", "other"),
                new UserProperty("kafka-topic", "audit"),
                new UserProperty("location", "geo:0,0;u=5"),
                new UserProperty("geofence", "AROUND (5)"),
                new UserProperty("event-time", "2024-03-01T12:00:00Z"));
        return Stream.of(
                framed(publication("57")
                        .setLocation(origin)
                        .setGeofence("AROUND (5)")
                        .setUserProperties(properties)),
                framed(publication("57")
                        .setGeofence("POLYGON ((0 0, 1 0, 1 1, 0 0))")
                        .setResponseTopic("a/b")),
                framed(publication("57").setTopic(DEEPEST_TOPIC)),
                framed(publication("x".repeat(2_000_000))),
                framed(publication("").setUserProperties(Collections.nCopies(399_000, new UserProperty("", "")))),
                framed(publication("")
                        .setLocation(origin)
                        .setUserProperties(Collections.nCopies(90_000, properties.get(2)))),
                Framing.encode(relayed(publication("")).setEpoch(0).build()),
                Framing.encode(relayed(publication("")).setExpiresIn(5L).build()),
                Framing.encode(
                        new FieldReport(1L, collidingNames().collect(Collectors.toMap(name -> name, name -> "")))));
    }

    static Stream<byte[]> overlayFrames() {
        Entry entry = new Entry(2, 1, "bus/7", 0, framed(publication("57")));
        Entry state = new Entry(3, 1, "subscriber/s", 1, Codec.encode(List.of(ALL)));
        List<Filter> filters = collidingNames().map(name -> Filter.of(name, "")).toList();
        return Stream.of(
                frames(
                        new OverlayMessage.Heartbeat("peer", 5, 6, ""),
                        new OverlayMessage.Sub("s", ALL, STAMP),
                        new OverlayMessage.Pub(entry)),
                frames(
                        new OverlayMessage.Rep(List.of(new OverlayMessage.Queued(entry, List.of("local")))),
                        new OverlayMessage.Mig("s", STAMP),
                        new OverlayMessage.BQuery("s", 0)),
                frames(
                        new OverlayMessage.BMig("b", Map.of("s", STAMP), Map.of("t", STAMP), 1),
                        new OverlayMessage.Uns("s", ALL, STAMP)),
                frames(
                        new OverlayMessage.Announce(7, VersionVector.of(2, 7)),
                        new OverlayMessage.Open(VersionVector.of(2, 7), false, false),
                        new OverlayMessage.Entries(
                                List.of(new OverlayMessage.Item(0, 0, entry), new OverlayMessage.Item(0, 0, state)),
                                true),
                        new OverlayMessage.Close()),
                frames(new OverlayMessage.Pub(new Entry(2, 1, "", 0, entry.body()))),
                frames(new OverlayMessage.Rep(List.of(
                        new OverlayMessage.Queued(new Entry(2, 1, DEEPEST_TOPIC, 0, entry.body()), List.of("local"))))),
                frames(new OverlayMessage.Open(
                        VersionVector.of(LongStream.range(0, 400_000).toArray()), false, false)),
                frames(
                        new OverlayMessage.BSub("s", filters, STAMP),
                        new OverlayMessage.Mig("s", OverlayMessage.Stamp.of(4))),
                frames(new OverlayMessage.BMig(
                        "b", collidingNames().collect(Collectors.toMap(name -> name, name -> STAMP)), Map.of(), 1)));
    }

    private static byte[] frames(OverlayMessage... messages) {
        return Codec.encode(messages);
    }

    /** Returns 32,768 strings with the same hash code. They consist of "Aa" and "BB", whose hash codes are equal. */
    private static Stream<String> collidingNames() {
        return IntStream.range(1 << 15, 1 << 16)
                .mapToObj(i -> Integer.toBinaryString(i).replace("0", "Aa").replace("1", "BB"));
    }
}
