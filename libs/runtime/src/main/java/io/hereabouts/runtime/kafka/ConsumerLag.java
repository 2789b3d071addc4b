package io.hereabouts.runtime.kafka;

import java.util.Map;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;

/**
 * Computes consumer lag from the metrics that a Kafka consumer maintains, without sending a request to Kafka.
 * Hereabouts exports only this sum, instead of the consumer's hundreds of metrics.
 */
public final class ConsumerLag {

    private ConsumerLag() {}

    /**
     * Returns the number of records of a Kafka topic that have not been read, summed over the assigned partitions. The
     * figure for each partition is as of its last fetch.
     *
     * @param metrics the metrics of one consumer, or of all consumers of a Kafka Streams application
     * @return the lag, or NaN before the first fetch
     */
    public static double of(Map<MetricName, ? extends Metric> metrics, String topic) {
        double lag = Double.NaN;
        for (Map.Entry<MetricName, ? extends Metric> entry : metrics.entrySet()) {
            MetricName name = entry.getKey();
            if (name.name().equals("records-lag")
                    && topic.equals(name.tags().get("topic"))
                    && entry.getValue().metricValue() instanceof Double records
                    && !records.isNaN()) {
                lag = (Double.isNaN(lag) ? 0 : lag) + records;
            }
        }
        return lag;
    }
}
