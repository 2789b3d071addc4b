package io.hereabouts.bridge.publish;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.kafka.Receipt;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs publishers against a producer and a router of limited capacity, in simulated time. */
class BackpressureSimulationTest {

    private static final int STEP_MILLIS = 20;
    private static final int PARTITIONS = 4;
    private static final int BUFFER_BYTES = 32 << 20;
    private static final int FLOOD = 1_000_000;

    private record Sent(
            Device from, long at, int partition, Optional<Receipt> receipt, CompletableFuture<Void> stored) {}

    private final Random random = new Random(7);
    private final List<Device> devices = new ArrayList<>();
    private final Deque<Runnable> eventLoop = new ArrayDeque<>();
    private final Deque<Sent> producer = new ArrayDeque<>();
    private final Deque<Sent> log = new ArrayDeque<>();
    private final List<Sent> unrouted = new ArrayList<>();
    private long now;
    private boolean isKafkaDown;
    private final Backpressure edge = edge("east");
    private int storedPerSecond = 10_000;
    private int routedPerSecond = 2_000;
    private int replayedPerSecond;
    private int stoppedPartitions;
    private int travelMillis;
    private long bufferedBytes;
    private long maxLatency;

    private Backpressure edge(String id) {
        return new Backpressure(EdgeId.of(id), "run", BUFFER_BYTES, () -> isKafkaDown, () -> now);
    }

    /** A simulated publisher. It blocks when 1,000 messages are waiting in its socket. */
    private final class Device {
        final Backpressure at;
        final Backpressure.Publisher publisher;
        int perSecond;
        int bytes = 200;
        double inSocket = random.nextDouble();
        boolean waits;
        long pauses;
        long accepted;
        long delivered;

        Device(Backpressure at, String user, int perSecond) {
            this.at = at;
            this.publisher = at.open(user);
            this.perSecond = perSecond;
            devices.add(this);
        }

        void step() {
            inSocket = Math.min(1_000, inSocket + perSecond * STEP_MILLIS / 1_000.0);
            if (!waits) {
                read();
            }
        }

        void read() {
            for (; inSocket >= 1 && publisher.tryAcquire(bytes); inSocket--) {
                int partition = random.nextInt(PARTITIONS);
                var stored = new CompletableFuture<Void>();
                at.addToBuffer(bytes, stored);
                producer.add(new Sent(this, now, partition, at.addToBacklog(partition, bytes), stored));
                bufferedBytes += bytes;
                accepted++;
            }
            waits = inSocket >= 1;
            if (waits) {
                pauses++;
                var _ = publisher.awaitTurn(bytes).thenRun(() -> eventLoop.add(this::read));
            } else {
                publisher.release();
            }
        }
    }

    private List<Device> crowd(int size, int perSecond) {
        return Stream.generate(() -> new Device(edge, "fleet", perSecond))
                .limit(size)
                .toList();
    }

    /** Resets the statistics, and runs the simulation for the given simulated time. */
    private void run(int seconds) {
        maxLatency = 0;
        for (Device device : devices) {
            device.pauses = 0;
            device.accepted = 0;
            device.delivered = 0;
        }
        var edges = devices.stream().map(device -> device.at).distinct().toList();
        var replayed = new Sent(new Device(edge, "replay", 0), now, 0, Optional.empty(), new CompletableFuture<>());
        long maxBuffered = 0;
        for (long end = now + seconds * 1_000L; now < end; now += STEP_MILLIS) {
            devices.forEach(Device::step);
            maxBuffered = Math.max(maxBuffered, bufferedBytes);
            log.addAll(Collections.nCopies(inOneStep(replayedPerSecond), replayed));
            store();
            route();
            // A capacity of 500 simulates a busy edge loop, which runs only two ticks for each batch of 500 records.
            if (now % (routedPerSecond == 500 ? 500 : EdgeLoop.TICK.toMillis()) == 0) {
                edges.forEach(Backpressure::tick);
            }
            while (!eventLoop.isEmpty()) {
                eventLoop.remove().run();
            }
        }
        assertThat(maxBuffered).isLessThan(BUFFER_BYTES / 2);
    }

    private int inOneStep(int perSecond) {
        return random.nextInt(2 * perSecond * STEP_MILLIS / 1_000 + 1);
    }

    private void store() {
        for (int i = inOneStep(storedPerSecond); i > 0 && !producer.isEmpty(); i--) {
            Sent sent = producer.remove();
            bufferedBytes -= sent.from.bytes;
            sent.stored.complete(null);
            (sent.partition < stoppedPartitions ? unrouted : log).add(sent);
        }
    }

    private void route() {
        for (int i = inOneStep(routedPerSecond);
                i > 0 && !log.isEmpty() && log.element().at + travelMillis <= now;
                i--) {
            Sent sent = log.remove();
            sent.from.delivered++;
            maxLatency = Math.max(maxLatency, now - sent.at);
            // One receipt in 50 is lost, and one in 50 is duplicated.
            for (int copies = random.nextInt(25) > 0 ? 1 : 2 * random.nextInt(2); copies > 0; copies--) {
                sent.receipt.ifPresent(sent.from.at::passed);
            }
        }
    }

    private static long delivered(List<Device> crowd) {
        return crowd.stream().mapToLong(device -> device.delivered).sum();
    }

    @ParameterizedTest
    @CsvSource({
        "1, 10000, 2000, 200, 2000",
        "2, 2000, 10000, 200, 2000",
        "3, 10000, 500, 200, 5000",
        "4, 100, 10000, 1000000, 2000"
    })
    void shouldDeliverAtCapacityThroughFiveMinutesOfOverloadAndRecover(
            int seed, int stored, int routed, int bytes, long latency) {
        random.setSeed(seed);
        storedPerSecond = stored;
        routedPerSecond = routed;
        int capacity = Math.min(stored, routed);
        List<Device> crowd = crowd(20, capacity / 10);
        crowd.forEach(device -> device.bytes = bytes);
        Device sensor = new Device(edge, "fleet", 1);

        run(300);

        assertThat(maxLatency).isLessThan(latency);
        assertThat(sensor.pauses).isZero();
        assertThat(crowd).allSatisfy(device -> assertThat(device.delivered).isGreaterThan(285L * capacity / 20));

        for (Device device : crowd) {
            device.perSecond /= 10;
            device.inSocket = random.nextDouble();
        }
        run(10);
        run(10);

        assertThat(maxLatency).isLessThan(300);
        assertThat(crowd)
                .allSatisfy(device -> assertThat(device.accepted).isGreaterThanOrEqualTo(9L * device.perSecond));
    }

    @Test
    void shouldReachTheCapacityOfADistantKafka() {
        storedPerSecond = 100_000;
        routedPerSecond = 30_000;
        travelMillis = 160;
        List<Device> crowd = crowd(20, FLOOD);
        run(2);

        run(5);

        assertThat(delivered(crowd)).isGreaterThan(5 * 27_000);
    }

    @ParameterizedTest
    @CsvSource({"100, 1000, 400", "1500, 2, 300"})
    void shouldServeAUserBesideTheManyConnectionsOfAnother(int connections, int perSecond, int expected) {
        crowd(connections, perSecond);
        run(5);
        Device other = new Device(edge, "other", FLOOD);

        run(10);

        assertThat(other.accepted).isGreaterThan(10L * expected);
    }

    @Test
    void shouldShareARouterWithAnEdgeThatFloodedFirst() {
        crowd(20, FLOOD);
        run(10);
        Device late = new Device(edge("west"), "fleet", FLOOD);
        run(10);

        run(10);

        assertThat(late.delivered).isGreaterThan(10 * 800);
        assertThat(maxLatency).isLessThan(2_500);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, PARTITIONS})
    void shouldAcceptWhileARouterIsStoppedAndWhileItCatchesUp(int partitions) {
        Device gateway = new Device(edge, "fleet", 1_000);
        stoppedPartitions = partitions;
        run(5);

        run(30);
        assertThat(gateway.pauses).isZero();

        stoppedPartitions = 0;
        log.addAll(unrouted);
        for (int second = 0; second < 45; second++) {
            run(1);
            assertThat(gateway.accepted).isGreaterThan(250);
        }
        assertThat(maxLatency).isLessThan(300);
    }

    @Test
    void shouldLimitAFloodWhileNoReceiptArrives() {
        storedPerSecond = 100_000;
        stoppedPartitions = PARTITIONS;
        Device flood = new Device(edge, "fleet", FLOOD);
        run(3);

        run(1);

        assertThat(flood.accepted).isBetween(8_000L, 10_000L);
    }

    @Test
    void shouldNotMistakeARouterWithLongPausesForAStoppedOne() {
        crowd(20, FLOOD);

        for (int round = 0; round < 20; round++) {
            routedPerSecond = 0;
            run(4);
            routedPerSecond = 6_000;
            run(1);
        }

        assertThat(maxLatency).isLessThan(6_000);
    }

    @Test
    void shouldAcceptWhileAReplayFloodsTheRouter() {
        Device gateway = new Device(edge, "fleet", 1_000);
        Device sensor = new Device(edge, "fleet", 1);
        replayedPerSecond = 2 * routedPerSecond;

        for (int i = 0; i < 30; i++) {
            run(10);
            assertThat(gateway.accepted).as("at %d ms", now).isGreaterThan(10 * 450);
            assertThat(sensor.pauses).isZero();
        }
    }

    @Test
    void shouldResumePublishersWhenKafkaIsDownSoThatTheyAreRefused() {
        storedPerSecond = 0;
        crowd(1, FLOOD);
        run(10);
        assertThat(edge.open("other").tryAcquire(1 << 20)).isFalse();

        isKafkaDown = true;
        edge.tick();

        assertThat(eventLoop).hasSize(1);
    }

    @Test
    void shouldBoundTheLatencyWhenOnlySlowDevicesCauseTheOverload() {
        storedPerSecond = 100_000;
        routedPerSecond = 15_000;
        crowd(15_000, 2);
        Device sensor = new Device(edge, "other", 1);

        run(12);

        assertThat(maxLatency).isLessThan(2_000);
        assertThat(sensor.pauses).isZero();
    }

    @Test
    void shouldNotStarveSlowDevicesThatOnceHadToWait() {
        storedPerSecond = 100_000;
        routedPerSecond = 8_000;
        List<Device> crowd = crowd(12_000, 1);
        run(10);
        run(4);

        assertThat(crowd.stream().filter(device -> device.accepted == 0).count())
                .isZero();
    }
}
