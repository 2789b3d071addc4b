package io.hereabouts.bridge;

import io.hereabouts.bridge.access.Access;
import io.hereabouts.bridge.publish.CarriedTopics;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.settings.InvalidSettingsException;
import io.hereabouts.schemas.settings.Settings;
import io.hereabouts.schemas.settings.StackSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * How an edge is to run. Immutable; make one with {@link #builder}.
 *
 * @param edge names the edge; two running edges must not share it
 * @param listeners where to listen
 * @param sessions folder in which the broker keeps sessions; empty: in memory, where they end with the edge
 * @param limits bounds of numbers, sizes and times
 * @param security the security file, which says who may do what; empty: everybody may do everything
 * @param strictEntities whether a publication about an entity that the world does not have is refused
 * @param carried the topics whose messages without an entity are exchanged with the other edges
 * @param discardsOldest what is dropped when a client's queue is full: true for the oldest message, false for the new
 *     one
 * @param disconnectsSlow whether a client whose queue overflows is disconnected; messages are dropped in any case
 * @param inPipeline true: deliveries leave through HiveMQ's own pipeline if possible; false: by interceptors of its SDK
 */
public record EdgeConfig(
        EdgeId edge,
        Listeners listeners,
        Optional<Path> sessions,
        KafkaConnection kafka,
        TopicCatalogue topics,
        UserPropertyNames userProperties,
        DescriptorLimits descriptors,
        Limits limits,
        boolean strictEntities,
        boolean discardsOldest,
        boolean disconnectsSlow,
        boolean inPipeline,
        CarriedTopics carried,
        Optional<Access.Settings> security) {

    /**
     * @param publishTimeout how long an acknowledgement waits for Kafka before the client is disconnected
     * @param subscribeTimeout how long a SUBSCRIBE may take to become active; half of a client's keep-alive if that is
     *     less
     * @param retry time after which an unanswered interest is repeated
     * @param heartbeat interval at which the edge renews its lease
     * @param compare interval at which the subscriptions of broker and edge are compared
     * @param window copies that a client may have at the broker at a time, QoS 0 apart from QoS 1 and 2
     * @param queue copies of QoS 1 and 2 that a client may have at the broker if sessions are kept
     * @param pendingBytes bytes of copies that may wait for one client, QoS 0 apart from QoS 1 and 2
     * @param backpressureBytes bytes of copies, of all clients, that may wait for a broker that keeps sessions before the
     *     edge stops reading from Kafka; and as many of copies that are in memory only, before they are dropped
     * @param qos0Bytes bytes of QoS 0 publications that may be on their way to Kafka
     * @param maxPayloadBytes largest payload of a spatial publication
     * @param receiveMaximum unacknowledged PUBLISHes that a client may send
     * @param maxPacket largest packet that a client may send, in bytes
     * @param plainQueue plain messages that HiveMQ may queue for a client, besides the edge's copies
     * @param retainedBytes memory for retained publications about entities; retained messages of carried topics have as
     *     much
     */
    public record Limits(
            Duration publishTimeout,
            Duration subscribeTimeout,
            Duration retry,
            Duration heartbeat,
            Duration compare,
            int window,
            int queue,
            long pendingBytes,
            long backpressureBytes,
            long qos0Bytes,
            int maxPayloadBytes,
            int maxPacket,
            int receiveMaximum,
            int plainQueue,
            long retainedBytes) {

        /**
         * In the order of the components: 10 s, 15 s, 2 s, 10 s, 25 s, 1,000, 100,000, 64 MiB, 256 MiB, 16 MiB, 1 MiB,
         * 2 MiB, 1,000, 1,000, 64 MiB.
         */
        public static final Limits DEFAULT = new Limits(
                Duration.ofSeconds(10),
                Duration.ofSeconds(15),
                Duration.ofSeconds(2),
                Duration.ofSeconds(10),
                Duration.ofSeconds(25),
                1_000,
                100_000,
                64L << 20,
                256L << 20,
                16L << 20,
                1 << 20,
                2 << 20,
                1_000,
                1_000,
                64L << 20);

        /**
         * How many messages HiveMQ must be able to queue for a client: the edge's copies and plain messages.
         *
         * @param sessionsAreKept whether HiveMQ keeps sessions, and with them all copies that wait for a client
         */
        public int queueLimit(boolean sessionsAreKept) {
            return (sessionsAreKept ? queue : window) + plainQueue;
        }
    }

    /** The largest packet that MQTT can express, and the smallest limit with room for a descriptor in a SUBSCRIBE. */
    private static final int MAX_PACKET = 268_435_460;

    private static final int MIN_PACKET = 1 << 20;
    private static final int MAX_RECEIVE_MAXIMUM = 65_535;
    /** Even with as many plain messages on top, HiveMQ accepts the sum as its own limit. */
    private static final int MAX_QUEUE = 10_000_000;

    /** Leaves room for topic, properties and the delivery's own fields below Kafka's record limits. */
    private static final int MAX_PAYLOAD = 1_900_000;

    /** Names what is wrong by its setting; what has none, as the caller does. */
    public EdgeConfig {
        List<String> problems = new ArrayList<>();
        listeners.check(problems);
        security.ifPresent(s -> {
            positive(problems, "security.reload", s.reload());
            check(problems, Files.isReadable(s.file()), "security.file", s.file(), "a file that can be read");
        });
        check(
                problems,
                limits.maxPacket() >= MIN_PACKET && limits.maxPacket() <= MAX_PACKET,
                "mqtt.max-packet",
                limits.maxPacket(),
                MIN_PACKET + " to " + MAX_PACKET);
        positive(problems, "edge.publish-timeout", limits.publishTimeout());
        positive(problems, "edge.subscribe-timeout", limits.subscribeTimeout());
        positive(problems, "limits.retry", limits.retry());
        positive(problems, "limits.heartbeat", limits.heartbeat());
        positive(problems, "limits.compare", limits.compare());
        check(problems, limits.window() >= 1, "limits.window", limits.window(), "at least 1");
        check(
                problems,
                limits.queue() >= 1 && limits.queue() <= MAX_QUEUE,
                "edge.queue-messages",
                limits.queue(),
                "1 to " + MAX_QUEUE);
        check(problems, limits.pendingBytes() >= 0, "edge.queue-bytes", limits.pendingBytes(), "at least 0");
        check(
                problems,
                limits.backpressureBytes() >= 0,
                "edge.backpressure-bytes",
                limits.backpressureBytes(),
                "at least 0");
        check(problems, limits.qos0Bytes() >= 1, "limits.qos0Bytes", limits.qos0Bytes(), "at least 1");
        check(
                problems,
                limits.maxPayloadBytes() >= 1 && limits.maxPayloadBytes() <= MAX_PAYLOAD,
                "edge.max-payload",
                limits.maxPayloadBytes(),
                "1 to " + MAX_PAYLOAD);
        check(
                problems,
                limits.receiveMaximum() >= 1 && limits.receiveMaximum() <= MAX_RECEIVE_MAXIMUM,
                "limits.receiveMaximum",
                limits.receiveMaximum(),
                "1 to " + MAX_RECEIVE_MAXIMUM);
        check(
                problems,
                descriptors.maxBytes() <= DescriptorLimits.MAX_SENT_BYTES,
                "neighborhood.max-bytes",
                descriptors.maxBytes(),
                "at most " + DescriptorLimits.MAX_SENT_BYTES);
        check(problems, limits.plainQueue() >= 1, "limits.plainQueue", limits.plainQueue(), "at least 1");
        check(problems, limits.retainedBytes() >= 0, "edge.retained-bytes", limits.retainedBytes(), "at least 0");
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException(String.join("; ", problems));
        }
    }

    /** Whether a session outlives the process of the edge. */
    public boolean keepsSessions() {
        return sessions.isPresent();
    }

    /** Messages that the broker is to queue for a client. */
    public int queueLimit() {
        return limits.queueLimit(keepsSessions());
    }

    /** Begins with the defaults: any free port of localhost. */
    public static Builder builder(EdgeId edge, KafkaConnection kafka, TopicCatalogue topics) {
        return new Builder(edge, kafka, topics);
    }

    /**
     * The configuration that these settings mean; what they do not name stays at its default.
     *
     * @param sessions folder in which the broker keeps sessions; empty: in memory
     * @throws InvalidSettingsException if there cannot be such Kafka topics or such limits
     * @throws IllegalArgumentException with everything else that is wrong
     */
    public static EdgeConfig of(EdgeId edge, StackSettings settings, KafkaConnection kafka, Optional<Path> sessions)
            throws InvalidSettingsException {
        Limits limits = Limits.DEFAULT;
        return builder(edge, kafka, Settings.topics(settings))
                .listen(Listeners.of(settings.mqtt()))
                .sessions(sessions)
                .descriptors(Settings.descriptorLimits(settings))
                .strictEntities(settings.edge().strictEntities())
                .carry(carried(settings))
                .deliverInPipeline(settings.edge().inPipeline())
                .discardOldest(settings.edge().queueStrategy() == StackSettings.QueueStrategy.DISCARD_OLDEST)
                .disconnectSlow(settings.edge().slowClients() == StackSettings.SlowClients.DISCONNECT)
                .security(security(settings))
                .limits(new Limits(
                        settings.edge().publishTimeout(),
                        settings.edge().subscribeTimeout(),
                        limits.retry(),
                        limits.heartbeat(),
                        limits.compare(),
                        limits.window(),
                        settings.edge().queueMessages(),
                        settings.edge().queueBytes(),
                        settings.edge().backpressureBytes(),
                        limits.qos0Bytes(),
                        settings.edge().maxPayload(),
                        settings.mqtt().maxPacket(),
                        limits.receiveMaximum(),
                        limits.plainQueue(),
                        settings.edge().retainedBytes()))
                .build();
    }

    /** The folder in which an edge with these settings keeps sessions; empty if it does not keep them. */
    public static Optional<Path> sessions(StackSettings settings) {
        return settings.mqtt().persistence() == StackSettings.Persistence.FILE
                ? Optional.of(settings.data().resolve("mqtt"))
                : Optional.empty();
    }

    private static CarriedTopics carried(StackSettings settings) {
        try {
            return CarriedTopics.of(settings.bridge().topics().orElse(List.of()));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("bridge.topics: " + e.getMessage(), e);
        }
    }

    private static Optional<Access.Settings> security(StackSettings settings) {
        if (settings.security().file().isPresent() && settings.mqtt().allowAnonymous()) {
            throw new IllegalArgumentException(
                    "mqtt.allow-anonymous is 'true' although there is a security.file: set it to false, and say in that file"
                            + " under 'anonymous' what clients without credentials may do");
        }
        return settings.security()
                .file()
                .map(file -> new Access.Settings(
                        file,
                        settings.security().reload(),
                        settings.mqtt().tls().userFromCertificate()));
    }

    private static void positive(List<String> problems, String key, Duration value) {
        check(problems, value.toMillis() >= 1, key, value, "at least 1 ms");
    }

    private static void check(List<String> problems, boolean fine, String key, Object value, String expected) {
        if (!fine) {
            problems.add(key + " is '" + value + "', expected " + expected);
        }
    }

    /** Collects what differs from the defaults. Not thread-safe. */
    public static final class Builder {
        private final EdgeId edge;
        private final KafkaConnection kafka;
        private final TopicCatalogue topics;
        private Listeners listeners = Listeners.tcp("localhost", 0);
        private Optional<Path> sessions = Optional.empty();
        private UserPropertyNames userProperties = UserPropertyNames.DEFAULT;
        private DescriptorLimits descriptors = DescriptorLimits.DEFAULT;
        private Limits limits = Limits.DEFAULT;
        private boolean strictEntities;
        private boolean discardsOldest;
        private boolean disconnectsSlow;
        private boolean inPipeline = true;
        private CarriedTopics carried = CarriedTopics.NONE;
        private Optional<Access.Settings> security = Optional.empty();

        private Builder(EdgeId edge, KafkaConnection kafka, TopicCatalogue topics) {
            this.edge = edge;
            this.kafka = kafka;
            this.topics = topics;
        }

        /** Where to listen; port 0 for any free one. */
        public Builder listen(String onHost, int onPort) {
            return listen(Listeners.tcp(onHost, onPort));
        }

        /** Where to listen. */
        public Builder listen(Listeners at) {
            this.listeners = at;
            return this;
        }

        /** Where sessions are kept. */
        public Builder sessions(Optional<Path> folder) {
            this.sessions = folder;
            return this;
        }

        public Builder userProperties(UserPropertyNames names) {
            this.userProperties = names;
            return this;
        }

        public Builder descriptors(DescriptorLimits limit) {
            this.descriptors = limit;
            return this;
        }

        public Builder limits(Limits limit) {
            this.limits = limit;
            return this;
        }

        /** Refuse publications about entities that the world does not have. */
        public Builder strictEntities(boolean strict) {
            this.strictEntities = strict;
            return this;
        }

        /** If a client's queue is full, drop the oldest message instead of the new one. */
        public Builder discardOldest(boolean oldest) {
            this.discardsOldest = oldest;
            return this;
        }

        /** Disconnect clients that do not keep up. */
        public Builder disconnectSlow(boolean disconnect) {
            this.disconnectsSlow = disconnect;
            return this;
        }

        /** Deliver through HiveMQ's own pipeline, or by interceptors. */
        public Builder deliverInPipeline(boolean in) {
            this.inPipeline = in;
            return this;
        }

        /** Carry messages on these topics to the other edges, and from them. */
        public Builder carry(CarriedTopics topics) {
            this.carried = topics;
            return this;
        }

        /** Who may do what. */
        public Builder security(Optional<Access.Settings> settings) {
            this.security = settings;
            return this;
        }

        /** @throws IllegalArgumentException with everything that is wrong */
        public EdgeConfig build() {
            return new EdgeConfig(
                    edge,
                    listeners,
                    sessions,
                    kafka,
                    topics,
                    userProperties,
                    descriptors,
                    limits,
                    strictEntities,
                    discardsOldest,
                    disconnectsSlow,
                    inPipeline,
                    carried,
                    security);
        }
    }
}
