package io.hereabouts.testkit.kafka;

import io.hereabouts.testkit.process.EdgeKeystore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Settings that secure test brokers on localhost with TLS and a password (SASL_SSL with PLAIN). They apply to the
 * listeners BROKER and CONTROLLER, and thus to clients, brokers and controllers. Immutable.
 *
 * @param clientFile the file with the client settings, as the value for {@code kafka.settings-file}
 * @param brokerSettings the settings for a broker, which include the client settings
 */
public record KafkaSecurity(Path clientFile, Map<String, String> brokerSettings) {

    /** The password of the only user, {@code hereabouts}. */
    public static final String PASSWORD = "open-sesame";

    private static final String LOGIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
            + " username=\"hereabouts\" password=\"" + PASSWORD + "\"";

    /** Writes a new key and the file with the client settings into a directory, and returns the settings. */
    public static KafkaSecurity make(Path directory) throws IOException, GeneralSecurityException {
        EdgeKeystore key = EdgeKeystore.make(directory);
        Map<String, String> client = Map.of(
                "security.protocol", "SASL_SSL",
                "sasl.mechanism", "PLAIN",
                "sasl.jaas.config", LOGIN + ";",
                "ssl.truststore.type", "PEM",
                "ssl.truststore.location", key.certificate().toString());
        Map<String, String> broker = new HashMap<>(client);
        broker.put("listener.security.protocol.map", "BROKER:SASL_SSL,CONTROLLER:SASL_SSL");
        broker.put("ssl.keystore.type", "PKCS12");
        broker.put("ssl.keystore.location", key.keystore().toString());
        broker.put("ssl.keystore.password", Files.readString(key.passwordFile()));
        broker.put("sasl.enabled.mechanisms", "PLAIN");
        broker.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
        broker.put("sasl.mechanism.controller.protocol", "PLAIN");
        for (String listener : List.of("broker", "controller")) {
            broker.put(
                    "listener.name." + listener + ".plain.sasl.jaas.config",
                    LOGIN + " user_hereabouts=\"" + PASSWORD + "\";");
        }
        Path file = Files.write(
                directory.resolve("kafka.properties"),
                client.entrySet().stream()
                        .map(setting -> setting.getKey() + "=" + setting.getValue())
                        .toList());
        return new KafkaSecurity(file, Map.copyOf(broker));
    }
}
