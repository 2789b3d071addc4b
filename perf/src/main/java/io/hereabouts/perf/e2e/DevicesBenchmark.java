package io.hereabouts.perf.e2e;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code perf e2e devices}, which measures what it costs to watch for messages without an entity. An edge
 * always samples such messages, unless a rule leaves them plain. The baseline is therefore the same load on topic names
 * that such a rule covers, while nobody asks the console.
 */
@Command(
        name = "devices",
        description = {
            "Measures the cost of watching for unrecognized devices.",
            "Plain messages flow on many topic names, while the console is asked for guessed rules every 2 s. The"
                    + " baseline is the same load, which a rule ignores, without requests."
        },
        footer = "hereabouts perf e2e devices --topics 100000")
final class DevicesBenchmark extends Benchmark {

    private static final String LIST = "devices/unrecognized";
    private static final long POLL_SECONDS = 2;

    /** Binary payloads make a guess trivial, so the console also gets devices with these names, which send JSON. */
    private static final List<String> KINDS = List.of("vans", "bikes", "boats", "bins", "trams", "phones");

    @Mixin
    private StackOptions stack;

    @Mixin
    private LoadOptions load = new LoadOptions(1_000, 60, 4_000, 100).withSeconds(6);

    @Option(names = "--topics", description = "topic names of each load")
    @Range(max = 1_000_000)
    private int topics = 10_000;

    @Option(names = "--publishers", description = "connections of each load")
    @Range(max = 10_000)
    private int publishers = 100;

    private final HttpClient http = HttpClient.newHttpClient();
    private final BenchmarkRunId run = BenchmarkRunId.random();

    @Override
    protected Map<String, String> parameters() {
        if (stack.kafka() != null) {
            throw new IllegalArgumentException("devices starts its own stack, expected no --kafka");
        }
        return Map.of();
    }

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        Map<String, String> settings = new HashMap<>(stack.settings());
        settings.put("console.port", "0");
        try (StackFixture fixture = StackFixture.open(StackOptions.of(settings), progress);
                Loads loads = new Loads()) {
            URI api = URI.create("http://127.0.0.1:" + fixture.process().port("console") + "/api/");
            String rules = "publish: [{topic: 'ignored/#'}]";
            send(HttpRequest.newBuilder(api.resolve("rules")).PUT(HttpRequest.BodyPublishers.ofString(rules)));
            publishFixes(fixture.edge());
            compare(
                    api,
                    loads.open(fixture.edge(), plan("watched")),
                    loads.open(fixture.edge(), plan("ignored")),
                    result);

            String listed = send(HttpRequest.newBuilder(api.resolve(LIST)));
            result.invariant("the watched load is listed", 1, listed.contains("\"watched/") ? 1 : 0)
                    .invariant("the ignored load is listed", 0, listed.contains("\"ignored/") ? 1 : 0)
                    .invariant(
                            "kinds of device that are listed",
                            KINDS.size(),
                            KINDS.stream()
                                    .filter(kind -> listed.contains(kind + "/{device}"))
                                    .count());
        }
    }

    private void compare(URI api, Load watched, Load ignored, Result.Builder result)
            throws MeasurementException, InterruptedException {
        progress.line("warm-up");
        Duration warmUp = Duration.ofSeconds(load.warmUp).dividedBy(2);
        watch(api, watched, warmUp);
        ignored.saturate(load.window, warmUp);
        List<Round> with = new ArrayList<>();
        List<Round> without = new ArrayList<>();
        for (int r = 0; r < load.rounds; r++) {
            // The order alternates, so that a stack that is still getting faster favors neither load.
            if (r % 2 == 0) {
                with.add(watch(api, watched, load.roundLength()));
            }
            without.add(ignored.saturate(load.window, load.roundLength()));
            if (r % 2 == 1) {
                with.add(watch(api, watched, load.roundLength()));
            }
        }
        watched.invariants("watched", with, result);
        ignored.invariants("ignored", without, result);
        Figures figures = new Figures(result, progress);
        figures.ratio(
                "deliveries/s, watched ÷ ignored",
                figures.add(
                        "watched",
                        "deliveries/s",
                        with.stream().map(Round::rate).toList()),
                figures.add(
                        "ignored",
                        "deliveries/s",
                        without.stream().map(Round::rate).toList()));
    }

    /** Publishes a round, and meanwhile asks the console for guessed rules as its page does. */
    private Round watch(URI api, Load watched, Duration duration) throws MeasurementException, InterruptedException {
        ScheduledExecutorService page = Executors.newSingleThreadScheduledExecutor();
        try {
            List<Future<String>> answers = new ArrayList<>();
            for (long second = 0; second < duration.toSeconds(); second += POLL_SECONDS) {
                answers.add(
                        page.schedule(() -> send(HttpRequest.newBuilder(api.resolve(LIST))), second, TimeUnit.SECONDS));
            }
            Round round = watched.saturate(load.window, duration);
            for (Future<String> answer : answers) {
                answer.get();
            }
            return round;
        } catch (ExecutionException e) {
            throw new MeasurementException("cannot list the unrecognized devices", e);
        } finally {
            page.shutdownNow();
        }
    }

    private static void publishFixes(MeasuredBroker edge) throws MeasurementException, InterruptedException {
        String fix = "{\"lat\": 49.4, \"lon\": 8.6, \"speed\": 12.5, \"acc\": 8, \"time\": \"" + Instant.now() + "\"}";
        try (MqttTestClient gateway = edge.connect("gateway", message -> {})) {
            for (String kind : KINDS) {
                IntStream.range(10, 15).forEach(id -> gateway.publish(kind + "/" + id, MqttQos.AT_LEAST_ONCE, fix));
            }
        }
    }

    private Load.Plan plan(String prefix) {
        var subscriber = new Load.Subscriber(List.of(new Load.Subscription(List.of(), prefix + "/#")), topic -> true);
        return new Load.Plan(
                run.value(),
                prefix,
                IntStream.range(0, topics).mapToObj(String::valueOf).toList(),
                /* spatial= */ false,
                Math.min(topics, publishers),
                List.of(subscriber),
                /* qos= */ 0,
                load.payload,
                seed);
    }

    private String send(HttpRequest.Builder request) throws MeasurementException, InterruptedException {
        try {
            HttpResponse<String> response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
            if (response.statusCode() / 100 != 2) {
                throw new MeasurementException("the console answers " + response.statusCode() + ": " + response.body());
            }
            return response.body();
        } catch (IOException e) {
            throw new MeasurementException("cannot reach the console", e);
        }
    }
}
