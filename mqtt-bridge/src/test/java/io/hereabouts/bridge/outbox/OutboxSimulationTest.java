package io.hereabouts.bridge.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.delivery.PacketSize;
import io.hereabouts.bridge.delivery.ScriptedLog;
import io.hereabouts.schemas.avro.Publication;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Simulates an outbox with a small queue, message expiry and Kafka's retention. Its client acknowledges late and
 * reconnects at random.
 */
class OutboxSimulationTest {

    @Test
    void shouldDeliverInOrderOrCountEveryCopy() {
        for (long seed = 0; seed < 60; seed++) {
            Run run = new Run(seed);
            for (int step = 0; step < 1_000; step++) {
                run.step();
            }
            run.finish();
        }
    }

    private static final class Run {
        private final String seed;
        private final SplittableRandom random;
        private final OutboxFixture edge;
        private final Outbox outbox;
        private final Deque<Runnable> storing = new ArrayDeque<>();
        private final List<Acknowledgement> owed = new ArrayList<>();
        private final Set<Integer> unreleased = new HashSet<>();
        /** The numbers of the publications that the client has passed to its application, indexed by QoS. */
        private final List<TreeSet<Integer>> received = List.of(new TreeSet<>(), new TreeSet<>(), new TreeSet<>());

        private RecordingLink link = new RecordingLink(1);
        private int offered;

        Run(long seed) {
            this.seed = "seed " + seed;
            random = new SplittableRandom(seed);
            edge = new OutboxFixture(config -> config.set("edge.queue-messages", random.nextInt(1, 60))
                    .set("edge.queue-bytes", 100_000)
                    .set("edge.buffer-bytes", random.nextInt(1_000_000))
                    .set("edge.queue-strategy", random.nextBoolean() ? "discard-oldest" : "discard-new"));
            outbox = edge.open("c");
        }

        void step() {
            edge.now += random.nextInt(20);
            switch (random.nextInt(20)) {
                case 0 -> {
                    if (random.nextBoolean()) {
                        connect();
                    } else if (random.nextBoolean()) {
                        outbox.disconnected();
                    } else {
                        edge.log.deleteBefore(OutboxFixture.EDGE, offered - random.nextInt(60));
                    }
                }
                case 1, 2 -> store();
                case 3, 4 -> edge.log.answer();
                case 5, 6 -> link.write();
                case 7, 8, 9 -> read();
                case 10, 11, 12, 13, 14 -> acknowledge();
                default -> offer();
            }
            assertThat(edge.outboxes().payloads.used()).as(seed).isNotNegative();
        }

        void finish() {
            connect();
            for (int i = 0; i < 1_000; i++) {
                store();
                edge.log.answer();
                link.write();
                read();
                acknowledge();
            }
            assertThat(outbox.backlog()).as(seed).isEqualTo(new Outboxes.Backlog(0, 0));
            assertThat(unreleased).as(seed).isEmpty();
            assertThat(edge.outboxes().bufferedBytes()).as(seed).isZero();
            assertThat(edge.count("delivered") + edge.count("dropped")).as(seed).isEqualTo(offered);
            for (int qos = 1; qos <= 2; qos++) {
                assertThat(edge.count("delivered", "qos", String.valueOf(qos)))
                        .as(seed)
                        .isBetween(1L, (long) received.get(qos).size());
            }
        }

        private void offer() {
            int qos = random.nextInt(3);
            Publication publication = Publication.newBuilder(ScriptedLog.publication(
                            String.valueOf(offered++), qos, random.nextInt(10) == 0 ? 70_000 : 10))
                    .setEventTime(edge.now)
                    .setMessageExpiryInterval(random.nextInt(5) == 0 ? 1L : null)
                    .build();
            edge.offer(OutboxFixture.recipient("c", qos), publication);
        }

        private void connect() {
            owed.clear();
            link = new RecordingLink(random.nextInt(1, 20));
            link.maxPacketBytes = random.nextInt(4) == 0 ? 1_000 : PacketSize.MAX;
            outbox.connected(link, storing::add, edge.now);
        }

        private void store() {
            for (int n = storing.size(); n > 0; n--) {
                storing.remove().run();
            }
            edge.outboxes().flush();
        }

        private void read() {
            for (Outbound packet : link.packets) {
                if (packet instanceof Outbound.Publish publish) {
                    read(publish);
                } else {
                    unreleased.remove(packet.packetId());
                    owed.add(new Acknowledgement(Acknowledgement.Kind.COMPLETED, packet.packetId()));
                }
            }
            link.packets.clear();
        }

        private void read(Outbound.Publish publish) {
            int qos = publish.recipient().qos();
            int number = Integer.parseInt(publish.message().publication().getPublicationId());
            TreeSet<Integer> before = received.get(qos);
            if (qos == 2 ? !unreleased.add(publish.packetId()) : before.contains(number)) {
                assertThat(publish.duplicate() && before.contains(number))
                        .as(seed)
                        .isTrue();
            } else {
                assertThat(before.ceiling(number))
                        .as("%s: once and in order", seed)
                        .isNull();
                before.add(number);
            }
            if (qos > 0) {
                owed.add(new Acknowledgement(
                        qos == 1 ? Acknowledgement.Kind.COMPLETED : Acknowledgement.Kind.RECEIVED, publish.packetId()));
            }
        }

        private void acknowledge() {
            if (!owed.isEmpty()) {
                outbox.acknowledged(link, List.of(owed.remove(random.nextInt(owed.size()))), edge.now);
            }
        }
    }
}
