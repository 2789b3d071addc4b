package io.hereabouts.bridge.devices;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.rules.device.DeviceMessage;
import io.hereabouts.rules.device.PublishRule;
import io.hereabouts.schemas.status.RuleProblem;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RuleProblemsTest {

    private static final String LOCATED = "{topic: gps, entity: van, location: {lon: /x, lat: /y}, time: /t}";

    /** The only payload of these tests that has nothing like coordinates. */
    private static final String STATUS = "{'battery': 80}";

    private Instant now = Instant.parse("2024-03-01T10:15:00Z");
    private final RuleProblems problems = new RuleProblems(() -> now);

    @Test
    void shouldCountItemsAndKeepTheLatestReason() {
        problems.add("feeds/+", "feeds/a", "c1", null, 1, "first");
        problems.add("feeds/+", "feeds/b", "c2", 7, 2, "\u001b[2J");

        assertThat(problems.list())
                .containsExactly(new RuleProblem(
                        "publish",
                        "feeds/+",
                        "has left out 3 items. The latest was item 7 of a message on feeds/b from client c2 at"
                                + " 2024-03-01T10:15:00Z: ?[2J"));
    }

    @Test
    void shouldForgetAProblemAfterAnHour() {
        problems.add("a", "a", "c", 0, 5, "bad");
        now = now.plus(RuleProblems.MAX_AGE).plusSeconds(1);

        assertThat(problems.list()).isEmpty();
        problems.add("a", "a", "c", 0, 1, "bad");
        assertThat(problems.list().get(0).text()).startsWith("has left out 1 item.");
    }

    @Test
    void shouldReportAPositionUntilItIsFoundAndThenOnlyIfItStaysMissing() throws Exception {
        PublishRule rule = PublishRule.parse(LOCATED);

        receive(rule, "{}");
        assertThat(problems.list())
                .containsExactly(new RuleProblem(
                        "publish",
                        "gps",
                        "finds no position in its last message; check its key 'location'. The latest was a"
                                + " message on gps from client c at 2024-03-01T10:15:00Z: /x has no value"));

        receive(rule, "{'x': 1, 'y': 2, 't': 1700000000}");
        for (int i = 0; i < RuleProblems.TOLERATED; i++) {
            receive(rule, "{}");
        }
        assertThat(problems.list()).isEmpty();
        receive(rule, "{}");
        assertThat(problems.list()).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            {'x': 0, 'y': 0}                                 |
            {'x': 13400000, 'y': 52500000, 't': 1700000000}  | finds no position
            {'x': 1, 'y': 2}                                 |
            """)
    void shouldTellAWrongRuleFromADeviceWithoutAFix(String payload, @Nullable String problem) throws Exception {
        receive(PublishRule.parse(LOCATED), payload);

        assertThat(problems.list())
                .map(each -> each.text().substring(0, each.text().indexOf(" in ")))
                .isEqualTo(problem == null ? List.of() : List.of(problem));
    }

    @Test
    void shouldNeitherBlameNorClearARuleForMessagesWithoutAPosition() throws Exception {
        PublishRule rule = PublishRule.parse(LOCATED);

        receive(rule, STATUS);
        assertThat(problems.list()).isEmpty();

        receive(rule, "{'lon': 1, 'lat': 2}");
        receive(rule, STATUS);
        assertThat(problems.list()).hasSize(1);
    }

    @Test
    void shouldReportARuleThatRejectsEveryPosition() throws Exception {
        PublishRule rule =
                PublishRule.parse("{topic: gps, entity: van, time: /t, location: {lon: /x, lat: /y, time: /typo}}");

        for (int i = 0; i <= RuleProblems.TOLERATED_REJECTIONS; i++) {
            receive(rule, "{'x': 1, 'y': 2}");
        }

        assertThat(problems.list().getFirst().text()).contains("finds no position", "/typo");
    }

    @Test
    void shouldReportPositionsWithoutAnEntityUnlessTheyAreForTheClient() throws Exception {
        String rule = "{topic: gps, location: {lon: /x, lat: /y}, locates-client: %s}";

        receive(PublishRule.parse(rule.formatted(false)), "{'x': 1, 'y': 2}");
        assertThat(problems.list().getFirst().text()).startsWith("finds no entity");

        receive(PublishRule.parse(rule.formatted(true)), "{'x': 1, 'y': 2}");
        assertThat(problems.list()).isEmpty();
    }

    @Test
    void shouldNameTheKeyOfAWrongZone() throws Exception {
        var message = new DeviceMessage("gps", UTF_8.encode("{}"), "c", "", now.toEpochMilli());

        problems.noteWrongZone(
                Objects.requireNonNull(PublishRule.parse(LOCATED).match(message)), "gps", "c", -12_600_000);

        assertThat(problems.list().getFirst().text()).contains("set its key 'time-zone'", "its time is 3.5 h behind");
    }

    @Test
    void shouldNameTheLimitsOfClocksAndLists() throws Exception {
        var message = new DeviceMessage("gps", UTF_8.encode("{}"), "c", "", now.toEpochMilli());
        PublishRule.Match rule =
                Objects.requireNonNull(PublishRule.parse(LOCATED).match(message));

        problems.noteTooManyClocks(rule);
        problems.noteTooManyLists(rule);

        assertThat(problems.list())
                .anyMatch(each -> each.text().contains("at most 100000 clocks"))
                .anyMatch(each -> each.text().contains("at most 50000 entities"));
    }

    @Test
    void shouldJudgeChangedRulesAnew() throws Exception {
        PublishRule rule = PublishRule.parse("{topic: gps, entity: '{/id}'}");
        receive(rule, "{'id': 7}");

        problems.clear();
        receive(rule, "{}");

        assertThat(problems.list().getFirst().text()).startsWith("finds no entity");
    }

    private void receive(PublishRule rule, String payload) {
        var message = new DeviceMessage("gps", UTF_8.encode(payload.replace('\'', '"')), "c", "", now.toEpochMilli());
        PublishRule.Match match = Objects.requireNonNull(rule.match(message));
        problems.noteValues(match, "gps", "c", null, match.metadata(), () -> !payload.equals(STATUS), value -> false);
    }

    @Test
    void shouldBoundItsAnswer() {
        String huge = "x".repeat(60_000);
        for (int rule = 0; rule < 500; rule++) {
            problems.add("rule" + rule, huge, huge, 0, 1, huge);
        }

        assertThat(problems.list())
                .hasSize(RuleProblems.MAX_LISTED)
                .allMatch(each -> each.text().length() < 1_500);
    }
}
