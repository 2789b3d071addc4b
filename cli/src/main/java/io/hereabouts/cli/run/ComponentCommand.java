package io.hereabouts.cli.run;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.launcher.Component;
import io.hereabouts.launcher.ShutdownHook;
import io.hereabouts.launcher.StartException;
import io.hereabouts.schemas.settings.StackSettings;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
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
        // with the reason, or empty after a signal
        CompletableFuture<String> end = new CompletableFuture<>();
        AtomicBoolean starting = new AtomicBoolean(true);
        Thread starter = Thread.currentThread();
        ShutdownHook shutdown = ShutdownHook.onSignal(() -> {
            end.complete("");
            if (starting.getAndSet(false)) {
                starter.interrupt();
            }
        });
        PrintWriter err = spec.commandLine().getErr();
        try (Component component = Component.start(
                kind, settings, obstacle -> err.println("hereabouts " + kind + ": waiting: " + obstacle))) {
            starting.set(false);
            PrintWriter out = spec.commandLine().getOut();
            out.println(ready(component, settings));
            out.flush();
            var unused = component.end().thenAccept(end::complete);
            String reason = end.get();
            if (!reason.isEmpty()) {
                throw new FailedException(reason);
            }
            return 0;
        } catch (StartException e) {
            throw new FailedException(String.valueOf(e.getMessage()));
        } finally {
            shutdown.complete();
        }
    }

    private String ready(Component component, StackSettings settings) {
        String mqtt = component.mqttPorts().isEmpty()
                ? ""
                : ": " + ListenerText.text(settings.mqtt().host(), component.mqttPorts());
        return kind + " ready" + mqtt
                + component.consoleUrl().map(url -> ": " + url).orElse("") + "; metrics and health on http://"
                + settings.http().host() + ":" + component.httpPort();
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
