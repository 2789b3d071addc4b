package io.hereabouts.cli.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;

class TerminalTest {

    @Test
    void shouldNotRepeatAnUnchangedLineOfProgress() {
        var err = new StringWriter();

        try (var lines = new Terminal.Lines(new PrintWriter(err))) {
            List.of("", "export: 1 rows", "export: 1 rows", "export: 2 rows").forEach(lines);
        }

        assertThat(err.toString().lines()).containsExactly("export: 1 rows", "export: 2 rows");
    }
}
