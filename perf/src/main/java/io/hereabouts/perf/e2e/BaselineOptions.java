package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.MeasurementException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Option;

/** The option that names running brokers as {@link Baselines}, in addition to Mosquitto. */
final class BaselineOptions implements Benchmark.Options {
    @Option(
            names = "--baseline",
            paramLabel = "URL",
            showDefaultValue = Visibility.NEVER,
            description = "also compare with the running MQTT 5 broker at " + Broker.URL_SYNTAX + "; repeatable")
    private List<String> urls = new ArrayList<>();

    /**
     * Checks that each named broker accepts a client, and starts Mosquitto.
     *
     * @throws MeasurementException if a broker is unreachable or refuses the login, or Mosquitto does not start
     */
    Baselines open() throws MeasurementException, InterruptedException {
        List<Broker> named = named();
        for (Broker broker : named) {
            try {
                broker.connect(RunId.random().prefix().replace('/', '-'), message -> {})
                        .close();
            } catch (MeasurementException e) {
                throw new MeasurementException("--baseline", e);
            }
        }
        return new Baselines(Mosquitto.startWithPassword(), named);
    }

    private List<Broker> named() {
        List<Broker> brokers = new ArrayList<>();
        for (String url : urls) {
            // The message gives the position of the URL and not its text, which may contain a password.
            Broker broker = Broker.parse(url)
                    .orElseThrow(() -> new IllegalArgumentException("--baseline number " + (brokers.size() + 1)
                            + " is not a URL of the form " + Broker.URL_SYNTAX));
            if (brokers.stream().map(Broker::name).anyMatch(broker.name()::equals)) {
                throw new IllegalArgumentException("--baseline names " + broker.name() + " twice");
            }
            brokers.add(broker);
        }
        return brokers;
    }

    @Override
    public Map<String, String> parameters() {
        return urls.isEmpty()
                ? Map.of()
                : Map.of("baseline", named().stream().map(Broker::name).collect(Collectors.joining(",")));
    }
}
