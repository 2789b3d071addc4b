package io.hereabouts.connectors.replay;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CellValuesTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "12|12",
                "-0.50|-0.50",
                "1.0|1.0",
                "' 7 '|7",
                "1e5|1E+5",
                "1E-12345678|1E-12345678",
                "1e123456789|\"1e123456789\"",
                "-.5|-0.5",
                "+1.5|1.5",
                "'48,5'|\"48,5\"",
                "007|\"007\"",
                "+1|\"+1\"",
                "13d|\"13d\"",
                "0x1p3|\"0x1p3\"",
                "NaN|\"NaN\"",
                "1e999999999999|\"1e999999999999\"",
                "' x '|\" x \"",
                "''|null",
                "' '|null",
            })
    void shouldMakeNumbersOfWhatReadsAsAJsonNumber(String value, String json) {
        assertThat(json(value)).isEqualTo(json);
    }

    @Test
    void shouldFindTheSameNumbersAsTheirGrammarInAllShortTexts() {
        Pattern grammar = Pattern.compile("(-?(0|[1-9]\\d*)|[+-]?(0|[1-9]\\d*)?\\.\\d+)([eE][+-]?\\d{1,8})?");
        List<String> texts =
                Lists.cartesianProduct(Collections.nCopies(6, List.of("", "0", "7", ".", "+", "-", "e"))).stream()
                        .map(characters -> String.join("", characters))
                        .toList();

        assertThat(texts.stream()
                        .filter(text -> CellValues.json(text).isNumber()
                                != grammar.matcher(text).matches()))
                .isEmpty();
    }

    @Test
    void shouldTakeEndlessDigitsForText() {
        assertThat(json("1".repeat(1_000))).hasSize(1_000);
        assertThat(json("1".repeat(1_001))).hasSize(1_003).startsWith("\"");
    }

    private static String json(String value) {
        return CellValues.json(value).toString();
    }
}
