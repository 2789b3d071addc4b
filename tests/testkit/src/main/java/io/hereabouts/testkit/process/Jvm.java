package io.hereabouts.testkit.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Builds the command for a {@link ChildProcess}: a main class, by default with the class path and the environment of
 * this JVM. Not thread-safe.
 */
public final class Jvm {

    private final String name;
    private final String mainClass;
    private final List<String> options = new ArrayList<>();
    private final List<String> arguments = new ArrayList<>();
    private final ProcessBuilder builder = new ProcessBuilder();
    private String classPath = System.getProperty("java.class.path");
    private List<String> wrapper = List.of();
    private boolean quiet;

    private Jvm(String name, String mainClass) {
        this.name = name;
        this.mainClass = mainClass;
    }

    /**
     * Returns a builder for a JVM that runs the given main class.
     *
     * @param name the name of the process in error messages and thread names
     */
    public static Jvm of(String name, Class<?> mainClass) {
        return of(name, mainClass.getName());
    }

    /** Returns a builder for a JVM whose main class is given by name, because it is not available at compile time. */
    public static Jvm of(String name, String mainClass) {
        return new Jvm(name, mainClass);
    }

    /**
     * Adds JVM options for a fast start and a small footprint, so that many JVMs can share a small machine. Do not use
     * this for benchmarks, because it turns off the optimizing compiler. The root POM explains the options.
     */
    public Jvm small(int heapMegabytes) {
        return options(List.of(
                "-Xmx" + heapMegabytes + "m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-XX:ReservedCodeCacheSize=240m"));
    }

    public Jvm options(Collection<String> more) {
        options.addAll(more);
        return this;
    }

    /** Appends arguments of the main method, each as its {@code toString()}. */
    public Jvm arguments(Object... more) {
        for (Object argument : more) {
            arguments.add(argument.toString());
        }
        return this;
    }

    /** Appends an argument {@code key=value} for each setting; see {@link ParentProcess#parseSettings}. */
    public Jvm settings(Map<String, String> settings) {
        settings.forEach((key, value) -> arguments.add(key + "=" + value));
        return this;
    }

    public Jvm classPath(String entries) {
        classPath = entries;
        return this;
    }

    public Jvm workingDirectory(Path directory) {
        builder.directory(directory.toFile());
        return this;
    }

    /** Adds variables to the child's environment. */
    public Jvm environment(Map<String, String> variables) {
        builder.environment().putAll(variables);
        return this;
    }

    /** Removes the environment variables whose names match from the child's environment. */
    public Jvm withoutEnvironment(Predicate<String> names) {
        builder.environment().keySet().removeIf(names);
        return this;
    }

    /** Sets a command that precedes {@code java} and must {@code exec} it, such as a shell that sets a limit. */
    public Jvm wrapper(List<String> command) {
        wrapper = List.copyOf(command);
        return this;
    }

    /** Stops forwarding the child's standard output to this JVM. Its standard error is still forwarded. */
    public Jvm quiet() {
        quiet = true;
        return this;
    }

    /** Appends the child's standard error to a file, in place of forwarding it. */
    public Jvm errorLog(Path file) {
        builder.redirectError(ProcessBuilder.Redirect.appendTo(file.toFile()));
        return this;
    }

    /** Starts a process and does not wait for it. */
    public ChildProcess start() {
        List<String> command = new ArrayList<>(wrapper);
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(options);
        command.addAll(List.of("-cp", classPath, mainClass));
        command.addAll(arguments);
        try {
            return ChildProcess.watch(this, builder.command(command).start());
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot start " + name + ": " + e.getMessage(), e);
        }
    }

    String name() {
        return name;
    }

    boolean isQuiet() {
        return quiet;
    }
}
