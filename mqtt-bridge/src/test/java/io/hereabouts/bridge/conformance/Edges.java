package io.hereabouts.bridge.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.Edge;
import io.hereabouts.bridge.EdgeStack;
import io.hereabouts.bridge.TestKeys;
import io.hereabouts.bridge.config.CipherSuites;
import io.hereabouts.bridge.config.Listeners;
import io.hereabouts.bridge.config.Listeners.Store;
import io.hereabouts.runtime.settings.StackSettings.ClientCertificate;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.testkit.mqtt.RawMqtt;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** The two edges that all conformance tests share. Each has all kinds of listeners, and admits anonymous clients. */
final class Edges implements AutoCloseable {

    /** A CONNECT of MQTT 5 with Clean Start, without Keep Alive and without a client id. */
    static final String CONNECT = "CONNECT { 'MQTT' 05 02 0000 {} '' }";

    static final int MAX_PACKET = 2_000;
    static final String PATH = "/mqtt";

    /** The key of a client that the edges trust. */
    final Store trustedKey;

    final Store untrustedKey;
    final Store truststore;

    /** Accepts clients with and without a certificate. */
    final Edge direct;

    /** Requires a PROXY header, and with TLS a client certificate. */
    final Edge proxied;

    private final EdgeStack stack = new EdgeStack();
    private final Store edgeKey;

    Edges(Path directory) {
        TestKeys keys = new TestKeys(directory);
        edgeKey = keys.make("localhost");
        trustedKey = keys.make("sensor");
        untrustedKey = keys.make("stranger");
        truststore = keys.trusting("trust", edgeKey, trustedKey);
        stack.pipeline();
        direct = start("direct", ClientCertificate.OPTIONAL, false);
        proxied = start("proxied", ClientCertificate.REQUIRED, true);
    }

    private Edge start(String name, ClientCertificate certificate, boolean proxyProtocol) {
        Map<MqttListener, Integer> ports = new EnumMap<>(MqttListener.class);
        for (MqttListener kind : MqttListener.values()) {
            ports.put(kind, 0);
        }
        var tls = new Listeners.Tls(
                new Listeners.Keystore(edgeKey, TestKeys.PASSWORD),
                Optional.of(truststore),
                certificate,
                CipherSuites.DEFAULTS);
        var listeners = new Listeners("localhost", ports, PATH, Optional.of(tls), 0, proxyProtocol);
        return stack.edge(name, config -> config.listen(listeners).set("mqtt.max-packet", MAX_PACKET));
    }

    static Socket socket(Edge edge, MqttListener kind) throws IOException {
        return RawMqtt.socket(Objects.requireNonNull(edge.ports().get(kind)));
    }

    /** Opens a TCP connection to the direct edge, and sends nothing. */
    RawMqtt open() throws IOException {
        return new RawMqtt(socket(direct, MqttListener.TCP));
    }

    /** Opens a TCP connection to the direct edge, and asserts that the edge accepts this CONNECT. */
    RawMqtt connected(String connect) throws IOException {
        RawMqtt client = open();
        exchange(client, connect, "CONNACK 00");
        return client;
    }

    /** Returns a client without limits that has subscribed to the topic filter at QoS 0. */
    RawMqtt subscribed(String filter) throws IOException {
        RawMqtt client = connected(CONNECT);
        exchange(client, "SUBSCRIBE { 0001 {} '" + filter + "' 00 }", "SUBACK 00");
        return client;
    }

    /** Sends packets, and asserts that exactly these answers are the next ones. */
    static void exchange(RawMqtt client, String packets, String... answers) throws IOException {
        client.send(packets);
        expect(client, answers);
    }

    static void expect(RawMqtt client, String... answers) throws IOException {
        for (String answer : answers) {
            assertThat(client.answer()).isEqualTo(answer);
        }
    }

    @Override
    public void close() {
        stack.close();
    }
}
