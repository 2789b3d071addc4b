package io.hereabouts.perf.e2e;

import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Range;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options of a benchmark that compares the stack with a plain broker, that is, an MQTT broker without Hereabouts.
 */
final class BaselineOptions implements Benchmark.Options {
    @Option(names = "--plain", paramLabel = "HOST:PORT", description = "a running broker without Hereabouts")
    private @Nullable String plain;

    @Option(
            names = {"-q", "--qos"},
            description = "QoS of publications and subscriptions")
    @Range(min = 0, max = 1)
    int qos = 1;

    /** Returns the address given with {@code --plain}, or empty if the option is absent. */
    Optional<MqttAddress> plain() {
        return Optional.ofNullable(plain).map(MqttAddress::parse);
    }

    @Override
    public Map<String, String> parameters() {
        return plain().map(address -> Map.of("plain", address.toString())).orElse(Map.of());
    }
}
