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

    /** @param name of the process in messages and thread names */
    public static Jvm of(String name, Class<?> mainClass) {
        return of(name, mainClass.getName());
    }

    /** As {@link #of(String, Class)}, for a class that is not known at compile time. */
    public static Jvm of(String name, String mainClass) {
        return new Jvm(name, mainClass);
    }

    /** Tunes it to start fast and to share a small machine with many others; not for measurements. */
    public Jvm small(int heapMegabytes) {
        return options(List.of(
                "-Xmx" + heapMegabytes + "m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:MetaspaceSize=256m"));
    }

    /** Appends options of the JVM. */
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

    /** Withholds the environment variables whose names match. */
    public Jvm withoutEnvironment(Predicate<String> names) {
        builder.environment().keySet().removeIf(names);
        return this;
    }

    /** Sets a command that precedes {@code java} and must {@code exec} it, such as a shell that sets a limit. */
    public Jvm wrapper(List<String> command) {
        wrapper = List.copyOf(command);
        return this;
    }

    /** Forwards only its standard error, not its standard output. */
    public Jvm quiet() {
        quiet = true;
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
