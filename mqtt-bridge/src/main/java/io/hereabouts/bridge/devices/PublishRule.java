package io.hereabouts.bridge.devices;

import com.fasterxml.jackson.core.JsonPointer;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.text.Template;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.schemas.geometry.ReportedLocation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An entry of {@code publish} in the devices file. It derives the entity and the location of a message from its topic
 * name, its payload and its publisher. Immutable.
 */
public final class PublishRule {

    private static final String CLIENT = "clientid";
    private static final String USER = "username";

    /** The smallest timestamp that is read as milliseconds. It is in the year 1973; as seconds it would be in 5138. */
    private static final double FIRST_MILLIS = 1e11;

    /** Receives each value that a rule asks for and that a message lacks. */
    public interface Missing {
        /** @param value {@code entity}, {@code location}, {@code time} or {@code accuracy} */
        void report(String value, String reason);
    }

    private record Pointers(
            JsonPointer lon, JsonPointer lat, @Nullable JsonPointer time, @Nullable JsonPointer accuracy) {}

    private final String path;
    private final TopicPattern topic;
    private final Map<String, Function<Match, String>> variables = new HashMap<>();
    private final @Nullable Template entity;
    private final @Nullable Pointers location;

    /** Reads a rule. If that records a problem in the file, the rule must not be used. */
    PublishRule(StrictObject written) {
        written.needed("topic");
        Optional<TopicPattern> pattern = written.parsed("topic", TopicPattern::new);
        this.path = written.path();
        this.topic = pattern.orElseGet(() -> new TopicPattern("#"));
        this.entity = written.parsed("entity", pattern.isPresent() ? this::template : Template::parse)
                .orElse(null);
        this.location = written.object("location").map(PublishRule::pointers).orElse(null);
        written.refuseUnknownKeys();
    }

    private Template template(String text) {
        Template template = Template.parse(text);
        template.variables().forEach(name -> variables.put(name, variable(name)));
        // A sample value checks the literal parts. If those are invalid, no message could give a valid entity id.
        EntityId.of(template.fill(name -> "x"));
        return template;
    }

    private Function<Match, String> variable(String name) {
        if (name.startsWith("/")) {
            JsonPointer pointer = pointer(name);
            return match -> match.message.text(pointer);
        }
        int index = topic.indexOf(name.replace("...", ""));
        if (index >= 0) {
            return match -> match.levels.get(index);
        }
        return switch (name) {
            case CLIENT -> match -> match.message.client;
            case USER -> match -> match.message.user;
            default ->
                throw new IllegalArgumentException("has {" + name
                        + "}, expected a variable of the topic, {clientid}, {username} or {/json/pointer}");
        };
    }

    private static Pointers pointers(StrictObject written) {
        written.needed("lon");
        written.needed("lat");
        Pointers pointers = new Pointers(
                written.parsed("lon", PublishRule::pointer).orElse(JsonPointer.empty()),
                written.parsed("lat", PublishRule::pointer).orElse(JsonPointer.empty()),
                written.parsed("time", PublishRule::pointer).orElse(null),
                written.parsed("accuracy", PublishRule::pointer).orElse(null));
        written.refuseUnknownKeys();
        return pointers;
    }

    private static JsonPointer pointer(String text) {
        if (!text.startsWith("/")) {
            throw new IllegalArgumentException("is '" + text + "', expected a JSON Pointer such as /position/lat");
        }
        return JsonPointer.compile(text);
    }

    @Nullable
    Match match(DeviceMessage message) {
        List<String> levels = topic.match(message.topic);
        return levels != null && agrees(levels, CLIENT, message.client) && agrees(levels, USER, message.user)
                ? new Match(message, levels)
                : null;
    }

    private boolean agrees(List<String> levels, String variable, String value) {
        int index = topic.indexOf(variable);
        return index < 0 || levels.get(index).equals(value);
    }

    /** This rule, applied to a message that it matches. Not thread-safe. */
    public final class Match {
        private final DeviceMessage message;
        private final List<String> levels;

        private Match(DeviceMessage message, List<String> levels) {
            this.message = message;
            this.levels = levels;
        }

        /** Describes the rule for people, for example as {@code publish[0] (tele/{device}/#)}. */
        public String rule() {
            return path + " (" + topic + ")";
        }

        /** Whether the rule has an entity, even if the message lacks a value for it. */
        public boolean isAboutEntity() {
            return entity != null;
        }

        /** Returns the entity of the message; null if the rule defines none, or the message gives no valid id. */
        public @Nullable EntityId entity(Missing missing) {
            if (entity == null) {
                return null;
            }
            Optional<String> id = entity.tryFill(name -> {
                String value = Objects.requireNonNull(variables.get(name)).apply(this);
                if (value.isEmpty()) {
                    missing.report("entity", "{" + name + "} has no value");
                    return null;
                }
                return value;
            });
            try {
                return id.map(EntityId::of).orElse(null);
            } catch (IllegalArgumentException e) {
                missing.report("entity", String.valueOf(e.getMessage()));
                return null;
            }
        }

        /** Returns the location of the message; null if the rule defines none, or the payload has no valid one. */
        public @Nullable ReportedLocation location(Missing missing) {
            if (location == null) {
                return null;
            }
            double lon = message.number(location.lon());
            double lat = message.number(location.lat());
            if (!Location.isValid(lon, lat)) {
                missing.report(
                        "location",
                        "expected JSON with a longitude at " + location.lon() + " and a latitude at " + location.lat());
                return null;
            }
            double metres = location.accuracy() == null ? 0 : message.number(location.accuracy());
            if (Double.isNaN(metres) || metres < 0) {
                missing.report("accuracy", "expected metres at " + location.accuracy());
            }
            return new ReportedLocation(
                    new Location(lon, lat),
                    (float) metres,
                    location.time() == null ? OptionalLong.empty() : time(location.time(), missing));
        }

        private OptionalLong time(JsonPointer pointer, Missing missing) {
            double number = message.number(pointer);
            OptionalLong time = Double.isNaN(number)
                    ? Timestamps.parse(message.text(pointer))
                    : Timestamps.inRange(Math.round(number < FIRST_MILLIS ? number * 1_000 : number));
            if (time.isEmpty()) {
                missing.report("time", "expected RFC 3339, or seconds or milliseconds since 1970, at " + pointer);
            }
            return time;
        }
    }
}
