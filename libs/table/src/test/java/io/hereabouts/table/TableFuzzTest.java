package io.hereabouts.table;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.code_intelligence.jazzer.mutation.annotation.NotNull;
import com.code_intelligence.jazzer.mutation.annotation.WithLength;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.testkit.fuzz.InputLimits;
import java.io.IOException;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Fuzzes the reader of tables. A file is refused with a message, or gives rows in order, and only valid numbers. */
class TableFuzzTest {

    private static final InputLimits LIMITS = new InputLimits(Duration.ofSeconds(8), 1L << 30);

    static Stream<Arguments> seeds() {
        return Stream.of(
                        "",
                        "sep=\"\n\"\"\"",
                        "Sites;;\r\nid;name;n\r\n1;\"a\nb\";1.500\r\n2;Höhe;1 234,5\r\nSumme;;2734,5\r\nSource: x",
                        "# c\nid,t,n\n1,24.03.24 09:00,\"1,5\",\n2.0,,3\n")
                .map(csv -> arguments((Object) csv.getBytes(UTF_8)));
    }

    /** These are no seeds, because the fuzzer would spend its time on mutations of them. */
    static Stream<Arguments> worstCases() {
        return Stream.of(
                        "a,b,c\n" + "a\",\"b\n".repeat(10_000),
                        "a,b\n1,\"" + "\n".repeat(120_000),
                        "a,b\n" + "Total,1\n".repeat(10_000),
                        "a,".repeat(1_999) + "\n" + ",".repeat(100_000) + "1\n" + "1\n".repeat(100),
                        "n;m\n1" + ".000".repeat(50_000) + ";1e" + "9".repeat(50_000))
                .map(csv -> arguments((Object) csv.getBytes(UTF_8)));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("worstCases")
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldHandleWorstCaseWithinLimits(byte[] file) {
        shouldRefuseOrReadTableWithinLimits(file);
    }

    @MethodSource("seeds")
    @FuzzTest(maxDuration = "10m")
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldRefuseOrReadTableWithinLimits(byte @NotNull @WithLength(max = 2_048) [] file) {
        LIMITS.check(() -> {
            try {
                read(Tables.of(file, TableDialect.DETECT));
            } catch (IOException refused) {
                assertThat(refused.getMessage()).isNotEmpty();
            }
        });
    }

    private static void read(Table table) throws IOException {
        assertThat(table.columns()).doesNotHaveDuplicates().doesNotContain("");
        try (TableReader reader = table.open()) {
            long line = 0;
            for (TableRow row; (row = reader.next()) != null; line = row.lastLine()) {
                assertThat(row.line()).isGreaterThan(line);
                for (int i = 0; i < table.columns().size(); i++) {
                    String number = row.number(i);
                    if (number != null) {
                        assertThat(number).matches(Decimals::isDecimal);
                        assertThat(Ids.canonical(number)).isNotEmpty();
                    }
                }
            }
        }
    }
}
