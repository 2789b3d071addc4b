package io.hereabouts.runtime.release;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.schemas.json.JsonMappers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReleasesLogTest {

    private static final Instant NOW = Instant.parse("2027-01-08T12:00:00Z");
    private static final Release FIVE = new Release(5, 0, 0);
    private static final Release SIX = new Release(6, 0, 0);

    private final ReleasesLog log = new ReleasesLog();

    private void apply(String key, String value) {
        log.apply(key, value.getBytes(UTF_8), NOW);
    }

    private void heartbeat(String id, Release release) {
        var report = new ProcessReport("edge", id, release, List.of(), false);
        apply("process/" + id, JsonMappers.PLAIN.valueToTree(report).toString());
    }

    @Test
    void shouldAddOnlyWhatIsMissingAndNeverLowerTheStamp() {
        assertThat(log.additions(FIVE, Map.of(1, "a"), NOW)).containsOnlyKeys("needs/5.0.0", "schema/1");

        apply("needs/6.0.0", "");
        apply("needs/5.0.0", "");
        apply("schema/1", "a");

        assertThat(log.stamp()).contains(SIX);
        assertThat(log.additions(FIVE, Map.of(1, "a", 2, "b"), NOW)).isEqualTo(Map.of("schema/2", "b"));
    }

    @Test
    void shouldRaiseTheStampOnlyWhenNoOlderProcessRuns() {
        heartbeat("7@a", FIVE);

        assertThatThrownBy(() -> log.additions(SIX, Map.of(), NOW.plusSeconds(29)))
                .hasMessageEndingWith("first stop these processes: [edge 5.0.0 (7@a)]");
        assertThat(log.additions(SIX, Map.of(), NOW.plusSeconds(31))).containsOnlyKeys("needs/6.0.0");
    }

    @Test
    void shouldRefuseAnotherSchemaUnderTheSameId() {
        apply("schema/1", "a");

        assertThatThrownBy(() -> log.additions(FIVE, Map.of(1, "b"), NOW))
                .hasMessageContaining("a different schema under the id 1");
    }

    @Test
    void shouldDeleteTheReportOfACrashedProcessAfterADay() {
        heartbeat("7@a", FIVE);

        assertThat(log.additions(FIVE, Map.of(), NOW.plus(Duration.ofHours(23))))
                .doesNotContainKey("process/7@a");
        assertThat(log.additions(FIVE, Map.of(), NOW.plus(Duration.ofHours(25))))
                .containsEntry("process/7@a", null);
    }

    @Test
    void shouldIgnoreWhatOnlyALaterReleaseUnderstands() {
        apply("feature/x", "?");
        apply("process/1", "not JSON");
        apply("process/2", "{}");
        apply("process/3", """
                {"command": "edge", "process": "7@a", "release": {"major": 6, "minor": 0, "patch": 0},
                 "unknownSchemas": [], "stopped": false, "zone": "north"}""");

        assertThat(log.running(NOW)).extracting(ProcessReport::release).containsExactly(SIX);
    }
}
