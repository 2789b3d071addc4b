package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Subscribes to neighborhoods of about a hundred entities each, with a topic filter that matches no publication.
 * Routers still have to load and search them.
 */
final class IdleNeighborhoods implements AutoCloseable {

    private static final int CLIENTS = 20;
    private static final int NARROWEST_METRES = 1_150;

    private final List<MqttTestClient> clients = new ArrayList<>();

    /** Subscribes to the given number of different neighborhoods, and waits until all are active. */
    IdleNeighborhoods(SeededCity city, int neighborhoods, int[] ports) {
        int zones = city.size() * city.size();
        for (int c = 0; c < CLIENTS; c++) {
            clients.add(MqttTestClient.connected(ports[c % ports.length], "idle-" + c));
        }
        List<CompletableFuture<Void>> all = new ArrayList<>();
        for (int c = 0; c < clients.size(); c++) {
            // Each client subscribes sequentially, so that no SUBSCRIBE exceeds the edge's timeout.
            CompletableFuture<Void> chain = CompletableFuture.completedFuture(null);
            for (int n = c; n < neighborhoods; n += CLIENTS) {
                MqttTestClient client = clients.get(c);
                String descriptor = descriptor(1 + n % zones, NARROWEST_METRES + n / zones);
                String id = "b" + n;
                chain = chain.thenCompose(done -> client.subscribeAsync("idle/#", 0, descriptor, id))
                        .thenAccept(
                                ack -> assertThat(ack.code()).as(ack.reason()).isZero());
            }
            all.add(chain);
        }
        all.forEach(CompletableFuture::join);
    }

    private static String descriptor(int zone, int metres) {
        return "{\"stages\":[{\"references\":[\"zone/" + zone
                + "\"],\"categories\":[\"detector\",\"parking\",\"road\"],\"where\":{\"relation\":\"dwithin\",\"distance\":"
                + metres + "}}]}";
    }

    @Override
    public void close() {
        clients.forEach(MqttTestClient::close);
    }
}
