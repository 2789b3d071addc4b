package io.hereabouts.perf.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The machine, time and commit of a benchmark run, recorded so that results can be compared.
 *
 * @param cpu the processor model, or only the architecture if the system does not report a model
 * @param load the one-minute load average at the start of the run; negative if the system does not report it
 * @param date the start of the run in UTC, in ISO 8601 format
 * @param commit the Git commit of the checkout that the classes come from, followed by {@code +} if it has uncommitted
 *     changes; {@code unknown} outside a checkout
 */
public record Environment(String cpu, int cores, String jdk, String os, double load, String date, String commit) {

    public static Environment here() {
        return new Environment(
                cpuModel(),
                Runtime.getRuntime().availableProcessors(),
                System.getProperty("java.vm.name") + " " + System.getProperty("java.runtime.version"),
                System.getProperty("os.name") + " " + System.getProperty("os.version"),
                ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage(),
                Instant.now().truncatedTo(ChronoUnit.SECONDS).toString(),
                checkedOut());
    }

    private static String cpuModel() {
        try (Stream<String> lines = Files.lines(Path.of("/proc/cpuinfo"))) {
            return lines.filter(line -> line.startsWith("model name"))
                    .map(line -> line.substring(line.indexOf(':') + 1).strip())
                    .findFirst()
                    .orElse(System.getProperty("os.arch"));
        } catch (IOException | UncheckedIOException e) {
            return System.getProperty("os.arch");
        }
    }

    private static String checkedOut() {
        try {
            Path classes = Path.of(Environment.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
            String directory = String.valueOf(Files.isDirectory(classes) ? classes : classes.getParent());
            String head = git(directory, "rev-parse", "--short", "HEAD");
            return git(directory, "status", "--porcelain", "--untracked-files=no")
                            .isEmpty()
                    ? head
                    : head + "+";
        } catch (IOException | URISyntaxException e) {
            return "unknown";
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "unknown";
        }
    }

    private static String git(String directory, String... args) throws IOException, InterruptedException {
        Process git = new ProcessBuilder(Stream.concat(List.of("git", "-C", directory).stream(), Stream.of(args))
                        .toList())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        String out = new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        if (!git.waitFor(10, TimeUnit.SECONDS) || git.exitValue() != 0) {
            throw new IOException("no checkout");
        }
        return out;
    }

    @Override
    public String toString() {
        return String.join(
                ", ",
                cpu,
                cores + " cores",
                jdk,
                os,
                String.format(Locale.ROOT, "load %.2f", load),
                date,
                "commit " + commit);
    }
}
