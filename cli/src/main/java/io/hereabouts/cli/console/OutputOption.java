package io.hereabouts.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.Terminal;
import io.hereabouts.console.export.Export;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Locale;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarStyle;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The option {@code --output}, and the writing of all pages of a list to that file or to standard output. */
final class OutputOption {

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FILE",
            description = "write to this file, which appears only when it is complete; the default format is then"
                    + " excel-csv, or json or gpx for a name with that ending")
    private @Nullable Path file;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    interface Format {
        Export begin(PrintWriter out) throws IOException, InputException;
    }

    boolean isGiven() {
        return file != null;
    }

    /** Returns the format that applies if no option names one. */
    String defaultFormat() throws InputException {
        if (file == null) {
            return "table";
        }
        String ending = file.toString().toLowerCase(Locale.ROOT).replaceFirst(".*\\.", "");
        return switch (ending) {
            case "json", "gpx" -> ending;
            case "xlsx", "xls", "ods" ->
                throw new InputException(
                        "--output cannot write a workbook; name a .csv file, which a spreadsheet opens");
            default -> "excel-csv";
        };
    }

    /** Writes a whole list, and shows the progress of a list that has several pages. */
    void write(Format format, Export.Page first, Export.Source rest) throws Exception {
        if (file == null) {
            write(format, first, rest, spec.commandLine().getOut(), "standard output");
            return;
        }
        // A rename would replace a device or a link instead of writing to it. /dev/stdout can be a link to a file.
        Path target = Files.isRegularFile(file) && !file.startsWith("/dev") ? file.toRealPath() : file;
        boolean isRenamed = Files.isRegularFile(target, LinkOption.NOFOLLOW_LINKS)
                || !Files.exists(target, LinkOption.NOFOLLOW_LINKS);
        Path written =
                isRenamed ? Path.of(target + "." + ProcessHandle.current().pid() + ".incomplete") : target;
        try {
            // Files.newBufferedWriter would fail on half of a surrogate pair, which JSON allows.
            BufferedWriter bytes = new BufferedWriter(new OutputStreamWriter(Files.newOutputStream(written), UTF_8));
            if (isRenamed) {
                written.toFile().deleteOnExit();
            }
            try (bytes) {
                write(format, first, rest, new PrintWriter(bytes), file.toString());
            }
            if (isRenamed) {
                Files.move(written, target, StandardCopyOption.ATOMIC_MOVE);
            }
        } catch (IOException e) {
            throw new FailedException(
                    "cannot write to " + file + " (" + e.getClass().getSimpleName()
                            + "); check that its directory exists, and that no other program has it open");
        } finally {
            if (isRenamed) {
                Files.deleteIfExists(written);
            }
        }
    }

    private void write(Format format, Export.Page first, Export.Source rest, PrintWriter out, String target)
            throws Exception {
        try (Progress progress = new Progress(
                spec.commandLine().getErr(),
                first.next() != null && (file != null || Terminal.find().isEmpty()))) {
            format.begin(out).writeAll(first, rest, (page, isSurvey) -> {
                check(out, target);
                progress.add(page, isSurvey);
            });
        } finally {
            out.flush();
        }
        check(out, target);
    }

    private static void check(PrintWriter out, String target) throws FailedException {
        if (out.checkError()) {
            throw new FailedException("cannot write to " + target + ", so the output is incomplete");
        }
    }

    /** Counts the rows of the search for columns, which gives the total, and then the rows that are written. */
    static final class Progress implements AutoCloseable {

        final @Nullable ProgressBar bar;
        private long surveyed;
        private long written;

        /** @param isShown false for a single page, and where the rows themselves scroll through the terminal */
        Progress(PrintWriter err, boolean isShown) {
            this.bar = isShown
                    ? Terminal.progressBar(err, "rows", 1)
                            .setTaskName("export")
                            .setInitialMax(-1)
                            .setStyle(ProgressBarStyle.ASCII)
                            .build()
                    : null;
        }

        void add(Export.Page page, boolean isSurvey) {
            int rows = page.items().size();
            surveyed += isSurvey ? rows : 0;
            written += isSurvey ? 0 : rows;
            if (bar != null) {
                boolean isSurveying = isSurvey && page.next() != null;
                bar.maxHint(isSurveying || surveyed == 0 ? -1 : Math.max(surveyed, written))
                        .stepTo(isSurveying ? surveyed : written)
                        .setExtraMessage(isSurveying ? "finding the columns" : "");
            }
        }

        @Override
        public void close() {
            if (bar != null) {
                bar.close();
            }
        }
    }
}
