package io.hereabouts.schemas.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.hereabouts.schemas.avro.FieldTime;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.json.NonFiniteNumbers;
import io.hereabouts.schemas.json.PayloadSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The JSON object of one topic name, taken apart into its top-level fields. The text of a field is kept as the device
 * has sent it, so no number is rounded. Not thread-safe.
 */
final class ObjectValue {

    /** The size of the largest object that is read, which is also the largest that an expression can read. */
    private static final int MAX_BYTES = 64 << 10;

    /**
     * A top-level field.
     *
     * @param json null if the field was removed. Its time is kept, so that a late message does not restore it.
     */
    record Field(String name, @Nullable String json, Measured measured) {}

    private final String topic;
    private final Map<String, Field> fields = new LinkedHashMap<>();

    /** The time of the newest message, which need not have had any field. */
    private Measured newest;

    /** The time of the last payload that was no object, and so has removed all older fields; 0 if there was none. */
    private long replacedAt;

    /** The encoded object while it has exactly these fields; otherwise null. */
    private @Nullable ByteBuffer encoded;

    private boolean hasOmittedField;

    private ObjectValue(String topic, Measured newest, ByteBuffer encoded) {
        this.topic = topic;
        this.newest = newest;
        this.encoded = encoded;
    }

    /** Takes a payload apart; null if it is not a JSON object in UTF-8, or has more than 64 KiB. */
    static @Nullable ObjectValue of(StatePayload stored) {
        ByteBuffer bytes = stored.getPayload();
        if (bytes == null || !mayBeObject(bytes)) {
            return null;
        }
        ByteBuffer json = NonFiniteNumbers.asNulls(bytes);
        ObjectValue object = new ObjectValue(stored.getTopic(), Measured.of(stored), json);
        try {
            if (!object.read(textOf(json))) {
                return null;
            }
        } catch (IOException e) {
            return null;
        }
        object.replacedAt = stored.getReplacedAt();
        for (FieldTime each : stored.getFieldTimes()) {
            Field known = object.fields.get(each.getName());
            object.fields.put(
                    each.getName(), new Field(each.getName(), known == null ? null : known.json, Measured.of(each)));
        }
        return object;
    }

    /** Returns the names of the fields that {@link #of} finds; null if it returns null. */
    static @Nullable Set<String> namesOf(PayloadSummary payload) {
        return payload.bytes().length <= MAX_BYTES ? payload.names() : null;
    }

    private static String textOf(ByteBuffer json) throws CharacterCodingException {
        return UTF_8.newDecoder().decode(json.duplicate()).toString();
    }

    private static boolean mayBeObject(ByteBuffer bytes) {
        int index = bytes.position();
        while (index < bytes.limit() && Character.isWhitespace(bytes.get(index))) {
            index++;
        }
        return bytes.remaining() <= MAX_BYTES && index < bytes.limit() && bytes.get(index) == '{';
    }

    /** Reads the fields, and returns whether nothing follows the object. */
    private boolean read(String text) throws IOException {
        try (JsonParser parser = JsonMappers.PAYLOADS.createParser(text)) {
            parser.nextToken();
            for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
                boolean isNull = parser.nextToken() == JsonToken.VALUE_NULL;
                int begin = (int) parser.currentTokenLocation().getCharOffset();
                parser.skipChildren().finishToken();
                int end = (int) parser.currentLocation().getCharOffset();
                boolean isKept = !isNull && end - begin <= Values.MAX_VALUE_BYTES;
                fields.put(name, new Field(name, isKept ? text.substring(begin, end) : null, newest));
                encoded = isKept ? encoded : null;
                hasOmittedField |= !isKept && !isNull;
            }
            return parser.nextToken() == null;
        }
    }

    /** Adds the fields of the value that was stored before this message, unless the message sets them. */
    void mergeWith(ObjectValue stored) {
        boolean isComplete = stored.fields.values().stream().allMatch(old -> old.json == null || isSetSince(old));
        Map<String, Field> merged = new LinkedHashMap<>(stored.fields);
        fields.forEach((name, field) -> merged.merge(name, field, (old, given) -> isSetSince(old) ? given : old));
        boolean isLate = newest.time() < stored.newest.time();
        fields.clear();
        fields.putAll(merged);
        encoded = isComplete && !isLate ? encoded : null;
        newest = isLate ? stored.newest : newest;
        onReplaced(stored.replacedAt);
    }

    /** Adds the fields of another stored value whose newest message is not newer, unless this one has newer fields. */
    void addFieldsOf(ObjectValue older) {
        for (Field field : older.fields.values()) {
            Field own = fields.get(field.name);
            if (own == null || Measured.ORDER.compare(field.measured, own.measured) > 0) {
                fields.put(field.name, field);
                encoded = null;
            }
        }
        onReplaced(Math.max(replacedAt, older.replacedAt));
    }

    /** Removes the fields that are older than a payload that was no object. */
    void onReplaced(long time) {
        if (time != 0) {
            replacedAt = Math.max(replacedAt, time);
            removeIf(field -> field.measured.time() < replacedAt);
        }
    }

    private boolean isSetSince(Field old) {
        return fields.containsKey(old.name) && newest.time() >= old.measured.time();
    }

    /** Returns whether the payload had a field of more than {@link Values#MAX_VALUE_BYTES}. */
    boolean hasOmittedField() {
        return hasOmittedField;
    }

    Collection<Field> fields() {
        return Collections.unmodifiableCollection(fields.values());
    }

    void removeIf(Predicate<Field> test) {
        if (fields.values().removeIf(test)) {
            encoded = null;
        }
    }

    StatePayload toStored() {
        List<FieldTime> times = new ArrayList<>(0);
        for (Field field : fields.values()) {
            if (field.json == null || !field.measured.equals(newest)) {
                times.add(new FieldTime(field.name, field.measured.time(), field.measured.delay()));
            }
        }
        return new StatePayload(
                topic,
                newest.time(),
                encoded == null ? encode(fields.values()) : encoded,
                newest.delay(),
                replacedAt,
                times);
    }

    static ByteBuffer encode(Collection<Field> fields) {
        StringBuilder text = new StringBuilder("{");
        for (Field field : fields) {
            if (field.json != null) {
                text.append(text.length() == 1 ? "\"" : ",\"");
                JsonStringEncoder.getInstance().quoteAsString(field.name, text);
                text.append("\":").append(field.json);
            }
        }
        return ByteBuffer.wrap(text.append('}').toString().getBytes(UTF_8));
    }
}
