package io.hereabouts.runtime.settings;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StrictObjectTest {

    @Test
    void shouldQuoteWrongValuesOnlyFromJson() {
        String text = "{\n\"user\": \"secret\"}";

        assertThatThrownBy(() -> StrictObject.readJson(text, "'user'", root -> root.object("user")))
                .hasMessage("line 2: user: expected an object, found \"secret\"");
        assertThatThrownBy(() -> StrictObject.readYaml(text, "'user'", root -> root.object("user")))
                .hasMessage("line 2: user: expected a mapping");
    }

    @ParameterizedTest
    @CsvSource({"[],expected an object with 'user'", "'',expected an object", "{} {},line 1: malformed JSON"})
    void shouldRefuseJsonThatIsNotOneObject(String text, String message) {
        assertThatThrownBy(() -> StrictObject.readJson(text, "'user'", StrictObject::json))
                .hasMessageStartingWith(message);
    }

    @Test
    void shouldRefuseADuplicateKeyInYaml() {
        assertThatThrownBy(() -> StrictObject.readYaml("a: 1\na: 2", "'a'", StrictObject::json))
                .hasMessageStartingWith("line 2: Duplicate field 'a'");
    }
}
