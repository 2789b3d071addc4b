package io.hereabouts.console.state;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.code_intelligence.jazzer.mutation.annotation.InRange;
import com.code_intelligence.jazzer.mutation.annotation.NotNull;
import com.code_intelligence.jazzer.mutation.annotation.WithLength;
import com.code_intelligence.jazzer.mutation.annotation.WithUtf8Length;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.ogc.OgcAnswers;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.runtime.http.AnswerBudget;
import io.hereabouts.runtime.http.BoundingBox;
import io.hereabouts.runtime.http.Paging;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.fuzz.InputLimits;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Fuzzes the answers about the latest state: {@code /api/state}, the overview and the OGC collection. Whatever devices
 * have published, each answer is valid JSON of bounded size, and takes bounded time and memory.
 */
class StateAnswersFuzzTest {

    /** The limits are generous because tests run instrumented or without the optimizing compiler. */
    private static final InputLimits LIMITS = new InputLimits(Duration.ofSeconds(8), 1L << 30);

    /** A page, and the one feature by which a page may exceed its budget. */
    private static final int MAX_ANSWER_BYTES = 2 * AnswerBudget.PAGE_BYTES;

    private static final int MAX_TOPIC_LENGTH = 65_000;
    private static final int TOPICS = 8;
    private static final ObjectMapper CLIENT = new ObjectMapper();
    private static final ContentFilter FILTER = ContentFilter.compile("topic != '' && payload.speed > 50");

    static Stream<Arguments> seeds() {
        String fields = IntStream.range(0, 580)
                .mapToObj(i -> "'" + Integer.toString(i, 36) + "':1")
                .collect(Collectors.joining(",", "{", "}"));
        return Stream.of(
                seed("fleet/", 1, "{'speed':57,'engine':{'rpm':1e400},'id':null,'a':[1]}", "{'engine':7}", 2),
                seed("a", MAX_TOPIC_LENGTH, fields, fields, 1),
                seed("\"", MAX_TOPIC_LENGTH, fields, "1", 12),
                seed("é/", 899, "\u001c".repeat(4_096), "\u0000", 12),
                seed(
                        "t",
                        64,
                        "{'" + "x".repeat(99) + "':"
                                + fields.substring(0, 3_900).replaceFirst(",[^,]*$", "}}"),
                        "{}",
                        4),
                seed("t", 1, "{'a':".repeat(60) + "1" + "}".repeat(60), "[".repeat(4_096), 1));
    }

    private static Arguments seed(String topicPiece, int pieces, String even, String odd, int entities) {
        return arguments(topicPiece, pieces, json(even), json(odd), entities);
    }

    private static byte[] json(String text) {
        return text.replace('\'', '"').getBytes(UTF_8);
    }

    @MethodSource("seeds")
    @FuzzTest(maxDuration = "10m")
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldAnswerWithinLimits(
            @NotNull @WithUtf8Length(max = 16) String topicPiece,
            @InRange(min = 1, max = MAX_TOPIC_LENGTH) int pieces,
            byte @NotNull @WithLength(max = 4_096) [] evenPayload,
            byte @NotNull @WithLength(max = 4_096) [] oddPayload,
            @InRange(min = 1, max = 12) int entities)
            throws Exception {
        // An edge refuses control characters in a topic name.
        String piece = topicPiece.replaceAll("\\p{Cntrl}", "");
        String topic = piece.repeat(Math.min(pieces, MAX_TOPIC_LENGTH / Math.max(1, piece.getBytes(UTF_8).length)));
        List<StatePayload> payloads = IntStream.range(0, TOPICS)
                .mapToObj(i -> new StatePayload(
                        (char) ('a' + i) + topic,
                        (long) i,
                        ByteBuffer.wrap(i % 2 == 0 ? evenPayload : oddPayload),
                        0L,
                        0L,
                        List.of()))
                .toList();
        byte[] state = Framing.encode(
                new EntityState(9L, new StateFix(1.0, 2.0, 0f, 1L), false, payloads, List.of(), List.of(), List.of()));
        StateTable table = new StateTable(Long.MAX_VALUE);
        for (int i = 0; i < entities; i++) {
            table.apply(EntityId.of("van/" + i), state);
        }

        LIMITS.check(() -> {
            try {
                for (JsonNode answer : answers(table)) {
                    byte[] json = AnswerBudget.write(Request.JSON, answer);
                    assertThat(json.length).isLessThan(MAX_ANSWER_BYTES);
                    CLIENT.readTree(json);
                }
            } catch (Exception e) {
                throw new AssertionError("An answer has failed, or is not JSON", e);
            }
        });
    }

    private static List<JsonNode> answers(StateTable table) throws Exception {
        List<JsonNode> answers = new ArrayList<>(OgcAnswers.about(table.visibleIn(EntityScope.ALL), "van/0"));
        StateConditions filtered = new StateConditions(
                EntitySelection.ALL, null, Long.MIN_VALUE, StatusFilter.ANY, new StateConditions.Filter(FILTER, true));
        for (StateConditions selection : List.of(StateConditions.ALL, filtered)) {
            ArrayNode features = JsonNodeFactory.instance.arrayNode();
            new StateQuery(selection, null, StatePage.Cursor.START, QueryParser.MAX_LIMIT)
                    .run(table.visibleIn(EntityScope.ALL), WorkBudget.UNLIMITED, features, true);
            answers.add(features);
        }
        answers.add(new Overview(
                        null,
                        StatusFilter.ANY,
                        new Markers(new BoundingBox(0, 0, 9, 9), "value", 100),
                        Paging.first(1_000),
                        true)
                .answer(table.visibleIn(EntityScope.ALL), WorkBudget.UNLIMITED));
        return answers;
    }
}
