package io.hereabouts.runtime.kafka;

import io.hereabouts.runtime.ops.StallDetector;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;

/**
 * Finds the threads of a Kafka Streams application that have stopped polling. Kafka Streams stays in the state RUNNING
 * while a thread is blocked, for example by a disk or by a commit that Kafka does not answer. The readiness
 * check must fail then. Thread-safe.
 */
public final class StreamThreadStalls {

    private record Polls(Object count, StallDetector sinceCount) {}

    private final Duration limit;
    private Map<String, Polls> byThread = Map.of();

    public StreamThreadStalls(Duration limit) {
        this.limit = limit;
    }

    /**
     * Returns a message for each thread whose number of polls has been the same in all calls within the limit.
     *
     * @param metrics the current metrics of the application
     */
    public synchronized List<String> check(Map<MetricName, ? extends Metric> metrics) {
        Map<String, Polls> current = new TreeMap<>();
        metrics.forEach((name, metric) -> {
            String thread = name.tags().get("thread-id");
            if (thread != null && name.name().equals("poll-total")) {
                Object count = metric.metricValue();
                Polls before = byThread.get(thread);
                current.put(
                        thread,
                        before != null && before.count.equals(count)
                                ? before
                                : new Polls(count, new StallDetector(thread)));
            }
        });
        byThread = current;
        return current.values().stream()
                .flatMap(polls -> polls.sinceCount.stalled(limit).stream())
                .toList();
    }
}
