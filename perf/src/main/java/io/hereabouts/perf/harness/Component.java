package io.hereabouts.perf.harness;

import io.hereabouts.bridge.Edge;
import io.hereabouts.bridge.hivemq.EmbeddedBroker;
import io.hereabouts.cli.launcher.Component.Kind;
import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.testkit.process.ParentProcess;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The servers that {@link ChildMain} can run in a child JVM. Each is configured by command-line arguments, and reports
 * the endpoints on which it listens.
 */
enum Component {

    /** A Kafka broker. The arguments are its directory, its port (0 for any free port), and then its settings. */
    KAFKA {
        @Override
        Running start(List<String> arguments) throws Exception {
            EmbeddedKafka kafka = EmbeddedKafka.launch(
                    Path.of(arguments.get(0)),
                    Integer.parseInt(arguments.get(1)),
                    settings -> settings.putAll(ParentProcess.parseSettings(arguments.subList(2, arguments.size()))));
            return new Running(kafka, Map.of("kafka", kafka.bootstrapServers()));
        }
    },

    /** HiveMQ CE without Hereabouts. The only argument is its port. */
    PLAIN {
        @Override
        Running start(List<String> arguments) throws Exception {
            int port = Integer.parseInt(arguments.get(0));
            return new Running(EmbeddedBroker.plain(LOOPBACK, port), Map.of("mqtt", port));
        }
    },

    /** A whole stack in one JVM, with a tracker if {@code tracker.file} is set. The arguments are its settings. */
    STACK {
        @Override
        Running start(List<String> arguments) throws Exception {
            StackSettings settings = settings(arguments);
            EmbeddedStack stack = EmbeddedStack.launch(settings, new SimpleMeterRegistry());
            if (settings.tracker().file().isPresent()) {
                stack.startTracker(new SimpleMeterRegistry());
            }
            return new Running(stack, Map.of("kafka", stack.kafkaServers(), "mqtt", stack.mqttPort()));
        }
    },

    /** An additional edge for an existing stack. The arguments are the edge id and then its settings. */
    EDGE {
        @Override
        Running start(List<String> arguments) throws Exception {
            StackSettings settings = settings(arguments.subList(1, arguments.size()));
            Edge edge = Edge.launch(Wiring.of(settings).edge(EdgeId.of(arguments.get(0))), new SimpleMeterRegistry());
            return new Running(edge, Map.of("mqtt", edge.port()));
        }
    },

    /**
     * A router, a resolver or an edge, started in the same way as by the {@code hereabouts} command. The arguments are
     * the name of its {@link Kind} and then its settings.
     */
    PART {
        @Override
        Running start(List<String> arguments) throws Exception {
            io.hereabouts.cli.launcher.Component part = io.hereabouts.cli.launcher.Component.start(
                    Kind.valueOf(arguments.get(0)),
                    settings(arguments.subList(1, arguments.size())),
                    System.err::println);
            // If the component ends by itself, such as an edge that has lost its lease, the process exits as it would
            // under the hereabouts command.
            var unused = part.end().thenAccept(reason -> {
                System.err.println(arguments.get(0) + ": " + reason);
                Runtime.getRuntime().halt(1);
            });
            return new Running(
                    part,
                    Map.of("http", part.httpPort(), "mqtt", part.mqttPort().orElse(0)));
        }
    };

    static final String LOOPBACK = "127.0.0.1";

    /** A started component, and its ports or addresses by names such as {@code mqtt} and {@code kafka}. */
    record Running(AutoCloseable part, Map<String, ?> endpoints) {}

    abstract Running start(List<String> arguments) throws Exception;

    private static StackSettings settings(List<String> arguments) throws InvalidSettingsException {
        return Settings.load(Optional.empty(), ParentProcess.parseSettings(arguments), System.getenv());
    }
}
