package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.replay.mqtt.MqttAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Option;

/**
 * The options that choose the stack: a running one, or one that is started with its data in a temporary directory.
 * Settings in the environment apply to a running stack only, so that the result of a started one names all that it
 * depends on.
 */
final class StackOptions implements Benchmark.Options {
    @Option(names = "--kafka", paramLabel = "HOST:PORT", description = "Kafka of a running stack; default: start one")
    private @Nullable String kafka;

    @Option(names = "--mqtt", paramLabel = "HOST:PORT", description = "an edge of the running stack")
    private @Nullable String mqtt;

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            showDefaultValue = Visibility.NEVER,
            description = "a setting of the stack")
    private Map<String, String> settings = new LinkedHashMap<>();

    /** The options of a stack that is started with these settings. */
    static StackOptions of(Map<String, String> settings) {
        StackOptions options = new StackOptions();
        options.settings.putAll(settings);
        return options;
    }

    /** @throws IllegalArgumentException if the value of {@code --earlier-build} is not the lib directory of a build */
    static void requireBuild(Path lib) {
        if (!Files.isDirectory(lib.resolve("perf"))) {
            throw new IllegalArgumentException(
                    "--earlier-build is " + lib + ", expected the lib directory of a build, which contains perf/");
        }
    }

    /** {@code host:port} of the running stack's Kafka; null if a stack is to be started. */
    @Nullable
    String kafka() {
        return kafka;
    }

    /** An edge of the running stack; null if a stack is to be started. */
    @Nullable
    MqttAddress mqtt() {
        return mqtt == null ? null : MqttAddress.parse(mqtt);
    }

    Map<String, String> settings() {
        return settings;
    }

    @Override
    public Map<String, String> parameters() {
        if ((kafka == null) != (mqtt == null)) {
            throw new IllegalArgumentException("--kafka and --mqtt belong together: give both or none");
        }
        Map<String, String> parameters = new LinkedHashMap<>();
        parameters.put(
                "stack", kafka == null ? "embedded, in a process of its own" : "kafka " + kafka + " mqtt " + mqtt());
        settings.forEach((key, value) -> parameters.put(key, key.matches(".*(password|sasl|ssl).*") ? "…" : value));
        return parameters;
    }
}
