package io.hereabouts.perf.e2e;

import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.ProcessUsage;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.testkit.process.ChildProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The case of {@link ConnectionsBenchmark} in which an edge starts in a cluster with many offline sessions.
 *
 * <p>The sessions are created by copying the Kafka records of one real session, so this class does not depend on the
 * records' schemas. The measured edge owns the first sessions, and an edge that is not running owns the rest. An
 * instance runs once, on one thread.
 */
final class SessionsCase {
    // Ids are replaced inside encoded records. Both edge ids must therefore have the same length, and so must all
    // client ids.
    private static final String EDGE = "sessions-a";
    private static final String OTHER_EDGE = "sessions-b";
    private static final int FIRST_ID = 100_000_000;

    private static final int MAX_CONNECTS = 200;

    private final StackFixture stack;
    private final int owned;
    private final Figures figures;

    /** The keys and values of the real session's Kafka records, as strings with one character for each byte. */
    private final Map<String, String> session = new LinkedHashMap<>();

    private final Map<String, String> checkpoint = new HashMap<>();

    /**
     * Creates the case.
     *
     * @param owned the maximum number of sessions that the measured edge owns
     */
    SessionsCase(StackFixture stack, int owned, Figures figures) {
        this.stack = stack;
        this.owned = owned;
        this.figures = figures;
    }

    /**
     * Measures the edge's start time, heap and CONNECT latency, first without stored sessions and then for each size.
     *
     * @param sizes the total numbers of sessions in the cluster
     */
    void run(SortedSet<Integer> sizes)
            throws IOException, InvalidSettingsException, MeasurementException, InterruptedException {
        ChildProcess edge = start("sessions: 0");
        try (Crowd original = new Crowd(StackFixture.broker(edge), 1)) {
            original.connect(1, number -> Crowd.device(clientId(number)));
            original.subscribe(number -> "devices/" + clientId(number));
            original.goOffline();
        }
        connectNew("sessions: 0", edge);
        edge.stop();
        readOriginal(stack.wiring());
        int written = 1;
        for (int size : sizes) {
            writeCopies(stack.wiring(), written, size);
            written = size;
            measure(size);
        }
    }

    private void measure(int size) throws IOException, MeasurementException, InterruptedException {
        String name = "sessions: " + size;
        ChildProcess edge = start(name);
        connectNew(name, edge);
        int resumed = Math.min(MAX_CONNECTS, Math.min(size, owned));
        try (Crowd crowd = new Crowd(StackFixture.broker(edge), resumed)) {
            latency(name + ", CONNECT that resumes", crowd.connect(1, number -> Crowd.device(clientId(number))));
            figures.result().invariant(name + ": Session Present", resumed, crowd.sessionsPresent());
            crowd.goOffline();
        }
        try (Crowd last = new Crowd(StackFixture.broker(edge), 1)) {
            last.connect(1, number -> Crowd.device(clientId(size - 1)));
            figures.result().invariant(name + ": Session Present of the last session", 1, last.sessionsPresent());
            last.goOffline();
        }
        edge.stop();
    }

    private ChildProcess start(String name) throws MeasurementException, InterruptedException {
        stack.awaitIdle();
        long begin = System.nanoTime();
        ChildProcess edge = stack.startEdge(EDGE);
        figures.add(name + ", start of the edge", "s", (System.nanoTime() - begin) / 1e9);
        stack.awaitIdle();
        figures.add(name + ", heap of the edge", "MiB", ProcessUsage.of(edge).heapMebibytes());
        return edge;
    }

    private void connectNew(String name, ChildProcess edge) throws IOException, InterruptedException {
        String prefix = RunId.random().prefix() + "/";
        try (Crowd crowd = new Crowd(StackFixture.broker(edge), Math.min(MAX_CONNECTS, owned))) {
            latency(name + ", CONNECT of a new client", crowd.connect(1, number -> Crowd.device(prefix + number)));
        }
    }

    private void latency(String name, Crowd.Timing timing) {
        figures.add(name + ", p50", "ms", timing.micros().getValueAtPercentile(50) / 1e3);
        figures.add(name + ", p99", "ms", timing.micros().getValueAtPercentile(99) / 1e3);
        figures.result().invariant(name + ": refused", 0, timing.retries());
    }

    private void readOriginal(Wiring wiring) {
        String checkpointKey = text(SessionKey.checkpoint(EDGE).bytes());
        TopicReader.readAll(wiring.kafka(), wiring.topics().sessions(), record -> {
            String key = text(record.key());
            if (key.startsWith(clientId(0))) {
                session.compute(key, (same, before) -> record.value() == null ? null : text(record.value()));
            } else if (key.equals(checkpointKey)) {
                checkpoint.put(key, text(record.value()));
            }
        });
    }

    private void writeCopies(Wiring wiring, int from, int to) throws MeasurementException {
        Map<String, Object> settings = wiring.kafka().producer("perf-sessions");
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 20);
        String topic = wiring.topics().sessions();
        String originalId = clientId(0);
        AtomicReference<@Nullable Exception> failure = new AtomicReference<>();
        try (Producer<byte[], byte[]> producer = new KafkaProducer<>(settings)) {
            BiConsumer<Map<String, String>, UnaryOperator<String>> copy =
                    (records, rename) -> records.forEach((key, value) -> {
                        var unused = producer.send(
                                new ProducerRecord<>(topic, 0, bytes(rename.apply(key)), bytes(rename.apply(value))),
                                (metadata, e) -> failure.compareAndSet(null, e));
                    });
            // The other edge gets a fresh checkpoint, which keeps running edges from adopting its sessions for five
            // minutes.
            copy.accept(checkpoint, text -> text.replace(EDGE, OTHER_EDGE));
            for (int number = from; number < to; number++) {
                String id = clientId(number);
                String owner = number < owned ? EDGE : OTHER_EDGE;
                copy.accept(session, text -> text.replace(originalId, id).replace(EDGE, owner));
            }
        }
        Exception cause = failure.get();
        if (cause != null) {
            throw new MeasurementException("cannot write to Kafka topic " + topic, cause);
        }
    }

    private static String clientId(int number) {
        return "device-" + (FIRST_ID + number);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }
}
