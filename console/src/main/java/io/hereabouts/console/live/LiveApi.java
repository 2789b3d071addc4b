package io.hereabouts.console.live;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.datatypes.MqttTopic;
import com.hivemq.client.mqtt.datatypes.MqttTopicFilter;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.console.http.Logins;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.console.world.IndexedWorld;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.mqtt.EventTimeProperty;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.net.URLDecoder;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The endpoints {@code /api/live}, which streams the messages of a subscription, and {@code /api/publish}, which takes
 * a message that is described in JSON, or a device's own payload. All of them connect to an edge with the caller's
 * credentials, so the edge applies the caller's ACL. Thread-safe.
 */
public final class LiveApi implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(LiveApi.class);

    private record Subscribe(
            @Nullable String topicFilter,
            int qos,
            @Nullable Map<String, String> properties,
            @Nullable String location) {

        /** Reads the query of a GET, in which each user property is a parameter of its own. */
        static Subscribe inQuery(Request request) {
            Map<String, String> properties = new HashMap<>(request.parameters());
            properties.keySet().retainAll(SubscribeProperties.KNOWN);
            return new Subscribe(
                    request.parameters().get("topicFilter"),
                    request.query("qos", 0, 2),
                    properties,
                    request.parameters().get("location"));
        }
    }

    private record Publish(
            @Nullable String topic,
            @Nullable String payload,
            @Nullable Integer qos,
            boolean retain,
            @Nullable Long expiryInterval,
            @Nullable String entity,
            @Nullable String location,
            @Nullable String geofence) {}

    private final ConsoleConfig config;
    private final Shares streams = new Shares("live streams", 32, Duration.ZERO);
    private final SharedConnections publishers;
    private final Logins logins;
    private final IndexedWorld world;

    public LiveApi(ConsoleConfig config, Logins logins, IndexedWorld world) {
        this.config = config;
        this.publishers = new SharedConnections(config);
        this.logins = logins;
        this.world = world;
    }

    public void addTo(Routes routes) {
        routes.addSelfAuthorizing(HandlerType.GET, Routes.LIVE_PATH, this::stream);
        routes.addSelfAuthorizing(HandlerType.POST, Routes.LIVE_PATH, this::stream);
        routes.addPublishing("/api/publish", routes.idempotent(this::publish));
        routes.addPublishing(Routes.PUBLISH_PATH_PREFIX + "<topic>", this::publishPayload);
    }

    /** Returns the number of MQTT connections to edges. */
    public long connections() {
        return streams.inUse() + publishers.size();
    }

    @Override
    public void close() {
        publishers.close();
    }

    private @Nullable Void stream(Request request) {
        request.caller().require(request.caller().subscribes(), "a grant to subscribe");
        boolean isPost = request.http().method().equals(HandlerType.POST);
        Subscribe asked = isPost ? request.body(Subscribe.class) : Subscribe.inQuery(request);
        String filter = Request.required("topicFilter", asked.topicFilter());
        Mqtt5Subscribe subscribe = Mqtt5Subscribe.builder()
                .topicFilter(Request.parsed("topicFilter", () -> MqttTopicFilter.of(filter)))
                .qos(qos(asked.qos()))
                .userProperties(new SubscribeProperties(asked.properties()).toMqtt(config.names()))
                .build();
        LiveBuffer buffer = new LiveBuffer(config.names());
        Mqtt5UserProperties ofConnect = properties(null, asked.location(), null)
                .extend()
                .add(config.names().eventTime(), EventTimeProperty.ALWAYS)
                .build();
        Shares.Permit permit = streams.acquire(request.caller().owner());
        try (permit;
                var connection =
                        new EdgeConnection(config, EdgeConnection.credentials(request.authorization()), ofConnect)) {
            connection.awaitConnected();
            LiveStatus status = new LiveStatus();
            connection.listen(status.interceptStatuses(publish -> buffer.add(publish, Instant.now()), subscribe));
            Optional<String> reason = connection.subscribe(subscribe);
            // A geofence has a status if it follows an entity.
            if (asked.properties() != null
                    && (asked.properties().containsKey("neighborhood")
                            || asked.properties().containsKey("geofence"))) {
                connection.subscribe(LiveStatus.SUBSCRIBE);
            }
            LiveStream.Format format = isPost ? LiveStream.Format.JSON_LINES : LiveStream.Format.SERVER_SENT_EVENTS;
            new LiveStream(request, format, logins, world).run(connection, reason.orElse(null), buffer, status);
        } catch (IOException e) {
            LOG.debug("The browser has closed a live stream", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return null;
    }

    private @Nullable Void publish(Request request) throws InterruptedException {
        Publish asked = request.body(Publish.class);
        MqttTopic topic = topic(Request.required("topic", asked.topic()));
        int qos = Objects.requireNonNullElse(asked.qos(), 1);
        if (qos != 1 && qos != 2) {
            throw new HttpStatusException(
                    400, "qos: is " + qos + ", expected 1 or 2, because the edge cannot report a refusal at QoS 0");
        }
        var builder = Mqtt5Publish.builder()
                .topic(topic)
                .payload(Objects.requireNonNullElse(asked.payload(), "").getBytes(UTF_8))
                .qos(qos(qos))
                .retain(asked.retain())
                .userProperties(properties(asked.entity(), asked.location(), asked.geofence()));
        Long seconds = asked.expiryInterval();
        Mqtt5Publish publish = seconds == null
                ? builder.build()
                : Request.parsed(
                        "expiryInterval",
                        () -> builder.messageExpiryInterval(seconds).build());
        publishers.publish(request.caller().owner(), request.authorization(), publish);
        return null;
    }

    /** Answers with an empty array, because OwnTracks expects a list of messages for the phone. */
    private List<Object> publishPayload(Request request) throws InterruptedException {
        Context http = request.http();
        // Javalin's path parameter would lack a slash at the end, which is significant in a topic name.
        String encoded =
                http.path().substring(Routes.PUBLISH_PATH_PREFIX.length()).replace("+", "%2B");
        publishers.publish(
                request.caller().owner(),
                request.authorization(),
                Mqtt5Publish.builder()
                        .topic(topic(URLDecoder.decode(encoded, UTF_8)))
                        .payload(PostedPayload.of(request.bytes(), http.contentType(), http.queryString()))
                        .qos(MqttQos.AT_LEAST_ONCE)
                        .build());
        return List.of();
    }

    private static MqttTopic topic(String name) {
        return Request.parsed("topic", () -> MqttTopic.of(Request.mqttString("topic", name)));
    }

    /** Returns the user properties of a message. An invalid value causes an error that names it. */
    private Mqtt5UserProperties properties(
            @Nullable String entity, @Nullable String location, @Nullable String geofence) {
        var properties = Mqtt5UserProperties.builder();
        if (entity != null) {
            Request.parsed(
                    "entity",
                    () -> properties.add(
                            config.names().entity(), EntityId.of(entity).value()));
        }
        if (location != null) {
            Request.parsed("location", () -> {
                GeofenceCodec.readLocation(location);
                return properties.add(config.names().location(), location);
            });
        }
        if (geofence != null) {
            Request.parsed("geofence", () -> {
                GeofenceCodec.readSent(geofence);
                return properties.add(config.names().geofence(), geofence);
            });
        }
        return properties.build();
    }

    private static MqttQos qos(int code) {
        return Optional.ofNullable(MqttQos.fromCode(code))
                .orElseThrow(() -> new HttpStatusException(400, "qos: is " + code + ", expected 0, 1 or 2"));
    }
}
