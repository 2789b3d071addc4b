package io.hereabouts.cli.common;

import java.io.Console;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import me.tongfei.progressbar.DelegatingProgressBarConsumer;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressState;

/** The interactive terminal, if there is one. */
public final class Terminal {

    private static final int CONSOLE_IS_NEVER_NULL = 22;
    private static final Duration LINE_INTERVAL = Duration.ofSeconds(5);

    private final Console console;

    private Terminal(Console console) {
        this.console = console;
    }

    /** Empty where input or output go to a file or another program. */
    @SuppressWarnings("SystemConsoleNull") // the second check is for where it is not null
    public static Optional<Terminal> find() {
        Console console = System.console();
        return console == null || !isTerminal(console) ? Optional.empty() : Optional.of(new Terminal(console));
    }

    /**
     * A progress bar; without a terminal a line every five seconds, and none about a task that takes less.
     *
     * @param unit plural, such as {@code rows}
     * @param steps that make one unit
     */
    public static ProgressBarBuilder progressBar(PrintWriter err, String unit, long steps) {
        ProgressBarBuilder builder = new ProgressBarBuilder().setUnit(" " + unit, steps);
        if (find().isPresent()) {
            return builder;
        }
        return builder.setUpdateIntervalMillis((int) LINE_INTERVAL.toMillis())
                .continuousUpdate()
                .setRenderer((state, width) -> line(state, unit, steps))
                .setConsumer(new DelegatingProgressBarConsumer(
                        line -> {
                            if (!line.isEmpty()) {
                                err.println(line);
                                err.flush();
                            }
                        },
                        Integer.MAX_VALUE));
    }

    private static String line(ProgressState state, String unit, long steps) {
        if (state.getTotalElapsed().compareTo(LINE_INTERVAL) < 0) {
            return "";
        }
        return state.getTaskName() + ": " + state.getCurrent() / steps
                + (state.isIndefinite() ? "" : " of " + state.getMax() / steps) + " " + unit
                + (state.getExtraMessage().isEmpty() ? "" : ", " + state.getExtraMessage());
    }

    private static boolean isTerminal(Console console) {
        if (Runtime.version().feature() < CONSOLE_IS_NEVER_NULL) {
            return true;
        }
        try {
            return (boolean) Console.class.getMethod("isTerminal").invoke(console);
        } catch (ReflectiveOperationException e) {
            return false;
        }
    }

    /** A password, typed twice and not shown. */
    public String password() throws InputException {
        char[] first = console.readPassword("Password: ");
        char[] second = console.readPassword("Again: ");
        if (!Arrays.equals(first, second)) {
            throw new InputException("the two are not the same");
        }
        return first == null ? "" : new String(first);
    }

    /** True if the answer is yes. */
    public boolean confirms(String question) {
        String answer = console.readLine("%s [y/N] ", question);
        return answer != null && answer.strip().equalsIgnoreCase("y");
    }
}
