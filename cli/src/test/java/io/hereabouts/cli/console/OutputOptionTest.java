package io.hereabouts.cli.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.cli.common.FailedException;
import io.hereabouts.console.export.CsvTable;
import io.hereabouts.console.export.Export;
import io.hereabouts.console.history.Listing;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

class OutputOptionTest {

    private static final Export.Source BROKEN = _ -> {
        throw new FailedException("the console has stopped");
    };

    private final StringWriter out = new StringWriter();

    @Command
    static final class Exporting {
        @Mixin
        OutputOption output = new OutputOption();
    }

    @Test
    void shouldGiveAFieldOfALaterPageItsColumnAndKeepOneThatArrivesDuringTheExport() throws Exception {
        Queue<Export.Page> reads = new ArrayDeque<>(List.of(page("b", null), page("c", null)));

        write(_ -> reads.remove());

        assertThat(out.toString().lines())
                .containsExactly(
                        "entity,entityName,time,topic,lon,lat,replayed,encoding,a,b,payload",
                        "x,,,,,,,json,1,,",
                        "x,,,,,,,json,,,\"{\"\"c\"\":1}\"");
    }

    @Test
    void shouldEndAnExportThatWasCutWithAnError() {
        assertThatThrownBy(() -> write(BROKEN)).isInstanceOf(FailedException.class);

        assertThat(out.toString()).endsWith("ERROR: this file is incomplete: the console has stopped\r\n");
    }

    @Test
    void shouldKeepTheOldFileIfAnExportIsCut(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("table.csv"), "old");

        assertThatThrownBy(() -> write(BROKEN, "-o", file.toString())).hasMessage("the console has stopped");

        assertThat(file).hasContent("old");
        assertThat(directory.toFile().list()).containsExactly("table.csv");
    }

    @Test
    void shouldReplaceTheTargetOfALinkOnlyWithAWholeExport(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("table.csv"), "old");
        Path link = Files.createSymbolicLink(directory.resolve("latest.csv"), file);

        assertThatThrownBy(() -> write(BROKEN, "-o", link.toString())).hasMessage("the console has stopped");
        assertThat(file).hasContent("old");

        write(_ -> page("b", null), "-o", link.toString());
        assertThat(link).isSymbolicLink();
        assertThat(file).content().startsWith("entity,");
    }

    @Test
    void shouldExportATextWithHalfOfASurrogatePair(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("table.csv");

        write(_ -> page("caf" + Character.highSurrogate(0x1F600), null), "-o", file.toString());

        assertThat(file).content().contains(",a,caf?,");
    }

    private void write(Export.Source rest, String... arguments) throws Exception {
        Exporting command = new Exporting();
        new CommandLine(command)
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(new StringWriter()))
                .parseArgs(arguments);
        command.output.write(
                writer -> Listing.MESSAGES.csv(MissingNode.getInstance(), CsvTable.of("csv", writer, ZoneOffset.UTC)),
                page("a", "more"),
                rest);
    }

    private static Export.Page page(String field, @Nullable String next) {
        ObjectNode message =
                JsonNodeFactory.instance.objectNode().put("entity", "x").put("encoding", "json");
        message.putObject("payload").put(field, 1);
        return new Export.Page(List.of(message), next);
    }
}
