package io.hereabouts.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DetectorReadingTest {

    private final Locale before = Locale.getDefault();

    @AfterEach
    void restoreLocale() {
        Locale.setDefault(before);
    }

    @Test
    void shouldBeJsonWhereDigitsAreOthers() {
        Locale.setDefault(Locale.forLanguageTag("ar-u-nu-arab"));
        DetectorReading reading = new DetectorReading("7", 12, 50);

        assertThat(new String(reading.payload(), StandardCharsets.UTF_8))
                .isEqualTo("{\"id\":\"7\",\"vehicles\":12,\"speed\":50}");
        assertThat(DetectorReading.parse(reading.payload())).contains(reading);
    }
}
