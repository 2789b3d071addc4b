package io.hereabouts.schemas.expression;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OperandsTest {

    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '`', textBlock = """
                    payload.speed > 60 || payload.speed < 5; {"speed": 57};    payload.speed is 57
                    payload.speed > 60;                      {"speed": "57"};  payload.speed is "57"
                    has(payload.a.b) && topic == 'x';        {"a": 1};         payload.a.b is missing, topic is "t"
                    payload['a b'][1] == null;               {"a b": [1,null]}; payload["a b"][1] is null
                    payload.all[size(entity)] == 1;          {"all": [0]};     payload.all is a list of length 1, entity is ""
                    type(payload) == string;                 1e999;            payload is Infinity
                    payload > 2;                             ON;               the payload is not JSON
                    payload > 2;                             ``;               the payload is empty
                    """)
    void shouldDescribeTheValuesThatAFilterReads(String filter, String payload, String expected) {
        var message = new ContentFilter.Input("t", "", List.of(), UTF_8.encode(payload));

        assertThat(message.describeOperands(ContentFilter.compile(filter))).isEqualTo(expected);
    }
}
