package io.hereabouts.schemas.expression;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.hereabouts.schemas.avro.UserProperty;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ContentFilterTest {

    private static final String JSON =
            "{\"speed\":57,\"ratio\":0.5,\"tags\":[\"a\",null],\"car\":{\"electric\":true},\"none\":null}";

    private static ContentFilter.Verdict test(String expression, String payload) {
        List<UserProperty> properties = List.of(
                new UserProperty("k", "first"), new UserProperty("k", "second"), new UserProperty("limit", "10"));
        return new ContentFilter.Input("a/b", "bus/7", properties, StandardCharsets.UTF_8.encode(payload))
                .test(ContentFilter.compile(expression));
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '`', textBlock = """
        properties.k == 'a'; true
        has(properties.k); true
        .properties['k'] == 'a'; true
        payload. properties == 1; false
        topic == 'all properties'; false
        """)
    void shouldKnowWhetherItReadsTheVariableProperties(String expression, boolean reads) {
        assertThat(ContentFilter.ofState(expression).readsProperties()).isEqualTo(reads);
    }

    /** In these expressions, {@code @} stands where the old name lacks {@code user_}. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "@properties.k == 'a' && has(@properties.properties)",
                "'properties' in @properties || .@properties['k'] == \"properties\"",
                "payload . properties == payload['a'].properties && user_properties.k == 'a'",
                "topic == 'it\\'s properties' || r'\\d' in @properties || '$1' in @properties",
                "topic == '''a ' properties''' // it's properties\n || 'k' in @properties"
            })
    void shouldRenameOnlyTheVariablePropertiesInAStoredFilter(String expression) {
        assertThat(ContentFilter.ofStored(expression.replace("@", "")).expression())
                .isEqualTo(expression.replace("@", "user_"));
    }

    @Test
    void shouldCacheOnlyAFewHundredProgramsHoweverShortTheirExpressions() {
        ContentFilter first = ContentFilter.compile("payload == -1");
        assertThat(ContentFilter.compile("payload == -1")).isSameAs(first);
        for (int i = 0; i < 500; i++) {
            ContentFilter.compile("payload == " + i);
        }
        assertThat(ContentFilter.compile("payload == -1")).isNotSameAs(first).isEqualTo(first);
    }

    @ParameterizedTest
    @ValueSource(strings = {"nan", "NaN", "-nan", "-nan(ind)", "inf", "+INF", "-Infinity", "ovf"})
    void shouldReadOnlyTheValueOfAFailedSensorAsNull(String word) {
        String payload =
                "{\"note\":\"\\\":%1$s,\\\\\",\"hum\": %1$s ,\"list\":[%1$s,1,%1$s],\"temp\":35}".formatted(word);
        String condition = "payload.temp == 35 && payload.hum == null && payload.list == [null, 1, null]"
                + " && payload.note.contains(':%s,')".formatted(word);

        assertThat(test(condition, payload)).isEqualTo(ContentFilter.Verdict.TRUE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"nan", "[nano]", "[info]", "[nan1]", "{nan: 1}", "{\"a\":nan", "[-", "[\"\\"})
    void shouldNotTakeOtherWordsForAFailedSensor(String payload) {
        assertThat(test("payload != 1", payload)).isEqualTo(ContentFilter.Verdict.FAILED);
    }

    @Test
    void shouldTakeNegativeZeroForZero() {
        assertThat(test("!(payload < 0) && payload == 0", "-0.0")).isEqualTo(ContentFilter.Verdict.TRUE);
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '`', textBlock = """
        payload.speed > 50; TRUE
        payload.speed == 57 && payload.ratio < 1; TRUE
        payload.speed * 2 > 100 && 100 - payload.speed == 43 && payload.speed % 2 == 1; TRUE
        payload.speed / 2 == 28.5 && payload.speed in [56, 57] && 7 / 2 == 3; TRUE
        payload.speed > 60; FALSE
        payload['speed'] > 50 && payload['speed'] * 2 == 114; TRUE
        payload['speed'] > 60; FALSE
        payload['speed'] > '50'; FAILED
        payload.speed == '57'; FALSE
        payload.speed > '50'; FAILED
        payload.speed > 50 && payload.height > 2; FAILED
        payload.speed > 60 && payload.height > 2; FALSE
        payload.height > 2 || payload.speed > 50; TRUE
        topic.contains('/') && ('ä long text that ends with ' + topic).contains('text that ends with a/b'); TRUE
        ('a long text that ends with ' + topic).contains('text that ends with a/c'); FALSE
        'a' in payload.tags && payload.car.electric && payload.none == null; TRUE
        topic.matches('^a/.$') && entity.startsWith('bus/') && user_properties.k == 'first'; TRUE
        has(payload.height) && payload.height > 2; FALSE
        topic.split('/')[1] == 'b' && 'bus' in entity.split('/') && entity.substring(4) == '7'; TRUE
        double(' 1,5 '.trim().replace(',', '.')) == 1.5 && topic.upperAscii().lowerAscii() == topic; TRUE
        topic.split('/')[2] == ''; FAILED
        topic.substring(2, 9) == ''; FAILED
        payload.speed.split('.')[0] == '57'; FAILED
        payload.height > 2; FAILED
        payload.tags > 2; FAILED
        payload.speed; FAILED
        user_properties['other'] == 'x'; FAILED
        """)
    void shouldEvaluate(String expression, ContentFilter.Verdict expected) {
        assertThat(test(expression, JSON)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '`', textBlock = """
        payload.speed > 50 && 100.5 >= payload['speed'] && payload.list[0] < 0; TRUE
        payload.speed > 80; FALSE
        payload.speed == 72 && 72.0 == payload.speed && payload.id != 8 && payload.id in [null, 7]; TRUE
        payload.speed * 2 == 144 && payload.speed / 2 == 36 && payload.speed % 5 == 2 && -payload.id == -7; TRUE
        payload.speed + 1 == 73 && payload.speed - payload.id == 65 && payload.speed + payload.id + 1.0 == 80.0; TRUE
        payload.speed + payload.id == 79 && payload.speed + payload.n < 100; TRUE
        payload.speed < payload.limit && payload.n < payload.speed && payload.seven < user_properties.limit; TRUE
        payload.id == payload.n && payload.n == payload.id && payload.n != payload.speed; TRUE
        (has(payload.speed) ? payload.speed : 0) > 50 && (has(payload.other) ? 0 : payload.id) == 7; TRUE
        payload.padded > 7 && int(payload.padded) == 7 && int(payload.imei) == 9007199254740993; TRUE
        payload.id == '007' && payload.id in ['007'] && payload.id.startsWith('0') && size(payload.id) == 3; TRUE
        payload.id == '7' || payload.id in ['7'] || payload.id == payload.seven || payload.id != payload.id; FALSE
        payload.speed + payload.id == '72007' && payload.id + 'x' == '007x'; TRUE
        payload.limit < '72' && string(payload.limit) < string(payload.speed) && payload.word > payload.hex; TRUE
        payload.list == payload.list && payload.word != 5 && payload.word != payload.n; TRUE
        -15 in payload.list && 7 in [payload.speed, payload.id] && payload.n in [payload.id]; TRUE
        payload.n - 22 in payload.list && payload.list[0] in payload.list && payload.id in [payload.n]; TRUE
        15 in payload.list || '-15' in payload.list || payload.id in [payload.seven] || payload.id in payload; FALSE
        lookup([payload], 'id', 7) != null && lookup([payload], 'n', payload.id) != null; TRUE
        lookup([payload], 'id', payload.seven) != null || lookup([payload], 'id', 8) != null; FALSE
        payload.id + payload.seven in [payload.n + payload.n] && !(user_properties.limit in payload); TRUE
        7 in payload.n; FAILED
        payload.word > 5; FAILED
        payload.hex > 5; FAILED
        payload.huge > 5; FAILED
        payload.empty < 5; FAILED
        """)
    void shouldTakeAQuotedNumberForANumberOnlyWhereOneIsNeeded(String expression, ContentFilter.Verdict expected) {
        String payload = """
                {"speed": "72", "limit": "100", "id": "007", "seven": "7", "n": 7, "list": ["-1.5e1"], "empty": "",
                 "padded": " 7.50", "imei": "9007199254740993", "word": "NaN", "hex": "0x1F", "huge": "1e999"}""";

        assertThat(test(expression, payload)).isEqualTo(expected);
    }

    @Test
    void shouldAcceptALongOrdinaryExpression() {
        String comparisons = "payload.speed == 1 || ".repeat(70);
        String sum = "payload.ratio + ".repeat(20) + "1 == 11";

        assertThat(test(comparisons + sum, JSON)).isEqualTo(ContentFilter.Verdict.TRUE);
    }

    @Test
    void shouldChargeSplitForAValuePerCharacter() {
        String term = "topic.split('/')[0] == '' || ";

        assertThat(test(term.repeat(30) + "true", JSON)).isEqualTo(ContentFilter.Verdict.TRUE);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ContentFilter.compile(term.repeat(31) + "true"))
                .withMessageContaining("may read a message 527 times");
    }

    @Test
    void shouldRefuseACommentButNotSlashesInAString() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ContentFilter.compile("topic != 'a' // why && false"))
                .withMessage("column 14: comments are not supported");
        assertThat(test("topic != 'it\\'s//' && topic != \"http://a\"", "")).isEqualTo(ContentFilter.Verdict.TRUE);
    }

    @Test
    void shouldFailOnlyIfItNeedsAPayloadThatIsNotJson() {
        assertThat(List.of(
                        "on",
                        "",
                        "1 2",
                        "[".repeat(10_000),
                        "[" + "0,".repeat(8_191) + "0]",
                        "\"" + "x".repeat(70_000) + "\""))
                .allSatisfy(payload -> {
                    assertThat(test("payload != 1", payload)).isEqualTo(ContentFilter.Verdict.FAILED);
                    assertThat(test("topic == 'a/b'", payload)).isEqualTo(ContentFilter.Verdict.TRUE);
                });
        assertThat(test("payload > 21", "21.5")).isEqualTo(ContentFilter.Verdict.TRUE);
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '`', textBlock = """
        payload.speed > > 50; column 17: '>' is not expected here
        payload.speed <; column 16: the expression is incomplete
        (payload.speed < 5; column 19: the expression is incomplete
        payload.; column 9: the expression is incomplete
        payload.speed < 5 km; column 19: 'km' is not expected here
        payload.a == 'open; column 14: the string has no closing quote
        payload.a == $x; column 14: '$x' is not expected here
        speed > 50; column 1: undeclared reference to 'speed' (did you mean 'payload.speed'?)
        payload.a = 1; `column 11: '=' is not an operator; use ==`
        payload.a <> 1; use !=
        payload.a >= 1 AND payload.b; `column 16: 'AND' is not an operator; use &&`
        payload.a or payload.b; use ||
        not payload.a; use !
        payload.or == 'a = b' && speed; undeclared reference to 'speed'
        paylod.speed > 50; (did you mean 'payload'?)
        abs(payload.speed) > 50; 'abs', which is not a supported function
        topic; bool
        payload.tags.all(t, t == 1); undeclared reference
        topic.matches(payload.pattern); string literal
        topic.matches('((a{100}){100}){100}'); repetition counts
        topic.matches('[ab]{300}'); RE2 instructions
        topic.matches('('); column 15
        topic.matches('(?i)[a-яb-яc-яd-яe-яf-яg-яh-яi-я]'); at most 8 character ranges
        size(topic.split(entity)) > 1; column 18: the argument of split must be a string literal
        size(topic.split('')) > 1; must have 1 to 16 characters
        topic.replace('12345678901234567', '') == ''; must have 1 to 16 characters
        topic.replace('a', 'aa') == ''; column 20: a replacement must not be longer
        topic.replace('a', topic) == ''; string literal
        duration(payload.age) > duration('1h'); the argument of duration must be a string literal
        (topic + topic + topic).matches('[ab]{200}'); may read a message 611 times, the limit is 512
        """)
    void shouldSayWhatIsWrong(String expression, String expected) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ContentFilter.compile(expression))
                .withMessageContaining(expected);
    }

    @Test
    @Tag("extended")
    void shouldRefuseOrEvaluateWhateverIsSent() {
        Random random = new Random(1);
        List<String> operands = List.of(
                "payload",
                "payload.speed",
                "payload.tags",
                "payload.none",
                "topic",
                "user_properties",
                "1",
                "0",
                "1u",
                "1e308",
                "9223372036854775807",
                "'a'",
                "b'a'",
                "null",
                "[]",
                "{}",
                "true");
        List<String> forms = List.of(
                "%s + %s",
                "%s / %s",
                "%s %% %s",
                "%s < %s",
                "%s == %s",
                "%s in %s",
                "%s[%s]",
                "%s || %s",
                "{%s: %s}",
                "int(%s) * -%s",
                "timestamp(%s) + duration(%s)",
                "size(%s) > %s",
                "%s.matches(%s)",
                "(%s %s",
                "dyn(%s) ? %s : 0");
        Set<ContentFilter.Verdict> seen = EnumSet.noneOf(ContentFilter.Verdict.class);
        for (int i = 0; i < 3_000; i++) {
            String expression = operands.get(random.nextInt(operands.size()));
            for (int depth = random.nextInt(1, 4); depth > 0; depth--) {
                expression = String.format(
                        forms.get(random.nextInt(forms.size())),
                        expression,
                        operands.get(random.nextInt(operands.size())));
            }
            try {
                seen.add(test(expression, JSON));
            } catch (IllegalArgumentException e) {
                assertThat(e.getMessage()).as(expression).startsWith("column ");
            }
        }
        assertThat(seen).containsExactly(ContentFilter.Verdict.values());
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ContentFilter.compile("(".repeat(1_000) + "true" + ")".repeat(1_000)));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ContentFilter.compile("true" + " ".repeat(ContentFilter.MAX_LENGTH)));
    }
}
