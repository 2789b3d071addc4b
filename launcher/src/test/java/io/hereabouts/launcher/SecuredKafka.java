package io.hereabouts.launcher;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Properties;

/** A broker with a listener that lets nobody in without a password (SASL, PLAIN). */
public final class SecuredKafka implements AutoCloseable {

    public static final String PASSWORD = "open-sesame";

    private static final String LOGIN = "org.apache.kafka.common.security.plain.PlainLoginModule required ";

    private final EmbeddedKafka kafka;
    private final int port;

    private SecuredKafka(EmbeddedKafka kafka, int port) {
        this.kafka = kafka;
        this.port = port;
    }

    /** Starts it and returns when it answers. */
    public static SecuredKafka launch(Path data) throws IOException, InterruptedException {
        int port = EmbeddedKafka.freePort();
        return new SecuredKafka(EmbeddedKafka.launch(data, 0, settings -> secure(settings, port)), port);
    }

    private static void secure(Properties settings, int port) {
        KafkaMain.append(settings, "listeners", "SECURED://127.0.0.1:" + port);
        KafkaMain.append(settings, "advertised.listeners", "SECURED://127.0.0.1:" + port);
        KafkaMain.append(settings, "listener.security.protocol.map", "SECURED:SASL_PLAINTEXT");
        settings.put("listener.name.secured.sasl.enabled.mechanisms", "PLAIN");
        settings.put("listener.name.secured.plain.sasl.jaas.config", LOGIN + "user_hereabouts=\"" + PASSWORD + "\";");
    }

    /** Of the listener that asks for the password. */
    public String bootstrapServers() {
        return "127.0.0.1:" + port;
    }

    /** What a client needs to be let in, as a properties file. */
    public String clientSettings() {
        return "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=" + LOGIN
                + "username=\"hereabouts\" password=\"" + PASSWORD + "\";\n";
    }

    @Override
    public void close() {
        kafka.close();
    }
}
