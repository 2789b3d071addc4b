package io.hereabouts.rules.device;

import io.hereabouts.edgeapi.RuleReport;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.subscription.ConstraintParser;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rules that an edge applies. Immutable.
 *
 * @param publish the publish rules, in the order of the document
 * @param subscriptions the named subscriptions, by name. A name is one topic level, and is also used as the
 *     subscription's {@code neighborhood-id} or {@code geofence-id}.
 */
public record DeviceRules(List<PublishRule> publish, Map<String, ConstraintParser.Valid> subscriptions) {

    /** The rules of an edge that has none. */
    public static final DeviceRules NONE = new DeviceRules(List.of(), Map.of());

    /**
     * The keys of a named subscription. They are the user property names without
     * {@code mqtt.property-prefix}, even if that is set.
     */
    private static final UserPropertyNames KEYS = UserPropertyNames.DEFAULT;

    /** The maximum number of publish rules, because an edge may have to try all of them for each message. */
    private static final int MAX_PUBLISH_RULES = 500;

    private static final int MAX_SUBSCRIPTIONS = 1_000;

    private static final Pattern PLACEHOLDER = Pattern.compile("\\{(clientid|username)}");

    public DeviceRules {
        publish = List.copyOf(publish);
        subscriptions = Map.copyOf(subscriptions);
    }

    /** Reads the keys {@code publish} and {@code subscriptions}. Problems are recorded in the document. */
    public static DeviceRules read(StrictObject document, DescriptorLimits limits) {
        ConstraintParser parser = new ConstraintParser(limits, KEYS);
        document.limitSize("publish", MAX_PUBLISH_RULES).limitSize("subscriptions", MAX_SUBSCRIPTIONS);
        List<PublishRule> rules = new ArrayList<>();
        Map<String, String> pathsByShape = new HashMap<>();
        for (StrictObject written : document.list("publish")) {
            PublishRule rule = new PublishRule(written);
            rules.add(rule);
            written.text("topic")
                    .map(topic -> pathsByShape.putIfAbsent(rule.shape(), written.path()))
                    .ifPresent(first -> written.problem(
                            "topic", "never applies, because " + first + " matches the same topic names"));
        }
        Map<String, ConstraintParser.Valid> named = new HashMap<>();
        document.objectsByName("subscriptions")
                .forEach((name, written) ->
                        subscription(name, written, parser).ifPresent(valid -> named.put(name, valid)));
        return new DeviceRules(rules, named);
    }

    private static Optional<ConstraintParser.Valid> subscription(
            String name, StrictObject written, ConstraintParser parser) {
        if (name.isEmpty() || name.chars().anyMatch(c -> "/+#".indexOf(c) >= 0 || Character.isISOControl(c))) {
            written.problem("", "expected a name that is one topic level, without '/', '+' and '#'");
            return Optional.empty();
        }
        Map<String, List<String>> properties = new HashMap<>();
        for (String key : List.of(
                KEYS.neighborhood(),
                KEYS.geofence(),
                KEYS.contentFilter(),
                "detect",
                "dwell",
                "hysteresis",
                "max-speed")) {
            written.textOrJson(key).ifPresent(value -> properties.put(key, List.of(value)));
        }
        written.refuseUnknownKeys();
        if (properties.getOrDefault(KEYS.geofence(), List.of()).stream()
                .anyMatch(text -> text.contains("{clientid}") || text.contains("{username}"))) {
            written.problem(KEYS.geofence(), "has a placeholder, which works only in the references of a neighborhood");
        }
        if (Stream.of(KEYS.neighborhood(), KEYS.geofence(), KEYS.contentFilter())
                .noneMatch(written::has)) {
            written.problem("", "expected neighborhood, geofence or content-filter");
            return Optional.empty();
        }
        properties.put(written.has(KEYS.geofence()) ? KEYS.geofenceId() : KEYS.neighborhoodId(), List.of(name));
        return switch (parser.parse(key -> properties.getOrDefault(key, List.of()))) {
            case ConstraintParser.Valid valid -> Optional.of(valid);
            case ConstraintParser.Invalid invalid -> {
                written.problem("", invalid.text());
                yield Optional.empty();
            }
        };
    }

    /**
     * Returns a named subscription for one client, with <code>{clientid}</code> and <code>{username}</code> replaced in
     * the references of its neighborhood. A value becomes part of an entity id, and is never parsed. The result must
     * be authorized as if the client had sent it, because a client chooses its own id.
     *
     * @param user the authenticated user; null or empty if there is none
     * @throws IllegalArgumentException if the name is unknown, or if a value is missing or gives an invalid entity id
     */
    public ConstraintParser.Valid subscriptionFor(String name, String client, @Nullable String user) {
        ConstraintParser.Valid written = subscriptions.get(name);
        if (written == null) {
            throw new IllegalArgumentException("the rules have no subscription named '" + name + "'");
        }
        if (!PLACEHOLDER.matcher(written.constraint().descriptor()).find()) {
            return written;
        }
        return written.withDescriptor(
                written.descriptor().orElseThrow().replaceInReferences(id -> fill(id, client, user)));
    }

    private static String fill(String reference, String client, @Nullable String user) {
        return PLACEHOLDER.matcher(reference).replaceAll(found -> {
            String value = found.group(1).equals("clientid") ? client : user;
            if (value == null || value.isEmpty()) {
                throw new IllegalArgumentException("{username} needs a user whom a security file has authenticated");
            }
            return Matcher.quoteReplacement(value);
        });
    }

    /**
     * Applies the first publish rule that matches the message. Returns null if no rule matches. Takes time linear in
     * the number of rules.
     */
    public PublishRule.@Nullable Match match(DeviceMessage message) {
        for (PublishRule rule : publish) {
            PublishRule.Match match = rule.match(message);
            if (match != null) {
                return match;
            }
        }
        return null;
    }

    /** Reports what the first matching publish rule derives from the message; all null if no rule matches. */
    public RuleReport report(DeviceMessage message) {
        PublishRule.Match match = match(message);
        if (match == null) {
            return new RuleReport(null, null, null, null, null, Map.of(), null);
        }
        Metadata read = match.metadata();
        ReportedLocation at = read.location();
        return new RuleReport(
                match.rule(),
                read.entity() == null ? null : read.entity().value(),
                at == null ? null : at.location().toString(),
                at == null || at.accuracy() == 0 ? null : at.accuracy(),
                read.time().isEmpty() ? null : Timestamps.format(read.time().getAsLong()),
                read.problems(),
                match.derives() ? match.derive().report(Location::toString) : null);
    }
}
