package io.hereabouts.cli.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.cli.common.InputException;
import java.time.Instant;
import java.time.ZonedDateTime;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class TimeRangeOptionsTest {

    /** Just after the day on which summer time began, which had 23 hours. */
    private static final ZonedDateTime NOW = ZonedDateTime.parse("2024-04-01T01:00+02:00[Europe/Berlin]");

    @ParameterizedTest
    @CsvSource({
        "--day yesterday, 2024-03-30T23:00:00Z, 2024-03-31T22:00:00Z",
        "--day 2024-03-04, 2024-03-03T23:00:00Z, 2024-03-04T23:00:00Z",
        "--since 2h, 2024-03-31T21:00:00Z, 2024-03-31T23:00:00Z",
        "--to 2024-03-05, 2024-03-03T23:00:00Z, 2024-03-04T23:00:00Z",
        "--from 2024-03-04T10:00 --to 2024-03-04T10:00-05:00, 2024-03-04T09:00:00Z, 2024-03-04T15:00:00Z"
    })
    void shouldUseTheLocalZoneUnlessATimeHasAnOffset(String options, Instant from, Instant to) throws Exception {
        assertThat(range(options)).isEqualTo(new TimeRangeOptions.Range(from, to));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--day monday",
                "--since 2",
                "--since 999999999999d",
                "--from 9:00",
                "--day today --to 2024-03-05"
            })
    void shouldNameTheBadOption(String options) {
        assertThatThrownBy(() -> range(options))
                .isInstanceOf(InputException.class)
                .hasMessageContaining(options.substring(0, options.indexOf(' ')));
    }

    private static TimeRangeOptions.Range range(String options) throws InputException {
        return CommandLine.populateCommand(new TimeRangeOptions(), options.split(" ", -1))
                .range(NOW);
    }
}
