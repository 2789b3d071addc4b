package io.hereabouts.router;

import static java.util.Objects.requireNonNull;

import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.ErrorHandlerContext;
import org.apache.kafka.streams.errors.ProductionExceptionHandler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drops a record that Kafka has rejected as too large. The record would otherwise stop the router again after every
 * restart, and with it the deliveries to all edges. This happens if {@code max.message.bytes} of an edge's Kafka
 * topic, or of the dead letters, is lower than planned. The class is public because Kafka Streams instantiates it.
 * Thread-safe.
 */
public final class OversizedRecordHandler implements ProductionExceptionHandler {

    private static final Logger LOG = LoggerFactory.getLogger(OversizedRecordHandler.class);
    private static final String OWNER = "hereabouts.router.owner";

    private record Owner(String deadLetters, RouterMetrics metrics) {}

    private volatile @Nullable Owner owner;

    static void addTo(Properties settings, RouterConfig config, RouterMetrics metrics) {
        settings.put(StreamsConfig.PRODUCTION_EXCEPTION_HANDLER_CLASS_CONFIG, OversizedRecordHandler.class);
        settings.put(OWNER, new Owner(config.topics().deadLetters(), metrics));
    }

    static boolean drops(Exception failure) {
        return failure instanceof RecordTooLargeException;
    }

    @Override
    public void configure(Map<String, ?> settings) {
        owner = (Owner) settings.get(OWNER);
    }

    @Override
    public Response handleError(ErrorHandlerContext context, ProducerRecord<byte[], byte[]> record, Exception failure) {
        if (!drops(failure)) {
            // With retry(), Kafka Streams would repeat only the task of the first failed record, and commit the offsets
            // of the other tasks whose records have failed too.
            return Response.fail();
        }
        Owner router = requireNonNull(owner);
        if (!record.topic().equals(router.deadLetters())) {
            router.metrics().deliveryRejected();
        }
        LOG.error(
                "Dropped a record that exceeds max.message.bytes of Kafka topic {}; see 'hereabouts topics check'",
                record.topic());
        return Response.resume();
    }
}
