package io.hereabouts.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalDouble;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonPayloadsTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"a": {"speed": 1}, "speed": 2.5}            | speed      | 2.5
            {"speed": "52.5"}                            | speed      | 52.5
            {"engine": {"oil": [{}], "rpm": 900}}        | engine.rpm | 900
            {"pm2": {"x": 1}, "pm2": [5], "pm2.5": 7}    | pm2.5      | 7
            -21.5                                        | .          | -21.5
            {"speed": true}                              | speed      | 1
            false                                        | .          | 0
            {"speed": null}                              | speed      |
            {"speed": [1]}                               | speed      |
            {"speed": "NaN"}                             | speed      |
            {"speed": 1.7976931348623157e308}            | speed      |
            [{"speed": 1}]                               | speed      |
            """)
    void shouldReadOnlyANumberOrABooleanAtTheField(String json, String field, @Nullable Double expected) {
        assertThat(JsonPayloads.numberOf(json, field))
                .isEqualTo(expected == null ? OptionalDouble.empty() : OptionalDouble.of(expected));
    }
}
