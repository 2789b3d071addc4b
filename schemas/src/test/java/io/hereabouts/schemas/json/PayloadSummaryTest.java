package io.hereabouts.schemas.json;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PayloadSummaryTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"speed":12,"fuel":40.5}   | 5696028460590996817
            [1,"ä",true,null,{"a":[]}] | -3544501593152741569
            {"id":9007199254740993}    | -8591943556604917120
            {"t":nan}                  | 7633287588669436631
            ` {"a":1}`                 | 2878568940589706883
            21.5                       | -1287354125663750444
            on                         | -8187130235926754404
            {"a":                      | 7173168621813906721
            ``                         | -7286425919675154353
            """, quoteCharacter = '`')
    void shouldKeepTheHashesThatHistoriesHaveStored(String payload, long hash) {
        assertThat(summaryOf(payload).content()).isEqualTo(hash);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"a":1.5e-999}      | {"a":1.5e-999}      | true
            {"a":[-inf]}        | {"a":[null]}        | true
            ["\\ud83d\\ude00"]  | ["\\ud83d\\ude00"]  | true
            {"a":{"b":1e-1000}} | {"a":{"b":1e-1000}} | false
            {"\\u0000":1}       | {"\\u0000":1}       | false
            ["\\ud83d"]         | ["\\ud83d"]         | false
            {"a":1} 2           |                     | false
            ` `                 |                     | false
            nan                 |                     | false
            """, quoteCharacter = '`')
    void shouldTellWhichReadersAcceptAPayload(String payload, @Nullable String json, boolean isPortable) {
        PayloadSummary summary = summaryOf(payload);

        assertThat(summary.json()).isEqualTo(json);
        assertThat(summary.hasNonFiniteNumbers()).isEqualTo(json != null && !json.equals(payload));
        assertThat(summary.isPortable()).isEqualTo(isPortable);
    }

    @Test
    void shouldListOnlyTheNamesOfTopLevelFields() {
        assertThat(summaryOf(" {\"a\":{\"b\":1},\"c\":null,\"a\":2}").names()).containsExactlyInAnyOrder("a", "c");
        assertThat(summaryOf("[{\"a\":1}]").names()).isNull();
    }

    @Test
    void shouldTakeOnlyUtf8ForJson() {
        assertThat(PayloadSummary.of(ISO_8859_1.encode("\"ä\"")).json()).isNull();
        assertThat(PayloadSummary.of(UTF_16LE.encode("{\"a\":1}")).json()).isNull();
        assertThat(summaryOf("\"\uFFFD\"").json()).isNotNull();
    }

    private static PayloadSummary summaryOf(String payload) {
        return PayloadSummary.of(UTF_8.encode(payload));
    }
}
