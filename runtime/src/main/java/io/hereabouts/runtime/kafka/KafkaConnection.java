package io.hereabouts.runtime.kafka;

import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.network.Selectable;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Utils;

/**
 * How to reach Kafka, and the settings that all of our clients share. Immutable.
 *
 * @param bootstrapServers {@code host:port}, several separated by commas
 * @param settings further client settings (security, …), passed to every client; those that begin with
 *     {@code producer.} or {@code consumer.} go only to such clients, where they win over the others
 */
public record KafkaConnection(String bootstrapServers, Map<String, String> settings) {

    public KafkaConnection {
        if (bootstrapServers.contains("@") || bootstrapServers.contains("?")) {
            throw new IllegalArgumentException(
                    "kafka.bootstrap-servers has credentials or parameters, expected host:port;"
                            + " put credentials in kafka.settings-file");
        }
        settings.forEach(KafkaConnection::checkJaas);
        for (String server : bootstrapServers.split(",", -1)) {
            if (Utils.getHost(server.strip()) == null || Utils.getPort(server.strip()) == null) {
                throw new IllegalArgumentException("kafka.bootstrap-servers is '" + bootstrapServers
                        + "', expected host:port, several separated by commas");
            }
        }
        settings = Map.copyOf(settings);
    }

    /** Kafka's own errors quote parts of a malformed JAAS configuration, such as a password that lacks its quotes. */
    private static void checkJaas(String key, String value) {
        // a config provider fills in ${...} later
        if (key.endsWith(SaslConfigs.SASL_JAAS_CONFIG) && !value.isBlank() && !value.contains("${")) {
            try {
                JaasContext.loadClientContext(Map.of(SaslConfigs.SASL_JAAS_CONFIG, new Password(value)));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(
                        "kafka.settings." + key + " is invalid, expected one allowed login module:"
                                + " CLASS required username=\"...\" password=\"...\";");
            }
        }
    }

    /** A connection without further settings. */
    public static KafkaConnection to(String bootstrapServers) {
        return new KafkaConnection(bootstrapServers, Map.of());
    }

    /** Settings for Kafka Streams, which names its clients itself; a new, mutable map. */
    public Map<String, Object> common() {
        Map<String, Object> common = new HashMap<>(settings);
        common.put(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers);
        // Kafka's fixed sizes turn the kernel's autotuning off; under load even loopback then drops packets.
        common.putIfAbsent(CommonClientConfigs.SEND_BUFFER_CONFIG, Selectable.USE_DEFAULT_BUFFER_SIZE);
        common.putIfAbsent(CommonClientConfigs.RECEIVE_BUFFER_CONFIG, Selectable.USE_DEFAULT_BUFFER_SIZE);
        return common;
    }

    /** Settings for an admin client. */
    public Map<String, Object> base(String clientId) {
        Map<String, Object> base = common();
        base.put(CommonClientConfigs.CLIENT_ID_CONFIG, clientId);
        return base;
    }

    /** Settings for a producer of bytes: idempotent, acks=all, in order, linger 0. */
    public Map<String, Object> producer(String clientId) {
        Map<String, Object> p = base(clientId);
        p.put(ProducerConfig.LINGER_MS_CONFIG, 0);
        p.put(ProducerConfig.BATCH_SIZE_CONFIG, 131_072);
        p.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, TopicCatalogue.MAX_FILTER_RECORD_BYTES + 65_536);
        p.putAll(only("producer."));
        // our guarantees depend on these, so no setting can change them
        p.put(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
        p.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
        p.put(ProducerConfig.ACKS_CONFIG, "all");
        p.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, true);
        return p;
    }

    /** Settings for a consumer of bytes without group: it is assigned by hand and commits nothing. */
    public Map<String, Object> consumer(String clientId) {
        Map<String, Object> c = base(clientId);
        c.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, TopicCatalogue.MAX_FILTER_RECORD_BYTES);
        c.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 2_000);
        c.putAll(only("consumer."));
        // our guarantees depend on these, so no setting can change them
        c.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        c.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        c.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
        c.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
        c.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
        return c;
    }

    /** As {@link #consumer}, for a topic that is written in transactions: reads what was committed. */
    public Map<String, Object> committedConsumer(String clientId) {
        Map<String, Object> c = consumer(clientId);
        c.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
        return c;
    }

    private Map<String, Object> only(String prefix) {
        Map<String, Object> only = new HashMap<>();
        settings.forEach((key, value) -> {
            if (key.startsWith(prefix)) {
                only.put(key.substring(prefix.length()), value);
            }
        });
        return only;
    }

    /** Leaves out the settings: passwords are among them. */
    @Override
    public String toString() {
        return "KafkaConnection[" + bootstrapServers + "]";
    }
}
