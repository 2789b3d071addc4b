package io.hereabouts.testkit.process;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The child's side of a {@link ChildProcess}. The child's main method uses these methods to communicate with the parent
 * over standard input and output.
 */
public final class ParentProcess {

    static final String READY = "#ready";
    static final String REPLY = "#reply";
    static final String FAILED = "#failed ";

    private ParentProcess() {}

    /**
     * Reports that this process is ready, so that the parent's {@link ChildProcess#awaitReady} returns.
     *
     * @param endpoints ports or addresses by name; neither names nor values may contain a space
     */
    public static void reportReady(Map<String, ?> endpoints) {
        report(READY, endpoints);
    }

    /**
     * Sends the result of the parent's {@link ChildProcess#ask}.
     *
     * @param values the values by name; neither names nor values may contain a space
     */
    public static void reply(Map<String, ?> values) {
        report(REPLY, values);
    }

    private static void report(String kind, Map<String, ?> values) {
        StringBuilder line = new StringBuilder(kind);
        values.forEach(
                (name, value) -> line.append(' ').append(name).append('=').append(value));
        System.out.println(line);
    }

    /**
     * Reports to the parent why this process is about to exit with code 1. Only the first line of the reason is sent.
     */
    public static void reportFailure(String reason) {
        System.out.println(FAILED + reason.lines().findFirst().orElse(""));
    }

    /**
     * Waits until the parent calls {@link ChildProcess#sendLine}. Returns false if the parent instead stops this
     * process or dies.
     */
    public static boolean awaitLine() throws IOException {
        return System.in.read() >= 0;
    }

    /** Waits until the parent calls {@link ChildProcess#stop} or dies. */
    public static void awaitStop() throws IOException {
        System.in.transferTo(OutputStream.nullOutputStream());
    }

    /** Reads the arguments that {@link Jvm#settings} wrote. */
    public static Map<String, String> parseSettings(List<String> arguments) {
        Map<String, String> settings = new LinkedHashMap<>();
        for (String argument : arguments) {
            int equals = argument.indexOf('=');
            settings.put(argument.substring(0, equals), argument.substring(equals + 1));
        }
        return settings;
    }

    static Map<String, String> parseReport(String line) {
        return parseSettings(Arrays.stream(line.split(" ", -1)).skip(1).toList());
    }
}
