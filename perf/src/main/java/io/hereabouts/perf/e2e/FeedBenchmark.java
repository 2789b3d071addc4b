package io.hereabouts.perf.e2e;

import com.sun.net.httpserver.HttpServer;
import io.hereabouts.connectors.replay.PaceClock;
import io.hereabouts.connectors.replay.Replay;
import io.hereabouts.connectors.replay.ReplayConfig;
import io.hereabouts.connectors.replay.ReplayFailedException;
import io.hereabouts.connectors.replay.ReplayProgress;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.connectors.source.feed.FeedSourceConfig;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.runtime.fetch.HttpResource;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.publish.KafkaPublicationSink;
import io.hereabouts.runtime.publish.PublicationSink;
import io.hereabouts.runtime.publish.PublicationSink.SinkFailedException;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code perf e2e feed}, which measures how long a source takes for one answer of an HTTP feed. */
@Command(
        name = "feed",
        description = {
            "Measures the time to fetch and apply a feed in which a tenth of the items have changed.",
            "The baseline is a replay of as many rows. Both end when Kafka has acknowledged their publications."
        },
        footer = "hereabouts perf e2e feed --items 20000")
final class FeedBenchmark extends Benchmark {

    private static final int WARM_UP_ROUNDS = 10;
    private static final int CHANGES_EVERY = 10;

    /** The keys of both mappings, for the variable that holds one vehicle. */
    private static final String KEYS =
            """
            to: 'bikes/{%1$s.id}'
            entity: 'bike/{%1$s.id}'
            location: {lon: %1$s.lon, lat: %1$s.lat}
            time: %1$s.t
            fields: {range: %1$s.range, reserved: %1$s.reserved}
            """;

    @Option(names = "--items", description = "items in the feed, and rows in the file")
    @Range(max = 50_000)
    private int items = 20_000;

    @Option(names = "--rounds", description = "rounds of each candidate, after ten rounds of warm-up")
    @Range(max = 50)
    private int rounds = 10;

    private final BlockingQueue<byte[]> answers = new LinkedBlockingQueue<>();
    private final BlockingQueue<String> reports = new LinkedBlockingQueue<>();
    private final long start = System.currentTimeMillis() / 1_000 - 3_600;

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        try (Started started = new Started()) {
            Path file = started.add(TempDirectory.create()).path().resolve("bikes.ndjson");
            StackSettings settings = started.add(StackFixture.open(StackOptions.of(Map.of()), progress))
                    .settings();
            HttpResource url = HttpResource.of("http://127.0.0.1:" + serve(started), List.of(), name -> null);
            RowMapping ofFeed = RowMapping.parseForFeed("each: /bikes\n" + KEYS.formatted("item"));
            RowMapping ofFile = RowMapping.parse("file: {format: ndjson}\n" + KEYS.formatted("payload"));
            started.add(new FeedSourceConfig("perf", url, ofFeed, Duration.ofMillis(1), reports::add)
                    .launch(settings, Settings.topics(settings), new SimpleMeterRegistry()));
            PublicationSink sink =
                    started.add(KafkaPublicationSink.open(Settings.kafka(settings), Settings.topics(settings)));
            List<Double> polls = new ArrayList<>();
            List<Double> replays = new ArrayList<>();
            int wrong = 0;
            for (int round = 0; round < WARM_UP_ROUNDS + rounds; round++) {
                progress.line(round < WARM_UP_ROUNDS ? "warm-up" : Progress.round(round - WARM_UP_ROUNDS + 1, rounds));
                List<String> bikes = bikes(round);
                Files.write(file, bikes);
                byte[] answer = ("{\"bikes\":[" + String.join(",", bikes) + "]}").getBytes(StandardCharsets.UTF_8);
                long begin = System.nanoTime();
                answers.add(answer);
                String report = String.valueOf(reports.poll(1, TimeUnit.MINUTES));
                long applied = System.nanoTime();
                Replay.run(ReplayConfig.of(List.of(file), ofFile), sink, PaceClock.SYSTEM, ReplayProgress.SILENT);
                if (round >= WARM_UP_ROUNDS) {
                    polls.add((applied - begin) / 1e6);
                    replays.add((System.nanoTime() - applied) / 1e6);
                    wrong += report.contains("changed " + items / CHANGES_EVERY + ",") ? 0 : 1;
                }
            }
            result.invariant("polls with a wrong number of changes", 0, wrong);
            Figures figures = new Figures(result, progress);
            figures.ratio("feed ÷ replay", figures.add("feed", "ms", polls), figures.add("replay", "ms", replays));
        } catch (IOException
                | InvalidDocumentException
                | InvalidSettingsException
                | SinkFailedException
                | ReplayFailedException e) {
            throw new MeasurementException("cannot publish the items", e);
        }
    }

    /** Starts a server that holds each request until there is an answer. Returns its port. */
    private int serve(Started started) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            try (exchange) {
                byte[] answer = answers.take();
                exchange.sendResponseHeaders(200, answer.length);
                exchange.getResponseBody().write(answer);
            } catch (InterruptedException stopped) {
                Thread.currentThread().interrupt();
            }
        });
        ExecutorService threads = Executors.newCachedThreadPool(DaemonThreads.named("perf-feed"));
        server.setExecutor(threads);
        server.start();
        AutoCloseable stop = () -> {
            threads.shutdownNow();
            server.stop(0);
        };
        started.add(stop);
        return server.getAddress().getPort();
    }

    /** Returns the vehicles as JSON. In each round, another tenth of them has moved. */
    private List<String> bikes(int round) {
        return IntStream.range(0, items - items % CHANGES_EVERY)
                .mapToObj(id -> {
                    int moves = (round + id % CHANGES_EVERY) / CHANGES_EVERY;
                    return "{\"id\":" + id + ",\"lon\":" + (13 + id % 200 / 500.0) + ",\"lat\":" + (52 + moves / 100.0)
                            + ",\"range\":" + (9_000 - moves) + ",\"reserved\":false,\"t\":" + (start + moves) + "}";
                })
                .toList();
    }
}
