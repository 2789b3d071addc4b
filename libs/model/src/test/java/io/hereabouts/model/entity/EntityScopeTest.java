package io.hereabouts.model.entity;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EntityScopeTest {

    private final SplittableRandom random = new SplittableRandom(1);

    @Test
    void shouldContainExactlyTheIdsThatAPatternMatchesAndMatchEachOnce() {
        for (int round = 0; round < 1_000; round++) {
            List<EntityPattern> patterns = Stream.generate(() -> new EntityPattern(id(), random.nextBoolean()))
                    .limit(random.nextInt(8))
                    .toList();
            EntityScope scope = EntityScope.of(patterns);

            Stream.generate(this::id).limit(30).forEach(id -> {
                boolean isMatched = patterns.stream().anyMatch(each -> each.matches(id));
                assertThat(scope.contains(id)).as("%s in %s", id, patterns).isEqualTo(isMatched);
                assertThat(scope.patterns())
                        .filteredOn(each -> each.matches(id))
                        .hasSize(isMatched ? 1 : 0);
            });
        }
    }

    private String id() {
        return Integer.toString(random.nextInt(40), 3);
    }

    @ParameterizedTest
    @CsvSource({"*, bus/7 van/a*", "van/*, van/a*", "van/a1*, van/a1*", "van/a1, van/a1", "bus/7*, bus/7", "van/, ''"})
    void shouldIntersectWithAPattern(String given, String expected) {
        EntityScope scope = EntityScope.of(List.of(EntityPattern.parse("bus/7"), EntityPattern.parse("van/a*")));

        assertThat(scope.patternsWithin(EntityPattern.parse(given)).stream()
                        .map(String::valueOf)
                        .collect(Collectors.joining(" ")))
                .isEqualTo(expected);
    }
}
