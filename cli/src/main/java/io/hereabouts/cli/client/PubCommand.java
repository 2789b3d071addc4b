package io.hereabouts.cli.client;

import com.hivemq.client.mqtt.mqtt5.Mqtt5BlockingClient;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserPropertiesBuilder;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5MessageException;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5PublishResult;
import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.MqttOptions;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.runtime.mqtt.MqttFailures;
import io.hereabouts.runtime.settings.DurationConverter;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "pub",
        description = {
            "Publishes a message, like mosquitto_pub.",
            "With --entity, the message carries the state of a physical entity, and reaches the"
                    + " subscribers whose neighborhoods contain that entity. With --location, the message reaches"
                    + " the subscribers whose geofences contain that location.",
            "Give the payload with exactly one of -m, -f, -n, -s and -l."
        },
        footer = {
            "hereabouts pub -t traffic/now --entity detector/62 -m '{\"speed\": 57}'",
            "hereabouts pub -t buses/7 --entity bus/7 --location 'POINT (13.4 52.5)' -n",
            "hereabouts pub -t ice -r --expiry 2h --geofence 'ENTITY (zone/1)' -m ice"
        })
public final class PubCommand implements Callable<Integer> {

    private static final long MAX_EXPIRY_SECONDS = 0xFFFF_FFFFL;

    @Mixin
    private MqttOptions mqtt;

    @Mixin
    private ClientOptions session;

    @Mixin
    private PlaceOptions place;

    @Option(
            names = {"-t", "--topic"},
            required = true,
            paramLabel = "TOPIC",
            description = "topic name (required)")
    private String topic = "";

    @Option(names = "--entity", paramLabel = "ID", description = "id of the physical entity that the message is about")
    private @Nullable String entity;

    @Option(
            names = {"-r", "--retain"},
            description = "publish a retained message")
    private boolean retain;

    @Option(
            names = "--expiry",
            paramLabel = "DURATION",
            description = "Message Expiry Interval, such as 90s or 2h; default: the message does not expire")
    private @Nullable String expiry;

    @Option(names = "--user-property", paramLabel = "NAME=VALUE", description = "add a user property; repeatable")
    private List<String> userProperties = List.of();

    @ArgGroup(multiplicity = "1")
    private Payload payload = new Payload();

    /** The options that supply the payload. Exactly one of them must be given. */
    static final class Payload {
        @Option(
                names = {"-m", "--message"},
                paramLabel = "TEXT",
                description = "send this text as the payload")
        private @Nullable String message;

        @Option(
                names = {"-f", "--file"},
                paramLabel = "FILE",
                description = "send this file as the payload")
        private @Nullable Path file;

        @Option(
                names = {"-n", "--null-message"},
                description = "send an empty payload")
        private boolean empty;

        @Option(
                names = {"-s", "--stdin-file"},
                description = "send all of standard input as one message")
        @SuppressWarnings("UnusedVariable") // Standard input is read if no other option is given.
        private boolean standardInput;

        @Option(
                names = {"-l", "--stdin-line"},
                description = "send each line of standard input as a message")
        private boolean lines;
    }

    @Override
    public Integer call() throws Exception {
        Mqtt5Publish template = template();
        AtomicReference<@Nullable Throwable> end = new AtomicReference<>();
        Mqtt5BlockingClient client = session.identify(mqtt.client())
                .addDisconnectedListener(context -> end.set(context.getCause()))
                .buildBlocking();
        int keepAlive = mqtt.keepAlive();
        try {
            client.connectWith().keepAlive(keepAlive).send();
        } catch (RuntimeException e) {
            throw new FailedException(
                    "cannot connect to " + mqtt.address() + ": " + MqttFailures.ofConnect(e, client.getConfig(), "-h"));
        }
        try {
            if (payload.lines) {
                BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
                for (String line = in.readLine(); line != null; line = in.readLine()) {
                    publish(client, template, line.getBytes(StandardCharsets.UTF_8), end);
                }
            } else {
                publish(client, template, bytes(), end);
            }
            return 0;
        } finally {
            if (client.getState().isConnected()) {
                client.disconnect();
            }
        }
    }

    private static void publish(
            Mqtt5BlockingClient client, Mqtt5Publish template, byte[] bytes, AtomicReference<@Nullable Throwable> end)
            throws FailedException {
        try {
            Mqtt5PublishResult result =
                    client.publish(template.extend().payload(bytes).build());
            if (result.getError().isPresent()) {
                throw new FailedException(
                        "refused: " + MqttFailures.of(result.getError().get()));
            }
        } catch (Mqtt5MessageException e) {
            throw new FailedException("refused: " + MqttFailures.of(e));
        } catch (RuntimeException e) {
            Throwable cause = end.get();
            throw new FailedException("not published: " + MqttFailures.of(cause == null ? e : cause));
        }
    }

    private byte[] bytes() throws InputException {
        try {
            if (payload.message != null) {
                return payload.message.getBytes(StandardCharsets.UTF_8);
            }
            if (payload.file != null) {
                return Files.readAllBytes(payload.file);
            }
            return payload.empty ? new byte[0] : System.in.readAllBytes();
        } catch (IOException e) {
            throw InputException.unreadable("payload", e);
        }
    }

    private Mqtt5Publish template() throws InputException {
        try {
            Mqtt5UserPropertiesBuilder properties = Mqtt5UserProperties.builder();
            if (entity != null) {
                properties = properties.add(mqtt.names().entity(), entity);
            }
            if (place.location().isPresent()) {
                properties =
                        properties.add(mqtt.names().location(), place.location().get());
            }
            if (place.messageGeofence().isPresent()) {
                properties = properties.add(
                        mqtt.names().geofence(), place.messageGeofence().get());
            }
            for (String property : userProperties) {
                int equals = property.indexOf('=');
                if (equals < 1) {
                    throw new InputException("--user-property " + property + ": expected NAME=VALUE");
                }
                properties = properties.add(property.substring(0, equals), property.substring(equals + 1));
            }
            var publish = Mqtt5Publish.builder()
                    .topic(TopicName.parse(topic).value())
                    .qos(session.qos())
                    .retain(retain)
                    .userProperties(properties.build());
            return expiry == null
                    ? publish.build()
                    : publish.messageExpiryInterval(seconds(expiry)).build();
        } catch (IllegalArgumentException e) {
            throw new InputException("-t " + topic + ": " + e.getMessage());
        }
    }

    private static long seconds(String expiry) throws InputException {
        long seconds = InputException.checked("--expiry: ", () -> DurationConverter.parse(expiry))
                .toSeconds();
        if (seconds < 1 || seconds > MAX_EXPIRY_SECONDS) {
            throw new InputException("--expiry is " + expiry + ", expected 1s to " + MAX_EXPIRY_SECONDS + "s");
        }
        return seconds;
    }
}
