package io.hereabouts.cli.common;

import java.io.Console;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarConsumer;
import me.tongfei.progressbar.ProgressState;
import org.jline.terminal.TerminalBuilder;

/** The interactive terminal of the process, for passwords, confirmations and progress bars. */
public final class Terminal {

    private static final Duration LINE_INTERVAL = Duration.ofSeconds(5);

    private final Console console;

    private Terminal(Console console) {
        this.console = console;
    }

    /** Returns the terminal, or empty if standard input or standard output is redirected. */
    public static Optional<Terminal> find() {
        return Optional.ofNullable(System.console()).filter(Console::isTerminal).map(Terminal::new);
    }

    /**
     * Returns a builder for a progress bar. Without a terminal, the bar prints a line to {@code err} every five seconds
     * instead, so a shorter task prints nothing.
     *
     * @param unit the displayed unit in the plural, such as {@code rows}
     * @param steps the number of steps in one unit, such as 1,048,576 bytes for {@code MiB}
     */
    public static ProgressBarBuilder progressBar(PrintWriter err, String unit, long steps) {
        ProgressBarBuilder builder = new ProgressBarBuilder().setUnit(" " + unit, steps);
        if (find().isPresent()) {
            keepSignalHandlers();
            return builder;
        }
        return builder.setUpdateIntervalMillis((int) LINE_INTERVAL.toMillis())
                .continuousUpdate()
                .setRenderer((state, width) -> line(state, unit, steps))
                .setConsumer(new Lines(err));
    }

    /**
     * Supplies the JLine terminal that the next progress bar opens and closes. With JLine's defaults, that terminal would
     * remove the JVM's signal handlers, so Ctrl-C would end the process without its shutdown hooks.
     */
    @SuppressWarnings("deprecation") // The library of the progress bar has no other way to configure its terminal.
    private static void keepSignalHandlers() {
        try {
            TerminalBuilder.setTerminalOverride(null);
            TerminalBuilder.setTerminalOverride(
                    TerminalBuilder.builder().dumb(true).nativeSignals(false).build());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String line(ProgressState state, String unit, long steps) {
        if (state.getTotalElapsed().compareTo(LINE_INTERVAL) < 0) {
            return "";
        }
        return state.getTaskName() + ": " + state.getCurrent() / steps
                + (state.isIndefinite() ? "" : " of " + state.getMax() / steps) + " " + unit
                + (state.getExtraMessage().isEmpty() ? "" : ", " + state.getExtraMessage());
    }

    /**
     * Asks for a password twice without showing it, and returns the password.
     *
     * @throws InputException if the two entries differ
     */
    public String password() throws InputException {
        char[] first = console.readPassword("Password: ");
        char[] second = console.readPassword("Again: ");
        if (!Arrays.equals(first, second)) {
            throw new InputException("the two passwords differ");
        }
        return first == null ? "" : new String(first);
    }

    /** Asks a yes-or-no question, and returns true only if the user answers {@code y}. */
    public boolean confirms(String question) {
        String answer = console.readLine("%s [y/N] ", question);
        return answer != null && answer.strip().equalsIgnoreCase("y");
    }

    /** Prints each new state of a progress bar as a line of its own, to a file or a pipe. */
    static final class Lines implements ProgressBarConsumer {

        private final PrintWriter err;
        private String previous = "";

        Lines(PrintWriter err) {
            this.err = err;
        }

        @Override
        public int getMaxRenderedLength() {
            return Integer.MAX_VALUE;
        }

        @Override
        public synchronized void accept(String line) {
            if (!line.isEmpty() && !line.equals(previous)) {
                previous = line;
                err.println(line);
                err.flush();
            }
        }

        /** Does nothing, because a printed line cannot be erased. The default would print a line full of spaces. */
        @Override
        public void clear() {}

        @Override
        public void close() {}
    }
}
