package io.hereabouts.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReadingCheckTest {

    private static final DetectorReading FIRST = new DetectorReading("1", 10, 50);
    private static final DetectorReading SECOND = new DetectorReading("2", 10, 50);
    private static final DetectorReading OTHER = new DetectorReading("3", 10, 50);

    private final ReadingCheck check = new ReadingCheck();

    @BeforeEach
    void expectThreeReadings() {
        check.expect("detector/1", FIRST);
        check.expect("detector/1", SECOND);
        check.expect("detector/2", OTHER);
    }

    @Test
    void shouldAcceptAnyOrderBetweenDetectorsAndCountWhatIsMissing() {
        check.received("detector/2", OTHER);
        check.received("detector/1", SECOND);

        assertThat(check.violations()).isEmpty();
        assertThat(check.expected() - check.delivered()).isOne();
    }

    @Test
    void shouldReportDuplicatesReorderingAndReadingsOfOtherDetectors() {
        check.received("detector/1", SECOND);
        check.received("detector/1", SECOND);
        check.received("detector/1", FIRST);
        check.received("detector/9", OTHER);

        assertThat(check.violations())
                .map(line -> line.substring(0, line.indexOf(" is ")))
                .containsExactly("reading 2 of detector/1", "reading 1 of detector/1", "reading 3 of detector/9");
    }
}
