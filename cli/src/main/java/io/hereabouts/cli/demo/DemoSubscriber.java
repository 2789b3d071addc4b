package io.hereabouts.cli.demo;

import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.runtime.mqtt.UserPropertyLookup;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** An MQTT client of the demo that subscribes to the readings, and checks and prints them. Thread-safe. */
final class DemoSubscriber {

    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;

    private final String name;
    private final Mqtt5UserProperties constraint;
    private final Predicate<EntityId> matches;
    private final Mqtt5AsyncClient client;
    private final ReadingCheck check = new ReadingCheck();

    private DemoSubscriber(
            Mqtt5ClientBuilder edge, String name, Mqtt5UserProperties constraint, Predicate<EntityId> matches) {
        this.name = name;
        this.constraint = constraint;
        this.matches = matches;
        this.client = edge.identifier(name).buildAsync();
    }

    /** Returns a subscriber with only a topic filter, which expects the readings of all detectors. */
    static DemoSubscriber plain(Mqtt5ClientBuilder edge, String name) {
        return new DemoSubscriber(edge, name, Mqtt5UserProperties.of(), detector -> true);
    }

    /** Returns a subscriber that expects the readings of the detectors that the descriptor selects in the world. */
    static DemoSubscriber neighborhood(Mqtt5ClientBuilder edge, String name, String descriptor, WorldModel world) {
        Mqtt5UserProperties constraint = Mqtt5UserProperties.builder()
                .add(NAMES.neighborhood(), DescriptorParser.onOneLine(descriptor))
                .add(NAMES.neighborhoodId(), name)
                .build();
        try {
            Set<EntityId> members =
                    Set.copyOf(world.resolve(new DescriptorParser(DescriptorLimits.DEFAULT).parse(descriptor))
                            .selected());
            return new DemoSubscriber(edge, name, constraint, members::contains);
        } catch (InvalidDescriptorException | UnresolvableException | WorldUnavailableException e) {
            throw new IllegalStateException("Invalid built-in descriptor of the demo: " + name, e);
        }
    }

    String name() {
        return name;
    }

    ReadingCheck check() {
        return check;
    }

    /** Connects and subscribes; returns when the subscription is active. */
    void start(Consumer<String> print) {
        client.publishes(MqttGlobalPublishFilter.ALL, publish -> received(publish, print));
        client.connect().join();
        client.subscribeWith()
                .topicFilter("traffic/#")
                .qos(MqttQos.AT_LEAST_ONCE)
                .userProperties(constraint)
                .send()
                .join();
    }

    /** Expects a reading that is about to be published, if its detector matches the subscription. */
    void publishing(EntityId detector, DetectorReading reading) {
        if (matches.test(detector)) {
            check.expect(detector.value(), reading);
        }
    }

    void stop() {
        client.disconnect().exceptionally(e -> null).join();
    }

    private void received(Mqtt5Publish publish, Consumer<String> print) {
        Optional<DetectorReading> own = publish.getTopic().toString().equals(Demo.TOPIC)
                ? DetectorReading.parse(publish.getPayloadAsBytes())
                : Optional.empty();
        if (own.isEmpty()) {
            // Another client has published this message. Its delivery is correct, but is not part of the demo's counts.
            return;
        }
        String detector = UserPropertyLookup.first(publish.getUserProperties(), NAMES.entity())
                .orElse("");
        List<String> ids = UserPropertyLookup.values(publish.getUserProperties(), NAMES.neighborhoodId());
        check.received(detector, own.get());
        print.accept(String.format(
                "%-12s %-18s %s%s", name, detector, own.get(), ids.isEmpty() ? "" : "  in " + String.join(", ", ids)));
    }
}
