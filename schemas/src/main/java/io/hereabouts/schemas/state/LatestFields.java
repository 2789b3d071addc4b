package io.hereabouts.schemas.state;

import io.hereabouts.model.event.MessageTime;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.state.ObjectValue.Field;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The top-level fields in the {@link Values} of an entity, with which an alarm completes a message. Each payload is
 * parsed at most once, when it is needed. Not thread-safe.
 */
public final class LatestFields {

    private final Values values;
    private final Map<String, Map<String, Field>> byTopic = new HashMap<>();

    public LatestFields(Values values) {
        this.values = values;
    }

    public List<String> topics() {
        return values.payloads().stream().map(StatePayload::getTopic).toList();
    }

    /**
     * Returns the named fields for a message as a JSON object. A field comes from the message's own topic name, which
     * may stand for one of several sensors. If that lacks the field, the newest one on the other topic names counts.
     *
     * @param time that of the message, in epoch milliseconds. A clearly newer field is left out, because a message from
     *     a buffer must not be combined with the present.
     */
    public ByteBuffer select(Set<String> names, String topic, Predicate<String> isOtherTopic, long time) {
        List<Field> selected = new ArrayList<>();
        for (String name : names) {
            Optional.ofNullable(fieldsOn(topic).get(name))
                    .or(() -> newest(name, isOtherTopic))
                    .filter(field -> !MessageTime.isAhead(field.measured().time(), time))
                    .ifPresent(selected::add);
        }
        return ObjectValue.encode(selected);
    }

    private Optional<Field> newest(String name, Predicate<String> isTopic) {
        return topics().stream()
                .filter(isTopic)
                .flatMap(topic -> Optional.ofNullable(fieldsOn(topic).get(name)).stream())
                .max(Comparator.comparingLong(field -> field.measured().time()));
    }

    /** Returns, as a JSON object, those of the named fields that came in a topic name's last message with any. */
    public ByteBuffer lastSent(Set<String> names, String topic) {
        List<Field> named = names.stream()
                .flatMap(name -> Optional.ofNullable(fieldsOn(topic).get(name)).stream())
                .toList();
        long last =
                named.stream().mapToLong(field -> field.measured().time()).max().orElse(0);
        return ObjectValue.encode(
                named.stream().filter(field -> field.measured().time() == last).toList());
    }

    private Map<String, Field> fieldsOn(String topic) {
        return byTopic.computeIfAbsent(topic, absent -> {
            StatePayload stored = values.on(topic);
            ObjectValue object = stored == null ? null : ObjectValue.of(stored);
            return object == null
                    ? Map.of()
                    : object.fields().stream().collect(Collectors.toMap(Field::name, field -> field));
        });
    }
}
