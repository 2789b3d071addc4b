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
 * The address of Kafka and the user's client settings, from which the configuration of every Kafka client is built.
 * Each method returns a new, mutable map. Immutable.
 *
 * @param bootstrapServers one or more {@code host:port}, separated by commas
 * @param settings additional settings for all clients, such as those for security. A key with the prefix
 *     {@code producer.} or {@code consumer.} applies only to that kind of client, and overrides the same key without a
 *     prefix.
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

    /**
     * Rejects a malformed JAAS configuration without quoting it. Kafka's own error message would quote parts of the
     * configuration, such as a password that lacks its quotation marks.
     */
    private static void checkJaas(String key, String value) {
        // A value with ${...} cannot be checked yet, because a config provider replaces the placeholder later.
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

    /** Returns a connection to the given servers, without additional client settings. */
    public static KafkaConnection to(String bootstrapServers) {
        return new KafkaConnection(bootstrapServers, Map.of());
    }

    /**
     * Returns the settings that all kinds of clients share, without a client id. Kafka Streams uses them directly,
     * because it names its clients itself.
     */
    public Map<String, Object> common() {
        Map<String, Object> common = new HashMap<>(settings);
        common.put(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers);
        // Kafka's default buffer sizes disable the kernel's TCP autotuning. Under load, even the loopback interface
        // then drops packets.
        common.putIfAbsent(CommonClientConfigs.SEND_BUFFER_CONFIG, Selectable.USE_DEFAULT_BUFFER_SIZE);
        common.putIfAbsent(CommonClientConfigs.RECEIVE_BUFFER_CONFIG, Selectable.USE_DEFAULT_BUFFER_SIZE);
        // If the old addresses of the brokers drop packets instead of refusing connections, a client would by default
        // try them for five minutes before it asks the bootstrap servers for new ones.
        common.putIfAbsent(CommonClientConfigs.METADATA_RECOVERY_REBOOTSTRAP_TRIGGER_MS_CONFIG, 30_000L);
        return common;
    }

    /** Returns the shared settings with a client id, which is all that an admin client needs. */
    public Map<String, Object> base(String clientId) {
        Map<String, Object> base = common();
        base.put(CommonClientConfigs.CLIENT_ID_CONFIG, clientId);
        return base;
    }

    /**
     * Returns the settings for a producer of byte arrays. The producer is always idempotent and uses {@code acks=all},
     * so it preserves the order of records. {@code linger.ms} defaults to 0.
     */
    public Map<String, Object> producer(String clientId) {
        Map<String, Object> p = base(clientId);
        p.put(ProducerConfig.LINGER_MS_CONFIG, 0);
        p.put(ProducerConfig.BATCH_SIZE_CONFIG, 131_072);
        p.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, TopicCatalogue.MAX_REQUEST_BYTES);
        p.putAll(only("producer."));
        // These come last so that the user cannot override them: the delivery guarantees depend on them.
        p.put(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
        p.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
        p.put(ProducerConfig.ACKS_CONFIG, "all");
        p.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, true);
        return p;
    }

    /**
     * Returns the settings for a consumer of byte arrays that belongs to no consumer group. The caller assigns the
     * partitions and sets the positions; the consumer never commits or resets offsets by itself.
     */
    public Map<String, Object> consumer(String clientId) {
        Map<String, Object> c = base(clientId);
        c.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, TopicCatalogue.MAX_BATCH_BYTES);
        // A fetch is on the heap twice, as bytes and as records. Kafka's default of 50 MiB would fill a small heap.
        c.put(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, TopicCatalogue.MAX_BATCH_BYTES);
        c.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 2_000);
        c.putAll(only("consumer."));
        // These come last so that the user cannot override them: the delivery guarantees depend on them.
        c.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        c.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        c.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
        c.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
        c.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
        return c;
    }

    /**
     * Returns the settings of {@link #consumer} with {@code read_committed}, for Kafka topics that are written in
     * transactions.
     */
    public Map<String, Object> committedConsumer(String clientId) {
        Map<String, Object> c = consumer(clientId);
        c.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
        return c;
    }

    /**
     * Returns the settings of {@link #committedConsumer} for a member of a consumer group, which has the
     * {@link SessionTimeout} of all groups.
     */
    public Map<String, Object> groupConsumer(String clientId, String group) {
        Map<String, Object> c = committedConsumer(clientId);
        c.put(ConsumerConfig.GROUP_ID_CONFIG, group);
        c.putAll(SessionTimeout.consumerSettings(SessionTimeout.of(this)));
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

    /** Returns only the bootstrap servers, because the other settings can contain passwords. */
    @Override
    public String toString() {
        return "KafkaConnection[" + bootstrapServers + "]";
    }
}
