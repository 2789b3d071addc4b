package io.hereabouts.connectors.replay.mqtt;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.lifecycle.MqttClientDisconnectedContext;
import com.hivemq.client.mqtt.lifecycle.MqttDisconnectSource;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5PubAckException;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5PayloadFormatIndicator;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5PublishResult;
import com.hivemq.client.mqtt.mqtt5.message.publish.puback.Mqtt5PubAckReasonCode;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.runtime.mqtt.MqttFailures;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends publications to an edge as an MQTT 5 client, at QoS 1, with entity, location and event time as user properties.
 * The number of unacknowledged publications is limited, at most to the edge's Receive Maximum. After a lost connection,
 * they are sent again in order and before any new publication, so delivery is at least once. Not thread-safe.
 *
 * <p>An error in a PUBACK is counted, and the replay continues. The sink fails in these cases:
 *
 * <ul>
 *   <li>The PUBACK has the reason code 0x97 (Quota Exceeded), because a retry would change the order.
 *   <li>The edge disconnects for a reason that would recur.
 *   <li>The edge acknowledges nothing within the timeout.
 * </ul>
 */
public final class MqttPublicationSink implements PublicationSink {

    /** The default limit on unacknowledged publications. */
    public static final int DEFAULT_IN_FLIGHT = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(MqttPublicationSink.class);

    /** The number of rejected publications that are logged. Further rejections are only counted. */
    private static final int LOGGED = 20;

    private static final long CHECK_MILLIS = 100;
    private static final long MAX_DELAY_MILLIS = 2_000;
    private static final long CLOSE_SECONDS = 5;

    private final MqttAddress edge;
    private final UserPropertyNames names;
    private final Duration timeout;
    private final Mqtt5AsyncClient client;
    private final Semaphore permits = new Semaphore(0);
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong refusals = new AtomicLong();
    private final Map<String, Long> refused = new ConcurrentHashMap<>();
    private final AtomicReference<@Nullable SinkFailedException> failure = new AtomicReference<>();
    private volatile boolean connected;
    private volatile boolean closing;
    private volatile long progressNanos;

    /** The reason why the connection was lost; empty while the client is connected. */
    private volatile String lost = "";

    private int window;

    private MqttPublicationSink(
            MqttAddress edge, Mqtt5ClientBuilder client, UserPropertyNames names, Duration timeout) {
        this.names = names;
        this.edge = edge;
        this.timeout = timeout;
        this.client = client.identifier("hereabouts-replay-" + UUID.randomUUID())
                .serverHost(edge.host())
                .serverPort(edge.port())
                .addConnectedListener(context -> connected())
                .addDisconnectedListener(this::disconnected)
                .buildAsync();
    }

    /**
     * Connects to an edge, without credentials and without TLS.
     *
     * @param inFlight the limit on unacknowledged publications, at least 1; lowered to the edge's Receive Maximum
     * @param timeout the longest time to wait for the CONNACK or for the next PUBACK, at least 1 s
     * @throws SinkFailedException if the edge is unreachable, or refuses the connection
     */
    public static MqttPublicationSink open(MqttAddress edge, int inFlight, Duration timeout)
            throws SinkFailedException, InterruptedException {
        return open(edge, Mqtt5Client.builder(), UserPropertyNames.DEFAULT, inFlight, timeout);
    }

    private static MqttPublicationSink open(
            MqttAddress edge, Mqtt5ClientBuilder client, UserPropertyNames names, int inFlight, Duration timeout)
            throws SinkFailedException, InterruptedException {
        if (inFlight < 1 || timeout.compareTo(Duration.ofSeconds(1)) < 0) {
            throw new IllegalArgumentException(
                    "expected an in-flight limit of at least 1 and a timeout of at least 1 s, found " + inFlight
                            + " and " + timeout);
        }
        MqttPublicationSink sink = new MqttPublicationSink(edge, client, names, timeout);
        try {
            sink.connect(inFlight);
            return sink;
        } catch (SinkFailedException | InterruptedException | RuntimeException e) {
            sink.close();
            throw e;
        }
    }

    /**
     * Connects to an edge, with {@link #DEFAULT_IN_FLIGHT} and a timeout of 30 s.
     *
     * @param client a builder with the credentials and TLS settings that the edge requires
     */
    public static MqttPublicationSink open(MqttAddress edge, Mqtt5ClientBuilder client, UserPropertyNames names)
            throws SinkFailedException, InterruptedException {
        return open(edge, client, names, DEFAULT_IN_FLIGHT, Duration.ofSeconds(30));
    }

    private void connect(int inFlight) throws SinkFailedException, InterruptedException {
        try {
            client.connect().get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw new SinkFailedException(
                    "cannot connect to " + edge + ": " + MqttFailures.ofConnect(e, client.getConfig(), "--mqtt"), e);
        } catch (TimeoutException e) {
            throw new SinkFailedException(
                    "cannot connect to " + edge + ": no CONNACK within " + timeout.toSeconds() + " s", e);
        }
        int receiveMaximum = client.getConfig()
                .getConnectionConfig()
                .map(connection -> connection.getRestrictionsForClient().getSendMaximum())
                .orElse(1);
        window = Math.min(inFlight, receiveMaximum);
        progressed();
        permits.release(window);
    }

    private void connected() {
        connected = true;
        if (closing) {
            var _ = client.disconnect();
        } else if (!lost.isEmpty()) {
            lost = "";
            LOG.warn("Reconnected to {}; resending unacknowledged publications", edge);
        }
    }

    private void disconnected(MqttClientDisconnectedContext context) {
        if (!connected || closing || context.getSource() == MqttDisconnectSource.USER) {
            return;
        }
        String reason = MqttFailures.of(context.getCause());
        if (!MqttFailures.isTransient(context.getCause())) {
            fail(edge + " has disconnected: " + reason, context.getCause());
            return;
        }
        if (lost.isEmpty()) {
            LOG.warn("Lost the connection to {}: {}; reconnecting", edge, reason);
        }
        lost = reason;
        long attempts = Math.min(10, context.getReconnector().getAttempts());
        context.getReconnector()
                .reconnect(failure.get() == null)
                .republishIfSessionExpired(true)
                .delay(Math.min(MAX_DELAY_MILLIS, CHECK_MILLIS << attempts), TimeUnit.MILLISECONDS);
    }

    /** Waits for the edge, which delays its acknowledgements while routers or trackers lag. */
    @Override
    public void awaitCapacity(Consumer<String> onWait) throws SinkFailedException, InterruptedException {
        while (!permits.tryAcquire(CHECK_MILLIS, TimeUnit.MILLISECONDS)) {
            throwIfFailed();
            onWait.accept("the edge");
        }
        permits.release();
    }

    @Override
    public void send(EntityId entity, Publication publication) throws SinkFailedException, InterruptedException {
        await(1);
        if (permits.availablePermits() == window - 1) {
            progressed();
        }
        var _ = client.publish(publish(entity, publication))
                .whenComplete((result, e) -> completed(entity, publication, result, e));
    }

    private Mqtt5Publish publish(EntityId entity, Publication publication) {
        var properties = Mqtt5UserProperties.builder()
                .add(names.entity(), entity.value())
                .add(names.eventTime(), Timestamps.format(publication.getEventTime()));
        for (UserProperty property : publication.getUserProperties()) {
            properties = properties.add(property.getName(), property.getValue());
        }
        LonLat at = publication.getLocation();
        if (at != null) {
            properties = properties.add(names.location(), new Location(at.getLon(), at.getLat()).toString());
        }
        var publish = Mqtt5Publish.builder()
                .topic(publication.getTopic())
                .qos(MqttQos.AT_LEAST_ONCE)
                .retain(publication.getRetain())
                .payload(publication.getPayload())
                .userProperties(properties.build());
        if (publication.getMessageExpiryInterval() != null) {
            publish = publish.messageExpiryInterval(publication.getMessageExpiryInterval());
        }
        if (publication.getContentType() != null) {
            publish = publish.contentType(publication.getContentType());
        }
        Integer format = publication.getPayloadFormatIndicator();
        return format == null
                ? publish.build()
                : publish.payloadFormatIndicator(Mqtt5PayloadFormatIndicator.fromCode(format))
                        .build();
    }

    private void completed(
            EntityId entity, Publication publication, @Nullable Mqtt5PublishResult result, @Nullable Throwable thrown) {
        Throwable error = result == null ? thrown : result.getError().orElse(null);
        if (error == null) {
            acknowledged.incrementAndGet();
        } else if (error instanceof Mqtt5PubAckException ack
                && ack.getMqttMessage().getReasonCode() != Mqtt5PubAckReasonCode.QUOTA_EXCEEDED) {
            refused.merge(MqttFailures.code(ack.getMqttMessage().getReasonCode()), 1L, Long::sum);
            long count = refusals.incrementAndGet();
            if (count <= LOGGED) {
                LOG.warn(
                        "{} refused a publication to {} about {}: {}{}",
                        edge,
                        publication.getTopic(),
                        entity,
                        MqttFailures.of(error),
                        count == LOGGED ? "; further ones are only counted" : "");
            }
        } else {
            fail(edge + " did not accept a publication about " + entity + ": " + MqttFailures.of(error), error);
        }
        progressed();
        permits.release();
    }

    @Override
    public void flush() throws SinkFailedException, InterruptedException {
        await(window);
        permits.release(window);
    }

    /**
     * Blocks until {@code count} further publications may be in flight. Checks for a failure periodically, because a
     * failed connection may never release its permits.
     */
    private void await(int count) throws SinkFailedException, InterruptedException {
        throwIfFailed();
        while (!permits.tryAcquire(count, CHECK_MILLIS, TimeUnit.MILLISECONDS)) {
            throwIfFailed();
        }
        if (failure.get() != null) {
            permits.release(count);
            throwIfFailed();
        }
    }

    private void throwIfFailed() throws SinkFailedException {
        boolean waiting = permits.availablePermits() < window;
        if (waiting && System.nanoTime() - progressNanos > timeout.toNanos()) {
            String reason = lost;
            fail(
                    edge + " has not acknowledged anything for " + timeout.toSeconds() + " s"
                            + (reason.isEmpty() ? "" : ": " + reason),
                    new TimeoutException());
        }
        SinkFailedException failed = failure.get();
        if (failed != null) {
            throw failed;
        }
    }

    private void fail(String message, Throwable cause) {
        failure.compareAndSet(null, new SinkFailedException(message, cause));
    }

    private void progressed() {
        progressNanos = System.nanoTime();
    }

    @Override
    public long acknowledged() {
        return acknowledged.get();
    }

    @Override
    public Map<String, Long> refused() {
        return new TreeMap<>(refused);
    }

    @Override
    public void close() {
        closing = true;
        client.disconnect()
                .exceptionally(e -> null)
                .completeOnTimeout(null, CLOSE_SECONDS, TimeUnit.SECONDS)
                .join();
    }
}
