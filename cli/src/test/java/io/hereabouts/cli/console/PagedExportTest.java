package io.hereabouts.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.sun.net.httpserver.HttpServer;
import io.hereabouts.console.export.Export;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import me.tongfei.progressbar.ProgressBar;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Tests how the commands read the pages of a console whose answers are scripted. */
class PagedExportTest {

    private record Answer(int status, String json) {}

    private static final Answer BUSY = new Answer(429, "{'error':'too many requests'}");

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    @Test
    void shouldReadAPageAgainWhileTheConsoleIsBusy() throws Exception {
        assertThat(visits(List.of(page("van/1", "'a'", ""), BUSY, BUSY, page("van/2", "null", ""))))
                .isZero();

        assertThat(out.toString()).hasLineCount(3).contains("van/1", "van/2");
    }

    @Test
    void shouldReadTheFirstPageAgainWhileTheConsoleIsBusy() throws Exception {
        assertThat(visits(List.of(BUSY, page("van/1", "null", "")))).isZero();

        assertThat(out.toString()).hasLineCount(2).contains("van/1");
    }

    @Test
    void shouldReadTheFirstPageOfTheStateAgainWhileTheConsoleIsBusy() throws Exception {
        String van = "{'id':'van/1','properties':{'entity':'van/1'}}";

        assertThat(run(
                        new StateCommand(),
                        "--prefix=van/",
                        List.of(BUSY, new Answer(200, "{'features':[" + van + "]}"))))
                .isZero();
        assertThat(run(new StateCommand(), "van/1", List.of(BUSY, new Answer(200, van))))
                .isZero();

        assertThat(out.toString().lines())
                .filteredOn(row -> row.startsWith("van/1"))
                .hasSize(2);
    }

    @Test
    void shouldNotReadAPageAgainAfterAnotherError() throws Exception {
        Answer broken = new Answer(503, "{'error':'the database is down'}");

        assertThat(visits(List.of(page("van/1", "'a'", ""), broken, page("van/2", "null", ""))))
                .isOne();

        assertThat(out.toString()).endsWith("incomplete: the database is down\r\n");
    }

    @Test
    @Tag("slow")
    void shouldGiveUpIfTheConsoleStaysBusy() throws Exception {
        List<Answer> answers = new ArrayList<>(Collections.nCopies(8, BUSY));
        answers.addFirst(page("van/1", "'a'", ""));
        answers.addLast(page("van/2", "null", ""));

        assertThat(visits(answers)).isOne();

        assertThat(out.toString()).endsWith("incomplete: too many requests\r\n");
    }

    @Test
    void shouldPrintWarningsThatDifferOnlyInDigitsUnlessALaterPageRepeatsThem() throws Exception {
        assertThat(visits(List.of(
                        page("van/1", "'a'", "'no pm10','no pm25','behind by 3 s'"),
                        page("van/2", "null", "'behind by 4 s'"))))
                .isZero();

        assertThat(err.toString())
                .contains("no pm10", "no pm25", "behind by 3 s")
                .doesNotContain("behind by 4 s");
    }

    @Test
    void shouldShowTheWritingAsSoonAsTheColumnsAreFound() {
        List<JsonNode> rows = Collections.nCopies(3, JsonNodeFactory.instance.objectNode());
        try (var progress = new OutputOption.Progress(new PrintWriter(err), true)) {
            ProgressBar bar = requireNonNull(progress.bar);
            progress.add(new Export.Page(rows, "a"), true);
            assertThat(bar.getExtraMessage()).isEqualTo("finding the columns");

            progress.add(new Export.Page(rows, null), true);

            assertThat(bar.getExtraMessage()).isEmpty();
            assertThat(List.of(bar.getCurrent(), bar.getMax())).containsExactly(0L, 6L);
        }
    }

    private static Answer page(String entity, String next, String warnings) {
        return new Answer(
                200, "{'visits':[{'entity':'%s'}],'next':%s,'warnings':[%s]}".formatted(entity, next, warnings));
    }

    private int visits(List<Answer> answers) throws IOException {
        return run(new HistoryCommand(), "visits", answers);
    }

    /** Returns the exit code. */
    private int run(Object command, String argument, List<Answer> answers) throws IOException {
        Queue<Answer> left = new ConcurrentLinkedQueue<>(answers);
        HttpServer console =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", exchange -> {
                    try (exchange) {
                        Answer answer = left.remove();
                        exchange.sendResponseHeaders(answer.status(), 0);
                        exchange.getResponseBody()
                                .write(answer.json().replace('\'', '"').getBytes(UTF_8));
                    }
                });
        console.start();
        try {
            return new CommandLine(command)
                    .setOut(new PrintWriter(out, true))
                    .setErr(new PrintWriter(err, true))
                    .execute(
                            argument,
                            "--format=csv",
                            "--console=http://127.0.0.1:" + console.getAddress().getPort());
        } finally {
            console.stop(0);
        }
    }
}
