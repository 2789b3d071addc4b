package io.hereabouts.model.entity;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EntityPropertiesTest {

    @Test
    void shouldTakeTheDisplayNameFromTheBestProperty() {
        Map<String, String> values = new HashMap<>(Map.of("noname", "yes", "source:alt_name", "survey"));
        assertThat(new EntityProperties(values).displayName()).isEmpty();

        values.put("name", " ");
        for (String better :
                List.of("city_name", "stop_name", "siteName", "Customer Name", "label", "Title", "NAME", "name")) {
            values.put(better, "value of " + better);
            assertThat(new EntityProperties(values).displayName()).contains("value of " + better);
        }
    }

    @Test
    void shouldLeaveOutWhatCannotBeKept() {
        Map<String, String> kept = Map.of("name", "Straße\nzwei \uD83D\uDEB2", "a b", "\t");
        Map<String, String> given = new HashMap<>(kept);
        given.putAll(
                Map.of("", "x", "empty", "", "nul", "a\0", "bell\u0007", "x", "half", "\uD83D", "categories", "x"));

        assertThat(new EntityProperties(given).values()).isEqualTo(kept);
        assertThat(new EntityProperties(kept).sorted().firstKey()).isEqualTo("a b");
    }

    @Test
    void shouldLeaveOutWhatIsTooMuch() {
        Map<String, String> many = new HashMap<>();
        for (int i = 100; i < 400; i++) {
            many.put("n" + i, "x");
        }
        assertThat(new EntityProperties(many).values()).hasSize(256).containsKey("n355");

        Map<String, String> large = Map.of("a", "x".repeat(16_000), "b", "x".repeat(384), "c", "x".repeat(382));
        assertThat(new EntityProperties(large).values()).containsOnlyKeys("a", "c");
    }
}
