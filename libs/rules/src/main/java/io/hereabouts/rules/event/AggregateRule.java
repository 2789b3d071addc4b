package io.hereabouts.rules.event;

import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.expression.StateNumber;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A rule that gives each place the latest values of its members. Either {@code places} and {@code members} are not
 * null, or {@code collection} is. Immutable.
 *
 * @param members the descriptor of one place's members, with <code>{id}</code> in its references
 * @param collection the name of a collection whose fixed geofences are the places
 * @param filter the condition for a member to report; null for none
 * @param maxAgeMillis the age from which a field, or without {@code fields} a position, no longer counts
 * @param everyMillis the least time between two results for one place
 */
public record AggregateRule(
        String name,
        @Nullable NeighborhoodDescriptor places,
        @Nullable NeighborhoodDescriptor members,
        @Nullable String collection,
        TopicFilter topic,
        @Nullable ContentFilter filter,
        List<Field> fields,
        long maxAgeMillis,
        long everyMillis) {

    public static final int MAX_RULES = 20;

    private static final int MAX_FIELDS = 16;
    private static final int MAX_TOTAL_PASSES = 256;
    private static final double DEFAULT_MAX_AGE_SECONDS = 3_600;
    private static final double DEFAULT_EVERY_SECONDS = 5;

    public enum Operation {
        SUM,
        MIN,
        MAX,
        MEAN;

        String key() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * A field of the result.
     *
     * @param weight the weight of a member in a mean; null if all members weigh the same
     */
    public record Field(
            String name,
            Operation operation,
            StateNumber value,
            @Nullable StateNumber weight) {}

    /**
     * Reads one entry of {@code aggregates}. Any problem is recorded in the entry.
     *
     * @param fixedCollections the names of the document's collections with fixed geofences
     */
    public static Optional<AggregateRule> read(
            String name, StrictObject entry, DescriptorParser parser, Set<String> fixedCollections) {
        RuleKeys.checkName(name, entry);
        String collection = entry.text("collection").orElse(null);
        String alternative = "; for vehicles, use 'collection'";
        var places = RuleKeys.descriptor(entry, "for", parser, alternative);
        var members = RuleKeys.descriptor(entry, "members", parser, alternative);
        if (collection == null) {
            entry.require("for", "members");
        } else if (entry.has("for") || entry.has("members")) {
            entry.problem("collection", "replaces 'for' and 'members', expected only one of the two forms");
        } else if (!fixedCollections.contains(collection)) {
            entry.problem("collection", "expected the name of a collection with fixed geofences in these rules");
        }
        if (members.filter(all -> all.equals(all.replaceInReferences(id -> id.replace("{id}", "x"))))
                .isPresent()) {
            entry.problem("members", "expected '{id}' among the references, which stands for the place");
        }
        List<Field> fields = new ArrayList<>();
        entry.limitSize("fields", MAX_FIELDS)
                .objectsByName("fields")
                .forEach((field, written) -> field(field, written).ifPresent(fields::add));
        var rule = new AggregateRule(
                name,
                places.orElse(null),
                members.orElse(null),
                collection,
                RuleKeys.topic(entry),
                entry.parsed("filter", ContentFilter::ofState).orElse(null),
                List.copyOf(fields),
                millis(entry, "max-age", 1, DEFAULT_MAX_AGE_SECONDS),
                millis(entry, "every", 0, DEFAULT_EVERY_SECONDS));
        entry.refuseUnknownKeys();
        return Optional.of(rule);
    }

    private static long millis(StrictObject entry, String key, int min, double defaultSeconds) {
        return Math.round(1_000
                * entry.parsed(key, text -> RuleKeys.number(text, min, "seconds"))
                        .orElse(defaultSeconds));
    }

    private static Optional<Field> field(String name, StrictObject written) {
        List<Operation> operations = Stream.of(Operation.values())
                .filter(each -> written.has(each.key()))
                .toList();
        StateNumber weight = written.parsed("weight", StateNumber::new).orElse(null);
        written.refuseUnknownKeys();
        if (name.equals("members") || name.equals("reporting")) {
            written.problem("", "is a field of every result, expected another name");
        }
        if (operations.size() != 1) {
            written.problem("", "expected exactly one of sum, min, max and mean, as in {sum: payload.free}");
            return Optional.empty();
        }
        Operation operation = operations.get(0);
        if (weight != null && operation != Operation.MEAN) {
            written.problem("weight", "applies only to a mean");
        }
        return written.parsed(operation.key(), StateNumber::new)
                .map(value -> new Field(name, operation, value, weight));
    }

    /** Records a problem in the document if its aggregates together can take too much work for one message. */
    public static void checkTotalCost(List<AggregateRule> rules, StrictObject document) {
        long passes = rules.stream()
                .mapToLong(rule -> (rule.filter == null ? 0 : rule.filter.passes())
                        + rule.numbers()
                                .mapToLong(number -> Math.max(1, number.passes()))
                                .sum())
                .sum();
        if (passes > MAX_TOTAL_PASSES) {
            document.problem(
                    "aggregates",
                    "the aggregates together may read a message " + passes + " times, the limit is " + MAX_TOTAL_PASSES
                            + "; use fewer fields, or shorter patterns");
        }
    }

    private Stream<StateNumber> numbers() {
        return fields.stream().flatMap(field -> Stream.concat(Stream.of(field.value), Stream.ofNullable(field.weight)));
    }

    /** Returns whether an expression reads the properties of the members in the world model. */
    public boolean readsProperties() {
        return (filter != null && filter.readsProperties()) || numbers().anyMatch(StateNumber::readsProperties);
    }

    /** Returns a hash of the keys on which a member's values depend. It is the same in every process. */
    public int digest() {
        return (topic + "\0" + filter + "\0"
                        + fields.stream()
                                .map(field -> field.value + "\0" + field.weight)
                                .toList())
                .hashCode();
    }
}
