package io.hereabouts.connectors.source.mqtt;

import com.hivemq.client.mqtt.datatypes.MqttTopicFilter;
import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientConfig;
import io.hereabouts.connectors.Connector;
import io.hereabouts.connectors.ConnectorConfig;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The configuration of a source that subscribes to another MQTT broker, and publishes each message through an edge.
 *
 * @param id the name of the source. A source resumes the session of the previous source with the same id, the same host
 *     name of the broker and the same topic filters.
 * @param broker the address, the transport and the credentials for the other broker
 * @param isMqtt311 whether to use MQTT 3.1.1 at the other broker without trying MQTT 5 first
 * @param edge the address, the transport and the credentials for the edge
 * @param keepAlive the Keep Alive of both connections, in seconds
 */
public record MqttSourceConfig(
        String id,
        Mqtt5ClientConfig broker,
        boolean isMqtt311,
        List<MqttTopicFilter> filters,
        Mqtt5ClientConfig edge,
        int keepAlive)
        implements ConnectorConfig {

    @Override
    public String kind() {
        return "source";
    }

    @Override
    public boolean needsKafka() {
        return false;
    }

    @Override
    public Connector launch(StackSettings settings, TopicCatalogue topics, MeterRegistry metrics) {
        return MqttSource.launch(this, metrics);
    }

    /**
     * Returns the client id of both connections. It depends on the topic filters, because MQTT cannot list the
     * subscriptions of a session, so a source could not remove those of an earlier run.
     */
    String clientId() {
        String topics =
                filters.stream().map(Object::toString).distinct().sorted().collect(Collectors.joining("\0"));
        return "source-" + id + "-"
                + Sha256.hex(broker.getServerHost() + "\0" + topics).substring(0, 8);
    }

    String brokerName() {
        return "the broker at " + broker.getServerHost() + ":" + broker.getServerPort();
    }

    String edgeName() {
        return "the edge at " + edge.getServerHost() + ":" + edge.getServerPort();
    }
}
