package io.hereabouts.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.status.RuleProblem;
import io.hereabouts.schemas.status.TrackerLimit;
import io.hereabouts.schemas.status.TrackerStatus;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class TrackerCheckTest {

    @ParameterizedTest
    @EnumSource
    void shouldNameALimitOnceThatSeveralTrackersHaveReached(TrackerLimit limit) {
        List<TrackerStatus> statuses =
                TrackerStatus.of(List.of(commitOf(limit.reachedBy("van/7")), commitOf(limit.reachedBy("van/8"))));

        assertThat(TrackerCheck.reachedLimits(statuses).strip())
                .isEqualTo("The tracker " + limit.reachedBy("van/7").text() + ".");
    }

    @Test
    void shouldLeaveTheProblemOfARuleToItsOwnCheck() {
        var statuses = TrackerStatus.of(List.of(commitOf(new RuleProblem("alarms", "values", "fails"))));

        assertThat(TrackerCheck.reachedLimits(statuses)).isEmpty();
    }

    private static OffsetAndMetadata commitOf(RuleProblem problem) {
        var status = new TrackerStatus(
                "1@host", 1, Optional.empty(), Optional.empty(), TrackerStatus.byHash(List.of(problem)));
        return new OffsetAndMetadata(0, status.toMetadata());
    }
}
