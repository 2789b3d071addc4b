package io.hereabouts.system;

import io.hereabouts.cli.launcher.Component;
import io.hereabouts.cli.launcher.StartException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Jvm;
import io.hereabouts.testkit.process.ParentProcess;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Runs a component in a child process. The process reports the port {@code http}, an edge also {@code mqtt}, and a
 * console {@code console}.
 */
final class ComponentMain {

    private ComponentMain() {}

    /** Starts a component with these settings. It uses a free HTTP port unless the settings name one. */
    static ChildProcess start(String component, Map<String, String> settings) {
        return jvm(component, settings).start();
    }

    /** Returns the JVM that {@link #start} would start, so that the caller can adjust it. */
    static Jvm jvm(String component, Map<String, String> settings) {
        Map<String, String> all = new HashMap<>(settings);
        all.putIfAbsent("http.port", "0");
        return Jvm.of(component, ComponentMain.class)
                .small(256)
                .arguments(component)
                .settings(all);
    }

    public static void main(String[] args) throws Exception {
        StackSettings settings = Settings.load(
                Optional.empty(), ParentProcess.parseSettings(List.of(args).subList(1, args.length)), System.getenv());
        try {
            Component component = Component.start(
                    Component.Kind.valueOf(args[0].toUpperCase(Locale.ROOT)), settings, System.err::println);
            Runtime.getRuntime().addShutdownHook(new Thread(component::close));
            Map<String, Integer> ports = new HashMap<>(Map.of("http", component.httpPort()));
            component.mqttPort().ifPresent(port -> ports.put("mqtt", port));
            component.consoleUrl().ifPresent(url -> ports.put("console", url.getPort()));
            ParentProcess.reportReady(ports);
            ParentProcess.reportFailure(component.end().toCompletableFuture().join());
            component.close();
        } catch (StartException e) {
            ParentProcess.reportFailure(String.valueOf(e.getMessage()));
        }
        System.exit(1);
    }
}
