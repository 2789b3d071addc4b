package io.hereabouts.perf.chaos;

import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5PubAckException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5PubRecException;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.oracle.Published;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A client of the chaos test that publishes at one QoS, with a persistent session. It reports each publication to its
 * {@link FaultWindow} as accepted, refused, or in doubt if the outcome cannot be known. Thread-safe.
 */
final class Publisher implements AutoCloseable {

    /**
     * A QoS 0 publication is in doubt if its connection ends within this time after the write. QoS 0 has no
     * acknowledgement that would show whether the edge received it.
     */
    private static final long IN_DOUBT_NANOS = Duration.ofSeconds(1).toNanos();

    private final String name;
    private final int qos;
    private final MqttTestClient client;
    private final AtomicInteger connectionsLost;
    private final Set<Integer> unanswered = ConcurrentHashMap.newKeySet();
    private final Deque<Sent> sent = new ArrayDeque<>();
    private final ExecutorService sender = Executors.newSingleThreadExecutor(work -> {
        Thread thread = new Thread(work, "chaos-publisher");
        thread.setDaemon(true);
        return thread;
    });

    private record Sent(FaultWindow window, int publication, long at, int connectionsLost) {}

    private Publisher(String name, int qos, MqttTestClient client, AtomicInteger connectionsLost) {
        this.name = name;
        this.qos = qos;
        this.client = client;
        this.connectionsLost = connectionsLost;
    }

    static Publisher connect(RoamingClients roaming, String name, int qos)
            throws MeasurementException, InterruptedException {
        AtomicInteger connectionsLost = new AtomicInteger();
        MqttTestClient client = roaming.connect(name, m -> {}, connectionsLost::incrementAndGet);
        return new Publisher(name, qos, client, connectionsLost);
    }

    String name() {
        return name;
    }

    int qos() {
        return qos;
    }

    /**
     * Queues a publication, and later reports its outcome to the fault window. Publications are sent in the order of
     * the calls.
     *
     * <p>This method returns at once. The MQTT client can block while many publications are unacknowledged, and that
     * must not delay the other publishers.
     *
     * @param publication the publication's number, which becomes its payload
     */
    void publish(FaultWindow window, int publication, Published what) {
        unanswered.add(publication);
        sender.execute(() -> send(window, publication, what));
    }

    @SuppressWarnings("FutureReturnValueIgnored") // every outcome is reported to the fault window
    private void send(FaultWindow window, int publication, Published what) {
        int before = connectionsLost.get();
        var properties = Mqtt5UserProperties.of().extend();
        if (what.entity() != null) {
            properties = properties.add(UserPropertyNames.DEFAULT.entity(), what.entity());
        }
        if (what.location() != null) {
            properties = properties.add(
                    UserPropertyNames.DEFAULT.location(), what.location().toString());
        }
        if (what.geofence() != null) {
            properties = properties.add(UserPropertyNames.DEFAULT.geofence(), GeofenceCodec.write(what.geofence()));
        }
        client.async()
                .publish(Mqtt5Publish.builder()
                        .topic(what.topic())
                        .qos(MqttPackets.qos(qos))
                        .payload(String.valueOf(publication).getBytes(StandardCharsets.UTF_8))
                        .userProperties(properties.build())
                        .build())
                .whenComplete((result, failure) -> {
                    answered(
                            new Sent(window, publication, System.nanoTime(), before),
                            failure == null ? result.getError().orElse(null) : failure);
                    unanswered.remove(publication);
                });
    }

    private void answered(Sent it, @Nullable Throwable failure) {
        boolean sameConnection = connectionsLost.get() == it.connectionsLost();
        if (failure == null && qos == 0) {
            synchronized (sent) {
                sent.add(it);
            }
        } else if (failure == null) {
            it.window().accepted(it.publication(), !sameConnection);
        } else if (isRefusal(failure) && sameConnection) {
            it.window().refused(it.publication());
        } else {
            it.window().inDoubt(it.publication());
        }
    }

    private static boolean isRefusal(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return cause instanceof Mqtt5PubAckException || cause instanceof Mqtt5PubRecException;
    }

    /**
     * Reports the outcome of the QoS 0 publications that were written more than a second before {@code now}. A
     * publication counts as accepted if its connection is still open, and as in doubt otherwise.
     *
     * @param now the current {@link System#nanoTime}
     */
    void settleQos0(long now) {
        synchronized (sent) {
            while (!sent.isEmpty() && now - sent.getFirst().at() > IN_DOUBT_NANOS) {
                Sent it = sent.removeFirst();
                if (connectionsLost.get() == it.connectionsLost()) {
                    it.window().accepted(it.publication(), false);
                } else {
                    it.window().inDoubt(it.publication());
                }
            }
        }
    }

    /** Returns whether the outcome of every publication has been reported to its fault window. */
    boolean isDone() {
        synchronized (sent) {
            return sent.isEmpty() && unanswered.isEmpty();
        }
    }

    @Override
    public void close() {
        sender.shutdownNow();
        client.close();
    }
}
