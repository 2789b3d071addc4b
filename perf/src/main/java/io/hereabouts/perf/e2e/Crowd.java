package io.hereabouts.perf.e2e;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.HdrHistogram.Histogram;

/**
 * Many simulated devices, each with its own connection and usually a persistent session. The devices send their CONNECT
 * and SUBSCRIBE packets concurrently, and retry a refused request after 100 ms. Closing the crowd ends its sessions.
 * Not thread-safe.
 */
final class Crowd implements AutoCloseable {
    /** The default limit on the number of requests that wait for their answer at the same time. */
    static final int WINDOW = 500;

    private static final int EXPIRY_SECONDS = 3_600;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Executor BACKOFF =
            CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS, Runnable::run);

    /**
     * The timing of a series of CONNECT or SUBSCRIBE requests.
     *
     * @param perSecond the accepted requests per second, from the first request to the last answer
     * @param firstAnswerSeconds the time until the first request was accepted
     * @param micros the latencies of the accepted requests, in microseconds
     * @param retries the number of refusals
     */
    record Timing(double perSecond, double firstAnswerSeconds, Histogram micros, int retries) {}

    private interface Request {
        /** Sends the request with this number, and returns a future for the reason code of its answer. */
        CompletableFuture<Integer> send(int number) throws IOException;
    }

    private record Answer(int number, int reasonCode, long nanos) {}

    private final LoadClients clients;
    private final LoadClient.Listener listener;
    private final LoadClient[] devices;

    /**
     * Creates a crowd whose devices are not connected yet.
     *
     * @param listener receives the messages of all devices
     */
    Crowd(Broker broker, int size, LoadClient.Listener listener) throws IOException {
        this.clients = LoadClients.of(broker);
        this.listener = listener;
        this.devices = new LoadClient[size];
    }

    /** Creates a crowd whose devices are not connected yet, and which ignores all messages. */
    Crowd(Broker broker, int size) throws IOException {
        this(broker, size, new LoadClient.Listener() {
            @Override
            public void received(ByteBuffer topic, ByteBuffer properties, ByteBuffer payload, long nanos) {}

            @Override
            public void answered(boolean accepted) {}
        });
    }

    /**
     * Returns the CONNECT of a typical device, with a will, Clean Start 0 and a Session Expiry Interval of one hour.
     */
    static PacketWriter.Connect device(String clientId) {
        return new PacketWriter.Connect(clientId, false, EXPIRY_SECONDS, "gone");
    }

    /** Connects all devices, with at most {@code window} unanswered CONNECT packets. Call it once. */
    Timing connect(int window, IntFunction<PacketWriter.Connect> connects) throws IOException, InterruptedException {
        return run(devices.length, window, number -> {
            devices[number] = clients.open(listener);
            return devices[number].connectAsync(connects.apply(number));
        });
    }

    /** Subscribes each device at QoS 1 to the topic filter for its number. */
    Timing subscribe(IntFunction<String> topicFilters) throws IOException, InterruptedException {
        return run(devices.length, WINDOW, number -> devices[number].subscribeAsync(topicFilters.apply(number), 1));
    }

    long sessionsPresent() {
        return Arrays.stream(devices).filter(LoadClient::isSessionPresent).count();
    }

    private Timing run(int count, int window, Request request) throws IOException, InterruptedException {
        BlockingQueue<Answer> answers = new LinkedBlockingQueue<>();
        Histogram micros = new Histogram(3);
        long begin = System.nanoTime();
        long first = begin;
        long last = begin;
        int retries = 0;
        for (int sent = 0, accepted = 0; accepted < count; ) {
            while (sent < count && sent - accepted < window) {
                send(request, sent++, answers);
            }
            Answer answer = answers.poll(1, TimeUnit.SECONDS);
            clients.check();
            if (System.nanoTime() - last > TIMEOUT.toNanos()) {
                throw new IOException("timed out with %d of %d requests accepted, after %d refusals"
                        .formatted(accepted, count, retries));
            }
            if (answer == null) {
                continue;
            }
            if (answer.reasonCode() >= LoadClient.FIRST_FAILURE_CODE) {
                retries++;
                send(request, answer.number(), answers);
            } else {
                last = System.nanoTime();
                if (accepted++ == 0) {
                    first = last;
                }
                micros.recordValue(answer.nanos() / 1_000);
            }
        }
        return new Timing(count * 1e9 / (last - begin), (first - begin) / 1e9, micros, retries);
    }

    private static void send(Request request, int number, Queue<Answer> answers) throws IOException {
        long begin = System.nanoTime();
        var unused = request.send(number).thenAccept(code -> {
            Answer answer = new Answer(number, code, System.nanoTime() - begin);
            if (code < LoadClient.FIRST_FAILURE_CODE) {
                answers.add(answer);
            } else {
                BACKOFF.execute(() -> answers.add(answer));
            }
        });
    }

    /** Disconnects the devices. Their sessions remain, even after {@link #close}. */
    void goOffline() {
        clients.disconnect(EXPIRY_SECONDS);
    }

    @Override
    public void close() {
        clients.close();
    }
}
