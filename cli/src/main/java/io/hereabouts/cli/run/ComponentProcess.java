package io.hereabouts.cli.run;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.launcher.Component;
import io.hereabouts.cli.launcher.ShutdownHook;
import io.hereabouts.cli.launcher.StartException;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.StackSettings;
import java.io.PrintWriter;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import picocli.CommandLine.Model.CommandSpec;

/** Runs a component in this process until SIGTERM or Ctrl-C, or until the component fails. Stateless. */
public final class ComponentProcess {

    /**
     * A function that starts a component. While the start is delayed, for example by an unreachable Kafka, the function
     * passes the reason to {@code waits}.
     */
    @FunctionalInterface
    public interface Starter {
        Component start(Consumer<String> waits) throws StartException, InvalidSettingsException, InterruptedException;
    }

    private ComponentProcess() {}

    /**
     * Starts the component, prints one line when it is ready, and blocks until it stops. Returns the exit code 0 after
     * a signal.
     *
     * @throws FailedException if the component does not start, or stops without a signal
     */
    public static int run(String name, StackSettings settings, Starter starter, CommandSpec spec)
            throws FailedException, InvalidSettingsException, ExecutionException {
        // A field edge has no Kafka clients.
        if (settings.edge().mode() != StackSettings.Mode.FIELD) {
            ClockWatchdog.start();
        }
        // This future completes with the reason of a failure, or with an empty string after a signal.
        CompletableFuture<String> end = new CompletableFuture<>();
        AtomicBoolean starting = new AtomicBoolean(true);
        Thread thread = Thread.currentThread();
        ShutdownHook shutdown = ShutdownHook.onSignal(() -> {
            end.complete("");
            if (starting.getAndSet(false)) {
                thread.interrupt();
            }
        });
        PrintWriter err = spec.commandLine().getErr();
        try (Component component =
                starter.start(obstacle -> err.println("hereabouts " + name + ": waiting: " + obstacle))) {
            starting.set(false);
            PrintWriter out = spec.commandLine().getOut();
            out.println(ready(name, component, settings));
            out.flush();
            var _ = component.end().thenAccept(end::complete);
            String reason = end.get();
            if (!reason.isEmpty()) {
                throw new FailedException(reason);
            }
            return 0;
        } catch (StartException e) {
            throw new FailedException(String.valueOf(e.getMessage()));
        } catch (InterruptedException e) {
            // A signal interrupted the start, which is a normal way to stop.
            return 0;
        } finally {
            shutdown.complete();
        }
    }

    private static String ready(String name, Component component, StackSettings settings) {
        String mqtt = component.mqttPorts().isEmpty()
                ? ""
                : ": " + ListenerText.text(settings.mqtt().host(), component.mqttPorts());
        return name + " ready" + mqtt
                + component.consoleUrl().map(url -> ": " + url).orElse("")
                + component.summary().map(text -> ": " + text).orElse("") + "; metrics and health on http://"
                + settings.http().host() + ":" + component.httpPort();
    }
}
