package io.hereabouts.schemas.mqtt;

import io.hereabouts.model.entity.Utf16;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** The rules for a UTF-8 Encoded String in an MQTT packet (MQTT 5.0 §1.5.4). Stateless. */
public final class MqttStrings {

    private static final int MAX_BYTES = 65_535;

    private MqttStrings() {}

    /**
     * Checks that MQTT allows the string in a packet. Accepts null.
     *
     * @throws IllegalArgumentException if the string contains a control character or a Unicode noncharacter, or is
     *     longer than 65,535 bytes
     */
    public static void requireValid(@Nullable String text) {
        if (text == null) {
            return;
        }
        for (int i = 0; i < text.length(); i++) {
            if (Character.isISOControl(text.charAt(i))) {
                throw new IllegalArgumentException("has a control character");
            }
            if (Utf16.isNoncharacter(text.codePointAt(i))) {
                throw new IllegalArgumentException("has a Unicode noncharacter");
            }
        }
        if (text.length() > MAX_BYTES / 3 && text.getBytes(StandardCharsets.UTF_8).length > MAX_BYTES) {
            throw new IllegalArgumentException("has a long string");
        }
    }
}
