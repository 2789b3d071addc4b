package io.hereabouts.schemas.state;

import com.google.common.hash.Hashing;
import io.hereabouts.schemas.avro.FieldTime;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.json.PayloadSummary;
import io.hereabouts.schemas.state.ObjectValue.Field;
import io.hereabouts.schemas.status.TrackerLimit;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The values of one entity. A message changes only the top-level fields that it contains, on its own topic name, and
 * {@code null} removes a field. Each field keeps the time of the message that has set it, so the order in which
 * messages arrive does not matter. A payload that is no JSON object replaces the value of its topic name.
 *
 * <p>If the values exceed {@link #MAX_BYTES}, the oldest fields are evicted. To evaluate an expression on the values,
 * use {@link ValuesInput}. Immutable.
 *
 * @param payloads one for each topic name, ordered by the time of the newest message
 */
public record Values(List<StatePayload> payloads) {

    public static final Values NONE = new Values(List.of());

    public static final int MAX_BYTES = 16 << 10;

    /** The size of the largest field, and of the largest payload that is no JSON object. */
    public static final int MAX_VALUE_BYTES = 4_096;

    /** An expression can be evaluated once for each topic name, so their number is limited too. */
    public static final int MAX_TOPICS = 100;

    /** The bytes that a topic name or the time of a field takes besides its characters. */
    private static final int OVERHEAD_BYTES = 16;

    private static final Comparator<StatePayload> BY_TIME = Comparator.comparingLong(StatePayload::getTime);

    /** Returns the values after a message, which may be late. Takes time in proportion to their size. */
    public Values after(String topic, ByteBuffer payload, Measured measured) {
        return after(topic, payload, measured, _ -> {});
    }

    /**
     * Like {@link #after(String, ByteBuffer, Measured)}.
     *
     * @param onLimit is told if a field is omitted, or if older values are evicted
     */
    public Values after(String topic, ByteBuffer payload, Measured measured, Consumer<TrackerLimit> onLimit) {
        StatePayload stored = on(topic);
        ObjectValue message = ObjectValue.of(whole(topic, payload, measured));
        ObjectValue before = stored == null ? null : ObjectValue.of(stored);
        boolean isLate = stored != null && measured.time() < stored.getTime();
        if (isLate && before == null) {
            return this;
        }
        if (message == null && isLate && before != null) {
            before.onReplaced(measured.time());
            return with(before.toStored(), onLimit);
        }
        if (message == null) {
            return with(limited(topic, payload, measured), onLimit);
        }
        if (message.hasOmittedField()) {
            onLimit.accept(TrackerLimit.FIELD_SIZE);
        }
        if (before != null) {
            message.mergeWith(before);
        } else if (stored != null) {
            message.onReplaced(stored.getTime());
        }
        return with(message.toStored(), onLimit);
    }

    /** Returns the values after the messages of both. If two are from the same moment, {@code other} wins. */
    public Values mergedWith(Values other) {
        Values all = this;
        for (StatePayload theirs : other.payloads) {
            StatePayload own = on(theirs.getTopic());
            all = all.with(own == null ? theirs : merged(own, theirs), _ -> {});
        }
        return all;
    }

    private static StatePayload merged(StatePayload first, StatePayload second) {
        boolean isFirstNewer = Measured.ORDER.compare(Measured.of(first), Measured.of(second)) > 0;
        StatePayload newer = isFirstNewer ? first : second;
        StatePayload older = isFirstNewer ? second : first;
        ObjectValue object = ObjectValue.of(newer);
        if (object == null) {
            return newer;
        }
        ObjectValue before = ObjectValue.of(older);
        if (before == null) {
            object.onReplaced(older.getTime());
        } else {
            object.addFieldsOf(before);
        }
        return object.toStored();
    }

    /** Returns the values after a message that replaces the value of its topic name, whatever its time. */
    public Values replacedBy(String topic, ByteBuffer payload, Measured measured) {
        return with(limited(topic, payload, measured), _ -> {});
    }

    private static StatePayload limited(String topic, ByteBuffer payload, Measured measured) {
        return whole(topic, payload.remaining() > MAX_VALUE_BYTES ? null : payload, measured);
    }

    /**
     * Returns the values without some fields of a topic name. The topic name is removed too, unless it has another
     * field or a newer message.
     *
     * @param until fields that are newer than this time stay, in epoch milliseconds
     */
    public Values withoutFields(String topic, Predicate<String> isRemoved, long until) {
        StatePayload stored = on(topic);
        ObjectValue object = stored == null ? null : ObjectValue.of(stored);
        boolean hasNewer = stored != null && stored.getTime() > until;
        if (object != null) {
            object.removeIf(field -> field.measured().time() <= until && isRemoved.test(field.name()));
            if (hasNewer || object.fields().stream().anyMatch(field -> field.json() != null)) {
                return with(object.toStored(), _ -> {});
            }
        }
        return hasNewer ? this : onTopics(other -> !other.equals(topic));
    }

    /** Returns the names of the fields that have a value on a topic name. */
    public List<String> fieldsOn(String topic) {
        StatePayload stored = on(topic);
        ObjectValue object = stored == null ? null : ObjectValue.of(stored);
        return object == null
                ? List.of()
                : object.fields().stream()
                        .filter(field -> field.json() != null)
                        .map(Field::name)
                        .toList();
    }

    /** Returns whether a payload is an object that has had fields, and all of them have been removed. */
    public static boolean hasOnlyRemovedFields(StatePayload stored) {
        ObjectValue object = stored.getFieldTimes().isEmpty() ? null : ObjectValue.of(stored);
        return object != null && object.fields().stream().allMatch(field -> field.json() == null);
    }

    /**
     * Returns a hash of the topic name and the field names of a message. Of two messages with the same shape, the newer
     * one hides the older one completely, so the last message of each shape is enough to compute the values.
     */
    public static int shapeOf(String topic, PayloadSummary payload) {
        Set<String> names = ObjectValue.namesOf(payload);
        if (names == null) {
            return 31 * hashOf(topic) - 1;
        }
        int shape = 31 * hashOf(topic);
        for (String name : names) {
            shape += hashOf(name);
        }
        return shape;
    }

    private static int hashOf(String name) {
        return Hashing.murmur3_32_fixed().hashUnencodedChars(name).asInt();
    }

    /** Returns a payload all of whose fields have the same time. */
    public static StatePayload whole(String topic, @Nullable ByteBuffer payload, Measured measured) {
        return new StatePayload(topic, measured.time(), payload, measured.delay(), /* replacedAt= */ 0L, List.of());
    }

    private Values with(StatePayload changed, Consumer<TrackerLimit> onLimit) {
        List<StatePayload> all = new ArrayList<>(payloads);
        all.removeIf(each -> each.getTopic().equals(changed.getTopic()));
        all.add(changed);
        all.sort(BY_TIME);
        boolean hasTooManyTopics = all.size() > MAX_TOPICS;
        if (hasTooManyTopics) {
            all.remove(0);
        }
        int excess = all.stream().mapToInt(Values::bytesOf).sum() - MAX_BYTES;
        if (hasTooManyTopics || excess > 0) {
            onLimit.accept(TrackerLimit.VALUES);
        }
        // An entity whose topic name keeps changing is always full, so that case reads no payload.
        while (excess > 0 && all.size() > 1 && isOlderThanAllFields(all)) {
            excess -= bytesOf(all.remove(0));
        }
        return new Values(excess > 0 ? withoutOldestFields(all, excess) : all);
    }

    /** Returns whether no field of another topic name is older than the first payload. */
    private static boolean isOlderThanAllFields(List<StatePayload> all) {
        return all.stream()
                .skip(1)
                .flatMap(each -> each.getFieldTimes().stream())
                .allMatch(field -> field.getTime() >= all.get(0).getTime());
    }

    private static List<StatePayload> withoutOldestFields(List<StatePayload> all, int excess) {
        record Part(long time, int bytes, Object fieldOrPayload) {}
        List<Part> parts = new ArrayList<>();
        IdentityHashMap<StatePayload, ObjectValue> objects = new IdentityHashMap<>();
        for (StatePayload payload : all) {
            ObjectValue object = ObjectValue.of(payload);
            if (object != null) {
                objects.put(payload, object);
                object.fields()
                        .forEach(field -> parts.add(new Part(field.measured().time(), bytesOf(field, payload), field)));
            }
            // What is left of an object follows its fields, because the sort is stable.
            parts.add(new Part(payload.getTime(), object == null ? bytesOf(payload) : OVERHEAD_BYTES, payload));
        }
        parts.sort(Comparator.comparingLong(Part::time));
        Set<Object> evicted = Collections.newSetFromMap(new IdentityHashMap<>());
        for (int index = 0, freed = 0; index < parts.size() && freed < excess; index++) {
            evicted.add(parts.get(index).fieldOrPayload);
            freed += parts.get(index).bytes;
        }
        objects.values().forEach(object -> object.removeIf(evicted::contains));
        return all.stream()
                .filter(payload -> !evicted.contains(payload))
                .map(payload ->
                        objects.containsKey(payload) ? objects.get(payload).toStored() : payload)
                .toList();
    }

    private static int bytesOf(StatePayload stored) {
        int bytes = OVERHEAD_BYTES + stored.getTopic().length();
        for (FieldTime field : stored.getFieldTimes()) {
            bytes += OVERHEAD_BYTES + field.getName().length();
        }
        return bytes + (stored.getPayload() == null ? 0 : stored.getPayload().remaining());
    }

    /** Returns a lower bound of the bytes that the eviction of a field frees. */
    private static int bytesOf(Field field, StatePayload payload) {
        int ofTime = field.json() == null || !field.measured().equals(Measured.of(payload))
                ? OVERHEAD_BYTES + field.name().length()
                : 0;
        return ofTime
                + (field.json() == null
                        ? 0
                        : field.name().length()
                                + "\"\":,".length()
                                + field.json().length());
    }

    /** Returns the payload on a topic name; null if there is none. */
    public @Nullable StatePayload on(String topic) {
        for (StatePayload payload : payloads) {
            if (payload.getTopic().equals(topic)) {
                return payload;
            }
        }
        return null;
    }

    /**
     * Returns whether a message is a duplicate of one with the newest time on its topic name, and so changes nothing.
     */
    public boolean endsWith(String topic, ByteBuffer payload, long time) {
        StatePayload stored = on(topic);
        if (stored == null || stored.getTime() != time || stored.getPayload() == null) {
            return false;
        }
        StatePayload next = after(topic, payload, Measured.of(stored)).on(topic);
        return next != null
                && next.getPayload() != null
                && PayloadSummary.of(next.getPayload()).content()
                        == PayloadSummary.of(stored.getPayload()).content()
                && olderFields(next).equals(olderFields(stored))
                // A null for an unknown field is a change, because it keeps a late message from setting that field.
                && datedFields(stored).containsAll(datedFields(next));
    }

    private static Set<String> datedFields(StatePayload payload) {
        return payload.getFieldTimes().stream().map(FieldTime::getName).collect(Collectors.toSet());
    }

    private static Set<String> olderFields(StatePayload payload) {
        return payload.getFieldTimes().stream()
                .filter(field -> field.getTime() < payload.getTime())
                .map(FieldTime::getName)
                .collect(Collectors.toSet());
    }

    /** Returns the values on the topic names that pass a test. */
    public Values onTopics(Predicate<String> test) {
        return new Values(
                payloads.stream().filter(each -> test.test(each.getTopic())).toList());
    }

    /**
     * Returns the values that are still fresh.
     *
     * @param isFresh tests the time of a field, or that of the newest message on a topic name
     */
    public Values onlyFresh(Predicate<Measured> isFresh) {
        List<StatePayload> fresh = new ArrayList<>();
        for (StatePayload payload : payloads) {
            boolean hasOldField =
                    payload.getFieldTimes().stream().map(Measured::of).anyMatch(isFresh.negate());
            ObjectValue object = hasOldField ? ObjectValue.of(payload) : null;
            if (object != null) {
                object.removeIf(field -> !isFresh.test(field.measured()));
            }
            if (isFresh.test(Measured.of(payload))) {
                fresh.add(object == null ? payload : object.toStored());
            }
        }
        return new Values(fresh);
    }

    /** Returns the times of all fields and topic names, in no order, and possibly with duplicates. */
    public Stream<Measured> times() {
        return payloads.stream()
                .flatMap(payload -> Stream.concat(
                        Stream.of(Measured.of(payload)),
                        payload.getFieldTimes().stream().map(Measured::of)));
    }

    /** Returns the time of the newest message in epoch milliseconds; empty if there are no values. */
    public OptionalLong newestTime() {
        return payloads.stream().mapToLong(StatePayload::getTime).max();
    }
}
