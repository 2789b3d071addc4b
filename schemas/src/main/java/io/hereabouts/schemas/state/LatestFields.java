package io.hereabouts.schemas.state;

import io.hereabouts.model.event.MessageTime;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.state.ObjectValue.Field;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;

/** Selects fields from the {@link Values} of an entity, with which an alarm completes a message. Stateless. */
public final class LatestFields {

    private LatestFields() {}

    /**
     * Returns the fields of all topic names as one JSON object, as {@link ValuesInput} merges them.
     *
     * @param time that of the message, in epoch milliseconds. Clearly newer values are left out, because a message from
     *     a buffer must not be combined with the present.
     */
    public static ByteBuffer merged(Values values, long time) {
        Values notNewer = values.onlyFresh(measured -> !MessageTime.isAhead(measured.time(), time));
        for (StatePayload merged : ValuesInput.mergedPayloads(notNewer.payloads())) {
            ObjectValue object = ObjectValue.of(merged);
            if (object != null) {
                return ObjectValue.encode(object.fields());
            }
        }
        return ObjectValue.encode(List.of());
    }

    /** Returns, as a JSON object, those of the named fields that came in the last message with any of them. */
    public static ByteBuffer lastSent(StatePayload stored, Set<String> names) {
        ObjectValue object = ObjectValue.of(stored);
        List<Field> named = object == null
                ? List.of()
                : object.fields().stream()
                        .filter(field -> names.contains(field.name()))
                        .toList();
        long last = named.stream().mapToLong(field -> field.measured().time()).max().orElse(0);
        return ObjectValue.encode(
                named.stream().filter(field -> field.measured().time() == last).toList());
    }
}
