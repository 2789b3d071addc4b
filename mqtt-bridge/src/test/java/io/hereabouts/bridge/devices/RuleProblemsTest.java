package io.hereabouts.bridge.devices;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.status.RuleProblem;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class RuleProblemsTest {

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
