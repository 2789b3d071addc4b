package io.hereabouts.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.rules.webhook.WebhookStatus;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RulesCheckTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ok      | 0 | 0 | 10:01 | OK      | hook: backlog of 3, last error at 2026-05-04T10:00:00Z: HTTP 400",
                "failing | 0 | 0 | 12:00 | WARNING | hook: failing, backlog of 3, last error",
                "stopped | 0 | 0 | 12:00 | WARNING | hook: no tracker sends for it, backlog of 3",
                "ok      | 2 | 0 | 10:59 | WARNING | hook: backlog of 3, 2 refused, last error",
                "ok      | 0 | 7 | 10:59 | WARNING | hook: backlog of 3, up to 7 lost, last error",
                "ok      | 2 | 7 | 11:01 | OK      | hook: backlog of 3, 2 refused, up to 7 lost, last error"
            })
    void shouldWarnOfAWebhookThatFailsOrHasRecentlyGivenUpEvents(
            String state, long refused, long lost, String now, Check.State expected, String detail) {
        var status = new WebhookStatus("hook", state, 3, null, null, "HTTP 400", "2026-05-04T10:00:00Z", refused, lost);

        Check check = RulesCheck.check(status, Instant.parse("2026-05-04T" + now + ":00Z"), 0);

        assertThat(check.state()).isEqualTo(expected);
        assertThat(check.detail()).startsWith(detail);
    }
}
