package io.hereabouts.cli.console;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RulesCopyTest {

    private static final String RULES = "silence: {}\n";

    @Test
    void shouldKeepItsVersionWhenTheUserWritesAboveTheFirstLine() {
        String comment = "# yaml-language-server: $schema=http://localhost:8080/api/rules/schema\n";

        RulesCopy copy = RulesCopy.parse(comment + RulesCopy.parse(RULES).basedOn(7));

        assertThat(copy.base()).hasValue(7);
        assertThat(copy.text()).isEqualTo(comment + RULES);
        assertThat(copy.withLinesOfFile("line 1: a\nline 2: b")).isEqualTo("line 1: a\nline 3: b");
    }

    @Test
    void shouldLeaveAFileWithoutAVersionAsItIs() {
        RulesCopy copy = RulesCopy.parse(RULES);

        assertThat(copy.base()).isEmpty();
        assertThat(copy.text()).isEqualTo(RULES);
        assertThat(copy.withLinesOfFile("line 1: a")).isEqualTo("line 1: a");
    }
}
