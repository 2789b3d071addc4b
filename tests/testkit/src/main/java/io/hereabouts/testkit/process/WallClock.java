package io.hereabouts.testkit.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A wall clock for child JVMs that a test can step, as NTP or an administrator would. The monotonic clock of the
 * children, and both clocks of this JVM, are not affected. Pass {@link #environment} to {@link Jvm#environment} for
 * each child that shall use this clock. Needs <a href="https://github.com/wolfcw/libfaketime">libfaketime</a>.
 * Thread-safe.
 */
public final class WallClock {

    private static final String LIBRARY = "faketime/libfaketimeMT.so.1";

    private final Path file;
    private long offsetSeconds;

    /** Creates a clock that shows the real time, and keeps its offset in a new file in the given directory. */
    public WallClock(Path directory) throws IOException {
        file = Files.writeString(Files.createTempFile(directory, "clock", ".offset"), "+0\n")
                .toAbsolutePath();
    }

    /** Returns the environment variables that make a process use this clock. */
    public Map<String, String> environment() {
        return Map.of(
                "LD_PRELOAD", library().toString(),
                "FAKETIME_TIMESTAMP_FILE", file.toString(),
                "FAKETIME_CACHE_DURATION", "0",
                "FAKETIME_DONT_FAKE_MONOTONIC", "1",
                // With this workaround of libfaketime, every timed wait of a JVM would return at once.
                "FAKETIME_FORCE_MONOTONIC_FIX", "0",
                "NO_FAKE_STAT", "1");
    }

    /**
     * Steps the clock by whole seconds, backward if the amount is negative. The children see the step when the next
     * second of real time begins.
     */
    public synchronized void step(Duration amount) {
        offsetSeconds += amount.toSeconds();
        try {
            Path next = file.resolveSibling(file.getFileName() + ".next");
            Files.writeString(next, String.format(Locale.ROOT, "%+d%n", offsetSeconds));
            Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the time that this clock shows. */
    public synchronized Instant now() {
        return Instant.now().plusSeconds(offsetSeconds);
    }

    private static Path library() {
        // Debian has a directory for each architecture, such as /usr/lib/x86_64-linux-gnu.
        try (Stream<Path> architectures = Files.list(Path.of("/usr/lib"))) {
            Stream<Path> others =
                    Stream.of("/usr/lib", "/usr/lib64", "/usr/local/lib").map(Path::of);
            return Stream.concat(architectures, others)
                    .map(directory -> directory.resolve(LIBRARY))
                    .filter(Files::exists)
                    .findFirst()
                    .orElseThrow(() -> new IllegalStateException("Cannot find " + LIBRARY + "; install libfaketime"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
