package io.hereabouts.system;

import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.testkit.process.ParentProcess;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;

/**
 * Runs a Kafka broker in a child process. The arguments are the data directory, the port, and then the port and the
 * advertised port of each further listener.
 */
public final class KafkaMain {

    private KafkaMain() {}

    public static void main(String[] args) throws Exception {
        EmbeddedKafka kafka = EmbeddedKafka.launch(
                Path.of(args[0]), Integer.parseInt(args[1]), settings -> addListeners(settings, args));
        Runtime.getRuntime().addShutdownHook(new Thread(kafka::close));
        ParentProcess.reportReady(Map.of());
        ParentProcess.awaitStop();
        Runtime.getRuntime().halt(0);
    }

    private static void addListeners(Properties settings, String[] args) {
        settings.put("group.min.session.timeout.ms", "1000");
        for (int i = 2; i < args.length; i += 2) {
            String listener = "PROXIED" + i / 2;
            append(settings, "listeners", listener + "://127.0.0.1:" + args[i]);
            append(settings, "advertised.listeners", listener + "://127.0.0.1:" + args[i + 1]);
            append(settings, "listener.security.protocol.map", listener + ":PLAINTEXT");
        }
    }

    /** Appends a value to a comma-separated setting. */
    private static void append(Properties settings, String key, String value) {
        settings.put(key, settings.getProperty(key) + "," + value);
    }
}
