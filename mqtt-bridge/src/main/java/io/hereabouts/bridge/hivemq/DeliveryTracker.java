package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.client.ClientContext;
import io.hereabouts.bridge.delivery.Deliveries;
import io.hereabouts.bridge.hivemq.internal.ClientPipeline;
import io.hereabouts.bridge.hivemq.internal.DeliveryEvents;
import io.hereabouts.schemas.mqtt.DropReason;
import java.time.Clock;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports to the edge when HiveMQ writes its deliveries, and when clients acknowledge them. Thread-safe. */
final class DeliveryTracker implements ClientInterceptor {

    private static final Logger LOG = LoggerFactory.getLogger(DeliveryTracker.class);

    private final Deliveries deliveries;
    private final Clock clock;

    DeliveryTracker(Deliveries deliveries, Clock clock) {
        this.deliveries = deliveries;
        this.clock = clock;
    }

    @Override
    public void install(Connection connection, ClientContext context, ClientPipeline pipeline) {
        pipeline.trackDeliveries(new OfConnection(connection.client, connection.number), clock);
    }

    private final class OfConnection implements DeliveryEvents {
        private final String client;
        private final long connection;

        /** The tokens of the messages that the client has not acknowledged, by packet id. */
        private final Map<Integer, Long> unacknowledged = new HashMap<>();

        OfConnection(String client, long connection) {
            this.client = client;
            this.connection = connection;
        }

        @Override
        public boolean isUnwritten(long token) {
            return deliveries.isUnwritten(connection, token);
        }

        @Override
        public void written(long token, int qos, int packetId) {
            if (qos > 0) {
                unacknowledged.put(packetId, token);
            }
            deliveries.written(client, qos, token);
        }

        @Override
        public void acknowledged(int packetId) {
            Long token = unacknowledged.remove(packetId);
            if (token != null) {
                deliveries.acknowledged(client, token);
            }
        }

        @Override
        public void prevented(int packetId) {
            Long token = unacknowledged.remove(packetId);
            if (token != null) {
                deliveries.notWritten(client, token, DropReason.PREVENTED);
            }
        }

        @Override
        public void tooLarge(int packetId, int qos) {
            Long token = unacknowledged.remove(packetId);
            if (token == null) {
                deliveries.tooLarge(client, qos);
            } else {
                deliveries.notWritten(client, token, DropReason.PACKET_TOO_LARGE);
            }
        }

        @Override
        public void expired(long token, int qos) {
            deliveries.expired(client, qos, token);
        }

        @Override
        public void failed(Throwable cause) {
            LOG.error("Failed to send a PUBLISH to client {}", client, cause);
        }
    }
}
