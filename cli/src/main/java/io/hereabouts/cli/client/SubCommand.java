package io.hereabouts.cli.client;

import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.exceptions.MqttSessionExpiredException;
import com.hivemq.client.mqtt.lifecycle.MqttDisconnectSource;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.message.connect.Mqtt5Connect;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAck;
import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.MqttOptions;
import io.hereabouts.cli.common.Plural;
import io.hereabouts.connectors.sink.Envelopes;
import io.hereabouts.runtime.mqtt.MqttFailures;
import io.hereabouts.runtime.mqtt.UserPropertyLookup;
import io.hereabouts.runtime.settings.DurationConverter;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The command {@code sub}, an MQTT 5 subscriber like mosquitto_sub, with options for neighborhoods, geofences and
 * events. It reconnects and subscribes again if the connection is lost.
 */
@Command(
        name = "sub",
        description = {
            "Subscribes and prints messages, like mosquitto_sub.",
            "With --neighborhood, you receive only messages about the entities in that neighborhood. With"
                    + " --geofence, you receive only messages whose location is in that area."
        },
        footer = {
            "# Print the messages about the entities that near.json selects.",
            "hereabouts sub -t 'traffic/#' --neighborhood near.json -v",
            "# Print an event when a bus enters or leaves the depot.",
            "hereabouts sub -t 'buses/#' --geofence 'ENTITY (depot)' --detect enter,exit"
        })
public final class SubCommand implements Callable<Integer> {

    @Mixin
    private MqttOptions mqtt;

    @Mixin
    private ClientOptions session;

    @Mixin
    private SubscriptionOptions subscription;

    @Option(names = "-C", paramLabel = "COUNT", description = "exit after this many messages")
    private int count;

    @Option(
            names = "-W",
            paramLabel = "SECONDS",
            description = "exit after this time; the exit code is 1 if fewer messages than -C arrived")
    private int seconds;

    @Option(
            names = "--for",
            paramLabel = "DURATION",
            description = "exit after this time, such as 20s; the exit code is 0 if the subscription succeeded")
    private @Nullable String duration;

    @Option(
            names = {"-v", "--verbose"},
            description = "print the topic name and the entity before each payload; events are always printed this way")
    private boolean verbose;

    @Option(names = "--json", description = "print each message as a JSON object")
    private boolean json;

    @Spec
    private CommandSpec spec;

    private final CompletableFuture<Integer> end = new CompletableFuture<>();
    private UserPropertyNames names = UserPropertyNames.DEFAULT;
    private final AtomicInteger received = new AtomicInteger();
    private final CompletableFuture<Void> subscribed = new CompletableFuture<>();

    @Override
    public Integer call() throws Exception {
        names = mqtt.names();
        Mqtt5Connect connect = subscription.connect(mqtt, spec.commandLine().getErr());
        Mqtt5Subscribe subscribe = subscription.subscribe(session.qos(), names);
        Duration limit = limit();
        CompletableFuture<Mqtt5AsyncClient> self = new CompletableFuture<>();
        AtomicBoolean once = new AtomicBoolean();
        Mqtt5AsyncClient client = session.identify(mqtt.client())
                .addConnectedListener(context -> {
                    once.set(true);
                    // The callback ends with the session, so it is registered again for each connection.
                    self.join().publishes(MqttGlobalPublishFilter.ALL, this::print);
                    send(self.join(), subscribe);
                })
                .addDisconnectedListener(context -> context.getReconnector()
                        .reconnect(once.get() && context.getSource() != MqttDisconnectSource.USER && !end.isDone())
                        // The library would subscribe again without the user properties, and so receive messages from
                        // outside the neighborhood.
                        .resubscribeIfSessionExpired(false)
                        .delay(1, TimeUnit.SECONDS))
                .buildAsync();
        self.complete(client);
        try {
            connect(client, connect, limit);
            return await(limit);
        } finally {
            client.disconnect()
                    .exceptionally(e -> null)
                    .completeOnTimeout(null, 5, TimeUnit.SECONDS)
                    .join();
            spec.commandLine().getOut().flush();
        }
    }

    private void connect(Mqtt5AsyncClient client, Mqtt5Connect connect, Duration limit) throws Exception {
        try {
            client.connect(connect).get(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new FailedException("cannot connect to " + mqtt.address() + ": "
                    + (e instanceof TimeoutException
                            ? "no answer in time"
                            : MqttFailures.ofConnect(e, client.getConfig(), "-h")));
        }
    }

    private int await(Duration limit) throws Exception {
        try {
            // Messages can arrive before the SUBACK, so the command waits for both.
            return end.thenCombine(subscribed, (code, done) -> code).get(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            if (!subscribed.isDone()) {
                throw new FailedException(
                        "not subscribed: no SUBACK from " + mqtt.address() + " in time; run 'hereabouts doctor'");
            }
            return count > 0 && received.get() < count && duration == null ? 1 : 0;
        } catch (ExecutionException e) {
            throw new FailedException("refused: " + MqttFailures.of(e));
        }
    }

    private void send(Mqtt5AsyncClient client, Mqtt5Subscribe subscribe) {
        client.subscribe(subscribe).thenAccept(suback -> report(client, suback)).exceptionally(e -> {
            // A lost connection is not a failure, because the next connection subscribes again.
            if (!(e.getCause() instanceof MqttSessionExpiredException)) {
                end.completeExceptionally(e);
                subscribed.completeExceptionally(e);
            }
            return null;
        });
    }

    private void report(Mqtt5AsyncClient client, Mqtt5SubAck suback) {
        PrintWriter err = spec.commandLine().getErr();
        String entities = UserPropertyLookup.first(suback.getUserProperties(), names.entities())
                .map(number -> ": " + Plural.entities(Long.parseLong(number)))
                .orElse("");
        err.println("subscribed as " + client.getConfig().getClientIdentifier().orElseThrow() + entities);
        suback.getReasonString().ifPresent(warning -> err.println("warning: " + warning));
        err.flush();
        subscribed.complete(null);
    }

    private void print(Mqtt5Publish publish) {
        PrintWriter out = spec.commandLine().getOut();
        synchronized (out) {
            if (count > 0 && received.get() >= count) {
                return;
            }
            long lost = Envelopes.messagesLost(publish, names);
            if (lost > 0) {
                PrintWriter err = spec.commandLine().getErr();
                err.println("warning: this session has lost " + lost + (lost == 1 ? " message" : " messages")
                        + (publish.getQos() == MqttQos.AT_MOST_ONCE ? "; use -q 1, which has a longer queue" : ""));
                err.flush();
            }
            out.println(
                    json ? Envelopes.json(Envelopes.of(publish, names)) : PublishFormat.text(publish, verbose, names));
            out.flush();
            if (received.incrementAndGet() == count) {
                end.complete(0);
            }
        }
    }

    private Duration limit() throws InputException {
        try {
            if (duration != null) {
                return DurationConverter.parse(duration);
            }
            return seconds > 0 ? Duration.ofSeconds(seconds) : Duration.ofDays(36_500);
        } catch (IllegalArgumentException e) {
            throw new InputException("--for: " + e.getMessage());
        }
    }
}
