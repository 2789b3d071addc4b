package io.hereabouts.system;

import io.hereabouts.system.Town.Message;
import io.hereabouts.system.Town.Place;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * The reference model of what Hereabouts knows about the entities of a {@link Town}. It keeps every message, and
 * computes each answer from the messages in the order of their times. It uses no code of the product. All times are in
 * seconds since 1970.
 */
final class TownModel {

    /** The value of a field, which is empty for JSON's null, and the message that has set it. */
    record Field(Optional<Object> value, Message source) {}

    private final long maxAge;
    /** The first arrival of each distinct message. */
    private final Map<Message, Long> arrivals = new LinkedHashMap<>();

    /** The messages of which only the history still knows. */
    private final Set<Message> forgotten = new HashSet<>();

    /** The live messages that an entity had each time it was forgotten. */
    private final Map<String, List<List<Message>>> formerTracks = new HashMap<>();

    TownModel(long maxAge) {
        this.maxAge = maxAge;
    }

    void add(Message message, long arrival) {
        arrivals.putIfAbsent(message, arrival);
    }

    void forget(String entity) {
        formerTracks.computeIfAbsent(entity, any -> new ArrayList<>()).add(messages(entity, false));
        forgotten.addAll(messages(each -> each.entity().equals(entity)));
    }

    /** Counts the live events of an entity. Forgetting the entity has added the end of whatever had begun. */
    int events(String entity, ToIntFunction<List<Message>> beginningsAndEnds) {
        return beginningsAndEnds.applyAsInt(messages(entity, false))
                + formerTracks.getOrDefault(entity, List.of()).stream()
                        .mapToInt(beginningsAndEnds)
                        .map(count -> count + count % 2)
                        .sum();
    }

    private List<Message> messages(Predicate<Message> condition) {
        return arrivals.keySet().stream()
                .filter(condition)
                .sorted(Comparator.comparingLong(Message::time))
                .toList();
    }

    List<Message> messages(String entity, boolean replayed) {
        return messages(
                each -> each.entity().equals(entity) && each.replayed() == replayed && !forgotten.contains(each));
    }

    /** Returns the messages that the state shows: the replayed ones only if there is no live one. */
    List<Message> shown(String entity) {
        return messages(entity, messages(entity, false).isEmpty());
    }

    // Values, position and age. Every other answer is derived from these three.

    static Map<String, Map<String, Field>> fieldsByTopic(List<Message> messages) {
        Map<String, Map<String, Field>> topics = new TreeMap<>();
        for (Message message : messages) {
            Map<String, Field> fields = topics.computeIfAbsent(message.topic(), topic -> new TreeMap<>());
            message.fields().forEach((name, value) -> fields.put(name, new Field(value, message)));
        }
        return topics;
    }

    /** Returns the newest value of a field on any topic name, unless that value is null. */
    static Optional<Field> value(List<Message> messages, String name) {
        return fieldsByTopic(messages).values().stream()
                .map(fields -> fields.get(name))
                .filter(Objects::nonNull)
                .max(Comparator.comparingLong(field -> field.source().time()))
                .filter(field -> field.value().isPresent());
    }

    static Optional<Double> position(String entity, List<Message> messages) {
        return lastFix(messages).flatMap(Message::lon).or(() -> Optional.ofNullable(Town.FIXED.get(entity)));
    }

    /** Returns the message from which the age of an entity counts. */
    static Message measurement(List<Message> messages) {
        return lastFix(messages).orElse(messages.getLast());
    }

    private static Optional<Message> lastFix(List<Message> messages) {
        return messages.stream().filter(each -> each.lon().isPresent()).reduce((older, newer) -> newer);
    }

    private boolean isFresh(Message message, long now) {
        return now - (message.replayed() ? arrivals.getOrDefault(message, 0L) : message.time()) < maxAge;
    }

    private static Optional<Double> number(Optional<Object> value) {
        return value.filter(Integer.class::isInstance).map(each -> ((Integer) each).doubleValue());
    }

    // Aggregates

    /** Returns the result of an aggregate for a place, from either the live or the replayed messages. */
    Map<String, Number> result(Town.Aggregate rule, Place place, boolean replayed, long now) {
        DoubleSummaryStatistics values = new DoubleSummaryStatistics();
        int members = 0;
        int reporting = 0;
        for (String entity : Town.ENTITIES) {
            List<Message> messages = messages(entity, replayed);
            boolean isMember = entity.startsWith(rule.prefix())
                    && (rule.isOnCollection()
                            ? !messages.isEmpty() && place.contains(position(entity, messages))
                            : place.contains(position(entity, List.of())));
            members += isMember ? 1 : 0;
            if (isMember && rule.field().isEmpty()) {
                // Each replayed message renews the age of a replayed position.
                List<Message> ages = replayed || messages.isEmpty() ? messages : List.of(measurement(messages));
                reporting += ages.stream().anyMatch(each -> isFresh(each, now)) ? 1 : 0;
            } else if (isMember) {
                value(messages, rule.field())
                        .filter(field -> isFresh(field.source(), now))
                        .flatMap(field -> number(field.value()))
                        .ifPresent(values::accept);
            }
        }
        Map<String, Number> result = summary(values, Map.of("sum", values.getSum()));
        result.putAll(Map.of("members", members, "reporting", reporting + values.getCount()));
        return result;
    }

    // Visits

    /**
     * Returns how often an entity has entered or left a geofence. If the number is odd, the entity is inside. A late
     * fix adds events, but does not change where the newer fixes have put the entity, which matters only within the
     * hysteresis.
     */
    int crossings(Town.Geofence geofence, List<Message> messages) {
        int crossings = 0;
        boolean withoutLateFixes = false;
        for (Message fix :
                messages.stream().filter(each -> each.lon().isPresent()).toList()) {
            boolean wasInside = crossings % 2 == 1;
            boolean isInside = geofence.contains(fix.lon(), isLate(fix) ? wasInside : withoutLateFixes);
            withoutLateFixes = isLate(fix) ? withoutLateFixes : isInside;
            crossings += isInside == wasInside ? 0 : 1;
        }
        return crossings;
    }

    /** Returns whether an alarm takes an entity to be inside a geofence. An entity without a fix has no visits. */
    boolean isInside(Town.Geofence geofence, String entity) {
        List<Message> messages = shown(entity);
        return lastFix(messages).isPresent()
                ? crossings(geofence, messages) % 2 == 1
                : geofence.place().contains(position(entity, messages));
    }

    private boolean isLate(Message fix) {
        return arrivals.keySet().stream()
                .takeWhile(each -> !each.equals(fix))
                .anyMatch(each -> each.entity().equals(fix.entity())
                        && each.replayed() == fix.replayed()
                        && each.lon().isPresent()
                        && each.time() > fix.time());
    }

    // Alarms

    /** Returns how often the alarm of an entity has been raised or cleared. If the number is odd, it is raised. */
    static int changes(Town.Alarm rule, String entity, List<Message> messages) {
        // A replay starts no timer.
        return changes(rule, entity, messages, (message, next) -> !message.replayed());
    }

    /**
     * Returns the number of {@link #changes} that the tracker must at least report. In a buffer, the next message can
     * arrive before the timer of {@code for} has elapsed, and can then end a condition that has held for long enough.
     */
    int leastChanges(Town.Alarm rule, String entity, List<Message> messages) {
        return changes(
                rule,
                entity,
                messages,
                (message, next) -> next.map(each -> arrivals.get(each) - arrivals.get(message)
                                >= Math.min((double) (each.time() - message.time()), rule.seconds() + 1))
                        .orElse(true));
    }

    private static int changes(
            Town.Alarm rule,
            String entity,
            List<Message> messages,
            BiPredicate<Message, Optional<Message>> holdsUntilNext) {
        int changes = 0;
        boolean isInDepot = false;
        boolean holds = false;
        long since = 0;
        for (int i = 0; i < messages.size(); i++) {
            Message message = messages.get(i);
            Optional<Double> position = position(entity, messages.subList(0, i + 1));
            // An alarm causes events, so the hysteresis counts.
            isInDepot = Town.DEPOT_GEOFENCE.contains(position, isInDepot);
            boolean applies = !rule.isOutsideDepot() || (position.isPresent() && !isInDepot);
            Optional<Double> value = number(message.fields().getOrDefault(rule.field(), Optional.empty()));
            since = holds ? since : message.time();
            boolean isRemoved = Optional.empty().equals(message.fields().get(rule.field()));
            holds = applies
                    && !isRemoved
                    && value.map(each -> each > Town.THRESHOLD).orElse(holds);

            Optional<Message> next = messages.stream().skip(i + 1).findFirst();
            long until = holdsUntilNext.test(message, next)
                    ? next.map(Message::time).orElse(Long.MAX_VALUE)
                    : value.isPresent() ? message.time() : since;
            boolean wasRaised = changes % 2 == 1;
            boolean isRaised = holds && (wasRaised || until - since >= rule.seconds());
            changes += isRaised == wasRaised ? 0 : 1;
        }
        return changes;
    }

    /**
     * Returns whether the live {@code temp} and {@code rpm} of an entity both exceed the threshold, whichever messages
     * they came in. Returns empty if one of them is no number, or if the newest message with one of them was overtaken,
     * because the tracker tests a message only once.
     */
    Optional<Boolean> isWarmAndRunning(String entity) {
        List<Message> live = messages(entity, false);
        List<Message> byArrival = arrivals.keySet().stream()
                .filter(each -> live.contains(each) && each.topic().endsWith("/main"))
                .toList();
        List<Field> fields = Stream.of("temp", "rpm")
                .flatMap(name -> value(live, name).stream())
                .filter(field -> number(field.value()).isPresent())
                .toList();
        if (fields.size() < 2) {
            return Optional.empty();
        }
        Message newest = Collections.max(
                        fields, Comparator.comparingLong(field -> field.source().time()))
                .source();
        int index = byArrival.indexOf(newest);
        boolean isInOrder = fields.stream().allMatch(field -> byArrival.indexOf(field.source()) <= index)
                && byArrival.stream().limit(index).allMatch(each -> each.time() < newest.time());
        return isInOrder
                ? Optional.of(
                        fields.stream().allMatch(field -> number(field.value()).orElseThrow() > Town.THRESHOLD))
                : Optional.empty();
    }

    // Series. Each method returns one step, which is empty if the step has no value.

    private List<Message> readings(String entity, String field) {
        return messages(each -> each.entity().equals(entity)
                && number(each.fields().getOrDefault(field, Optional.empty())).isPresent());
    }

    private static double reading(Message message, String field) {
        return number(message.fields().getOrDefault(field, Optional.empty())).orElseThrow();
    }

    Map<String, Number> sample(Collection<String> entities, String field, long from, long to) {
        DoubleSummaryStatistics values = entities.stream()
                .flatMap(entity -> readings(entity, field).stream())
                .filter(each -> each.time() >= from && each.time() < to)
                .mapToDouble(each -> reading(each, field))
                .summaryStatistics();
        return summary(values, Map.of("count", values.getCount(), "sum", values.getSum()));
    }

    /** Averages the value that the latest state should have had in each second. */
    Map<String, Number> level(Collection<String> entities, String field, long from, long to) {
        DoubleSummaryStatistics seconds = new DoubleSummaryStatistics();
        for (String entity : entities) {
            List<Message> messages = messages(each -> each.entity().equals(entity) && !each.replayed());
            for (int i = 0; i < messages.size(); i++) {
                Optional<Field> held = value(messages.subList(0, i + 1), field);
                long end = Math.min(
                        to, i + 1 < messages.size() ? messages.get(i + 1).time() : to);
                for (long second = Math.max(from, messages.get(i).time()); second < end; second++) {
                    long now = second;
                    held.filter(each -> isFresh(each.source(), now))
                            .flatMap(each -> number(each.value()))
                            .ifPresent(seconds::accept);
                }
            }
        }
        return summary(seconds, Map.of("seconds", seconds.getCount()));
    }

    Map<String, Number> counter(Collection<String> entities, String field, long from, long to) {
        Map<String, Number> step = new HashMap<>();
        for (String entity : entities) {
            List<Message> readings = new ArrayList<>(readings(entity, field));
            double highest = readings.isEmpty() ? 0 : reading(readings.get(0), field);
            for (int i = 1; i < readings.size(); i++) {
                boolean isLow = reading(readings.get(i), field) < 0.9 * highest;
                if (isLow && i + 1 < readings.size() && reading(readings.get(i + 1), field) >= 0.9 * highest) {
                    // A single low reading is a fault.
                    readings.remove(i);
                    isLow = false;
                }
                Message before = readings.get(i - 1);
                Message after = readings.get(i);
                double increase = Math.max(0, reading(after, field) - (isLow ? 0 : highest));
                highest = (isLow ? 0 : highest) + increase;
                long overlap = Math.min(to, after.time()) - Math.max(from, before.time());
                if (overlap > 0) {
                    double share = increase * overlap / (after.time() - before.time());
                    step.merge("increase", share, (one, other) -> one.doubleValue() + other.doubleValue());
                }
            }
        }
        return step;
    }

    /** Returns the mean, the minimum, the maximum and some more numbers, or nothing if there are no values. */
    private static Map<String, Number> summary(DoubleSummaryStatistics values, Map<String, Number> more) {
        Map<String, Number> summary = new HashMap<>();
        if (values.getCount() > 0) {
            summary.putAll(Map.of("mean", values.getAverage(), "min", values.getMin(), "max", values.getMax()));
            summary.putAll(more);
        }
        return summary;
    }
}
