package io.hereabouts.bridge.config;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.security.SecuritySettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The validated settings of an edge, together with the values that are derived from them. Immutable; create an instance
 * with {@link #of} or {@link #builder}.
 *
 * @param edge the edge id, which two running edges must not share
 * @param descriptors the limits on the neighborhood descriptors that clients send
 * @param names the names of the MQTT user properties, with {@code mqtt.property-prefix} applied
 */
public record EdgeConfig(
        EdgeId edge,
        KafkaConnection kafka,
        TopicCatalogue topics,
        StackSettings settings,
        Listeners listeners,
        DescriptorLimits descriptors,
        UserPropertyNames names,
        Tuning tuning) {

    /** The Receive Maximum of the edge: how many unacknowledged PUBLISH packets a client may send. */
    public static final int RECEIVE_MAXIMUM = 1_000;

    /** The default and the highest value of {@code mqtt.max-packet}. Such a packet fits a Kafka record of 2 MiB. */
    public static final int MAX_PACKET = 1_800_000;

    /** The limit on the length of a client id in UTF-8. */
    public static final int MAX_CLIENT_ID_BYTES = 512;

    private static final int MIN_PACKET = 1_024;
    private static final Duration ADOPT_AFTER = Duration.ofMinutes(5);

    /**
     * Intervals and limits for which users have no setting. Tests change them to reach rare cases quickly.
     *
     * @param retry the time after which an unanswered interest or an unacknowledged record is sent again
     * @param heartbeat the interval at which the edge renews its lease
     * @param reconcile the interval at which interests that another process has withdrawn are requested again
     * @param adoptAfter how long another edge must be silent before this edge adopts its sessions
     * @param cleanUp the interval at which old queued messages are parked, and unneeded deliveries are deleted
     * @param window the maximum number of unacknowledged messages to one client, even if its Receive Maximum is higher
     */
    public record Tuning(
            Duration retry,
            Duration heartbeat,
            Duration reconcile,
            Duration adoptAfter,
            Duration cleanUp,
            int window) {}

    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException naming every setting that is wrong
     */
    public EdgeConfig {
        List<String> problems = new ArrayList<>();
        listeners.check(problems);
        positive(problems, "security.reload", settings.security().reload());
        settings.security().file().ifPresent(file -> readable(problems, "security.file", file));
        settings.rules().file().ifPresent(file -> readable(problems, "rules.file", file));
        between(problems, "mqtt.max-packet", settings.mqtt().maxPacket(), MIN_PACKET, MAX_PACKET);
        check(
                problems,
                descriptors.maxBytes() <= DescriptorLimits.MAX_SENT_BYTES,
                "neighborhood.max-bytes",
                descriptors.maxBytes(),
                "at most " + DescriptorLimits.MAX_SENT_BYTES);
        Duration maxExpiry = settings.mqtt().maxSessionExpiry();
        check(problems, maxExpiry.toSeconds() >= 1, "mqtt.max-session-expiry", maxExpiry, "at least 1 s");
        StackSettings.Edge own = settings.edge();
        positive(problems, "edge.publish-timeout", own.publishTimeout());
        positive(problems, "edge.subscribe-timeout", own.subscribeTimeout());
        own.queueMessages().ifPresent(messages -> atLeast(problems, "edge.queue-messages", messages, 1));
        atLeast(problems, "edge.queue-bytes", own.queueBytes(), 0);
        atLeast(problems, "edge.buffer-bytes", own.bufferBytes().orElse(0L), 0);
        atLeast(problems, "edge.session-bytes", own.sessionBytes().orElse(0L), 0);
        atLeast(problems, "edge.retained-bytes", own.retainedBytes().orElse(0L), 0);
        own.locationMaxAge().ifPresent(age -> positive(problems, "edge.location-max-age", age));
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException(String.join("; ", problems));
        }
    }

    /** Returns the settings whose names begin with {@code edge.}. */
    public StackSettings.Edge edgeSettings() {
        return settings.edge();
    }

    /** Returns {@code edge.session-bytes} or its default. */
    public long sessionBytes() {
        return settings.edge().sessionBytes().orElse(HeapPlan.SESSIONS.bytes());
    }

    /** Returns {@code edge.retained-bytes} or its default. */
    public long retainedBytes() {
        return settings.edge().retainedBytes().orElse(HeapPlan.RETAINED_MESSAGES.bytes());
    }

    /** Returns {@code edge.buffer-bytes} or its default. */
    public long bufferBytes() {
        return settings.edge().bufferBytes().orElse(HeapPlan.QUEUES.bytes());
    }

    /** Returns {@code mqtt.max-session-expiry} in seconds. */
    public long maxExpirySeconds() {
        return settings.mqtt().maxSessionExpiry().toSeconds();
    }

    /**
     * Returns the security settings. The result is empty without a security file, and every client may then do
     * everything.
     */
    public Optional<SecuritySettings> security() {
        return settings.security()
                .file()
                .map(file -> new SecuritySettings(
                        file,
                        settings.security().reload(),
                        settings.mqtt().tls().userFromCertificate()));
    }

    /** Returns the name that a part of this edge uses as its Kafka client id and as its thread name. */
    public String clientId(String part) {
        return "hereabouts-edge-" + edge + "-" + part;
    }

    /** Returns a copy of this configuration with which the edge never adopts the sessions of another edge. */
    public EdgeConfig withoutAdoption() {
        var never = new Tuning(
                tuning.retry,
                tuning.heartbeat,
                tuning.reconcile,
                ChronoUnit.MILLENNIA.getDuration(),
                tuning.cleanUp(),
                tuning.window);
        return new EdgeConfig(edge, kafka, topics, settings, listeners, descriptors, names, never);
    }

    /**
     * Creates the configuration from the user's settings, and reads the password files that they name.
     *
     * @throws InvalidSettingsException if the settings of descriptors are invalid
     * @throws IllegalArgumentException naming every other setting that is wrong
     */
    public static EdgeConfig of(EdgeId edge, StackSettings settings, KafkaConnection kafka, TopicCatalogue topics)
            throws InvalidSettingsException {
        return builder(edge, kafka, topics)
                .listen(Listeners.of(settings.mqtt()))
                // The sessions of a silent edge must be adopted before a resolver removes that edge.
                .adoptAfter(Collections.min(
                        List.of(ADOPT_AFTER, settings.edge().expiry().dividedBy(2))))
                .build(settings);
    }

    /** Returns a builder with the default settings, except that the edge listens on any free port of localhost. */
    public static Builder builder(EdgeId edge, KafkaConnection kafka, TopicCatalogue topics) {
        return new Builder(edge, kafka, topics);
    }

    /**
     * Returns the setting {@code edge.id}. Without that setting, returns an id that is generated at the first start and
     * stored in the file {@code edge-id}.
     *
     * @param directory the directory of that file; created if it is missing
     */
    public static EdgeId id(StackSettings settings, Path directory) throws IOException {
        return EdgeIds.of(settings, directory);
    }

    private static void readable(List<String> problems, String key, Path file) {
        check(problems, Files.isReadable(file), key, file, "a file that can be read");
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

    /** Collects the settings and the {@link Tuning} values that differ from the defaults. Not thread-safe. */
    public static final class Builder {

        private final EdgeId edge;
        private final KafkaConnection kafka;
        private final TopicCatalogue topics;
        private final Map<String, String> overrides = new HashMap<>();
        private Listeners listeners = Listeners.tcp("localhost", 0);
        private Duration retry = Duration.ofSeconds(2);
        private Duration heartbeat = Duration.ofSeconds(10);
        private Duration reconcile = Duration.ofSeconds(25);
        private Duration adoptAfter = ADOPT_AFTER;
        private Duration cleanUp = Duration.ofMinutes(1);
        private int window = 1_000;

        private Builder(EdgeId edge, KafkaConnection kafka, TopicCatalogue topics) {
            this.edge = edge;
            this.kafka = kafka;
            this.topics = topics;
        }

        /**
         * Overrides a setting such as {@code edge.queue-bytes}. The value is a {@link Duration}, or any object whose
         * {@code toString()} is valid for the setting.
         */
        public Builder set(String key, Object value) {
            overrides.put(key, value instanceof Duration duration ? duration.toMillis() + "ms" : value.toString());
            return this;
        }

        /** Configures a single listener for unencrypted MQTT over TCP. Port 0 selects any free port. */
        public Builder listen(String host, int port) {
            return listen(Listeners.tcp(host, port));
        }

        public Builder listen(Listeners value) {
            listeners = value;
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

        public Builder cleanUp(Duration value) {
            cleanUp = value;
            return this;
        }

        public Builder window(int value) {
            window = value;
            return this;
        }

        /**
         * Returns the configuration.
         *
         * @throws IllegalArgumentException naming every setting that is wrong
         */
        public EdgeConfig build() {
            try {
                return build(Settings.load(Optional.empty(), overrides, Map.of()));
            } catch (InvalidSettingsException e) {
                throw new IllegalArgumentException(e.getMessage(), e);
            }
        }

        private EdgeConfig build(StackSettings settings) throws InvalidSettingsException {
            return new EdgeConfig(
                    edge,
                    kafka,
                    topics,
                    settings,
                    listeners,
                    Settings.descriptorLimits(settings),
                    new UserPropertyNames(settings.mqtt().propertyPrefix().orElse("")),
                    new Tuning(retry, heartbeat, reconcile, adoptAfter, cleanUp, window));
        }
    }
}
