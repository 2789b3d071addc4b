package io.hereabouts.schemas.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.expression.ContentFilter.Verdict;
import io.hereabouts.schemas.expression.StateNumber;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.json.NonFiniteNumbers;
import io.hereabouts.schemas.state.ObjectValue.Field;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Values} of an entity, prepared for expressions. An expression sees the objects of all topic names as one
 * {@code payload}, in which the newest value or removal of each field hides the older ones, also in nested objects. A
 * plain value has no field name, so the expression is also evaluated on the newest plain value of each JSON type. Not
 * thread-safe.
 */
public final class ValuesInput {

    private final List<StatePayload> payloads;
    private final String entity;
    private final Map<String, String> properties;
    private final Map<String, ContentFilter.Input> withoutPayload = new HashMap<>();
    private @Nullable List<ContentFilter.Input> merged;

    /**
     * Creates the input for one entity.
     *
     * @param properties those of the entity in the world model
     */
    public ValuesInput(Values values, String entity, Map<String, String> properties) {
        this.payloads =
                values.payloads().isEmpty() ? List.of(Values.whole("", null, new Measured(0, 0))) : values.payloads();
        this.entity = entity;
        this.properties = properties;
    }

    /**
     * Evaluates a filter. A payload is left out of the merge if its topic name alone makes the filter false.
     * {@code topic == 'a' && payload.value > 20} therefore tests the value on {@code a}, even if another topic name has
     * a newer one.
     */
    public Verdict test(ContentFilter filter) {
        return test(input -> input.test(filter), filter.readsTopic());
    }

    /**
     * Evaluates a condition in the same way as {@link #test(ContentFilter)} evaluates a filter.
     *
     * @param readsTopic whether the condition reads the topic name
     */
    public Verdict test(Function<ContentFilter.Input, Verdict> condition, boolean readsTopic) {
        if (!readsTopic) {
            return testMerged(condition);
        }
        List<StatePayload> relevant = new ArrayList<>();
        for (StatePayload payload : payloads) {
            Verdict ofTopic = condition.apply(topicOf(payload));
            if (ofTopic == Verdict.TRUE) {
                return Verdict.TRUE;
            }
            if (ofTopic == Verdict.FAILED) {
                relevant.add(payload);
            }
        }
        return relevant.isEmpty() ? Verdict.FALSE : with(relevant).testMerged(condition);
    }

    private Verdict testMerged(Function<ContentFilter.Input, Verdict> condition) {
        Verdict best = Verdict.FAILED;
        for (ContentFilter.Input input : merged()) {
            Verdict verdict = condition.apply(input);
            best = best == Verdict.TRUE || verdict == Verdict.FAILED ? best : verdict;
        }
        return best;
    }

    /** Returns the input without the payloads whose topic name alone makes a filter false. */
    public ValuesInput selectedBy(ContentFilter filter) {
        return filter.readsTopic()
                ? with(payloads.stream()
                        .filter(each -> topicOf(each).test(filter) != Verdict.FALSE)
                        .toList())
                : this;
    }

    private ValuesInput with(List<StatePayload> selected) {
        return new ValuesInput(new Values(selected), entity, properties);
    }

    /** Returns an input with the topic name of a payload, but without the payload. */
    private ContentFilter.Input topicOf(StatePayload payload) {
        return withoutPayload.computeIfAbsent(payload.getTopic(), topic -> inputOf(topic, null));
    }

    /**
     * Evaluates a number on the newest payload that gives one; NaN if none does. An expression that reads {@code topic}
     * sees each topic name by itself.
     */
    public double evaluate(StateNumber number) {
        List<ContentFilter.Input> inputs = number.readsTopic() ? inputsOf(payloads) : merged();
        double value = Double.NaN;
        for (int index = inputs.size() - 1; index >= 0 && Double.isNaN(value); index--) {
            value = number.evaluate(inputs.get(index));
        }
        return value;
    }

    public String entity() {
        return entity;
    }

    /** Returns the input with the newest payload, with which the failure of an expression can be described. */
    public ContentFilter.Input newest() {
        return merged().getLast();
    }

    private List<ContentFilter.Input> merged() {
        if (merged == null) {
            merged = inputsOf(mergedPayloads(payloads));
        }
        return merged;
    }

    /** Returns a payload for each JSON type that occurs, the newest last. The objects are merged into one. */
    public static List<StatePayload> mergedPayloads(List<StatePayload> oldestFirst) {
        if (oldestFirst.size() < 2) {
            return oldestFirst;
        }
        Map<JsonNodeType, StatePayload> newest = new LinkedHashMap<>();
        List<Field> fields = new ArrayList<>();
        for (StatePayload each : oldestFirst) {
            ObjectValue object = ObjectValue.of(each);
            JsonNodeType type = object == null ? typeOf(each.getPayload()) : JsonNodeType.OBJECT;
            newest.remove(type);
            newest.put(type, each);
            if (object != null) {
                fields.addAll(object.fields());
            }
        }
        List<Field> newestFields = fields.stream()
                .sorted(Comparator.comparingLong(field -> field.measured().time()))
                .collect(Collectors.groupingBy(Field::name))
                .values()
                .stream()
                .map(ValuesInput::newestOf)
                .toList();
        newest.computeIfPresent(
                JsonNodeType.OBJECT,
                (type, last) -> Values.whole(last.getTopic(), ObjectValue.encode(newestFields), Measured.of(last)));
        return List.copyOf(newest.values());
    }

    /** Returns the newest of the fields with one name, merged with the older ones as far as all are objects. */
    private static Field newestOf(List<Field> oldestFirst) {
        Field newest = oldestFirst.getLast();
        if (oldestFirst.size() == 1 || newest.json() == null || !newest.json().startsWith("{")) {
            return newest;
        }
        JsonNode merged = oldestFirst.stream()
                .map(field -> parse(field.json()))
                .reduce(ValuesInput::mergeNested)
                .orElseThrow();
        return new Field(newest.name(), merged.toString(), newest.measured());
    }

    private static JsonNode mergeNested(JsonNode older, JsonNode newer) {
        if (!(older instanceof ObjectNode object && newer.isObject())) {
            return newer;
        }
        newer.forEachEntry((name, value) -> object.set(name, mergeNested(object.path(name), value)));
        return object;
    }

    private static JsonNodeType typeOf(@Nullable ByteBuffer payload) {
        return payload == null
                ? JsonNodeType.MISSING
                : parse(UTF_8.decode(NonFiniteNumbers.asNulls(payload.duplicate()))
                                .toString())
                        .getNodeType();
    }

    private static JsonNode parse(@Nullable String json) {
        try {
            return json == null ? MissingNode.getInstance() : JsonMappers.PAYLOADS.readTree(json);
        } catch (JsonProcessingException e) {
            return MissingNode.getInstance();
        }
    }

    private List<ContentFilter.Input> inputsOf(List<StatePayload> each) {
        return each.stream()
                .map(one -> inputOf(one.getTopic(), one.getPayload()))
                .toList();
    }

    private ContentFilter.Input inputOf(String topic, @Nullable ByteBuffer payload) {
        return new ContentFilter.Input(topic, entity, properties, payload);
    }
}
