package io.hereabouts.console.live;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.runtime.http.HttpStatusException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PostedPayloadTest {

    private static final String FORM = "application/x-www-form-urlencoded; charset=UTF-8";

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    id=007&lat=52.5             | {"id":"007","lat":"52.5"}
                    name=K%C3%B6ln+Hbf&on&x=a=b | {"name":"Köln Hbf","on":"","x":"a=b"}
                    wifi=a&n=1&wifi=b           | {"wifi":["a","b"],"n":"1"}
                    auth=anna:secret&n=1        | {"n":"1"}
                    %61uth=anna:secret          | ''
                    """)
    void shouldConvertAFormOrAQueryWithoutItsCredentials(String fields, String json) {
        assertThat(PostedPayload.of(fields.getBytes(UTF_8), FORM, "auth=anna:secret"))
                .isEqualTo(json.getBytes(UTF_8));
        assertThat(PostedPayload.of((fields + "\n").getBytes(UTF_8), FORM, null))
                .isEqualTo(json.getBytes(UTF_8));
        assertThat(PostedPayload.of(new byte[0], null, fields)).isEqualTo(json.getBytes(UTF_8));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"_\":\"&id=1&\"}",
                " [\"a=b\"]",
                "\"a=b\"",
                "21.5",
                "ON",
                "aGVsbG8=",
                "aA==",
                "a=\u0000",
                "a=\u00ff",
                "$A,b=1"
            })
    void shouldKeepABodyThatOnlyClaimsToBeAForm(String text) {
        byte[] body = text.getBytes(ISO_8859_1);

        assertThat(PostedPayload.of(body, FORM, null)).isEqualTo(body);
    }

    @Test
    void shouldKeepABodyOfAnotherType() {
        assertThat(PostedPayload.of("a=1".getBytes(UTF_8), "text/plain", null))
                .asString(UTF_8)
                .isEqualTo("a=1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"open", "n=1"})
    void shouldRefuseAQueryThatTheBodyWouldHide(String body) {
        assertThatThrownBy(() -> PostedPayload.of(body.getBytes(UTF_8), FORM, "auth=anna:secret&retain=true"))
                .hasMessageStartingWith("retain: ")
                .hasMessageContaining("POST /api/publish")
                .hasMessageNotContaining("secret");
    }

    @Test
    void shouldRefuseAMalformedOrHugeForm() {
        assertThatThrownBy(() -> PostedPayload.of("batt=80%".getBytes(UTF_8), FORM, null))
                .hasMessageStartingWith("batt: has a %");
        assertThatThrownBy(() -> PostedPayload.of("a=1&".repeat(500_000).getBytes(UTF_8), FORM, null))
                .isInstanceOfSatisfying(
                        HttpStatusException.class, e -> assertThat(e.status()).isEqualTo(413));
    }
}
