package io.hereabouts.testkit.process;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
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
 * A running {@link Jvm} that can be paused, terminated and killed. It reports through {@link ParentProcess} that it is
 * ready or has failed; whatever else it prints goes to {@link System#err} of this JVM. Closing kills it. Thread-safe.
 */
public final class ChildProcess implements AutoCloseable {

    /** Exit code of a JVM that has ended on SIGTERM. */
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

    /** Starts the same command again, as a supervisor would after this process has ended. Does not wait. */
    public ChildProcess restart() {
        return jvm.start();
    }

    /**
     * Waits up to two minutes for {@link ParentProcess#reportReady}.
     *
     * @throws IllegalStateException if it fails, exits or times out first; it has been killed then
     */
    public ChildProcess awaitReady() throws InterruptedException {
        try {
            endpoints.get(START_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            return this;
        } catch (ExecutionException e) {
            kill();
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

    /** An endpoint that it reported; waits as {@link #awaitReady} does. */
    public String endpoint(String name) throws InterruptedException {
        awaitReady();
        String endpoint = endpoints.join().get(name);
        if (endpoint == null) {
            throw new IllegalArgumentException(this + " has no endpoint " + name + ", only " + endpoints.join());
        }
        return endpoint;
    }

    /** An {@link #endpoint} that is a port number. */
    public int port(String name) throws InterruptedException {
        return Integer.parseInt(endpoint(name));
    }

    /** Waits up to two minutes until it has exited with code 1; the reason of {@link ParentProcess#reportFailure}. */
    public String awaitFailure() throws InterruptedException {
        int exitCode = awaitExit(START_TIMEOUT);
        if (exitCode != 1) {
            throw new IllegalStateException(this + " exited with code " + exitCode + ", expected 1: " + failure);
        }
        return failure;
    }

    /** Waits until it has exited and all its output is read; the exit code. */
    public int awaitExit(Duration timeout) throws InterruptedException {
        if (!exitsWithin(timeout)) {
            throw new IllegalStateException(this + " still runs after " + timeout.toSeconds() + " s");
        }
        openStreams.await();
        return process.exitValue();
    }

    /** Writes a line to its standard input; see {@link ParentProcess#awaitLine}. */
    public void sendLine() throws IOException {
        process.getOutputStream().write('\n');
        process.getOutputStream().flush();
    }

    /**
     * Sends a line, and waits for {@link ParentProcess#reply}. For one thread at a time.
     *
     * @throws IOException if it has exited, or does not reply within two minutes
     */
    public Map<String, String> ask() throws IOException, InterruptedException {
        sendLine();
        Map<String, String> reply = replies.poll(START_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        if (reply == null) {
            throw new IOException("Timed out after " + START_TIMEOUT.toSeconds() + " s waiting for a reply of " + this);
        }
        return reply;
    }

    /** Closes its standard input, see {@link ParentProcess#awaitStop}; kills it if it still runs after 30 s. */
    public void stop() {
        try {
            process.getOutputStream().close();
            exitsWithin(STOP_TIMEOUT);
        } catch (IOException e) {
            // it has exited already
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            kill();
        }
    }

    /** Sends SIGTERM, and SIGKILL if it still runs after the grace period; the exit code. */
    public int terminate(Duration gracePeriod) throws InterruptedException {
        // through the handle: Process.destroy() would also close the pipes, which the child takes for stop()
        process.toHandle().destroy();
        if (!exitsWithin(gracePeriod)) {
            kill();
        }
        return awaitExit(Duration.ZERO);
    }

    /** Sends SIGKILL; returns when the process is gone. */
    public void kill() {
        process.toHandle().destroyForcibly();
        process.onExit().join();
    }

    /** Sends SIGSTOP: it keeps its connections and does nothing until {@link #resume}. */
    public void pause() {
        signal("STOP");
    }

    /** Sends SIGCONT. */
    public void resume() {
        signal("CONT");
    }

    /** Sends SIGQUIT, on which it prints a thread dump, and gives it two seconds to do so. */
    public void dumpThreads() throws InterruptedException {
        if (isAlive()) {
            signal("QUIT");
            exitsWithin(Duration.ofSeconds(2));
        }
    }

    /** Makes it collect all garbage, by the JDK's {@code jcmd}. */
    public void collectGarbage() {
        Command.run(List.of(
                        Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                        String.valueOf(process.pid()),
                        "GC.run"))
                .requireSuccess();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** CPU time of all its threads, including compiler and garbage collector. */
    public Duration cpuTime() {
        return process.info().totalCpuDuration().orElse(Duration.ZERO);
    }

    /** The last 10,000 lines of its standard output and error; complete after {@link #awaitExit}. */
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
        Command.run(List.of("kill", "-" + name, String.valueOf(process.pid()))).requireSuccess();
    }

    private void startThread(String stream, Runnable reader) {
        Thread thread = new Thread(reader, jvm.name() + "-" + stream);
        thread.setDaemon(true);
        thread.start();
    }

    private void readStandardOutput() {
        read(process.getInputStream(), line -> {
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
        read(process.getErrorStream(), System.err::println);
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
            // the stream of a killed process may break off
        } finally {
            openStreams.countDown();
        }
    }
}
