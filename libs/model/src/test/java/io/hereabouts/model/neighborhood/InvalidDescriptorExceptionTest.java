package io.hereabouts.model.neighborhood;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class InvalidDescriptorExceptionTest {

    /** MQTT 5.0 §1.5.4 forbids or discourages control characters, surrogates and noncharacters in strings. */
    @ParameterizedTest
    @ValueSource(ints = {0, 0x1F, 0x9F, 0xD83D, 0xFDD0, 0xFFFF, 0x1FFFE})
    void shouldReplaceWhatAReasonStringMustNotHave(int codePoint) {
        String problem = "ü" + Character.toString(codePoint) + "🚌";

        assertThat(new InvalidDescriptorException("$.refs", problem)).hasMessage("$.refs: ü?🚌");
    }
}
