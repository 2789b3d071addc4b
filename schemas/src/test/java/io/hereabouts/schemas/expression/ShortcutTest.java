package io.hereabouts.schemas.expression;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cel.common.types.SimpleType;
import dev.cel.runtime.CelEvaluationException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the shortcut with CEL's interpreter. */
class ShortcutTest {

    private static final Language LANGUAGE = new Language("a message", Variables.TYPES, SimpleType.BOOL);

    private static final List<String> JSON_VALUES = List.of(
            "0",
            "-0.0",
            "5",
            "5.5",
            "-1e999",
            "9007199254740992",
            "true",
            "false",
            "\"5\"",
            "null",
            "[5]",
            "{\"c\":5}");

    private static final List<String> OPERANDS = List.of(
            "0", "0.0", "5", "5u", "9007199254740993", "true", "'5'", "null", "topic", "payload.b", "payload.b.c");

    @ParameterizedTest
    @ValueSource(strings = {"==", "!=", "<", "<=", ">", ">="})
    void shouldCompareAsTheInterpreterDoes(String operator) throws CelEvaluationException {
        int decided = 0;
        for (String operand : OPERANDS) {
            if (!operand.equals("null") || operator.matches("[=!]=")) {
                decided += countDecided("payload.a " + operator + " " + operand);
            }
        }
        assertThat(decided).isPositive();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "payload.a && payload.b",
                "payload.a || payload.b",
                "payload.a > 1 && payload.missing",
                "0 <= payload.a || has(payload.b.c)",
                "payload.a == true && (payload.b == '5' || payload.b + 1 > 6)",
                "payload.a < 1 || 9007199254740993 == 9007199254740992"
            })
    void shouldJoinAsTheInterpreterDoes(String expression) throws CelEvaluationException {
        assertThat(countDecided(expression)).isPositive();
    }

    /** Tries all pairs of values as the fields a and b, and returns for how many the shortcut has a result. */
    private static int countDecided(String expression) throws CelEvaluationException {
        Language.Compiled compiled = LANGUAGE.compile(expression);
        int decided = 0;
        for (String a : JSON_VALUES) {
            for (String b : JSON_VALUES) {
                String payload = "{\"a\": " + a + ", \"b\": " + b + "}";
                Variables message = new Variables("5", "", List.of(), UTF_8.encode(payload));
                Object result = compiled.shortcut().evaluate(message);
                if (result != null) {
                    assertThat(result)
                            .as("%s for %s", expression, payload)
                            .isEqualTo(compiled.program().eval(message));
                    decided++;
                }
            }
        }
        return decided;
    }
}
