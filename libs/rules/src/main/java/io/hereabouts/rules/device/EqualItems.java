package io.hereabouts.rules.device;

import io.hereabouts.rules.device.Derivation.Derived;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.json.PayloadSummary;
import io.hereabouts.schemas.mqtt.Reading;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Tells apart the items of one list that would be the same {@link Reading}, such as two passengers who board in one
 * second. Stateless.
 */
final class EqualItems {

    /** What identifies a reading, apart from its entity and its time. */
    private record Content(String topic, long payload, List<Double> position) {

        static Content of(Derived item) {
            ReportedLocation at = item.metadata().location();
            return new Content(
                    item.topic().value(),
                    PayloadSummary.of(item.payload()).content(),
                    at != null && at.time().equals(item.metadata().time())
                            ? List.of(at.location().lon(), at.location().lat())
                            : List.of());
        }
    }

    private EqualItems() {}

    /**
     * Dates each repetition a millisecond later. The following items of that time move with it, to keep their order.
     *
     * @param items those of one entity, in the order of their times
     * @param ofMessage the time of the items that have none
     */
    static List<Derived> separate(List<Derived> items, OptionalLong ofMessage) {
        if (items.size() == 1
                || items.stream().map(one -> one.metadata().time()).distinct().count() == items.size()) {
            return items;
        }
        List<Derived> separated = new ArrayList<>(items.size());
        Set<Content> seen = new HashSet<>();
        long first = Long.MAX_VALUE;
        long current = Long.MAX_VALUE;
        for (Derived item : items) {
            OptionalLong time =
                    item.metadata().time().isPresent() ? item.metadata().time() : ofMessage;
            if (time.isEmpty()) {
                separated.add(item);
                continue;
            }
            Content content = Content.of(item);
            if (time.getAsLong() < first || time.getAsLong() > current) {
                first = time.getAsLong();
                current = first;
                seen.clear();
            } else if (seen.contains(content)) {
                current++;
                seen.clear();
            }
            seen.add(content);
            separated.add(item.with(item.metadata().dated(current)));
        }
        return separated;
    }
}
