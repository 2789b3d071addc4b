package io.hereabouts.perf.e2e;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.BenchmarkUser;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.security.HttpAuthenticator;
import io.hereabouts.security.PasswordHash;
import io.hereabouts.testkit.process.Background;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code perf e2e post}, which measures messages that are posted to the console over HTTP. */
@Command(
        name = "post",
        description = {
            "Measures the messages per second that one user posts with keep-alive.",
            "In the baseline, each message is from another user, and so needs an MQTT connection of its own."
        },
        footer = "hereabouts perf e2e post --clients 16")
final class PostBenchmark extends Benchmark {

    private static final int USERS = 100_000;
    private static final String BODY = "{\"_type\":\"location\",\"lat\":52.5,\"lon\":13.4,\"acc\":12,\"batt\":80}";
    private static final String LENGTH = "Content-Length: ";

    @Option(names = "--clients", description = "concurrent HTTP connections")
    @Range(max = 64)
    private int clients = 16;

    @Option(names = "--seconds", description = "duration of a round")
    @Range(max = 3_600)
    private int seconds = 8;

    @Option(names = "--rounds", description = "rounds of each candidate, after two rounds of warm-up")
    @Range(max = 100)
    private int rounds = 3;

    private final LongAdder refused = new LongAdder();

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        try (Started started = new Started()) {
            Path security =
                    writeSecurityFile(started.add(TempDirectory.create()).path());
            StackOptions options = StackOptions.of(Map.of("console.port", "0", "security.file", security.toString()));
            int port =
                    started.add(StackFixture.open(options, progress)).process().port("console");
            AtomicInteger nextUser = new AtomicInteger();
            List<Double> shared = new ArrayList<>();
            List<Double> separate = new ArrayList<>();
            for (int round = -1; round <= rounds; round++) {
                progress.line(round < 1 ? "warm-up" : Progress.round(round, rounds));
                separate.add(messagesPerSecond(port, () -> nextUser.incrementAndGet() % USERS));
                shared.add(messagesPerSecond(port, () -> 0));
            }
            result.invariant("refused messages", 0, refused.sum());
            Figures figures = new Figures(result, progress);
            figures.ratio(
                    "shared connection ÷ one for each message",
                    figures.add("messages on a shared connection", "/s", shared.subList(2, shared.size())),
                    figures.add("one connection for each message", "/s", separate.subList(2, separate.size())));
        } catch (IOException e) {
            throw new MeasurementException("cannot write the security file", e);
        }
    }

    private static Path writeSecurityFile(Path directory) throws IOException {
        String hash = PasswordHash.ofSecret(BenchmarkUser.PASSWORD);
        Files.write(
                directory.resolve("passwords"),
                IntStream.range(0, USERS).mapToObj(user -> user + ":" + hash).toList());
        return Files.writeString(
                directory.resolve("security.yaml"),
                "{password-files: [{path: passwords, roles: [device]}], roles: {device: {publish: [{topics: perf}]}}}");
    }

    private double messagesPerSecond(int port, IntSupplier users) {
        long begin = System.nanoTime();
        long end = begin + TimeUnit.SECONDS.toNanos(seconds);
        List<CompletableFuture<Integer>> counts = Stream.generate(() -> Background.supply(() -> post(port, users, end)))
                .limit(clients)
                .toList();
        return counts.stream().mapToInt(CompletableFuture::join).sum() * 1e9 / (System.nanoTime() - begin);
    }

    /** Posts through a plain socket, because the JDK's HTTP client would need about as much CPU time as the stack. */
    private int post(int port, IntSupplier users, long endNanos) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
            int count = 0;
            for (; System.nanoTime() < endNanos; count++) {
                String request = "POST /api/publish/perf HTTP/1.1\r\nHost: localhost\r\nAuthorization: "
                        + HttpAuthenticator.basic(String.valueOf(users.getAsInt()), BenchmarkUser.PASSWORD) + "\r\n"
                        + LENGTH + BODY.length() + "\r\n\r\n" + BODY;
                socket.getOutputStream().write(request.getBytes(US_ASCII));
                refused.add("HTTP/1.1 200 OK".equals(in.readLine()) ? 0 : 1);
                long length = 0;
                for (String header = in.readLine(); header != null && !header.isEmpty(); header = in.readLine()) {
                    length = header.startsWith(LENGTH) ? Long.parseLong(header.substring(LENGTH.length())) : length;
                }
                if (in.skip(length) != length) {
                    throw new IOException("the console has closed the connection");
                }
            }
            return count;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
