package io.hereabouts.testkit.process;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * A child JVM, started by {@link Jvm}, that a test can pause, terminate and kill. A main class of the tests uses {@link
 * ParentProcess} to report that it is ready or has failed. For a command of the {@link Launcher}, both are read from
 * what it prints for its user. The output is forwarded to {@link System#err} of this JVM. {@link #close} kills the
 * child. Thread-safe.
 */
public final class ChildProcess implements AutoCloseable {

    public static final int SIGTERM_EXIT_CODE = 143;

    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
    private static final int RETAINED_LINES = 10_000;

    private final Jvm jvm;
    private final Process process;
    private final CompletableFuture<Map<String, String>> endpoints = new CompletableFuture<>();
    private final CountDownLatch openStreams = new CountDownLatch(2);
    private final Deque<String> output = new ArrayDeque<>();
    private final BlockingQueue<Map<String, String>> replies = new LinkedBlockingQueue<>();
    private volatile String failure = "";

    private ChildProcess(Jvm jvm, Process process) {
        this.jvm = jvm;
        this.process = process;
    }

    static ChildProcess watch(Jvm jvm, Process process) {
        ChildProcess child = new ChildProcess(jvm, process);
        child.startThread("stdout", child::readStandardOutput);
        child.startThread("stderr", child::readStandardError);
        return child;
    }

    /**
     * Starts a new process with the same command, as a supervisor would after a crash. Does not wait until it is ready.
     */
    public ChildProcess restart() {
        return jvm.start();
    }

    /**
     * Waits up to two minutes until the child is ready.
     *
     * @throws IllegalStateException if the child fails, exits or times out first; the child is then killed
     */
    public ChildProcess awaitReady() throws InterruptedException {
        try {
            endpoints.get(START_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            return this;
        } catch (ExecutionException e) {
            kill();
            // The reason may still be on its way through standard error.
            openStreams.await();
            throw new IllegalStateException(
                    jvm.name() + (failure.isEmpty() ? " exited before it was ready" : " did not start: " + failure), e);
        } catch (TimeoutException e) {
            kill();
            throw new IllegalStateException(
                    "Timed out after " + START_TIMEOUT.toSeconds() + " s waiting for " + jvm.name() + " to start", e);
        } catch (InterruptedException e) {
            kill();
            throw e;
        }
    }

    /** Waits until the child is ready, and returns the port or address that it has reported under this name. */
    public String endpoint(String name) throws InterruptedException {
        awaitReady();
        String endpoint = endpoints.join().get(name);
        if (endpoint == null) {
            throw new IllegalArgumentException(this + " has no endpoint " + name + ", only " + endpoints.join());
        }
        return endpoint;
    }

    /** Waits until the child is ready, and returns the port that it has reported under this name. */
    public int port(String name) throws InterruptedException {
        return Integer.parseInt(endpoint(name));
    }

    /**
     * Waits up to two minutes until the child has exited with code 1, and returns the reason that it has given.
     */
    public String awaitFailure() throws InterruptedException {
        int exitCode = awaitExit(START_TIMEOUT);
        if (exitCode != 1) {
            throw new IllegalStateException(this + " exited with code " + exitCode + ", expected 1: " + failure);
        }
        return failure;
    }

    /** Waits until the child has exited and all its output has been read, and returns its exit code. */
    public int awaitExit(Duration timeout) throws InterruptedException {
        if (!exitsWithin(timeout)) {
            throw new IllegalStateException(this + " still runs after " + timeout.toSeconds() + " s");
        }
        openStreams.await();
        return process.exitValue();
    }

    /** Writes an empty line to the child's standard input, which ends its {@link ParentProcess#awaitLine}. */
    public void sendLine() throws IOException {
        process.getOutputStream().write('\n');
        process.getOutputStream().flush();
    }

    /**
     * Sends a line to the child, and returns the values that the child passes to {@link ParentProcess#reply}. Only one
     * thread may call this at a time.
     *
     * @throws IOException if the child has exited, or does not reply within two minutes
     */
    public Map<String, String> ask() throws IOException, InterruptedException {
        sendLine();
        Map<String, String> reply = replies.poll(START_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        if (reply == null) {
            throw new IOException("Timed out after " + START_TIMEOUT.toSeconds() + " s waiting for a reply of " + this);
        }
        return reply;
    }

    /**
     * Asks the child to exit by closing its standard input, which ends its {@link ParentProcess#awaitStop}. Kills the
     * child if it is still running after 30 s.
     */
    public void stop() {
        try {
            process.getOutputStream().close();
            exitsWithin(STOP_TIMEOUT);
        } catch (IOException e) {
            // The child has already exited.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            kill();
        }
    }

    /** Sends SIGTERM, and then SIGKILL if the child is still running after the grace period. Returns the exit code. */
    public int terminate(Duration gracePeriod) throws InterruptedException {
        // Process.destroy() is avoided because it also closes the pipes, which the child would interpret as stop().
        process.toHandle().destroy();
        if (!exitsWithin(gracePeriod)) {
            kill();
        }
        return awaitExit(Duration.ZERO);
    }

    /** Sends SIGKILL, and waits until the child has exited. */
    public void kill() {
        process.toHandle().destroyForcibly();
        process.onExit().join();
    }

    /** Sends SIGSTOP. The child's connections stay open, but it does not run until {@link #resume}. */
    public void pause() {
        signal("STOP");
    }

    /** Sends SIGCONT, so that a paused child continues. */
    public void resume() {
        signal("CONT");
    }

    /** Sends SIGQUIT, which makes the child print a thread dump, and waits two seconds for the output. */
    public void dumpThreads() throws InterruptedException {
        if (isAlive()) {
            signal("QUIT");
            exitsWithin(Duration.ofSeconds(2));
        }
    }

    public long pid() {
        return process.pid();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** Returns the CPU time of all threads of the child, including its JIT compiler and garbage collector. */
    public Duration cpuTime() {
        return process.info().totalCpuDuration().orElse(Duration.ZERO);
    }

    /**
     * Returns the last 10,000 lines of the child's standard output and error. After {@link #awaitExit}, no more lines
     * are added.
     */
    public String output() {
        synchronized (output) {
            return String.join("\n", output);
        }
    }

    @Override
    public void close() {
        kill();
    }

    @Override
    public String toString() {
        return jvm.name() + " (pid " + process.pid() + ")";
    }

    private boolean exitsWithin(Duration timeout) throws InterruptedException {
        return process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void signal(String name) {
        // Every shell has kill built in, whereas a minimal Linux has no program of that name.
        Command.run(List.of("sh", "-c", "kill -" + name + " " + process.pid())).requireSuccess();
    }

    private void startThread(String stream, Runnable reader) {
        Thread thread = new Thread(reader, jvm.name() + "-" + stream);
        thread.setDaemon(true);
        thread.start();
    }

    private void readStandardOutput() {
        Map<String, String> announced = new HashMap<>();
        read(process.getInputStream(), line -> {
            if (jvm.isLauncher() && !endpoints.isDone()) {
                announced.putAll(Launcher.ports(line));
                if (Launcher.announcesReadiness(line)) {
                    endpoints.complete(announced);
                }
            }
            if (line.startsWith(ParentProcess.READY)) {
                endpoints.complete(ParentProcess.parseReport(line));
            } else if (line.startsWith(ParentProcess.REPLY)) {
                replies.add(ParentProcess.parseReport(line));
            } else if (line.startsWith(ParentProcess.FAILED)) {
                failure = line.substring(ParentProcess.FAILED.length());
                endpoints.completeExceptionally(new IllegalStateException(failure));
            } else if (!jvm.isQuiet()) {
                System.err.println(line);
            }
        });
        endpoints.completeExceptionally(new IllegalStateException("standard output was closed"));
    }

    private void readStandardError() {
        read(process.getErrorStream(), line -> {
            if (jvm.isLauncher()) {
                Launcher.error(line).ifPresent(message -> failure = message);
            }
            System.err.println(line);
        });
    }

    private void read(InputStream stream, Consumer<String> listener) {
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                synchronized (output) {
                    if (output.size() == RETAINED_LINES) {
                        output.removeFirst();
                    }
                    output.addLast(line);
                }
                listener.accept(line);
            }
        } catch (IOException e) {
            // Reading can fail if the child is killed. That is treated as the end of its output.
        } finally {
            openStreams.countDown();
        }
    }
}
