package io.hereabouts.runtime.kafka;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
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
 */
public record TrackerStatus(
        String name, long version, Optional<String> refusal, Optional<String> full, List<RuleProblem> problems) {

    /** Kafka allows 4,096 bytes of metadata by default. The rest is left for the note on omitted problems. */
    private static final int MAX_BYTES = 3_900;

    /** The length to which each text is shortened, so that all but the problems always fit. */
    private static final int MAX_CHARACTERS = 400;

    private static final JsonMapper JSON = new JsonMapper();

    /** Reads the distinct statuses from the committed offsets of the event forwarders' consumer group. */
    public static List<TrackerStatus> of(Collection<@Nullable OffsetAndMetadata> committed) {
        return committed.stream()
                .filter(Objects::nonNull)
                .flatMap(offset -> parse(offset.metadata()).stream())
                .distinct()
                .toList();
    }

    /** Returns empty for metadata that is not a status, such as that of version 2.0.0. */
    private static Optional<TrackerStatus> parse(String metadata) {
        try {
            return Optional.of(JSON.readTree(metadata))
                    .filter(JsonNode::isObject)
                    .map(json -> new TrackerStatus(
                            json.path("name").asText(),
                            json.path("version").asLong(),
                            Optional.ofNullable(json.path("refusal").textValue()),
                            Optional.ofNullable(json.path("full").textValue()),
                            json.path("problems")
                                    .valueStream()
                                    .map(each -> new RuleProblem(
                                            each.path(0).asText(),
                                            each.path(1).asText(),
                                            each.path(2).asText()))
                                    .toList()));
        } catch (JsonProcessingException e) {
            return Optional.empty();
        }
    }

    /** Returns the message of one tracker that ignores new entities, or empty if none of the trackers does. */
    public static Optional<String> anyFull(List<TrackerStatus> statuses) {
        return statuses.stream().flatMap(status -> status.full.stream()).findFirst();
    }

    /** Returns this status as the metadata of an offset. If not all problems fit, the last one that fits says so. */
    public String toMetadata() {
        ObjectNode json = JSON.createObjectNode().put("name", name).put("version", version);
        refusal.ifPresent(text -> json.put("refusal", brief(text)));
        full.ifPresent(text -> json.put("full", brief(text)));
        ArrayNode list = json.putArray("problems");
        for (RuleProblem problem : problems) {
            list.addArray().add(problem.key()).add(problem.name()).add(brief(problem.text()));
            if (json.toString().getBytes(StandardCharsets.UTF_8).length > MAX_BYTES) {
                list.remove(list.size() - 1);
                if (list.path(list.size() - 1) instanceof ArrayNode last) {
                    int omitted = problems.size() - list.size();
                    last.set(2, last.path(2).asText() + " (the tracker's log has " + omitted + " more problems)");
                }
                break;
            }
        }
        return json.toString();
    }

    private static String brief(String text) {
        String line = text.replaceAll("[\\s\\p{Cntrl}]+", " ");
        return line.length() <= MAX_CHARACTERS ? line : line.substring(0, MAX_CHARACTERS) + "…";
    }
}
