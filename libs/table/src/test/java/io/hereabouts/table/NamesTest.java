package io.hereabouts.table;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NamesTest {

    @ParameterizedTest
    @CsvSource({
        "stops.csv.gz, stop",
        "data/buses-2017-03-21.csv, bus",
        "Council Districts (2).geojson, council-district",
        "facilities.csv, facility",
        "addresses.csv, address",
        "campus.csv, campus",
        "..\\..\\+#.csv, entity"
    })
    void shouldMakeASingularNounOfAFileName(String name, String noun) {
        assertThat(Names.nounOfFile(name)).isEqualTo(noun);
    }
}
