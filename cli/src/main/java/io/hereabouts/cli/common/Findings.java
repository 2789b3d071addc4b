package io.hereabouts.cli.common;

import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The option {@code --json}, and the output of a command's result as text or as JSON. */
public final class Findings {

    @Option(names = "--json", description = "print the result as JSON")
    private boolean json;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    public boolean isJson() {
        return json;
    }

    /** Prints a warning to standard error. */
    public void warn(String text) {
        spec.commandLine().getErr().println("warning: " + text);
    }

    /**
     * Prints {@code value} as JSON if {@code --json} is given, and otherwise {@code lines}. Returns the exit code: 0 if
     * {@code ok} is true, otherwise 1.
     */
    public int report(Object value, List<?> lines, boolean ok) {
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            out.println(Json.of(value));
        } else {
            lines.forEach(out::println);
        }
        return ok ? 0 : 1;
    }
}
