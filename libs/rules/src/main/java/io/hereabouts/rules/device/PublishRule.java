package io.hereabouts.rules.device;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.text.Template;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.schemas.geometry.ReportedLocation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * An entry of {@code publish} in the document of rules. It derives the entity, the location and the time of a message
 * from its topic name, its payload and its publisher. Immutable.
 */
public final class PublishRule {

    private static final String CLIENT = "clientid";
    private static final String USER = "username";

    /** The limit on the variables in an entity id, each of which can be an expression that runs for every message. */
    private static final int MAX_VARIABLES = 16;

    /** A callback for the values that a rule needs but cannot extract from a message. */
    public interface Missing {
        /**
         * Reports that a value could not be extracted, and why.
         *
         * @param value {@code entity}, {@code location}, {@code time} or {@code accuracy}
         */
        void report(String value, String reason);
    }

    /** A variable in the template for the entity id, such as {@code {device}}. It reads its value from a message. */
    private interface Variable {
        String of(Match match) throws MissingValueException;
    }

    private final String path;
    private final TopicPattern topic;
    private final Map<String, Variable> variables = new HashMap<>();
    private final @Nullable Template entity;
    private final @Nullable LocationRule location;
    private final @Nullable TimeRule time;

    /** Parses a rule. Problems are recorded in {@code written}; after a problem, the rule must not be used. */
    PublishRule(StrictObject written) {
        written.needed("topic");
        Optional<TopicPattern> pattern = written.parsed("topic", TopicPattern::new);
        this.path = written.path();
        this.topic = pattern.orElseGet(() -> new TopicPattern("#"));
        this.entity = written.parsed("entity", pattern.isPresent() ? this::template : Template::parse)
                .orElse(null);
        Optional<StrictObject> section = written.object("location");
        this.time = readTime(written, section).orElse(null);
        this.location = section.flatMap(LocationRule::read).orElse(null);
        written.refuseUnknownKeys();
    }

    /** Reads the keys for the time, which the rules of version 2.0.0 have inside {@code location}. */
    private static Optional<TimeRule> readTime(StrictObject written, Optional<StrictObject> location) {
        Optional<TimeRule> inLocation = location.flatMap(TimeRule::read);
        if (inLocation.isPresent() && written.has("time")) {
            written.problem("time", "is also in 'location', expected only one of the two");
        }
        return TimeRule.read(written).or(() -> inLocation);
    }

    /**
     * Parses one rule in YAML or JSON.
     *
     * @throws InvalidDocumentException with the line and the reason of each error
     */
    public static PublishRule parse(String yaml) throws InvalidDocumentException {
        return StrictObject.readYaml(yaml, "the keys 'topic', 'entity', 'time' and 'location'", PublishRule::new);
    }

    private Template template(String text) {
        Template template = Template.parse(text);
        if (template.variables().size() > MAX_VARIABLES) {
            throw new IllegalArgumentException(
                    "has " + template.variables().size() + " variables, expected at most " + MAX_VARIABLES);
        }
        template.variables().forEach(name -> variables.put(name, variable(name)));
        // Filling in a sample value validates the template's literal parts. If those were invalid, no message could
        // produce a valid entity id.
        EntityId.of(template.fill(name -> "x"));
        return template;
    }

    private Variable variable(String name) {
        int index = topic.indexOf(name.replace("...", ""));
        if (index >= 0) {
            return match -> match.levels.get(index);
        }
        if (name.equals(CLIENT)) {
            return match -> match.message.client;
        }
        if (name.equals(USER)) {
            return match -> match.message.user;
        }
        try {
            RuleValue value = RuleValue.parse(name);
            return match -> value.identifier(match.message);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "has {" + name + "}, which is not a variable of the topic; " + e.getMessage(), e);
        }
    }

    /** Returns a text that is equal for two rules if their topic patterns differ only in the names of wildcards. */
    String shape() {
        String unbound = "\\{(?!(" + CLIENT + "|" + USER + ")[.}])[\\w-]+";
        return topic.toString().replaceAll(unbound + "\\.\\.\\.}", "{...}").replaceAll(unbound + "}", "+");
    }

    /** Applies the rule to a message. Returns null if the rule does not match the message. */
    public @Nullable Match match(DeviceMessage message) {
        List<String> levels = topic.match(message.topic);
        return levels != null && agrees(levels, CLIENT, message.client) && agrees(levels, USER, message.user)
                ? new Match(message, levels)
                : null;
    }

    private boolean agrees(List<String> levels, String variable, String value) {
        int index = topic.indexOf(variable);
        return index < 0 || levels.get(index).equals(value);
    }

    /**
     * A rule applied to one message that it matches, from which the entity, the location and the time can be read. Not
     * thread-safe.
     */
    public final class Match {
        private final DeviceMessage message;
        private final List<String> levels;
        private boolean hasRejectedPosition;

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

        /** Returns whether the rule defines an entity id, even if this message lacks a value for that id. */
        public boolean isAboutEntity() {
            return entity != null;
        }

        /**
         * Returns the entity id of the message. Returns null if the rule defines none, or if the message yields no
         * valid id; the second case is reported to {@code missing}.
         */
        public @Nullable EntityId entity(Missing missing) {
            if (entity == null) {
                return null;
            }
            try {
                return EntityId.of(entity.fill(this::variable));
            } catch (MissingValueException | IllegalArgumentException e) {
                missing.report("entity", String.valueOf(e.getMessage()));
                return null;
            }
        }

        private String variable(String name) throws MissingValueException {
            String value = Objects.requireNonNull(variables.get(name)).of(this);
            if (value.isEmpty()) {
                throw RuleValue.noValue("{" + name + "}");
            }
            return value;
        }

        /**
         * Returns the location of the message, with its time. Returns null if the rule defines none, or if the message
         * yields no valid position; the second case is reported to {@code missing}.
         */
        public @Nullable ReportedLocation location(Missing missing) {
            try {
                return location == null
                        ? null
                        : location.locate(message, missing).dated(readTime(missing));
            } catch (MissingValueException e) {
                hasRejectedPosition = e.isRejection();
                missing.report("location", e.reason());
                return null;
            }
        }

        /**
         * Returns the time of a message whose location does not come from this rule, in milliseconds since 1970.
         * Returns empty if the rule defines no time, or if the message yields none. The second case is reported to
         * {@code missing} only if the rule has no {@code location}: devices also send other kinds of message, with
         * neither a position nor a time.
         */
        public OptionalLong timeWithoutLocation(Missing missing) {
            return readTime(location == null ? missing : (value, reason) -> {});
        }

        private OptionalLong readTime(Missing missing) {
            try {
                return time == null ? OptionalLong.empty() : OptionalLong.of(time.millis(message));
            } catch (MissingValueException e) {
                missing.report("time", e.reason());
                return OptionalLong.empty();
            }
        }

        /**
         * Returns whether {@link #location} has rejected the position, because {@code when} is false or the position is
         * 0,0 or out of range. False if the message merely has no position.
         */
        public boolean hasRejectedPosition() {
            return hasRejectedPosition;
        }
    }
}
