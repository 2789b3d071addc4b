package io.hereabouts.runtime.settings;

import io.hereabouts.runtime.ops.CriticalThreads;
import io.hereabouts.runtime.ops.DaemonThreads;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A configuration file that is reloaded when it changes. A background thread checks the file at a fixed interval. While
 * the file is invalid or unreadable, its last valid content stays in effect, unless the format
 * {@linkplain Format#restrict restricts} it. Thread-safe.
 *
 * @param <T> the type of the parsed content, which must be immutable
 */
public final class WatchedFile<T> implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(WatchedFile.class);

    /** The parser for the content of a watched file. */
    public interface Format<T> {
        T parse(byte[] content) throws IOException, InvalidDocumentException;

        /** Returns the other files that {@link #parse} reads. A change of one of them also causes a reload. */
        default List<Path> included() {
            return List.of();
        }

        /**
         * Returns the content with the changes of other files that the format reads itself; empty if there are none.
         * These changes take effect even while the watched file is invalid.
         */
        default Optional<T> update(T content) {
            return Optional.empty();
        }

        /** Describes the problems of the other files that {@link #update} has read into the content. */
        default List<String> problems(T content) {
            return List.of();
        }

        /**
         * Returns the content without what an invalid version of the file revokes; empty if that changes nothing.
         *
         * @param valid the version that is in effect
         * @param current the invalid version, which has at least one byte, or {@code valid} if that is back
         */
        default Optional<T> restrict(T content, byte[] valid, byte[] current) {
            return Optional.empty();
        }
    }

    private final String setting;
    private final Path path;
    private final Format<T> format;
    private final Consumer<String> counter;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final ScheduledExecutorService timer;

    // These are the bytes of the version that is in effect, and the bytes of the files that it includes.
    private byte[] seen;
    private byte[][] seenIncluded;

    /** The bytes that the previous check has refused; null if it has refused none. */
    private byte @Nullable [] lastRefused;

    private volatile String lastProblem = "";
    private volatile T content;

    /**
     * Reads the file, and starts checking it for changes.
     *
     * @param setting the name of the setting that specifies the file, for messages
     * @param counter is called with {@code applied} or {@code refused} after each change of the file, for a metric
     * @throws IllegalStateException if the file is unreadable or invalid; the message lists all errors
     */
    public WatchedFile(String setting, Path path, Duration interval, Format<T> format, Consumer<String> counter) {
        this.setting = setting;
        this.path = path;
        this.format = format;
        this.counter = counter;
        try {
            this.seen = Files.readAllBytes(path);
            this.seenIncluded = readIncluded();
            this.content = format.parse(seen);
        } catch (IOException e) {
            throw new IllegalStateException(
                    setting + " is '" + path + "', which cannot be read: " + whyUnreadable(e), e);
        } catch (InvalidDocumentException e) {
            throw new IllegalStateException(setting + " " + path + ": " + e.getMessage(), e);
        }
        this.timer = Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("hereabouts-" + setting));
        CriticalThreads.repeat(timer, interval, () -> {
            reloadIfChanged();
            updateIfChanged();
        });
    }

    /** Returns the parsed content of the last valid version of the file. */
    public T content() {
        return content;
    }

    /** Returns why the current version of the file was rejected, or else the {@linkplain Format#problems problems}. */
    public Optional<String> refusal() {
        return Optional.of(lastProblem)
                .filter(problem -> !problem.isEmpty())
                .or(() -> format.problems(content).stream().reduce((first, next) -> first + "; " + next));
    }

    /** Adds a listener, which is called on the background thread each time a changed file has taken effect. */
    public void onChange(Runnable listener) {
        listeners.add(listener);
    }

    private void reloadIfChanged() {
        byte[] file = new byte[0];
        try {
            file = Files.readAllBytes(path);
            // These files are read before the format reads them, so the next check notices a change in between.
            byte[][] included = readIncluded();
            if (Arrays.equals(file, seen) && Arrays.deepEquals(included, seenIncluded)) {
                restrictTo(file);
                endRefusal();
                return;
            }
            T next = format.parse(file);
            seenIncluded = included;
            seen = file;
            content = next;
            endRefusal();
            LOG.info("Reloaded {} {}", setting, path);
            reportChange("applied");
        } catch (IOException e) {
            refuse(file, "cannot be read: " + whyUnreadable(e));
        } catch (InvalidDocumentException e) {
            refuse(file, e.problems().stream().map(String::valueOf).collect(Collectors.joining("; ")));
        } catch (RuntimeException e) {
            LOG.error("Failed to reload {} {}", setting, path, e);
            counter.accept("refused");
        }
    }

    private void updateIfChanged() {
        try {
            format.update(content).ifPresent(next -> {
                boolean hasNewProblem = !format.problems(content).containsAll(format.problems(next));
                content = next;
                LOG.info("Reloaded the files that {} {} refers to", setting, path);
                reportChange(hasNewProblem ? "refused" : "applied");
            });
        } catch (RuntimeException e) {
            LOG.error("Failed to reload the files that {} {} refers to", setting, path, e);
            counter.accept("refused");
        }
    }

    private void reportChange(String outcome) {
        counter.accept(outcome);
        listeners.forEach(Runnable::run);
    }

    /** Returns whether the content has changed. */
    private boolean restrictTo(byte[] file) {
        Optional<T> next = format.restrict(content, seen, file);
        next.ifPresent(restricted -> {
            content = restricted;
            listeners.forEach(Runnable::run);
        });
        return next.isPresent();
    }

    private void refuse(byte[] file, String why) {
        // A version that is seen only once may be half written. An empty or unreadable file revokes nothing.
        if (file.length > 0 && Arrays.equals(file, lastRefused) && restrictTo(file)) {
            LOG.warn("Although {} {} is invalid, the logins that it has changed are now refused", setting, path);
        }
        lastRefused = file;
        if (!why.equals(lastProblem)) {
            lastProblem = why;
            LOG.error("Refused {} {}; the last valid version stays in effect: {}", setting, path, why);
            counter.accept("refused");
        }
    }

    private void endRefusal() {
        lastRefused = null;
        if (!lastProblem.isEmpty()) {
            lastProblem = "";
            LOG.warn("{} {} is valid again, and in effect", setting, path);
        }
    }

    private static String whyUnreadable(IOException e) {
        return Settings.whyUnreadable(e)
                + (e instanceof AccessDeniedException
                        ? "; the user or a group of this process needs read permission"
                        : "");
    }

    private byte[][] readIncluded() {
        return format.included().stream().map(WatchedFile::readOrEmpty).toArray(byte[][]::new);
    }

    private static byte[] readOrEmpty(Path file) {
        try {
            return Files.readAllBytes(file);
        } catch (IOException e) {
            // The format fails to read the file too, and can name it in its message.
            return new byte[0];
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
