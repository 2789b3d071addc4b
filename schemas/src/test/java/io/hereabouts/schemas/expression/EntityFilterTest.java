package io.hereabouts.schemas.expression;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EntityFilterTest {

    private static final Map<String, String> PROPERTIES = Map.of("tier", "gold", "docks", "12");

    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '`', textBlock = """
        properties.tier == 'gold' && id.startsWith('site/'); true
        int(properties.docks) > 10; true
        !has(properties.closed); true
        properties.tier == 'silver'; false
        properties.closed != 'yes'; false
        int(properties.tier) > 10; false
        """)
    void shouldEvaluateAndTakeAFailureForFalse(String expression, boolean expected) {
        assertThat(EntityFilter.compile(expression).test("site/7", PROPERTIES)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '`', textBlock = """
        id == '' || payload.a; column 13: undeclared reference to 'payload'
        name == 'a'; column 1: undeclared reference to 'name' (did you mean 'properties.name'?)
        properties.docks > 10; column 18: found no matching overload
        id; column 1: expected type 'bool'
        (id + id + id).matches('[ab]{200}'); column 1: the expression may read an entity 611 times
        """)
    void shouldNameTheColumnOfAnError(String expression, String expected) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> EntityFilter.compile(expression))
                .withMessageStartingWith(expected);
    }

    @Test
    void shouldFailOnlyIfItNeedsPropertiesThatAreTooLarge() {
        Map<String, String> large = Map.of("tier", "gold", "notes", "x".repeat(70_000));

        assertThat(EntityFilter.compile("properties.tier == 'gold'").test("site/7", large))
                .isFalse();
        assertThat(EntityFilter.compile("id == 'site/7'").test("site/7", large)).isTrue();
    }

    @Test
    void shouldEstimateAHigherCostForAPatternThanForAComparison() {
        long comparison = EntityFilter.compile("id == 'a'").worstCaseNanos("site/7", PROPERTIES);

        assertThat(EntityFilter.compile("id.matches('[ab]{200}')").worstCaseNanos("site/7", PROPERTIES))
                .isGreaterThan(100 * comparison);
    }
}
