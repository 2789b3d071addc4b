package io.hereabouts.rules.device;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** All times are in seconds after {@link #START}. */
class ZoneErrorsTest {

    private static final long START = 1_700_000_000;
    private static final long HOUR = 3_600;
    private static final long AUSTIN = -6 * HOUR;

    private final List<PublishRule.Match> withoutRoom = new ArrayList<>();
    private ZoneErrors errors = new ZoneErrors(withoutRoom::add);
    private final List<Long> reported = new ArrayList<>();
    private String keys = "time: /t";

    @ParameterizedTest
    @ValueSource(longs = {AUSTIN, 11 * HOUR / 2})
    void shouldCorrectASteadyErrorAndThenAlsoABuffer(long offset) throws Exception {
        assertThat(send("a", 1, offset)).isZero();
        assertThat(send("a", 32, offset + 30)).isEqualTo(30);
        assertThat(send("a", 4_000, offset + 400)).isEqualTo(400);

        assertThat(reported).containsExactly(offset * 1_000, offset * 1_000, offset * 1_000);
    }

    @Test
    void shouldCorrectABufferThatFollowsTheFirstMessagesOfTwoEntities() throws Exception {
        send("a", 0, AUSTIN);
        send("b", 0, AUSTIN);

        assertThat(send("buffered", 1, AUSTIN - 2_400)).isEqualTo(-2_400);
        assertThat(send("buffered", 1, AUSTIN + 1)).isEqualTo(1);
        assertThat(send("a", 1, AUSTIN - 600)).isEqualTo(-600);
    }

    @Test
    void shouldCorrectTheFirstMessageOfAnotherEntityOnlyIfItHasTheSameError() throws Exception {
        send("a", 0, AUSTIN);
        send("a", 30, AUSTIN + 30);

        assertThat(send("b", 40, AUSTIN + 40)).isEqualTo(40);
        assertThat(send("c", 40, 40)).isEqualTo(40);
    }

    @ParameterizedTest
    @ValueSource(longs = {AUSTIN, 0, HOUR})
    void shouldDateTheFirstMessagesAfterARestartByTheStoredErrorOfTheirRule(long offset) throws Exception {
        send("a", 0, offset);
        send("a", 30, offset + 30);
        DeviceRules rules = new DeviceRules(List.of(rule()), Map.of());
        Map<String, Long> stored =
                errors.exchange(Map.of("a former rule", 1L), rules).orElseThrow();
        assertThat(stored).hasSize(1);

        errors = new ZoneErrors();
        assertThat(errors.exchange(stored, rules)).isEmpty();

        assertThat(send("live", HOUR, offset + HOUR)).isEqualTo(HOUR);
        for (long time = -HOUR; time < HOUR; time += 60) {
            assertThat(send("buffered", HOUR, offset + time)).isEqualTo(time);
        }
    }

    @Test
    void shouldLeaveADelayedTimeAloneWhileTheEntitiesOfItsRuleDisagree() throws Exception {
        for (long arrival = 0; arrival < 2 * HOUR; arrival += 30) {
            send("in London", arrival, arrival);
            send("in Berlin", arrival, HOUR + arrival);
            assertThat(send("delayed", arrival + 1, arrival - 900)).isEqualTo(arrival - 900);
        }
    }

    @Test
    void shouldNotGuessAgainForARuleOfLoggersEvenAfterARestart() throws Exception {
        send("a", 0, -600);
        DeviceRules rules = new DeviceRules(List.of(rule()), Map.of());
        Map<String, Long> stored = errors.exchange(Map.of(), rules).orElseThrow();
        errors = new ZoneErrors();
        errors.exchange(stored, rules);

        assertThat(send("b", HOUR, 0)).isZero();
    }

    /** A new rule takes its very first message to be current if that is within seconds of a half hour. */
    @ParameterizedTest
    @ValueSource(ints = {2, 10, 1_000})
    void shouldNotMistakeABufferForAnError(int speed) throws Exception {
        for (long time = 60; time < 2 * HOUR; time += 10) {
            assertThat(send("a", 2 * HOUR + time / speed, time)).isEqualTo(time);
        }
    }

    @Test
    void shouldNotMistakeARepeatedReadingOrAnotherDelayForAnError() throws Exception {
        send("parked", -30, -HOUR);
        for (long arrival = 0; arrival < HOUR; arrival += 30) {
            assertThat(send("parked", arrival, -HOUR)).isEqualTo(-HOUR);
            assertThat(send("delayed", arrival, arrival - 900)).isEqualTo(arrival - 900);
        }
    }

    @ParameterizedTest
    @CsvSource({"time-zone: UTC, -21570", "time-zone: Europe/London, -21570", "'time-zone: \"-05:00\"', 30"})
    void shouldBelieveANamedZoneButNotAFixedOffset(String zone, long expected) throws Exception {
        keys += ", " + zone;
        send("a", 0, AUSTIN);

        assertThat(send("a", 30, AUSTIN + 30)).isEqualTo(expected);
    }

    @Test
    void shouldNotWaitLongAfterADelayedFirstMessage() throws Exception {
        send("a", 20, AUSTIN);
        send("a", 25, AUSTIN + 25);

        assertThat(send("a", 30, AUSTIN + 30)).isEqualTo(30);
    }

    @Test
    void shouldForgetAnErrorWhenTheRuleGetsAnotherZone() throws Exception {
        send("a", 0, HOUR);
        send("a", 30, HOUR + 30);
        keys += ", time-zone: '+01:00'";

        assertThat(send("a", 60, HOUR + 60)).isEqualTo(60);
    }

    @Test
    void shouldFollowTheEndOfDaylightSavingTimeAfterAMinute() throws Exception {
        send("a", 0, HOUR);
        send("a", 30, HOUR + 30);

        assertThat(send("a", 60, 60)).isEqualTo(60 - HOUR);
        assertThat(send("a", 90, 90)).isEqualTo(90 - HOUR);
        assertThat(send("a", 120, 120)).isEqualTo(120);
    }

    @Test
    void shouldLeaveTheTimeOfAFixThatHasAnOffset() throws Exception {
        keys += ", location: {lon: /x, lat: /x, time: /utc}";
        send("a", 0, AUSTIN);

        Metadata read = read("a", 30, AUSTIN + 30);

        assertThat(read.time()).hasValue((START + 30) * 1_000);
        assertThat(Objects.requireNonNull(read.location()).time()).isEqualTo(read.time());
    }

    @Test
    void shouldLearnFromDerivedPublicationsUnlessTheyAreForbidden() throws Exception {
        keys += ", to: out, entity: a";
        List<Long> times = new ArrayList<>();
        for (long arrival : List.of(0L, 30L, 60L, 90L)) {
            PublishRule.Match rule = match(arrival, AUSTIN + arrival);
            Derivation derived = errors.correct(rule, rule.derive(), item -> arrival < 60, reported::add);
            times.add(secondsOf(derived.publications().getFirst().metadata()));
        }

        assertThat(times).containsExactly(AUSTIN, AUSTIN + 30, 60L, 90L);
    }

    @Test
    void shouldReportItsLimitOnlyForAClockThatNeedsAnErrorOfItsOwn() throws Exception {
        send("a", 0, AUSTIN);
        PublishRule.Match rule = match(30, AUSTIN + 30);
        errors.correct(rule, "a", rule.metadata(), error -> {});
        for (int entity = 0; entity < ZoneErrors.MAX_CLOCKS + 10; entity++) {
            errors.correct(rule, "bus/" + entity, rule.metadata(), error -> {});
        }
        assertThat(withoutRoom).isEmpty();

        send("in Denver", 60, AUSTIN - HOUR + 60);

        assertThat(withoutRoom).hasSize(1);
    }

    private long send(String entity, long arrival, long local) throws Exception {
        return secondsOf(read(entity, arrival, local));
    }

    private Metadata read(String entity, long arrival, long local) throws Exception {
        PublishRule.Match rule = match(arrival, local);
        return errors.correct(rule, entity, rule.metadata(), reported::add);
    }

    private PublishRule.Match match(long arrival, long local) throws Exception {
        String payload = "{\"x\": 1, \"utc\": %d, \"t\": \"%s\"}"
                .formatted(START + arrival, LocalDateTime.ofEpochSecond(START + local, 0, ZoneOffset.UTC));
        return Objects.requireNonNull(
                rule().match(new DeviceMessage("in", UTF_8.encode(payload), "c", "", (START + arrival) * 1_000)));
    }

    private PublishRule rule() throws Exception {
        return PublishRule.parse("{topic: in, " + keys + "}");
    }

    private static long secondsOf(Metadata read) {
        return read.time().orElseThrow() / 1_000 - START;
    }
}
