package io.hereabouts.connectors;

import io.hereabouts.runtime.kafka.KafkaConnection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.kafka.clients.CommonClientConfigs;
import org.jspecify.annotations.Nullable;

/**
 * The client properties of a Kafka cluster that has the user's topic, and on which Hereabouts does not run. The cluster
 * gets none of the Kafka settings of Hereabouts, so that no password reaches the wrong cluster. Immutable.
 *
 * @param group the consumer group of a source, or null if the properties have no {@code group.id}
 */
public record OtherCluster(
        KafkaConnection connection, @Nullable String group) {

    /**
     * The properties that sinks and sources set themselves, most of them because the delivery guarantees depend on
     * them. The lists have the values that mean what Hereabouts does anyway, and so need no warning.
     */
    private static final Map<String, List<String>> IGNORED = Map.ofEntries(
            Map.entry("acks", List.of("all", "-1")),
            Map.entry("enable.idempotence", List.of("true")),
            Map.entry("max.in.flight.requests.per.connection", List.of("1")),
            Map.entry("retries", List.of()),
            Map.entry("delivery.timeout.ms", List.of()),
            Map.entry("max.block.ms", List.of()),
            Map.entry("linger.ms", List.of("5")),
            Map.entry("transactional.id", List.of()),
            Map.entry("partitioner.class", List.of()),
            Map.entry("partitioner.ignore.keys", List.of("false")),
            Map.entry("key.serializer", List.of()),
            Map.entry("value.serializer", List.of()),
            Map.entry("enable.auto.commit", List.of("false")),
            Map.entry("auto.offset.reset", List.of("earliest")),
            Map.entry("isolation.level", List.of("read_committed")),
            Map.entry("allow.auto.create.topics", List.of("false")),
            Map.entry("group.protocol", List.of("classic")),
            Map.entry("heartbeat.interval.ms", List.of()),
            Map.entry("key.deserializer", List.of()),
            Map.entry("value.deserializer", List.of()));

    /**
     * Returns the cluster that these properties of a Kafka producer or consumer describe.
     *
     * @param warnings receives a line for each property that is ignored
     * @throws IllegalArgumentException if the address or the login is malformed; the message quotes no value
     */
    public static OtherCluster of(Properties properties, Consumer<String> warnings) {
        Map<String, String> settings = new HashMap<>();
        for (String key : new TreeSet<>(properties.stringPropertyNames())) {
            String value = properties.getProperty(key);
            String name = key.replaceFirst("^(producer|consumer)\\.", "");
            List<String> harmless = IGNORED.get(name);
            if (harmless == null) {
                settings.put(key, value);
                // With these prefixes, a property also overrides the defaults of KafkaConnection.
                settings.putIfAbsent("producer." + key, value);
                settings.putIfAbsent("consumer." + key, value);
            } else if (!harmless.contains(value.strip().toLowerCase(Locale.ROOT))) {
                warnings.accept(name + " is ignored, because Hereabouts sets it to keep its delivery guarantees");
            }
        }
        String servers = properties
                .getProperty(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, "")
                .strip();
        String group = settings.getOrDefault("consumer." + CommonClientConfigs.GROUP_ID_CONFIG, "")
                .strip();
        return new OtherCluster(connection(servers, settings), group.isEmpty() ? null : group);
    }

    /** Replaces the errors of {@link KafkaConnection}, which name the settings of Hereabouts. */
    private static KafkaConnection connection(String servers, Map<String, String> settings) {
        try {
            var _ = KafkaConnection.to(servers);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "bootstrap.servers is missing or invalid, expected host:port, several separated by commas");
        }
        try {
            return new KafkaConnection(servers, settings);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("sasl.jaas.config is invalid, expected one allowed login module:"
                    + " CLASS required username=\"...\" password=\"...\";");
        }
    }

    /** Returns the name of the cluster for logs and errors. */
    @Override
    public String toString() {
        return "the other Kafka cluster at " + connection.bootstrapServers();
    }
}
