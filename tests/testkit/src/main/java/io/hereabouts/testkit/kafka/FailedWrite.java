package io.hereabouts.testkit.kafka;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Makes a producer give up one record while the following records wait, as when a batch expires, but without a race
 * against a timeout. Both attempts to write the record are damaged, which Kafka answers with a retriable error. All
 * other requests pass. Thread-safe.
 */
public final class FailedWrite implements KafkaProxy.Interceptor {
    /** The client settings with which each record has a request of its own, and two attempts. */
    public static final Map<String, String> SETTINGS = Map.of(
            "producer.retries",
            "1",
            "producer.retry.backoff.ms",
            "500",
            "producer.batch.size",
            "0",
            "producer.max.in.flight.requests.per.connection",
            "1");

    private final String text;
    private final AtomicInteger attempts = new AtomicInteger();

    /** @param text ASCII text that only the record to fail contains */
    public FailedWrite(String text) {
        this.text = text;
    }

    @Override
    public void produce(byte[] request, KafkaProxy.Connection connection) throws IOException {
        int at = new String(request, StandardCharsets.ISO_8859_1).indexOf(text);
        if (at >= 0 && attempts.incrementAndGet() <= 2) {
            request[at]++;
        }
        connection.forward(request);
    }

    /** Returns how often the record has been sent. */
    public int attempts() {
        return attempts.get();
    }
}
