package io.hereabouts.runtime.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PagingTest {

    private static final ObjectMapper JSON = new ObjectMapper();

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 9})
    void shouldReturnEachItemOnceEvenIfKeysAreEqualOrTooLongForAUrl(int limit) {
        String huge = "b" + "🚌".repeat(15_000);
        List<String> all = List.of("", "a", "a", "a", huge + 1, huge + 2, huge + 3, "c\n:", "d");

        List<String> paged = new ArrayList<>();
        for (String next = ""; next != null && paged.size() <= all.size(); ) {
            assertThat(next).hasSizeLessThan(3_000);
            Paging.Page<String> page = page(all, next, limit);
            assertThat(page.items()).hasSizeBetween(1, limit);
            paged.addAll(page.items());
            next = page.next();
        }

        assertThat(paged).isEqualTo(all);
    }

    @Test
    void shouldNeitherSkipNorRepeatAnItemWhenOthersComeAndGo() {
        String next =
                Objects.requireNonNull(page(List.of("b", "c", "d", "e"), "", 2).next());

        assertThat(page(List.of("e"), next, 2).items()).containsExactly("e");
        assertThat(page(List.of("a", "b", "c", "d", "e"), next, 2).items()).containsExactly("d", "e");
    }

    @ParameterizedTest
    @ValueSource(strings = {"5", "25", "bus/7", "LTE6YQ"})
    void shouldRefuseAnInventedCursor(String after) {
        assertThatThrownBy(() -> page(List.of(), after, 1)).hasMessageStartingWith("after: expected");
    }

    private static Paging.Page<String> page(List<String> all, String after, int limit) {
        return Paging.parse(Map.of("after", after), limit).page(all.stream(), each -> each, each -> each, JSON);
    }
}
