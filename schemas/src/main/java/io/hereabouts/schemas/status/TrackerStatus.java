package io.hereabouts.schemas.status;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.schemas.json.JsonMappers;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The status that a tracker reports to {@code hereabouts doctor} and the console. A tracker commits its status as the
 * metadata of its offsets in the Kafka topic {@code events}. The status of a stopped tracker is therefore overwritten
 * when another tracker takes over its partitions. Immutable.
 *
 * @param name identifies the tracker's process, as {@code pid@host}
 * @param version the version of the rules in use; 0 for none
 * @param refusal the reason why the tracker has refused a newer version
 * @param full a message that says whose new entities the tracker ignores; empty if it accepts all new entities
 * @param problems the text of each {@link RuleProblem} by a hash of its rule's key and name. The names themselves would
 *     not fit into the metadata.
 */
public record TrackerStatus(
        String name, long version, Optional<String> refusal, Optional<String> full, Map<String, String> problems) {

    /** Kafka allows 4,096 bytes of metadata by default. */
    private static final int MAX_BYTES = 4_096;

    /** The length to which the refusal and {@code full} are shortened, so that the hashes of all rules always fit. */
    private static final int MAX_CHARACTERS = 300;

    private static final int MAX_PROBLEM_CHARACTERS = 400;
    private static final int HASH_CHARACTERS = 5;
    private static final String OMITTED = "has a problem, whose description appears when fewer rules have problems";

    /** Returns problems in the form of {@link #problems}. */
    public static Map<String, String> byHash(List<RuleProblem> problems) {
        Map<String, String> texts = new LinkedHashMap<>();
        problems.forEach(problem -> texts.putIfAbsent(hash(problem.key(), problem.name()), problem.text()));
        return texts;
    }

    /** Returns the problem of the rule that has this name under this key of the document. */
    public Optional<RuleProblem> problemOf(String key, String rule) {
        return Optional.ofNullable(problems.get(hash(key, rule))).map(text -> new RuleProblem(key, rule, text));
    }

    private static String hash(String key, String rule) {
        CRC32C crc = new CRC32C();
        crc.update((key + "." + rule).getBytes(StandardCharsets.UTF_8));
        byte[] bytes =
                ByteBuffer.allocate(Integer.BYTES).putInt((int) crc.getValue()).array();
        return Base64.getEncoder().encodeToString(bytes).substring(0, HASH_CHARACTERS);
    }

    /** Reads the distinct statuses from the committed offsets of the event forwarders' consumer group. */
    public static List<TrackerStatus> of(Collection<@Nullable OffsetAndMetadata> committed) {
        return committed.stream()
                .filter(Objects::nonNull)
                .flatMap(offset -> parse(offset.metadata()).stream())
                .distinct()
                .toList();
    }

    /** Returns empty for metadata that is not a status, such as the empty metadata after a reset of the offsets. */
    private static Optional<TrackerStatus> parse(String metadata) {
        try {
            return Optional.of(JsonMappers.PLAIN.readTree(metadata))
                    .filter(JsonNode::isObject)
                    .map(json -> new TrackerStatus(
                            json.path("name").asText(),
                            json.path("version").asLong(),
                            Optional.ofNullable(json.path("refusal").textValue()),
                            Optional.ofNullable(json.path("full").textValue()),
                            parseProblems(json.path("problems"))));
        } catch (JsonProcessingException e) {
            return Optional.empty();
        }
    }

    private static Map<String, String> parseProblems(JsonNode hashesByText) {
        Map<String, String> texts = new HashMap<>();
        hashesByText.forEachEntry((text, node) -> {
            String hashes = node.asText();
            for (int end = HASH_CHARACTERS; end <= hashes.length(); end += HASH_CHARACTERS) {
                texts.put(hashes.substring(end - HASH_CHARACTERS, end), text);
            }
        });
        return texts;
    }

    /** Returns the message of one tracker that ignores new entities, or empty if none of the trackers does. */
    public static Optional<String> anyFull(List<TrackerStatus> statuses) {
        return statuses.stream().flatMap(status -> status.full.stream()).findFirst();
    }

    /**
     * Returns this status as the metadata of an offset. It has each distinct text of a problem once, with the hashes of
     * its rules. The rules whose text does not fit share a general text, so no problem is left out.
     */
    public String toMetadata() {
        ObjectNode json = JsonMappers.PLAIN.createObjectNode().put("name", name).put("version", version);
        refusal.ifPresent(text -> json.put("refusal", brief(text, MAX_CHARACTERS)));
        full.ifPresent(text -> json.put("full", brief(text, MAX_CHARACTERS)));
        Map<String, String> hashesByText = new LinkedHashMap<>();
        problems.forEach((hash, text) -> hashesByText.merge(text, hash, String::concat));
        ObjectNode listed = json.putObject("problems");
        int free = MAX_BYTES - bytesOf(json) - bytesOfMember(OMITTED) - HASH_CHARACTERS * problems.size();
        for (Map.Entry<String, String> problem : hashesByText.entrySet()) {
            String text = brief(problem.getKey(), MAX_PROBLEM_CHARACTERS);
            free -= bytesOfMember(text);
            String shown = free < 0 ? OMITTED : text;
            listed.put(shown, listed.path(shown).asText() + problem.getValue());
        }
        return json.toString();
    }

    /** Returns an upper bound of the bytes that a member with this name and an empty text adds to an object. */
    private static int bytesOfMember(String name) {
        return bytesOf(JsonMappers.PLAIN.createObjectNode().put(name, ""));
    }

    private static int bytesOf(JsonNode json) {
        return json.toString().getBytes(StandardCharsets.UTF_8).length;
    }

    private static String brief(String text, int maxCharacters) {
        String line = text.replaceAll("[\\s\\p{Cntrl}]+", " ");
        return line.length() <= maxCharacters ? line : line.substring(0, maxCharacters) + "…";
    }
}
