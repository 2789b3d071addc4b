package io.hereabouts.cli.run;

import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.cli.launcher.Component;
import io.hereabouts.runtime.settings.StackSettings;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The base of the commands that run one component, such as a router, until SIGTERM or Ctrl-C. */
public abstract class ComponentCommand implements Callable<Integer> {

    private final Component.Kind kind;

    @Mixin
    private SettingsOptions options;

    @Spec
    private CommandSpec spec;

    @SuppressWarnings("NullAway.Init") // picocli injects the other fields.
    private ComponentCommand(Component.Kind kind) {
        this.kind = kind;
    }

    @Override
    public Integer call() throws Exception {
        StackSettings settings = options.load();
        return ComponentProcess.run(kind.toString(), settings, waits -> Component.start(kind, settings, waits), spec);
    }

    @Command(
            name = "router",
            description = {
                "Runs a router, which matches messages to subscriptions.",
                "Several routers share the partitions of the Kafka topic publications. The router waits up to"
                        + " kafka.start-timeout for Kafka and the Kafka topics, prints one line when it is ready, and"
                        + " runs until Ctrl-C or SIGTERM."
            },
            footer = "hereabouts router --kafka kafka-1:9092")
    public static final class Router extends ComponentCommand {
        Router() {
            super(Component.Kind.ROUTER);
        }
    }

    @Command(
            name = "resolver",
            description = {
                "Runs a resolver, which finds the entities of neighborhoods.",
                "Several resolvers share the neighborhoods. The resolver waits up to kafka.start-timeout for"
                        + " Kafka, the Kafka topics and the world model, prints one line when it is ready, and runs"
                        + " until Ctrl-C or SIGTERM."
            },
            footer = "hereabouts resolver --config hereabouts.properties")
    public static final class Resolver extends ComponentCommand {
        Resolver() {
            super(Component.Kind.RESOLVER);
        }
    }

    @Command(
            name = "tracker",
            description = {
                "Runs a tracker, which stores the latest state of entities.",
                "The tracker also publishes the events that the rules define; see 'hereabouts rules'."
                        + " Several trackers share the partitions of the Kafka topic publications. The tracker waits up"
                        + " to kafka.start-timeout for Kafka, the Kafka topics and the world model, prints one line when"
                        + " it is ready, and runs until Ctrl-C or SIGTERM."
            },
            footer = "hereabouts tracker --kafka kafka-1:9092")
    public static final class Tracker extends ComponentCommand {
        Tracker() {
            super(Component.Kind.TRACKER);
        }
    }

    @Command(
            name = "console",
            description = {
                "Runs the web console and the HTTP API.",
                "Set console.edge to the MQTT URL of an edge. The console prints its own URL when it is"
                        + " ready, and runs until Ctrl-C or SIGTERM."
            },
            footer = "hereabouts console --kafka kafka-1:9092 --set console.edge=mqtt://edge-1:1883")
    public static final class Console extends ComponentCommand {
        Console() {
            super(Component.Kind.CONSOLE);
        }
    }

    @Command(
            name = "edge",
            description = {
                "Runs an edge, the MQTT broker that clients connect to.",
                "Each edge needs its own id. The edge waits up to kafka.start-timeout for Kafka and the Kafka"
                        + " topics, prints one line when it is ready, and runs until Ctrl-C or SIGTERM.",
                "With --set edge.mode=field, the edge is a field edge, which works without Kafka. See"
                        + " docs/guides/field-edges.md."
            },
            footer = "hereabouts edge --kafka kafka-1:9092 --set edge.id=edge-1")
    public static final class Edge extends ComponentCommand {
        Edge() {
            super(Component.Kind.EDGE);
        }
    }
}
