package io.hereabouts.history;

import static io.hereabouts.history.HistoryContract.ALL_EVENTS;
import static io.hereabouts.history.HistoryContract.FLEET;
import static io.hereabouts.history.HistoryContract.NOON;
import static io.hereabouts.history.HistoryContract.POSITIONS;
import static io.hereabouts.history.HistoryContract.VAN;
import static io.hereabouts.history.Publications.NAMES;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import com.google.common.base.Splitter;
import com.google.common.base.Strings;
import io.hereabouts.history.HistoryContract.Partition;
import io.hereabouts.history.HistoryCorrections.ListedReplay;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.rules.history.HistoryRule;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TaskHeader;
import io.hereabouts.schemas.mqtt.CorrectionRequest;
import io.hereabouts.schemas.mqtt.ReplayPeriod;
import io.hereabouts.schemas.mqtt.ReplayPeriod.TestedAlarm;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.ReplayedTimes;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Replacing and undoing replays, and erasing ranges of time, in the database of a {@link HistoryContract}. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class CorrectionContract {

    private static final int DAY = 24 * 60;
    private static final int WEEK = 7 * DAY;
    private static final Instant EIGHT = Instant.parse("2024-03-04T08:00:00Z");

    final HistoryContract history;
    private Partition messages;
    private Partition events;
    private Instant now = NOON;
    private Runnable onFix = () -> {};
    private List<String> undetected = List.of();
    private boolean hasAlarm;
    private int delay;
    private boolean hasClear;
    private boolean isPlace;

    /** The replays that the tracker has begun with the alarm of an earlier one. */
    private final Set<String> continued = new HashSet<>();

    CorrectionContract(HistoryContract history) {
        this.history = history;
    }

    @BeforeAll
    void open(@TempDir Path directory) {
        history.open(directory);
    }

    @AfterAll
    void close() {
        history.close();
    }

    @BeforeEach
    void clear() throws Exception {
        history.clear();
        now = NOON;
        onFix = () -> {};
        undetected = List.of();
        hasAlarm = false;
        delay = 0;
        hasClear = false;
        isPlace = false;
        continued.clear();
        messages = history.new Partition();
        events = history.new Partition();
        history.database.write(sql -> {
            for (String table :
                    List.of("replays", "replay_periods", "replayed_visits", "result_spans", "corrections")) {
                sql.update("DELETE FROM " + table);
            }
        });
    }

    private static Instant at(int minute) {
        return EIGHT.plus(Duration.ofMinutes(minute));
    }

    private static long minuteOf(Instant time) {
        return Duration.between(EIGHT, time).toMinutes();
    }

    private Instant tick() {
        now = now.plusSeconds(1);
        return now;
    }

    private static Publication of(String replay, Publication publication) {
        publication.put("edge", "");
        publication.put("userProperties", ReplayedProperty.marks(replay, NAMES));
        return publication;
    }

    private void row(String replay, int minute, String payload) {
        messages.add(tick(), VAN, of(replay, Publications.fix("fleet/7", at(minute), 1, payload)));
    }

    /** Replays a message of minute 5 whose fix is from minute 1. */
    private void olderFix(String replay, double lon) {
        Publication message = of(replay, Publications.fix("fleet/7", at(5), 1, "1"));
        message.put("location", new LonLat(lon, 0.0, 0f, true, at(1).toEpochMilli()));
        List<UserProperty> properties = new ArrayList<>(message.getUserProperties());
        properties.add(new UserProperty(NAMES.eventTime(), at(5).toString()));
        message.put("userProperties", properties);
        messages.add(tick(), VAN, message);
    }

    /** Returns the times between pairs of minutes. */
    private static ReplayedTimes times(int... bounds) {
        return new ReplayedTimes(
                Arrays.stream(bounds).mapToObj(each -> at(each).toEpochMilli()).toList());
    }

    static ReplayPeriod periodOf(
            String replay, ReplayedTimes times, long began, int messages, @Nullable Long firstFix) {
        return new ReplayPeriod(
                replay,
                times.first(),
                times.last(),
                times.gaps(),
                began,
                messages,
                firstFix,
                List.of(),
                Map.of(),
                List.of());
    }

    private void period(String entity, ReplayPeriod period) {
        events.add(now, entity, Publications.unlocated(ReplayPeriod.TOPIC, now, period.toJson()));
    }

    private void period(String replay, int first, int last, boolean hasFixes, String... untested) {
        period(replay, times(first, last), first, hasFixes, untested);
    }

    /** @param testedSince the minute of the first fix, and of the first row that the alarm tests */
    private void period(String replay, ReplayedTimes times, int testedSince, boolean hasFixes, String... untested) {
        long since = at(testedSince).toEpochMilli();
        var test = new TestedAlarm(since, delay * 60_000L, hasClear, continued.contains(replay));
        period(
                VAN,
                new ReplayPeriod(
                        replay,
                        times.first(),
                        times.last(),
                        times.gaps(),
                        tick().toEpochMilli(),
                        isPlace ? 0 : 2,
                        hasFixes ? since : null,
                        List.of(untested),
                        untested.length == 0 ? Map.of("sites", test) : Map.of(),
                        undetected));
    }

    private void event(String replay, String kind, String site, int since, int minute) {
        event(TrackerTopics.EVENTS, replay, kind, site, since, minute);
    }

    private void event(String prefix, String replay, String kind, String site, int since, int minute) {
        String held = kind.equals("cleared") ? ", \"held\": \"" + at(minute - 1) + "\"" : "";
        Publication event =
                Publications.event(prefix, kind, site, at(since), at(minute), ", \"replayed\": true" + held);
        events.add(tick(), VAN, of(replay, event));
    }

    private void visit(String replay, String site, int entered, int left) {
        event(replay, "enter", site, entered, entered);
        event(replay, "exit", site, entered, left);
    }

    private void openVisit(String replay, String site, int entered, int lastFix) {
        event(replay, "enter", site, entered, entered);
        stillAt(replay, site, entered, lastFix);
    }

    private void request(CorrectionRequest request) {
        Publication erase = Publications.unlocated(TrackerTopics.ERASE, tick(), CorrectionRequest.NO_ENTITY);
        erase.put("correlationData", request.encode());
        String key = new String(Keys.forgetPrefix(), UTF_8);
        messages.add(now, key, erase);
        events.add(now, key, erase, new TaskHeader(0, 1).toHeaders());
    }

    private void undo(String replay) {
        request(CorrectionRequest.undo("undo " + replay, replay));
    }

    private void erase(String prefix, int from, int to) {
        request(new CorrectionRequest(
                "erase", null, prefix, List.of(), at(from).toEpochMilli(), at(to).toEpochMilli()));
    }

    private List<String> rows() throws Exception {
        messages.recordWith(POSITIONS);
        return storedRows();
    }

    private List<String> storedRows() throws Exception {
        Recorder.finishErasures(history.database);
        return history.database.read(sql -> {
            List<String> rows = new ArrayList<>();
            for (MessageSegment segment : MessageSegment.during(sql, TimeRange.ALL)) {
                rows.addAll(sql.list(
                        new Select("time, payload", segment.table()),
                        row -> minuteOf(sql.time(row, 1)) + " " + row.getString(2)));
            }
            return rows.stream().sorted().toList();
        });
    }

    private List<String> rowsAfterANewRule() throws Exception {
        messages.recordWith(FLEET, POSITIONS);
        return storedRows();
    }

    private List<String> visits() throws Exception {
        events.recordWith(ALL_EVENTS);
        return history.database.read(sql -> sql.list(
                new Select("geofence, entered, exited", "visits").then("ORDER BY entered, geofence"),
                row -> row.getString(1) + " " + minuteOf(sql.time(row, 2)) + "-" + minuteOf(sql.time(row, 3))));
    }

    private List<String> events() throws Exception {
        events.recordWith(ALL_EVENTS);
        return history.database.read(sql -> sql.list(
                new Select("event, time", "events").then("ORDER BY time, event"),
                row -> row.getString(1) + " " + minuteOf(sql.time(row, 2))));
    }

    private List<String> listed() throws Exception {
        return new HistoryCorrections(history.database)
                .replays(EntityScope.ALL, null, 9).stream()
                        .map(ListedReplay::id)
                        .toList();
    }

    private void result(String replay, String aggregate, int minute, String payload) {
        result(replay, aggregate, times(minute, minute), payload);
    }

    private void result(String replay, String aggregate, ReplayedTimes rows, String payload) {
        String topic = TrackerTopics.AGGREGATES + aggregate + "/" + VAN;
        Publication result = Publications.fix(topic, Instant.ofEpochMilli(rows.last()), 1, payload);
        result.put("correlationData", rows.toCorrelationData());
        messages.add(tick(), VAN, of(replay, result));
    }

    private List<String> results() throws Exception {
        events.recordWith(ALL_EVENTS);
        messages.recordWith(new HistoryRule("results", TopicFilter.parse(TrackerTopics.AGGREGATES + "#"), 3));
        return storedRows();
    }

    @ParameterizedTest
    @CsvSource({"false, a", "true, a", "false, ''"})
    void shouldReplaceTheResultsOfAnAggregateFromTheStartOfAReplay(boolean lags, String first) throws Exception {
        period("unrelated", 20, 30, /* hasFixes= */ false);
        for (int minute : List.of(0, 2, 4, 5, 8)) {
            result(first, "flow", minute, "381");
        }
        result(first, "speed", 3, "50");
        List<String> wrong = List.of("0 381", "2 381", "3 50", "4 381", "5 381", "8 381");
        if (!lags) {
            assertThat(results()).isEqualTo(wrong);
        }

        period("b", 1, 6, /* hasFixes= */ false);
        result("b", "flow", 3, "281");
        if (!lags) {
            assertThat(results()).containsExactly("0 381", "3 281", "3 50", "4 381", "5 381", "8 381");
        }
        result("b", "flow", 5, "381");
        result("b", "flow", 6, "282");
        assertThat(results()).containsExactly("0 381", "3 281", "3 50", "5 381", "6 282", "8 381");

        result("c", "flow", 6, "1");
        result("c", "flow", 9, "2");
        assertThat(results()).containsExactly("0 381", "3 281", "3 50", "5 381", "6 1", "9 2");

        undo("b");
        assertThat(results()).containsExactly("0 381", "2 381", "3 50", "4 381", "5 381", "6 1", "9 2");
        undo("c");
        assertThat(results()).isEqualTo(wrong);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReplaceARowWithTheSameFieldsAndRestoreItWithAnUndo(boolean lags) throws Exception {
        row("a", 1, "{\"n\":381}");
        row("a", 1, "{\"n\":382}");
        row("a", 1, "{\"v\":5}");
        row("a", 2, "{\"n\":7}");
        if (!lags) {
            assertThat(rows()).hasSize(4);
        }
        row("b", 1, "{\"n\":281}");
        row("b", 2, "{\"n\":7}");
        assertThat(rows()).containsExactly("1 {\"n\":281}", "1 {\"v\":5}", "2 {\"n\":7}");

        undo("b");
        assertThat(rows()).containsExactly("1 {\"n\":381}", "1 {\"n\":382}", "1 {\"v\":5}", "2 {\"n\":7}");
        undo("a");
        assertThat(rows()).isEmpty();
    }

    @Test
    void shouldNeverReplaceALiveMessage() throws Exception {
        messages.add(at(1).plusMillis(20), VAN, Publications.dated("fleet/7", at(1), 1, "{\"n\":1}"));
        row("a", 1, "{\"n\":2}");
        row("b", 1, "{\"n\":1}");
        assertThat(rows()).containsExactly("1 {\"n\":1}");

        undo("a");
        undo("b");
        assertThat(rows()).containsExactly("1 {\"n\":1}");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRestoreARowWhoseCorrectionEqualsALiveMessage(boolean isLiveLate) throws Exception {
        Publication live = Publications.dated("fleet/7", at(1), 1, "1");
        if (!isLiveLate) {
            messages.add(tick(), VAN, live);
        }
        row("a", 1, "2");
        assertThat(rows()).contains("1 2");
        row("b", 1, "1");
        assertThat(rows()).containsExactly("1 1");
        if (isLiveLate) {
            messages.add(tick(), VAN, live);
            assertThat(rows()).containsExactly("1 1");
        }
        row("c", 1, "3");
        assertThat(rows()).containsExactly("1 1", "1 3");

        undo("c");
        assertThat(rows()).containsExactly("1 1");
        undo("b");
        assertThat(rows()).containsExactly("1 1", "1 2");
        undo("a");
        assertThat(rows()).containsExactly("1 1");
    }

    @Test
    void shouldRestoreAFixWhoseCorrectionEqualsALiveFix() throws Exception {
        messages.add(tick(), VAN, Publications.dated("fleet/7", at(1), 1, "1"));
        olderFix("a", 2);
        assertThat(rows()).containsExactly("1 1", "1 null");
        olderFix("b", 1);
        assertThat(rows()).containsExactly("1 1");

        undo("b");
        assertThat(rows()).containsExactly("1 1", "1 null");
    }

    @Test
    void shouldShowTheLastReplayThatIsLeftInWhicheverOrderTheyAreUndone() throws Exception {
        for (String replay : List.of("1", "2", "3")) {
            row(replay, 1, replay);
            assertThat(rows()).containsExactly("1 " + replay);
        }
        undo("2");
        assertThat(rows()).containsExactly("1 3");
        undo("3");
        assertThat(rows()).containsExactly("1 1");
    }

    @Test
    void shouldBringNothingBackWhenKafkaIsReadAgain() throws Exception {
        row("a", 1, "1");
        row("b", 1, "2");
        row("c", 1, "3");
        row("c", 2, "3");
        undo("c");
        assertThat(rows()).containsExactly("1 2");

        assertThat(rowsAfterANewRule()).containsExactly("1 2");
        undo("b");
        assertThat(rowsAfterANewRule()).containsExactly("1 1");
    }

    @Test
    void shouldUndoAReplayWhoseMessagesAreNotRecordedYet() throws Exception {
        row("a", 1, "1");
        row("b", 1, "2");
        undo("b");
        events.recordWith(ALL_EVENTS);
        var corrections = new HistoryCorrections(history.database);
        history.database.write(sql -> Recording.replaceAll(sql, List.of(ALL_EVENTS, POSITIONS)));
        assertThat(corrections.isDone("undo b")).isFalse();

        assertThat(rows()).containsExactly("1 1");
        assertThat(corrections.isDone("undo b")).isTrue();
    }

    @Test
    void shouldReplaceAFixThatIsOlderThanItsMessage() throws Exception {
        for (String replay : List.of("a", "b")) {
            olderFix(replay, 1);
            assertThat(rows()).containsExactly("1 null");
        }
        undo("a");
        assertThat(rows()).containsExactly("1 null");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReplaceTheRowsThatAnOlderReleaseHasReplayed(boolean hasShapes) throws Exception {
        row("", 1, "{\"n\":381}");
        row("", 2, "{\"n\":7}");
        messages.recordWith(POSITIONS);
        history.database.write(sql -> {
            String table = MessageSegment.all(sql).getFirst().table();
            sql.update("DROP INDEX " + table + "_by_replay");
            sql.update("ALTER TABLE " + table + " DROP COLUMN replay");
            sql.update("UPDATE " + table + " SET shape = NULL WHERE NOT ?", hasShapes);
            sql.update("UPDATE segments SET has_replay_ids = false, has_shapes = ?, name = 'old'", hasShapes);
            sql.update("DELETE FROM replays");
        });

        row("a", 1, "{\"n\":281}");
        assertThat(rows()).containsExactly("1 {\"n\":281}", "2 {\"n\":7}");
        undo("a");
        assertThat(rows()).containsExactly("1 {\"n\":381}", "2 {\"n\":7}");
    }

    @Test
    void shouldNeitherHideNorReplaceWithALaterRowWithoutAnId() throws Exception {
        row("a", 1, "1");
        assertThat(rows()).hasSize(1);
        row("", 1, "2");
        assertThat(rows()).containsExactly("1 1", "1 2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", ""})
    void shouldReplaceTheEventsAndVisitsOfAPeriodAndRestoreThem(String first) throws Exception {
        if (!first.isEmpty()) {
            period(first, 0, 90, true);
        }
        visit(first, "site/1", 10, 20);
        visit(first, "site/2", 30, 40);
        visit(first, "site/3", 70, 80);
        assertThat(visits()).hasSize(3);
        period("b", 0, 60, true);
        visit("b", "site/1", 10, 25);

        assertThat(visits()).containsExactly("site/1 10-25", "site/3 70-80");
        assertThat(events()).containsExactly("enter 10", "exit 25", "enter 70", "exit 80");
        assertThat(listed()).startsWith("b");

        undo("b");
        assertThat(visits()).containsExactly("site/1 10-20", "site/2 30-40", "site/3 70-80");
        assertThat(events()).hasSize(6);
        assertThat(listed()).doesNotContain("b");
    }

    @Test
    void shouldKeepAStayWholeIfOneOfItsFixesIsReplayedAgain() throws Exception {
        period("a", 0, 60, true);
        visit("a", "site/1", 10, 50);
        period("b", 30, 30, true);
        visit("b", "site/1", 30, 30);
        assertThat(visits()).containsExactly("site/1 10-50");

        undo("a");
        assertThat(visits()).containsExactly("site/1 30-30");
    }

    /** Replays one fix a minute as the tracker does if it knows no state: at the site for an x, and away for a dot. */
    private void trip(String replay, int first, String fixes) {
        var _ = trip(replay, first, fixes, -1);
    }

    /**
     * @param entered the start of the visit that the replay continues, or -1
     * @return the same for the visit that is open at the end
     */
    private int trip(String replay, int first, String fixes, int entered) {
        int since = entered;
        for (int minute = first; minute < first + fixes.length(); minute++) {
            period(replay, first, minute, true);
            boolean isInside = fixes.charAt(minute - first) == 'x';
            if (isInside != (since >= 0)) {
                event(replay, isInside ? "enter" : "exit", "site/1", isInside ? minute : since, minute);
                if (hasAlarm) {
                    event(replay, isInside ? "raised" : "cleared", "site/1", isInside ? minute : since, minute);
                }
                since = isInside ? minute : -1;
            }
            if (isInside) {
                stillAt(replay, "site/1", since, minute);
            }
            onFix.run();
        }
        return since;
    }

    private void stillAt(String replay, String site, int since, int minute) {
        String members = ", \"replayed\": true, \"reason\": \"open\"";
        Publication event = Publications.event(TrackerTopics.VISITS, "exit", site, at(since), at(minute), members);
        events.add(tick(), VAN, of(replay, event));
    }

    @Test
    void shouldKeepAVisitThroughTheNightsIfTheNewestDayIsReplayedFirst() throws Exception {
        trip("wednesday", 1200, "xx.");
        trip("tuesday", 600, "xxx");
        assertThat(visits()).containsExactly("site/1 600-1202");
        trip("monday", 0, ".xx");
        assertThat(visits()).containsExactly("site/1 1-1202");
        assertThat(events()).containsExactly("enter 1", "exit 1202");
        Select exit = new Select("since, payload", "events").where("event = 'exit'");
        List<String> start = history.database.read(sql ->
                sql.list(exit, row -> minuteOf(sql.time(row, 1)) + " " + row.getString(2)));
        assertThat(start).singleElement().asString().startsWith("1 ").contains("T08:01:00");

        undo("wednesday");
        assertThat(visits()).containsExactly("site/1 1-602");
        assertThat(events()).containsExactly("enter 1");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10})
    void shouldEqualOneWholeReplayInWhicheverOrderItsPartsAreReplayed(int seed) throws Exception {
        Random random = new Random(seed);
        String fixes = fixes(random, 24);
        hasAlarm = true;
        trip("whole", 0, fixes);
        List<List<String>> whole = List.of(visits(), events());
        undo("whole");

        record Part(int first, int last) {}
        List<Part> parts = new ArrayList<>();
        for (int first = 0; first < 24; first = parts.getLast().last + 1) {
            parts.add(new Part(first, Math.min(23, first + random.nextInt(6))));
        }
        random.ints(4, 0, 20).forEach(first -> parts.add(new Part(first, first + random.nextInt(5))));
        parts.add(parts.get(1));
        Collections.shuffle(parts, random);
        onFix = () -> {
            if (random.nextInt(4) == 0) {
                assertThatNoException().isThrownBy(this::events);
            }
        };
        // Like the tracker, a replay continues from the one that ends before it, unless it begins amid another.
        TreeMap<Integer, Integer> openAt = new TreeMap<>();
        for (int index = 0; index < parts.size(); index++) {
            Part part = parts.get(index);
            boolean isAmid = parts.subList(0, index).stream()
                    .anyMatch(older -> older.first < part.first && older.last >= part.first);
            var before = isAmid ? null : openAt.lowerEntry(part.first);
            if (before != null) {
                continued.add("part" + index);
            }
            String own = fixes.substring(part.first, part.last + 1);
            openAt.put(part.last, trip("part" + index, part.first, own, before == null ? -1 : before.getValue()));
        }
        assertThat(List.of(visits(), events())).as("%s in %s", fixes, parts).isEqualTo(whole);
    }

    /** Replays rows that are some days apart, of which each x raises the alarm after the {@link #delay}. */
    private void sparseRows(String replay, IntUnaryOperator minuteOfRow, int first, String rows) {
        int start = minuteOfRow.applyAsInt(first);
        ReplayedTimes times = times(start, start);
        int since = -1;
        boolean isRaised = false;
        for (int row = 0; row < rows.length(); row++) {
            int minute = minuteOfRow.applyAsInt(first + row);
            times = times.union(times(minute, minute));
            period(replay, times, start, /* hasFixes= */ false);
            boolean holds = rows.charAt(row) == 'x';
            since = holds && since < 0 ? minute : since;
            if (isRaised != (holds && minute - since >= delay)) {
                isRaised = !isRaised;
                event(replay, isRaised ? "raised" : "cleared", "site/1", since, minute);
                since = minute;
            }
            since = holds ? since : -1;
            onFix.run();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
    void shouldEqualAReplayOfTheRightRowsIfSomeSparseRowsAreCorrected(int seed) throws Exception {
        Random random = new Random(seed);
        isPlace = seed % 2 == 0;
        delay = seed / 2 % 2 * 60;
        List<IntUnaryOperator> calendars =
                List.of(row -> row * WEEK, row -> row * 30 * DAY, row -> row / 5 * WEEK + row % 5 * DAY);
        IntUnaryOperator calendar = calendars.get(seed % 3);
        // With a delay, a correction that begins amid a condition raises its alarm late.
        String before = fixes(random, 1 + random.nextInt(8)) + (delay > 0 ? "." : "");
        String after = fixes(random, 12);
        String first = fixes(random, 1);
        String last = fixes(random, 1).repeat(2);
        String corrected = first + fixes(random, 4) + last;
        String wrong = before + first + fixes(random, 4) + last + after;
        sparseRows("right", calendar, 0, before + corrected + after);
        List<String> right = events();
        undo("right");
        sparseRows("a", calendar, 0, wrong);
        List<String> uncorrected = events();
        onFix = () -> {
            if (random.nextInt(3) == 0) {
                assertThatNoException().isThrownBy(this::events);
            }
        };

        sparseRows("b", calendar, before.length(), corrected);
        assertThat(events()).as("%s after %s in %s", corrected, before, wrong).isEqualTo(right);
        undo("b");
        assertThat(events()).isEqualTo(uncorrected);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRemoveADelayedAlarmThatACorrectionOfWeeklyRowsRefutes(boolean ofPlace) throws Exception {
        isPlace = ofPlace;
        delay = 60;
        sparseRows("a", row -> row * WEEK, 1, "...xxx..............");
        assertThat(events()).containsExactly("raised " + 5 * WEEK, "cleared " + 7 * WEEK);
        sparseRows("b", row -> row * WEEK, 3, "......");

        assertThat(events()).isEmpty();
    }

    /** Replays a period with events such as {@code raised 5 10}, which has held since minute 5. */
    private void replay(String replay, int first, int last, @Nullable String found) {
        period(replay, first, last, true);
        for (String each : Splitter.on(", ").omitEmptyStrings().split(Strings.nullToEmpty(found))) {
            List<String> words = Splitter.on(' ').splitToList(each);
            int since = Integer.parseInt(words.get(1));
            int minute = Integer.parseInt(words.get(2));
            if (words.getFirst().equals("open")) {
                stillAt(replay, "site/1", since, minute);
            } else {
                event(replay, words.getFirst(), "site/1", since, minute);
            }
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            20 | 30 | raised 20 25                | raised 10, cleared 50
            20 | 22 |                             | raised 10, cleared 50
            40 | 60 | raised 40 45, cleared 45 50 | raised 10, cleared 50
            48 | 60 |                             | raised 10, cleared 50
            7  | 11 |                             | raised 10, cleared 50
            7  | 20 | raised 7 12                 | raised 10, cleared 50
            0  | 49 |                             | ''
            0  | 30 |                             | raised 30, cleared 50
            20 | 30 |                             | raised 10, cleared 20, raised 30, cleared 50
            20 | 60 |                             | raised 10, cleared 20
            20 | 40 | raised 30 35                | raised 10, cleared 20, raised 35, cleared 50
            40 | 60 | raised 40 45                | raised 10, cleared 60
            60 | 70 | raised 60 65                | raised 10, cleared 50, raised 65, cleared 70
            """)
    void shouldAlternateTheEventsOfAnAlarmWithADelayAtTheEdgesOfAReplay(
            int first, int last, @Nullable String found, String expected) throws Exception {
        delay = 5;
        replay("a", 0, 90, "raised 5 10, cleared 10 50");
        List<String> before = events();
        replay("b", first, last, found);
        assertThat(String.join(", ", events())).isEqualTo(expected);

        undo("b");
        assertThat(events()).isEqualTo(before);
    }

    /** The first replay has a row each minute, and the correction finds no alarm. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            false | 0 | 20 | 20 | raised 10, cleared 20, raised 20, cleared 50
            false | 0 | 49 | 49 | raised 10, cleared 49
            false | 0 | 10 | 10 | raised 10, cleared 50
            false | 0 | 10 | 48 | raised 48, cleared 50
            false | 0 | 10 | 49 | ''
            false | 0 | 50 | 60 | raised 10, cleared 50
            false | 5 | 20 | 30 | raised 10, cleared 20, raised 30, cleared 50
            true  | 0 | 20 | 60 | raised 10, cleared 50
            true  | 0 | 0  | 30 | ''
            """)
    void shouldKeepOnlyThePartsOfAnAlarmThatACorrectionHasLeft(
            boolean withClear, int minutes, int first, int last, String expected) throws Exception {
        hasClear = withClear;
        delay = minutes;
        replay("a", 0, 90, "raised " + (10 - minutes) + " 10, cleared 10 50");
        List<String> before = events();
        for (int minute = first; minute <= last; minute += minute + 3 < last ? 3 : 1) {
            replay("b", first, minute, null);
            events.recordWith(ALL_EVENTS);
        }
        assertThat(String.join(", ", events())).isEqualTo(expected);

        undo("b");
        assertThat(events()).isEqualTo(before);
    }

    @Test
    void shouldRaiseNoAlarmBetweenTwoFilesThatCorrectIt() throws Exception {
        replay("a", 0, 90, "raised 10 10, cleared 10 50");
        replay("b", 0, 30, null);
        assertThat(events()).containsExactly("raised 30", "cleared 50");
        replay("c", 31, 90, null);
        assertThat(events()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            20 | 40 | enter 20 20, dwell 20 30, open 20 40  | enter 5, dwell 15, exit 50
            12 | 17 | enter 12 12, open 12 17               | enter 5, dwell 15, exit 50
            12 | 40 | enter 12 12, dwell 12 22, open 12 40  | enter 5, dwell 15, exit 50
            0  | 40 | enter 5 5, dwell 5 35, open 5 40      | enter 5, dwell 35, exit 50
            0  | 60 | enter 5 5, exit 5 50                  | enter 5, exit 50
            12 | 60 |                                       | enter 5, exit 12
            """)
    void shouldShowOneDwellEventForAVisit(int first, int last, @Nullable String found, String expected)
            throws Exception {
        replay("a", 0, 90, "enter 5 5, dwell 5 15, exit 5 50");
        List<String> before = events();
        replay("b", first, last, found);
        assertThat(String.join(", ", events())).isEqualTo(expected);

        undo("b");
        assertThat(events()).isEqualTo(before);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            .xxxxx... | 3 | xx  | enter 1, exit 6
            .xxxxx... | 3 | xxx.| enter 1, exit 6
            .xxxxx... | 5 | ... | enter 1, exit 5
            .xxxxx... | 6 | ..  | enter 1, exit 6
            .xxxxx... | 3 | ..  | enter 1, exit 3, enter 4, exit 6
            .xxxxx... | 0 | .x  | enter 1, exit 6
            .xxxxx... | 0 | ..  | enter 1, exit 6
            .xxxxx... | 0 | ... | enter 2, exit 6
            ......xx. | 2 | .xx | enter 3, exit 4, enter 6, exit 8
            .xxxxxxxx | 7 | ..  | enter 1, exit 7
            .xxxxxxxx | 7 | xx  | enter 1
            .xxxxxxx. | 7 | xx  | enter 1
            """)
    void shouldNeitherRepeatNorMissAnEventAtTheEdgesOfAReplay(String first, int start, String second, String expected)
            throws Exception {
        trip("a", 0, first);
        List<String> before = events();
        trip("b", start, second);
        assertThat(String.join(", ", events())).isEqualTo(expected);

        undo("b");
        assertThat(events()).isEqualTo(before);
    }

    @Test
    void shouldAddNoEventThatTheCollectionDoesNotDetect() throws Exception {
        undetected = List.of("sites/exit");
        period("a", 0, 60, true);
        event("a", "enter", "site/1", 10, 10);
        event(TrackerTopics.VISITS, "a", "exit", "site/1", 10, 50);
        period("b", 20, 30, true);

        assertThat(events()).containsExactly("enter 10", "enter 30");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void shouldShowTheEventsOfTheVisitsInWhicheverBatchesReplaysArrive(int seed) throws Exception {
        Random random = new Random(seed);
        onFix = () -> {
            if (random.nextInt(3) == 0) {
                assertThatNoException().isThrownBy(this::events);
            }
        };
        trip("whole", 0, fixes(random, 20) + ".");
        for (int replay = 0; replay < 4; replay++) {
            int start = random.nextInt(16);
            trip("part" + replay, start, fixes(random, 1 + random.nextInt(4)));
            assertEventsOfVisits();
        }
        List<String> inBatches = visits();
        period("nothing", 0, 20, false);
        undo("nothing");
        assertThat(visits()).isEqualTo(inBatches);
        for (int replay : List.of(1, 3, 0, 2)) {
            undo("part" + replay);
            assertEventsOfVisits();
        }
    }

    private static String fixes(Random random, int count) {
        return random.ints(count, 0, 3).mapToObj(each -> each == 0 ? "." : "x").collect(Collectors.joining());
    }

    private void assertEventsOfVisits() throws Exception {
        List<String> edges = new ArrayList<>();
        for (String visit : visits()) {
            List<String> parts = Splitter.onPattern("[ -]").splitToList(visit);
            Collections.addAll(edges, "enter " + parts.get(1), "exit " + parts.get(2));
        }
        assertThat(events()).containsExactlyInAnyOrderElementsOf(edges);
    }

    @Test
    void shouldNotContinueAVisitThatADayBetweenTwoReplaysHasEnded() throws Exception {
        trip("monday", 0, ".xx");
        period("wednesday", 1200, 1300, true);
        event("wednesday", "exit", "site/1", 1, 1200);
        assertThat(visits()).containsExactly("site/1 1-1200");
        period("tuesday", 600, 700, true);
        event("tuesday", "exit", "site/1", 1, 610);

        assertThat(visits()).containsExactly("site/1 1-610");
        assertThat(events()).containsExactly("enter 1", "exit 610");

        undo("tuesday");
        assertThat(events()).containsExactly("enter 1", "exit 1200");
    }

    @Test
    void shouldJoinAVisitThroughTheNightAfterItsFirstDayIsCorrected() throws Exception {
        period("monday", 0, 30, true);
        openVisit("monday", "depot", 10, 30);
        period("tuesday", 600, 700, true);
        event("tuesday", "exit", "depot", 10, 610);
        assertThat(visits()).containsExactly("depot 10-610");
        period("corrected", 0, 30, true);
        openVisit("corrected", "depot", 15, 30);
        assertThat(visits()).containsExactly("depot 15-610");

        undo("tuesday");
        assertThat(visits()).containsExactly("depot 15-30");
    }

    @Test
    void shouldLeaveNoPartOfAnUndoneReplayInTheVisitsThatOthersHaveContinued() throws Exception {
        period("monday", 0, 30, true);
        openVisit("monday", "depot", 10, 30);
        openVisit("monday", "gate", 20, 30);
        period("tuesday", 600, 700, true);
        event("tuesday", "exit", "gate", 20, 600);
        stillAt("tuesday", "depot", 10, 700);
        period("wednesday", 1200, 1300, true);
        event("wednesday", "exit", "depot", 10, 1210);
        assertThat(visits()).containsExactly("depot 10-1210", "gate 20-600");

        undo("monday");
        assertThat(visits()).containsExactly("depot 600-1210");

        period("corrected", 0, 30, true);
        openVisit("corrected", "depot", 15, 30);
        assertThat(visits()).containsExactly("depot 15-1210");
    }

    @Test
    void shouldJoinAVisitThatAnOlderReleaseHasReplayedAndNotReachOverItsDays() throws Exception {
        event("", "enter", "depot", 610, 610);
        event(TrackerTopics.VISITS, "", "exit", "depot", 610, 700);
        period("wednesday", 1200, 1300, true);
        event("wednesday", "exit", "depot", 610, 1210);
        period("monday", 0, 30, true);
        openVisit("monday", "gate", 10, 30);

        assertThat(visits()).containsExactly("gate 10-610", "depot 610-1210");
    }

    @Test
    void shouldReadOnlyTheRowsNearTheBatchOfALongReplay() throws Exception {
        period("a", 0, 1_000, true);
        visit("a", "city", 0, 1_000);
        for (int minute = 0; minute < 1_000; minute += 10) {
            visit("a", "site/1", minute, minute + 5);
        }
        period("b", 0, 500, true);
        visit("b", "city", 0, 500);
        assertThat(visits()).hasSize(51);
        var longer = longerSecondReplay(520);
        var rowsRead = new AtomicInteger();

        history.database.write(sql -> ReplayedEvents.apply(
                new Sql(sql.connection(), sql.dialect(), () -> rowsRead.incrementAndGet() < 0),
                List.of(new Change.Period(VAN, longer, tick()))));

        assertThat(visits()).hasSize(50);
        assertThat(rowsRead).hasValueLessThan(80);
    }

    /** Replays a visit every half hour and one that lasts all the time, and then begins to replay them again. */
    void replayLongTripAndItsStart(int visits) throws Exception {
        for (String replay : List.of("a", "b")) {
            int last = (replay.equals("a") ? visits : visits / 2) * 30;
            period(replay, 0, last, true);
            for (int minute = 0; minute < last; minute += 30) {
                visit(replay, "site/1", minute + 5, minute + 10);
            }
            openVisit(replay, "city", 0, last);
        }
        assertThat(visits()).hasSize(visits + 1);
    }

    private static ReplayPeriod longerSecondReplay(int last) {
        long first = at(0).toEpochMilli();
        return new ReplayPeriod(
                "b",
                first,
                at(last).toEpochMilli(),
                List.of(),
                0,
                2,
                first,
                List.of(),
                Map.of("sites", new TestedAlarm(first, 0, false, false)),
                List.of());
    }

    /** Applies the next half hour of the second replay. */
    void continueLongTrip(Sql sql, int visits) throws SQLException {
        int start = visits / 2 * 30;
        var longer = longerSecondReplay(start + 30);
        var exit = new RecordedEvent(
                "id", "exit", "sites", VAN, "site/1", at(start + 11), at(start + 5), true, false, null, null, null);
        ReplayedEvents.apply(
                sql,
                List.of(
                        new Change.Period(VAN, longer, tick()),
                        new Change.Event(exit, 1, now, null, null, "{}", ReplayTable.keyOf("b"))));
    }

    @Test
    void shouldReplaceTheAlarmsOfAPlaceFromTheStartOfAReplayOfItsMembers() throws Exception {
        period("a", 0, 60, false);
        event("a", "raised", "site/1", 15, 15);
        event("a", "cleared", "site/1", 15, 20);
        assertThat(events()).containsExactly("raised 15", "cleared 20");

        period("sensor/1", periodOf("b", times(0, 60), tick().toEpochMilli(), 2, null));
        period(VAN, periodOf("b", times(60, 60), now.toEpochMilli(), 0, null));
        assertThat(events()).isEmpty();
        assertThat(new HistoryCorrections(history.database).replays(EntityScope.ALL, "b", 1))
                .extracting(ListedReplay::entities)
                .containsExactly(1L);

        undo("b");
        assertThat(events()).containsExactly("raised 15", "cleared 20");
    }

    private void resultWithAlarm(String replay, int... rows) {
        int minute = rows[rows.length - 1];
        result(replay, "flow", times(rows), "381");
        period(VAN, periodOf(replay, times(rows), tick().toEpochMilli(), 0, null));
        event(replay, "raised", "site/1", minute, minute);
    }

    /** The stray row is of a member, or else of another entity. The first result comes long after the first row. */
    @ParameterizedTest
    @CsvSource({"-20, true", "-20, false", "5, true", "5, false"})
    void shouldKeepTheResultsBetweenARowWithAWrongDateAndTheOtherRows(int day, boolean isMember) throws Exception {
        result("february", "flow", times(0, DAY), "1");
        result("february", "flow", times(0, 27 * DAY), "2");
        period(VAN, periodOf("february", times(0, 27 * DAY), tick().toEpochMilli(), 0, null));
        event("february", "raised", "site/1", 9 * DAY, 9 * DAY);
        event("february", "cleared", "site/1", 9 * DAY, 27 * DAY);
        resultWithAlarm("march", 28 * DAY, 29 * DAY);
        result("march", "flow", times(28 * DAY, 31 * DAY, 35 * DAY, 58 * DAY), "3");
        List<List<String>> before = List.of(results(), events());

        int stray = day * DAY;
        period("dead/1", periodOf("again", times(stray, stray), tick().toEpochMilli(), 1, null));
        ReplayedTimes rows = times(28 * DAY, 31 * DAY, 35 * DAY, 58 * DAY).union(isMember ? times(stray, stray) : null);
        result("again", "flow", rows, "4");
        period(VAN, periodOf("again", rows, tick().toEpochMilli(), 0, null));

        assertThat(results()).containsExactlyInAnyOrder(DAY + " 1", 27 * DAY + " 2", 58 * DAY + " 4");
        assertThat(events()).containsExactly("raised " + 9 * DAY, "cleared " + 27 * DAY);
        undo("again");
        assertThat(List.of(results(), events())).isEqualTo(before);
    }

    /** No result names the first van, because it has left the district before the only result of the correction. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReplaceTheResultsSinceTheStartOfAnEntityThatIsUnderWay(boolean hasStrayRow) throws Exception {
        resultWithAlarm("february", -9 * DAY, -9 * DAY);
        event("february", "cleared", "site/1", -9 * DAY, -9 * DAY);
        resultWithAlarm("a", DAY, 5 * DAY);
        assertThat(results()).hasSize(2);

        ReplayedTimes driven = times(DAY, 10 * DAY).union(hasStrayRow ? times(-20 * DAY, -20 * DAY) : null);
        period("van/1", periodOf("b", driven, tick().toEpochMilli(), 9, null));
        period("van/2", periodOf("b", times(10 * DAY, 10 * DAY), now.toEpochMilli(), 1, null));
        result("b", "flow", 10 * DAY, "1");
        period(VAN, periodOf("b", times(10 * DAY, 10 * DAY), now.toEpochMilli(), 0, null));

        assertThat(results()).containsExactly(-9 * DAY + " 381", 10 * DAY + " 1");
        assertThat(events()).containsExactly("cleared " + -9 * DAY, "raised " + -9 * DAY);
    }

    @Test
    void shouldReplaceTheAlarmsOfAnEntityAlsoInAPauseOfItsRows() throws Exception {
        sparseRows("a", row -> row * WEEK, 0, "..x..");
        sparseRows("b", row -> row * 2 * WEEK + WEEK, 0, "..");

        assertThat(events()).isEmpty();
    }

    /** The tracker continues from Monday, so Tuesday has no event if its rows hold the alarm. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            raised 10 10, cleared 10 2900     |                 | raised 10, cleared 2900
            raised 10 10, cleared 10 2900     | cleared 10 1450 | raised 10, cleared 1450, raised 1500, cleared 2900
            raised 2890 2890                  |                 | raised 2890
            """)
    void shouldContinueAnAlarmIntoADayBetweenTwoDaysOfAnotherReplay(
            String around, @Nullable String found, String expected) throws Exception {
        replay("a", 0, 2 * DAY + 60, around);
        continued.add("tuesday");
        replay("tuesday", DAY, DAY + 60, found);

        assertThat(String.join(", ", events())).isEqualTo(expected);
    }

    @Test
    void shouldContinueAnAlarmFromTheLastOfTheDaysBetweenTwoDaysOfAnotherReplay() throws Exception {
        replay("a", 0, 3 * DAY, "raised 10 10");
        continued.addAll(List.of("tuesday", "wednesday"));
        replay("tuesday", DAY, DAY + 60, "cleared 10 1450");
        replay("wednesday", 2 * DAY, 2 * DAY + 60, null);

        assertThat(events()).containsExactly("raised 10", "cleared 1450", "raised " + (2 * DAY + 60));
    }

    @Test
    void shouldKeepAnAlarmThroughAPauseOfItsOwnReplay() throws Exception {
        replay("other", -90, -60, null);
        period("a", times(0, 9, 2 * DAY, 3 * DAY, 5 * DAY, 6 * DAY), 0, /* hasFixes= */ false);
        event("a", "raised", "site/1", 5, 5);
        event("a", "cleared", "site/1", 5, 6 * DAY);

        assertThat(events()).containsExactly("raised 5", "cleared " + 6 * DAY);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldContinueThroughTheNightIntoADayThatBeginsWithUntestedRows(boolean lags) throws Exception {
        period("tuesday", times(600, 700), 605, /* hasFixes= */ true);
        visit("tuesday", "site/1", 605, 650);
        event("tuesday", "raised", "site/1", 605, 605);
        event("tuesday", "cleared", "site/1", 605, 650);
        if (!lags) {
            assertThat(visits()).containsExactly("site/1 605-650");
        }
        replay("monday", 0, 30, "enter 10 10, raised 10 10, open 10 30");

        assertThat(visits()).containsExactly("site/1 10-650");
        assertThat(events()).containsExactly("enter 10", "raised 10", "cleared 650", "exit 650");
    }

    @Test
    void shouldBeAtOneSiteUntilTheFirstFixOfADayThatHasContinuedFromAWrongOne() throws Exception {
        replay("monday", 0, 30, "enter 10 10, open 10 30");
        period("tuesday", times(600, 700), 660, /* hasFixes= */ true);
        event("tuesday", "exit", "site/1", 10, 690);
        assertThat(visits()).containsExactly("site/1 10-690");

        period("corrected", 0, 30, true);
        openVisit("corrected", "site/2", 10, 30);
        assertThat(visits()).containsExactly("site/2 10-660", "site/1 660-690");
        assertEventsOfVisits();

        undo("corrected");
        assertThat(visits()).containsExactly("site/1 10-690");
        assertEventsOfVisits();
    }

    @Test
    void shouldJoinAVisitThatBeginsWithTheFirstFixOfADayInEachBatch() throws Exception {
        period("tuesday", times(600, 670), 660, /* hasFixes= */ true);
        openVisit("tuesday", "site/1", 660, 670);
        replay("monday", 0, 30, "enter 10 10, open 10 30");
        assertThat(visits()).containsExactly("site/1 10-670");

        period("tuesday", times(600, 700), 660, /* hasFixes= */ true);
        event("tuesday", "exit", "site/1", 660, 690);
        assertThat(visits()).containsExactly("site/1 10-690");
        assertEventsOfVisits();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldDropAResultThatFollowsTheUndoOfItsReplay(boolean lags) throws Exception {
        period("a", 0, 60, /* hasFixes= */ false);
        result("a", "flow", 30, "1");
        undo("a");
        if (!lags) {
            assertThat(results()).isEmpty();
        }
        resultWithAlarm("a", 60, 60);

        assertThat(results()).isEmpty();
        assertThat(events()).isEmpty();
        assertThat(listed()).isEmpty();
        assertThat(new HistoryCorrections(history.database).hasRecorded("a")).isFalse();

        period("sensor/1", periodOf("a", times(20, 20), tick().toEpochMilli(), 1, null));
        resultWithAlarm("a", 20, 20);

        assertThat(results()).containsExactly("20 381");
        assertThat(events()).containsExactly("raised 20");
        assertThat(listed()).containsExactly("a");
    }

    @Test
    void shouldKeepWhatAReplayOfOtherReadingsHasNotTested() throws Exception {
        period("a", 0, 60, true);
        visit("a", "site/1", 10, 20);
        event("a", "raised", "site/1", 15, 15);
        period("b", 0, 60, false, "sites");
        assertThat(events()).containsExactly("enter 10", "raised 15", "exit 20");

        period("c", 0, 60, false);
        assertThat(events()).containsExactly("enter 10", "exit 20");
        assertThat(visits()).containsExactly("site/1 10-20");
    }

    @Test
    void shouldEraseARangeOfTimesForGood() throws Exception {
        for (String replay : List.of("a", "b")) {
            List.of(9, 10, 39, 40).forEach(minute -> row(replay, minute, "1"));
            period(replay, 0, 60, true);
            visit(replay, "site/1", 5, 15);
            visit(replay, "site/2", 45, 50);
        }
        messages.add(tick(), "bus/1", of("b", Publications.fix("fleet/1", at(20), 1, "2")));
        assertThat(rows()).hasSize(5);

        erase("van/", 10, 40);
        assertThat(rows()).containsExactly("20 2", "40 1", "9 1");
        assertThat(rowsAfterANewRule()).containsExactly("20 2", "40 1", "9 1");
        undo("b");
        assertThat(rowsAfterANewRule()).containsExactly("40 1", "9 1");
        assertThat(visits()).containsExactly("site/2 45-50");
        assertThat(events()).containsExactly("enter 5", "enter 45", "exit 50");

        row("c", 20, "3");
        assertThat(rowsAfterANewRule()).contains("20 3");
    }

    @Test
    void shouldListAReplayUntilNothingOfItIsLeft() throws Exception {
        row("a", 1, "1");
        period("a", 0, 60, true);
        assertThat(visits()).isEmpty();
        assertThat(rows()).hasSize(1);
        Instant later = NOON.plus(Duration.ofDays(99));

        history.database.write(sql -> ReplayTable.expire(sql, later));
        assertThat(listed()).containsExactly("a");

        Recorder.deleteExpired(history.database, later);
        history.database.write(sql -> ReplayTable.expire(sql, later));
        assertThat(listed()).isEmpty();
    }
}
