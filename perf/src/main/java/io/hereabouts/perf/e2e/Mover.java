package io.hereabouts.perf.e2e;

import static io.hereabouts.perf.e2e.LoadPacketWriter.string;
import static io.hereabouts.perf.e2e.LoadPacketWriter.userProperties;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.perf.harness.Result;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * A client that moves around a circular route among retained messages. It waits for the PUBACK and the messages of a
 * move before it makes the next. Its session is not persistent, so that writes to Kafka do not hide the cost of the
 * search.
 */
final class Mover implements AutoCloseable {

    private static final byte[] PAYLOAD = "roadworks".getBytes(UTF_8);

    final String name;

    private final Counts counts = new Counts();
    private final LoadClients clients;
    private final LoadClient client;
    private final LoadPacketWriter writer = new LoadPacketWriter(256);
    private final List<Location> route;
    private final long[] foundAt;
    private long expected;
    private int moves;

    /** @param areas for each message that the client will subscribe to, the area in which it receives that message */
    Mover(String name, MeasuredBroker edge, List<Location> route, List<? extends Area> areas)
            throws IOException, InterruptedException {
        this.name = name;
        this.route = route;
        // The first move has no origin, and the last one closes the circle.
        this.foundAt = IntStream.rangeClosed(0, route.size())
                .mapToLong(move -> areas.stream()
                        .filter(area -> area.covers(route.get(move % route.size())))
                        .filter(area -> move == 0 || !area.covers(route.get(move - 1)))
                        .count())
                .toArray();
        this.clients = LoadClients.of(edge);
        this.client = clients.connect(name, 0, counts);
    }

    /** Retains numbered messages, and returns how many of them the edge has refused. */
    static long retain(MeasuredBroker edge, int messages, IntFunction<String> topic, IntFunction<byte[]> properties)
            throws IOException, InterruptedException {
        try (LoadClients clients = LoadClients.of(edge)) {
            Counts counts = new Counts();
            LoadClient publisher = clients.connect("publisher", 0, counts);
            LoadPacketWriter writer = new LoadPacketWriter(1 << 12, /* retains= */ true);
            for (int i = 0; i < messages; i++) {
                await(clients, publisher::mayPublish);
                publisher.publish(writer, 1, string(topic.apply(i)), properties.apply(i), PAYLOAD);
            }
            writer.flush();
            await(clients, () -> counts.answered.sum() == messages);
            return counts.refused.sum();
        }
    }

    void subscribe(String topicFilter, String... userProperties) throws IOException, InterruptedException {
        client.subscribe(topicFilter, 1, userProperties);
    }

    /** Moves for some seconds, and returns the mean time of a move. */
    double millisPerMove(int seconds) throws IOException, InterruptedException {
        byte[] topic = string("hereabouts/location");
        long begin = System.nanoTime();
        int before = moves;
        do {
            byte[] to = route.get(moves % route.size()).toString().getBytes(UTF_8);
            expected += foundAt[moves == 0 ? 0 : 1 + (moves - 1) % route.size()];
            moves++;
            client.publish(writer, 1, topic, userProperties(), to);
            writer.flush();
            await(clients, () -> counts.answered.sum() == moves && counts.received.sum() >= expected);
        } while (System.nanoTime() - begin < Duration.ofSeconds(seconds).toNanos());
        return (System.nanoTime() - begin) / 1e6 / (moves - before);
    }

    int moves() {
        return moves;
    }

    void invariants(Result.Builder result) {
        result.invariant(name + ": deliveries", expected, counts.received.sum());
        result.invariant(name + ": refused moves", 0, counts.refused.sum());
    }

    private static void await(LoadClients clients, BooleanSupplier condition) throws IOException, InterruptedException {
        if (!clients.await(condition)) {
            throw new IOException("timed out waiting for a PUBACK or a retained message");
        }
    }

    @Override
    public void close() {
        clients.close();
    }

    private static final class Counts implements LoadClient.Listener {
        final LongAdder received = new LongAdder();
        final LongAdder answered = new LongAdder();
        final LongAdder refused = new LongAdder();

        @Override
        public void received(ByteBuffer topic, ByteBuffer properties, ByteBuffer payload, long nanos) {
            received.increment();
        }

        @Override
        public void answered(boolean accepted) {
            refused.add(accepted ? 0 : 1);
            answered.increment();
        }
    }
}
