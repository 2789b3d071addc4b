package io.hereabouts.connectors.source.feed;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.rules.device.FeedAnswers;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Tells the user what to do about an answer that the ready rules read badly, or not at all. Stateless. */
final class FeedAdvice {

    private static final int MAX_NAMES = 10;

    /** The names of properties that need no escaping in a mapping, and that cannot control a terminal. */
    private static final Pattern NAME = Pattern.compile("[\\p{L}\\p{N}_ .:@-]{1,64}");

    /** The ids that GeoServer gives to the features of a layer without a primary key. */
    private static final Pattern TEMPORARY_ID = Pattern.compile("\\bfid--?\\p{XDigit}+_\\p{XDigit}+_");

    private static final String MAPPING = """
              each: /features
              to: 'readings/feature/{item.properties["%1$s"]}'
              entity: 'feature/{item.properties["%1$s"]}'
              location: {geometry: item.geometry}
              fields: item.properties
            """;

    private FeedAdvice() {}

    /** Says what an answer of GTFS Realtime has instead of vehicle positions. Empty for any other answer. */
    static Optional<String> aboutGtfsRealtime(byte[] answer) {
        JsonNode entities = FeedAnswers.decode("gtfs-realtime", answer).path("entity");
        boolean hasTrips = anyHas(entities, "trip_update");
        if (anyHas(entities, "vehicle") || !(hasTrips || anyHas(entities, "alert"))) {
            return Optional.empty();
        }
        return Optional.of("The answer has " + (hasTrips ? "trip updates" : "alerts") + " of GTFS Realtime, but the"
                + " ready rule expects vehicle positions. Their URL usually has VehiclePositions in it.");
    }

    private static boolean anyHas(JsonNode entities, String field) {
        return entities.valueStream().anyMatch(entity -> entity.hasNonNull(field));
    }

    /**
     * Proposes a mapping for GeoJSON features that have no lasting id. The user must choose the property, because a
     * row number or a time is unique too, but would name another feature in the next answer.
     */
    static Optional<String> aboutFeatureIds(byte[] answer) {
        List<JsonNode> features = FeedAnswers.decode("json", answer)
                .path("features")
                .valueStream()
                .toList();
        String problem;
        if (features.isEmpty()) {
            return Optional.empty();
        } else if (TEMPORARY_ID.matcher(features.get(0).path("id").asText()).find()) {
            problem = "GeoServer gives these features new ids in each answer, so each poll would replace all items. ";
        } else if (features.stream().noneMatch(FeedAdvice::hasId)) {
            problem = "The features have no id. ";
        } else {
            return Optional.empty();
        }
        List<String> names = uniqueProperties(features);
        return Optional.of(problem
                + (names.isEmpty()
                        ? "No property is unique, so combine several in 'to' and 'entity' of --mapping."
                        : "These properties are unique in this answer: " + String.join(", ", names)
                                + ". Choose one that never changes for a feature, and save these lines for --mapping:\n"
                                + MAPPING.formatted(names.get(0)).stripTrailing()));
    }

    /** Returns whether a feature has an id in one of the places where the ready rule looks. */
    private static boolean hasId(JsonNode feature) {
        return feature.hasNonNull("id")
                || List.of("id", "ID", "guid", "OBJECTID").stream().anyMatch(feature.path("properties")::hasNonNull);
    }

    /** Returns names that end with "id" first. Among them, texts come before numbers, which may be row numbers. */
    private static List<String> uniqueProperties(List<JsonNode> features) {
        JsonNode first = features.get(0).path("properties");
        return first.propertyStream()
                .map(Map.Entry::getKey)
                .filter(name -> NAME.matcher(name).matches() && isUnique(name, features))
                .sorted(Comparator.comparing(
                                (String name) -> !name.toLowerCase(Locale.ROOT).endsWith("id"))
                        .thenComparing(name -> first.path(name).isNumber()))
                .limit(MAX_NAMES)
                .toList();
    }

    private static boolean isUnique(String name, List<JsonNode> features) {
        Set<String> seen = new HashSet<>();
        return features.stream()
                .map(feature -> feature.path("properties").path(name))
                .allMatch(value -> (value.isTextual() || value.isIntegralNumber())
                        && !value.asText().isBlank()
                        && seen.add(value.asText()));
    }
}
