package io.hereabouts.model.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TemplateTest {

    @ParameterizedTest
    @CsvSource({"plain,plain", "s/{a}/{b}{a},s/<a>/<b><a>", "{{{a}}},{<a>}", "${a},$<a>"})
    void shouldFillVariablesInBraces(String source, String expected) {
        assertThat(Template.parse(source).fill(name -> "<" + name + ">")).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"s/${a}/${b},s/<a>/<b>", "{a}}/$b,{a}}/$b", "${a}/${b,<a>/${b", "$${},$<>"})
    void shouldFillOnlyVariablesWithADollarSign(String source, String expected) {
        assertThat(Template.parseDollar(source).fill(name -> "<" + name + ">")).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"a/{b,index 2 is not closed", "a},index 1 has no opening", "{},by a name", "{a{b},by a name"})
    void shouldRefuseAStrayBrace(String source, String problem) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Template.parse(source))
                .withMessageContaining(problem);
    }

    @Test
    void shouldNotExpandAValue() {
        assertThat(Template.parseDollar("${a}/${b}").tryFill(Map.of("a", "${b}", "b", "$1")::get))
                .contains("${b}/$1");
    }

    @Test
    void shouldGiveNothingWhenAValueIsMissing() {
        Template template = Template.parse("{a}/{b}");

        assertThat(template.variables()).containsExactly("a", "b");
        assertThat(template.tryFill(Map.of("a", "x")::get)).isEmpty();
    }
}
