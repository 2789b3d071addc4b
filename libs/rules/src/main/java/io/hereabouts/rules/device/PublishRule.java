package io.hereabouts.rules.device;

import com.google.common.hash.Hashing;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.runtime.settings.StrictObject;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** An entry of {@code publish} in the document of rules: a topic pattern, and a {@link Mapping}. Immutable. */
public final class PublishRule {

    private static final String CLIENT = "clientid";
    private static final String USER = "username";

    private final String path;
    private final TopicPattern topic;
    private final Mapping mapping;
    private final boolean locatesClient;
    private final boolean hasLocation;
    private final boolean hasFields;
    private final String entityPrefix;
    private final String clocks;

    /** Parses a rule. Problems are recorded in {@code written}; after a problem, the rule must not be used. */
    PublishRule(StrictObject written) {
        written.needed("topic");
        Optional<TopicPattern> pattern = written.parsed("topic", TopicPattern::new);
        this.path = written.path();
        this.topic = pattern.orElseGet(() -> new TopicPattern("#"));
        // The names in an invalid pattern are still accepted in templates, so that one mistake gives one error.
        List<String> wildcards = pattern.map(TopicPattern::variables)
                .orElseGet(() -> TopicPattern.namesIn(written.text("topic").orElse("")));
        this.mapping = new Mapping(written, Set.of("topic", CLIENT, USER, "arrival"), wildcards, MappingLimits.MESSAGE);
        this.clocks = Sha256.shortHex(topic + "\0" + mapping.zones());
        this.locatesClient = written.flag("locates-client");
        this.hasLocation = written.has("location");
        this.hasFields = written.has("fields");
        this.entityPrefix =
                mapping.hasEntity() ? written.text("entity").orElseThrow().split("[{}]", -1)[0] : "";
        if (locatesClient && !written.has("entity") && !hasLocation) {
            written.problem("entity", "is missing; 'locates-client' says that the client is that entity");
        }
        written.refuseUnknownKeys();
    }

    /**
     * Parses one rule in YAML or JSON.
     *
     * @throws InvalidDocumentException with the line and the reason of each error
     */
    public static PublishRule parse(String yaml) throws InvalidDocumentException {
        return StrictObject.readYaml(yaml, "the keys 'topic', 'entity', 'time' and 'location'", PublishRule::new);
    }

    /** Returns a text that is equal for two rules if their topic patterns differ only in the names of wildcards. */
    String shape() {
        String unbound = "\\{(?!(" + CLIENT + "|" + USER + ")[.}])[\\w-]+";
        return topic.toString().replaceAll(unbound + "\\.\\.\\.}", "{...}").replaceAll(unbound + "}", "+");
    }

    /** Returns a hash that names the clocks of this rule. What is known about them ends if its zone changes. */
    String clocks() {
        return clocks;
    }

    /** Tests the topic pattern, without reading the payload. Returns null if the rule does not match the message. */
    public @Nullable Match match(DeviceMessage message) {
        List<String> levels = topic.match(message.topic());
        return levels != null && agrees(levels, CLIENT, message.client()) && agrees(levels, USER, message.user())
                ? new Match(message, levels)
                : null;
    }

    private boolean agrees(List<String> levels, String variable, String value) {
        int index = topic.indexOf(variable);
        return index < 0 || levels.get(index).equals(value);
    }

    /** A rule and one message that it matches. Thread-safe. */
    public final class Match {
        private final DeviceMessage message;
        private final List<String> levels;
        private volatile @Nullable Metadata metadata;

        private Match(DeviceMessage message, List<String> levels) {
            this.message = message;
            this.levels = levels;
        }

        /** Returns a readable name of the rule, such as {@code publish[0] (tele/{device}/#)}. */
        public String rule() {
            return path + " (" + topic + ")";
        }

        /** Returns the {@code topic} of the rule. */
        public String pattern() {
            return topic.toString();
        }

        public DeviceMessage message() {
            return message;
        }

        /** Returns when the message was received, in milliseconds since 1970. */
        public long arrival() {
            return message.arrival();
        }

        /** Returns whether the device's times may be corrected by the {@link #arrival}. */
        boolean isArrivalReliable() {
            return message.isArrivalReliable();
        }

        /** Returns whether the rule has read a time without an offset, and has no {@code time-zone} for it. */
        public boolean lacksZoneFor(Metadata read) {
            return mapping.lacksZone(read.zoneDoubts());
        }

        /** See {@link PublishRule#clocks}. */
        String clocks() {
            return clocks;
        }

        /** Returns a hash that names the clock by which this rule dates an entity; the id is empty if there is none. */
        long clockOf(String entity) {
            String device = entity.isEmpty() ? '\0' + message.client() + '\0' + message.topic() : entity;
            return Hashing.sipHash24()
                    .hashUnencodedChars(clocks + '\0' + device)
                    .asLong();
        }

        /** Returns whether the rule has {@code to}. It then leaves the message as it is, and derives publications. */
        public boolean derives() {
            return mapping.derives();
        }

        /** Returns whether the rule has {@code each}, so that one message can cause much work. */
        public boolean splits() {
            return mapping.splits();
        }

        /** Returns whether the rule adds an entity to the message itself, if the message has the values for that. */
        public boolean isAboutEntity() {
            return !derives() && mapping.hasEntity();
        }

        /** Returns whether the rule {@link #isAboutEntity}, and the topic name alone determines that entity. */
        public boolean isEntityOfTopic() {
            return !derives() && mapping.isEntityOfTopic();
        }

        /** Returns whether the rule says that the client is the entity, so that both have the same position. */
        public boolean locatesClient() {
            return locatesClient;
        }

        /** Returns whether the rule has the key {@code location}. */
        public boolean readsLocation() {
            return hasLocation;
        }

        /** Returns whether the rule has the key {@code fields}, so that a derived payload is not the whole item. */
        public boolean selectsFields() {
            return hasFields;
        }

        /** Returns the text with which the ids of all entities of the rule begin, such as {@code lamp/}. */
        public String entityPrefix() {
            return entityPrefix;
        }

        /**
         * Returns what the rule adds to the message itself, which is nothing if the rule {@link #derives}. Only the
         * first call reads the payload.
         */
        public Metadata metadata() {
            Metadata read = metadata;
            if (read == null) {
                read = derives() ? Metadata.NONE : mapping.metadata(message, levels);
                metadata = read;
            }
            return read;
        }

        /** Returns the derived publications that have not ended. The rule must be one that {@link #derives}. */
        public Derivation derive() {
            return derive(0);
        }

        /**
         * Returns the derived publications like {@link #derive()}.
         *
         * @param addedBytes the bytes that the caller will add to each publication, which count toward the size limits
         */
        public Derivation derive(int addedBytes) {
            return mapping.derive(message, levels, addedBytes, MappingLimits.MESSAGE.items())
                    .withoutEnded(message.arrival());
        }

        /**
         * Derives like {@link #derive(int)} for a message with RETAIN. An item that has ended gives an empty
         * publication, which is to clear the item's earlier version.
         */
        public Derivation deriveRetained(int addedBytes) {
            return mapping.derive(message, levels, addedBytes, MappingLimits.MESSAGE.items())
                    .clearingEnded(message.arrival());
        }

        /** Derives like {@link #derive()}, but reports the items after the first {@code maxItems} as left out. */
        public Derivation deriveFirst(int maxItems) {
            return mapping.derive(message, levels, 0, Math.min(maxItems, MappingLimits.MESSAGE.items()))
                    .withoutEnded(message.arrival());
        }

        /**
         * Replaces {@link #derive} for an empty message with RETAIN. The result clears the retained derived
         * publication, unless its topic name or its entity came from the payload.
         */
        public Derivation clear() {
            return mapping.clear(message, levels);
        }
    }
}
