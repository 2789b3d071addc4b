package io.hereabouts.history;

import io.hereabouts.history.Series.CounterStep;
import io.hereabouts.history.Series.LevelStep;
import io.hereabouts.history.Series.Step;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.expression.ContentFilter;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Makes random messages and questions, and computes levels and counters minute by minute from all messages. */
final class SeriesOracle {

    private static final int MINUTES = 2_000;
    private static final List<String> ENTITIES = List.of("van/0", "van/1", "van/2");
    private static final List<String> TOPICS = List.of("fleet/a", "fleet/a", "fleet/b", "$hereabouts/aggregates/x/y");
    private static final List<String> UNRELATED = List.of("{}", "{\"battery\": 80}");
    private static final List<String> ENDING = List.of(
            "{\"e\": null}", "{\"e\": {\"v\": null}}", "{\"e\": {}}", "{\"e\": {\"v\": \"x\"}}", "", "off", "3");
    private static final int LEAST_PASSING = 10;

    /** A message whose value is in the field {@code e.v}. The longitude 1 is in the area, and 2 is outside. */
    record Sent(
            String entity,
            String topic,
            int minute,
            int lon,
            boolean replayed,
            String payload,
            @Nullable Integer value) {}

    record Question(EntityScope scope, MessageSelection messages, Measure measure, Steps steps, Instant now) {}

    private final Instant start;
    private final List<Sent> sent = new ArrayList<>();

    /** Creates an oracle whose minute 0 is at a full hour. */
    SeriesOracle(Instant start) {
        this.start = start;
    }

    Sent send(Random random) {
        Integer value = random.nextInt(3) == 0 ? null : random.nextInt(100);
        String entity = any(random, ENTITIES);
        boolean replayed = random.nextInt(entity.equals("van/2") ? 10 : 60) < 9;
        String payload = value == null
                ? any(random, random.nextBoolean() ? UNRELATED : ENDING)
                : "{\"e\": {\"v\": " + value + "}}";
        int lon = random.nextInt(5) == 0 ? 2 : 1;
        sent.add(new Sent(entity, any(random, TOPICS), random.nextInt(MINUTES), lon, replayed, payload, value));
        return sent.getLast();
    }

    /**
     * Makes the readings of a meter, which has long steps back, single faults, restarts and pauses. The meter is the
     * first entity, and all its readings are live.
     */
    List<Sent> sendMeter(Random random) {
        int value = 10_000;
        for (int minute = 0; minute < MINUTES; minute += random.nextInt(50) == 0 ? 90 : 1 + random.nextInt(3)) {
            int luck = random.nextInt(200);
            value = luck == 0 ? value / 2 : luck < 4 ? value - value / 50 : value + random.nextInt(8);
            int reading = luck > 195 ? 0 : value;
            sent.add(new Sent(
                    ENTITIES.get(0), "fleet/a", minute, 1, false, "{\"e\": {\"v\": " + reading + "}}", reading));
        }
        return sent;
    }

    /** Asks for the increases of the meter in hours. Its pauses are longer than the {@code maxAge}. */
    Question askMeter(int fromHour, int toHour) {
        return new Question(
                EntityScope.ALL,
                new MessageSelection(
                        new TimeRange(at(60 * fromHour), at(60 * toHour)),
                        List.of(EntityId.of(ENTITIES.get(0))),
                        null,
                        null),
                new Measure("e.v", SeriesKind.COUNTER, Duration.ofMinutes(30), null, null),
                new Steps(Duration.ofHours(1), ZoneOffset.UTC),
                at(MINUTES));
    }

    Question ask(Random random) {
        int from = random.nextInt(MINUTES + 50) - 50;
        boolean hasArea = random.nextInt(4) == 0;
        List<EntityId> members = ENTITIES.subList(random.nextInt(3), 3).stream()
                .map(EntityId::of)
                .toList();
        return new Question(
                random.nextInt(5) == 0 ? EntityScope.of(List.of(EntityPattern.parse("van/1"))) : EntityScope.ALL,
                new MessageSelection(
                        new TimeRange(at(from), at(from + 1 + random.nextInt(400))),
                        hasArea ? null : members,
                        hasArea ? new Circle(new Location(1, 0), 500) : null,
                        random.nextInt(4) == 0 ? TopicFilter.parse("+/a") : null),
                new Measure(
                        "e.v",
                        random.nextBoolean() ? SeriesKind.LEVEL : SeriesKind.COUNTER,
                        Duration.ofMinutes(any(random, List.of(7, 30, 1_440))),
                        random.nextInt(4) == 0 ? ContentFilter.compile("payload.e.v >= " + LEAST_PASSING) : null,
                        null),
                new Steps(Duration.ofMinutes(any(random, List.of(5, 20, 60))), ZoneOffset.UTC),
                at(from + random.nextInt(1_000)));
    }

    List<Step> answer(Question question) {
        boolean isLevel = question.measure.kind() == SeriesKind.LEVEL;
        int from = minuteOf(question.messages.range().from());
        int to = minuteOf(question.messages.range().to());
        int maxAge = (int) Objects.requireNonNull(question.measure.maxAge()).toMinutes();
        int length = (int) question.steps.length().toMinutes();
        List<EntityId> members = question.messages.entities();
        Map<Integer, DoubleSummaryStatistics> steps = new TreeMap<>();
        for (String entity : ENTITIES) {
            if (!question.scope.contains(entity) || (members != null && !members.contains(EntityId.of(entity)))) {
                continue;
            }
            List<Sent> own = sent.stream()
                    .filter(each -> each.entity.equals(entity))
                    .sorted(Comparator.comparingInt(Sent::minute))
                    .toList();
            List<Sent> readings = readings(question, own);
            for (int minute = from; minute < to; minute++) {
                List<Double> values =
                        isLevel ? level(question, own, minute, maxAge) : increases(question, readings, minute);
                for (double value : values) {
                    steps.computeIfAbsent(Math.floorDiv(minute, length) * length, key -> new DoubleSummaryStatistics())
                            .accept(value);
                }
            }
        }
        List<Step> answer = new ArrayList<>();
        steps.forEach((minute, all) -> answer.add(
                isLevel
                        ? new LevelStep(at(minute), all.getAverage(), all.getMin(), all.getMax(), 60.0 * all.getCount())
                        : new CounterStep(at(minute), all.getSum())));
        return answer;
    }

    /** Returns the value during a minute, if any: that of the live messages alone, or else that of all messages. */
    private List<Double> level(Question question, List<Sent> own, int minute, int maxAge) {
        for (boolean withReplays : List.of(false, true)) {
            Sent held = null;
            for (Sent each : own) {
                if (each.minute > minute || (each.replayed && !withReplays)) {
                    continue;
                }
                if (isOutside(question, each)) {
                    held = null;
                } else if (isOnTopic(question, each) && each.value != null) {
                    held = passes(question, each) ? each : null;
                } else if (isOnTopic(question, each) && each.payload.startsWith("{\"e\"")) {
                    held = null;
                } else if (held != null
                        && held.topic.equals(each.topic)
                        && (ENDING.contains(each.payload) || each.topic.startsWith("$"))) {
                    held = null;
                }
            }
            if (held != null && minute < held.minute + maxAge && at(minute).isBefore(question.now)) {
                return List.of((double) Objects.requireNonNull(held.value));
            }
        }
        return List.of();
    }

    private static List<Sent> readings(Question question, List<Sent> own) {
        List<Sent> all = own.stream()
                .filter(each -> isOutside(question, each) || (isOnTopic(question, each) && passes(question, each)))
                .toList();
        List<Sent> counted = new ArrayList<>();
        for (int i = 0; i < all.size(); i++) {
            if (!all.get(i).replayed
                    || all.subList(0, i).stream().allMatch(Sent::replayed)
                    || all.subList(i, all.size()).stream().allMatch(Sent::replayed)) {
                counted.add(all.get(i));
            }
        }
        return counted;
    }

    private static List<Double> increases(Question question, List<Sent> readings, int minute) {
        List<Double> parts = new ArrayList<>();
        List<Integer> sinceRestart = new ArrayList<>();
        Sent first = null;
        for (int i = 0; i < readings.size() && (first == null || first.minute <= minute); i++) {
            Sent second = readings.get(i);
            if (isOutside(question, second)) {
                first = null;
                continue;
            }
            int highest = sinceRestart.stream().reduce(0, Math::max);
            List<Boolean> areLow = readings.subList(i, readings.size()).stream()
                    .limit(2)
                    .map(each -> !isOutside(question, each) && Objects.requireNonNull(each.value) < highest * 9 / 10.0)
                    .toList();
            if (areLow.equals(List.of(true, false))) {
                continue;
            }
            double after = Objects.requireNonNull(second.value);
            if (first != null && first.minute <= minute && minute < Math.max(first.minute + 1, second.minute)) {
                double increase = areLow.get(0) ? after : Math.max(0, after - highest);
                parts.add(increase / Math.max(1, second.minute - first.minute));
            }
            if (areLow.get(0)) {
                sinceRestart.clear();
            }
            sinceRestart.add(second.value);
            first = second;
        }
        return parts;
    }

    private static boolean isOutside(Question question, Sent message) {
        return question.messages.area() != null && message.lon == 2;
    }

    private static boolean isOnTopic(Question question, Sent message) {
        return question.messages.topic() == null || message.topic.equals("fleet/a");
    }

    private static boolean passes(Question question, Sent message) {
        return message.value != null && (question.measure.filter() == null || message.value >= LEAST_PASSING);
    }

    private Instant at(int minute) {
        return start.plusSeconds(60L * minute);
    }

    private int minuteOf(Instant time) {
        return (int) Duration.between(start, time).toMinutes();
    }

    private static <T> T any(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
