package io.hereabouts.cli.run;

import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.launcher.Component;
import io.hereabouts.runtime.settings.StackSettings;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** One component as a process of its own, until SIGTERM or Ctrl-C. */
public abstract class ComponentCommand implements Callable<Integer> {

    private final Component.Kind kind;

    @Mixin
    private SettingsOptions options;

    @Spec
    private CommandSpec spec;

    @SuppressWarnings("NullAway.Init") // picocli sets the rest
    private ComponentCommand(Component.Kind kind) {
        this.kind = kind;
    }

    @Override
    public Integer call() throws Exception {
        StackSettings settings = options.load();
        return ComponentProcess.run(kind.toString(), settings, waits -> Component.start(kind, settings, waits), spec);
    }

    /** {@code router}. */
    @Command(
            name = "router",
            description = {
                "Runs a router until SIGTERM. Several share the publications.",
                "Waits for Kafka and its topics up to kafka.start-timeout; prints one line when it is ready."
            })
    public static final class Router extends ComponentCommand {
        Router() {
            super(Component.Kind.ROUTER);
        }
    }

    /** {@code resolver}. */
    @Command(
            name = "resolver",
            description = {
                "Runs a resolver until SIGTERM. Several share the neighborhoods.",
                "Waits for Kafka, its topics and the world up to kafka.start-timeout; prints one line when it is ready."
            })
    public static final class Resolver extends ComponentCommand {
        Resolver() {
            super(Component.Kind.RESOLVER);
        }
    }

    /** {@code tracker}. */
    @Command(
            name = "tracker",
            description = {
                "Runs a tracker until SIGTERM. It keeps the latest state of entities, and publishes the events that"
                        + " tracker.file asks for. Several trackers share the publications.",
                "Waits for Kafka, its topics and the world up to kafka.start-timeout; prints one line when it is ready."
            })
    public static final class Tracker extends ComponentCommand {
        Tracker() {
            super(Component.Kind.TRACKER);
        }
    }

    /** {@code console}. */
    @Command(
            name = "console",
            description = {
                "Runs the web console and the HTTP API until SIGTERM.",
                "Set console.edge to the MQTT URL of an edge; prints its own URL when it is ready."
            })
    public static final class Console extends ComponentCommand {
        Console() {
            super(Component.Kind.CONSOLE);
        }
    }

    /** {@code edge}. */
    @Command(
            name = "edge",
            description = {
                "Runs an edge, an MQTT 5 broker, until SIGTERM. Each has an id and a port of its own.",
                "Waits for Kafka and its topics up to kafka.start-timeout; prints one line when it is ready.",
                "With --set edge.mode=field it needs no Kafka; see docs/guides/field-edges.md."
            })
    public static final class Edge extends ComponentCommand {
        Edge() {
            super(Component.Kind.EDGE);
        }
    }
}
