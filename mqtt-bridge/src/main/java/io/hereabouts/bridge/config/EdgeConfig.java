package io.hereabouts.bridge.config;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * The configuration of an edge, checked once. Immutable; make one with {@link #builder} or {@link #of}.
 *
 * @param edge names the edge; two running edges must not share it
 */
public record EdgeConfig(EdgeId edge, Cluster cluster, Mqtt mqtt, Timing timing, Queues queues, Publish publish) {

    /** The Receive Maximum of the broker: unacknowledged PUBLISH packets that a client may send. */
    public static final int RECEIVE_MAXIMUM = 1_000;

    /** The default and the highest value of {@code mqtt.max-packet}. Such a packet always fits a Kafka record of 2 MiB. */
    public static final int MAX_PACKET = 1_800_000;

    private static final int MIN_PACKET = 1_024;

    private static final int MAX_WINDOW = 16_384;

    private static final Duration ADOPT_AFTER = Duration.ofMinutes(5);

    /** The Kafka cluster, and the Kafka topics in it. */
    public record Cluster(KafkaConnection kafka, TopicCatalogue topics) {}

    /**
     * The broker, and what its clients may ask of it.
     *
     * @param maxPacket largest packet that a client may send, in bytes
     */
    public record Mqtt(
            Listeners listeners,
            int maxPacket,
            DescriptorLimits descriptors,
            RuleFiles files,
            UserPropertyNames names) {

        /** Empty: everybody may do everything. */
        public Optional<SecuritySettings> security() {
            return files.security();
        }
    }

    /** The files that the edge reloads while it runs. */
    public record RuleFiles(Optional<SecuritySettings> security, Optional<DevicesSettings> devices) {}

    /**
     * Timeouts and intervals, each at least 1 ms.
     *
     * @param publishTimeout how long an acknowledgement waits for Kafka before the client is disconnected
     * @param subscribeTimeout how long a SUBSCRIBE may take to become active; half of a client's Keep Alive if that is
     *     less
     * @param retry after which an unanswered interest or an unacknowledged record is sent again
     * @param heartbeat at which the edge renews its lease
     * @param reconcile at which interests that another process has withdrawn are requested again
     * @param adoptAfter of silence of an edge, after which the others adopt its sessions
     */
    public record Timing(
            Duration publishTimeout,
            Duration subscribeTimeout,
            Duration retry,
            Duration heartbeat,
            Duration reconcile,
            Duration adoptAfter) {}

    /**
     * The limits of the clients' queues. QoS 0 is counted apart from QoS 1 and 2.
     *
     * @param window unacknowledged messages that a client is sent at most, whatever its Receive Maximum
     * @param messages of QoS 1 and 2 that may wait for a client
     * @param bytes of QoS 0 that may wait for a client
     * @param bufferBytes memory for the payloads that wait for all clients together; their queues have as much again
     * @param discardsOldest what a full queue drops: true for the oldest message, false for the new one
     * @param disconnectsSlow whether a client whose queue overflows is disconnected; messages are dropped in any case
     */
    public record Queues(
            int window, int messages, long bytes, long bufferBytes, boolean discardsOldest, boolean disconnectsSlow) {}

    /**
     * What clients may publish.
     *
     * @param qos0Bytes of QoS 0 publications that may be in flight to Kafka
     * @param retainedBytes memory for retained publications
     * @param strictEntities whether a publication about an entity that the world does not have is refused
     */
    public record Publish(long qos0Bytes, long retainedBytes, boolean strictEntities, Locations locations) {}

    /**
     * Where publications are that have no location of their own.
     *
     * @param entities categories whose point entities locate the publications about them
     * @param maxAge for how long after its receipt the location of a client counts; empty: for ever
     */
    public record Locations(List<Category> entities, Optional<Duration> maxAge) {}

    /** @throws IllegalArgumentException with everything that is wrong, named by its setting where it has one */
    public EdgeConfig {
        List<String> problems = new ArrayList<>();
        mqtt.listeners().check(problems);
        mqtt.security().ifPresent(s -> {
            positive(problems, "security.reload", s.reload());
            check(problems, Files.isReadable(s.file()), "security.file", s.file(), "a file that can be read");
        });
        mqtt.files().devices().ifPresent(d -> {
            positive(problems, "security.reload", d.reload());
            check(problems, Files.isReadable(d.file()), "devices.file", d.file(), "a file that can be read");
        });
        between(problems, "mqtt.max-packet", mqtt.maxPacket(), MIN_PACKET, MAX_PACKET);

        int descriptorBytes = mqtt.descriptors().maxBytes();
        check(
                problems,
                descriptorBytes <= DescriptorLimits.MAX_SENT_BYTES,
                "neighborhood.max-bytes",
                descriptorBytes,
                "at most " + DescriptorLimits.MAX_SENT_BYTES);
        positive(problems, "edge.publish-timeout", timing.publishTimeout());
        positive(problems, "edge.subscribe-timeout", timing.subscribeTimeout());
        positive(problems, "retry", timing.retry());
        positive(problems, "heartbeat", timing.heartbeat());
        positive(problems, "reconcile", timing.reconcile());
        between(problems, "window", queues.window(), 1, MAX_WINDOW);
        atLeast(problems, "edge.queue-messages", queues.messages(), 1);
        atLeast(problems, "edge.queue-bytes", queues.bytes(), 0);
        atLeast(problems, "edge.buffer-bytes", queues.bufferBytes(), 0);
        atLeast(problems, "qos0Bytes", publish.qos0Bytes(), 1);
        atLeast(problems, "edge.retained-bytes", publish.retainedBytes(), 0);
        publish.locations().maxAge().ifPresent(age -> positive(problems, "edge.location-max-age", age));
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException(String.join("; ", problems));
        }
    }

    public KafkaConnection kafka() {
        return cluster.kafka();
    }

    public TopicCatalogue topics() {
        return cluster.topics();
    }

    public UserPropertyNames names() {
        return mqtt.names();
    }

    /** Begins with the defaults, listening on any free port of localhost. */
    public static Builder builder(EdgeId edge, KafkaConnection kafka, TopicCatalogue topics) {
        return new Builder(edge, new Cluster(kafka, topics));
    }

    /**
     * The configuration that these settings mean; what they do not name stays at its default.
     *
     * @throws InvalidSettingsException if there cannot be such Kafka topics or such limits
     * @throws IllegalArgumentException with everything else that is wrong
     */
    public static EdgeConfig of(EdgeId edge, StackSettings settings, KafkaConnection kafka)
            throws InvalidSettingsException {
        return builder(edge, settings, kafka).build();
    }

    /** Begins with what {@link #of} makes. */
    public static Builder builder(EdgeId edge, StackSettings settings, KafkaConnection kafka)
            throws InvalidSettingsException {
        return builder(edge, kafka, Settings.topics(settings))
                .listen(Listeners.of(settings.mqtt()))
                .maxPacket(settings.mqtt().maxPacket())
                .descriptors(Settings.descriptorLimits(settings))
                .security(security(settings))
                .devices(settings.devices()
                        .file()
                        .map(file ->
                                new DevicesSettings(file, settings.security().reload())))
                .publishTimeout(settings.edge().publishTimeout())
                .subscribeTimeout(settings.edge().subscribeTimeout())
                // in time before a resolver removes the silent edge
                .adoptAfter(Collections.min(
                        List.of(ADOPT_AFTER, settings.edge().expiry().dividedBy(2))))
                .queueMessages(settings.edge().queueMessages().orElse(Integer.MAX_VALUE))
                .queueBytes(settings.edge().queueBytes())
                .bufferBytes(settings.edge().bufferBytes())
                .discardOldest(settings.edge().queueStrategy() == StackSettings.QueueStrategy.DISCARD_OLDEST)
                .disconnectSlow(settings.edge().slowClients() == StackSettings.SlowClients.DISCONNECT)
                .retainedBytes(settings.edge().retainedBytes())
                .strictEntities(settings.edge().strictEntities())
                .locateEntities(settings.edge().locateEntities().orElse(List.of()))
                .propertyPrefix(settings.mqtt().propertyPrefix().orElse(""))
                .locationMaxAge(settings.edge().locationMaxAge());
    }

    /**
     * The id in the settings; else one that is generated at the first start and kept in a directory.
     *
     * @param directory created if it is missing
     */
    public static EdgeId id(StackSettings settings, Path directory) throws IOException {
        return EdgeIds.of(settings, directory);
    }

    private static Optional<SecuritySettings> security(StackSettings settings) {
        return settings.security()
                .file()
                .map(file -> new SecuritySettings(
                        file,
                        settings.security().reload(),
                        settings.mqtt().tls().userFromCertificate()));
    }

    private static void positive(List<String> problems, String key, Duration value) {
        check(problems, value.toMillis() >= 1, key, value, "at least 1 ms");
    }

    private static void atLeast(List<String> problems, String key, long value, long min) {
        check(problems, value >= min, key, value, "at least " + min);
    }

    private static void between(List<String> problems, String key, long value, long min, long max) {
        check(problems, value >= min && value <= max, key, value, min + " to " + max);
    }

    private static void check(List<String> problems, boolean valid, String key, Object value, String expected) {
        if (!valid) {
            problems.add(key + " is '" + value + "', expected " + expected);
        }
    }

    /** Collects what differs from the defaults; the nested records document each value. Not thread-safe. */
    public static final class Builder {
        private final EdgeId edge;
        private final Cluster cluster;
        private Listeners listeners = Listeners.tcp("localhost", 0);
        private int maxPacket = MAX_PACKET;

        private DescriptorLimits descriptors = DescriptorLimits.DEFAULT;
        private Optional<SecuritySettings> security = Optional.empty();
        private Optional<DevicesSettings> devices = Optional.empty();
        private Duration publishTimeout = Duration.ofSeconds(10);
        private Duration subscribeTimeout = Duration.ofSeconds(15);
        private Duration retry = Duration.ofSeconds(2);
        private Duration heartbeat = Duration.ofSeconds(10);
        private Duration reconcile = Duration.ofSeconds(25);
        private Duration adoptAfter = ADOPT_AFTER;
        private int window = 1_000;
        private int queueMessages = Integer.MAX_VALUE;
        private long queueBytes = 64L << 20;
        private long bufferBytes = 256L << 20;
        private boolean discardOldest;
        private boolean disconnectSlow;
        private long qos0Bytes = 16L << 20;
        private long retainedBytes = 64L << 20;
        private boolean strictEntities;
        private List<Category> locateEntities = List.of();
        private UserPropertyNames names = UserPropertyNames.DEFAULT;
        private Optional<Duration> locationMaxAge = Optional.empty();

        private Builder(EdgeId edge, Cluster cluster) {
            this.edge = edge;
            this.cluster = cluster;
        }

        /** Listens for MQTT over TCP; port 0 for any free one. */
        public Builder listen(String host, int port) {
            return listen(Listeners.tcp(host, port));
        }

        public Builder listen(Listeners value) {
            listeners = value;
            return this;
        }

        public Builder maxPacket(int value) {
            maxPacket = value;
            return this;
        }

        public Builder descriptors(DescriptorLimits value) {
            descriptors = value;
            return this;
        }

        public Builder security(Optional<SecuritySettings> value) {
            security = value;
            return this;
        }

        public Builder devices(Optional<DevicesSettings> value) {
            devices = value;
            return this;
        }

        public Builder publishTimeout(Duration value) {
            publishTimeout = value;
            return this;
        }

        public Builder subscribeTimeout(Duration value) {
            subscribeTimeout = value;
            return this;
        }

        public Builder retry(Duration value) {
            retry = value;
            return this;
        }

        public Builder heartbeat(Duration value) {
            heartbeat = value;
            return this;
        }

        public Builder reconcile(Duration value) {
            reconcile = value;
            return this;
        }

        public Builder adoptAfter(Duration value) {
            adoptAfter = value;
            return this;
        }

        public Builder window(int value) {
            window = value;
            return this;
        }

        public Builder queueMessages(int value) {
            queueMessages = value;
            return this;
        }

        public Builder queueBytes(long value) {
            queueBytes = value;
            return this;
        }

        public Builder bufferBytes(long value) {
            bufferBytes = value;
            return this;
        }

        public Builder discardOldest(boolean value) {
            discardOldest = value;
            return this;
        }

        public Builder disconnectSlow(boolean value) {
            disconnectSlow = value;
            return this;
        }

        public Builder qos0Bytes(long value) {
            qos0Bytes = value;
            return this;
        }

        public Builder retainedBytes(long value) {
            retainedBytes = value;
            return this;
        }

        public Builder locateEntities(List<Category> value) {
            locateEntities = List.copyOf(value);
            return this;
        }

        public Builder strictEntities(boolean value) {
            strictEntities = value;
            return this;
        }

        public Builder propertyPrefix(String value) {
            names = new UserPropertyNames(value);
            return this;
        }

        public Builder locationMaxAge(Optional<Duration> value) {
            locationMaxAge = value;
            return this;
        }

        /** @throws IllegalArgumentException with everything that is wrong */
        public EdgeConfig build() {
            return new EdgeConfig(
                    edge,
                    cluster,
                    new Mqtt(listeners, maxPacket, descriptors, new RuleFiles(security, devices), names),
                    new Timing(publishTimeout, subscribeTimeout, retry, heartbeat, reconcile, adoptAfter),
                    new Queues(window, queueMessages, queueBytes, bufferBytes, discardOldest, disconnectSlow),
                    new Publish(
                            qos0Bytes, retainedBytes, strictEntities, new Locations(locateEntities, locationMaxAge)));
        }
    }
}
