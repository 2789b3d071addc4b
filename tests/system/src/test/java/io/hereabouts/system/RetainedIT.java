package io.hereabouts.system;

import static io.hereabouts.system.RetainedClient.publication;
import static io.hereabouts.system.ZoneEdges.IN_ZONE;
import static io.hereabouts.testkit.mqtt.MqttPackets.payload;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.system.RetainedClient.Options;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.process.Background;
import io.hereabouts.testkit.stack.SharedStack;
import java.io.BufferedReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that an entity's retained messages are sent to each new subscription whose neighborhood contains the entity,
 * and to each subscription whose neighborhood the entity enters. There are two edges.
 */
class RetainedIT {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final String WITHIN_ZONE =
            "{\"stages\":[{\"references\":[\"zone/1\"],\"categories\":[\"sensor\"],\"where\":{\"relation\":\"within\"}}]}";
    private static final int SUBSCRIBERS = 12;
    private static final int FEW = 6;

    /**
     * The number of rounds. The default covers each moment of the SUBSCRIBE with and without waiting for
     * acknowledgements. 42 rounds would also cover each case on both edges.
     */
    private static final int ROUNDS = Integer.getInteger("hereabouts.retained.rounds", 21);

    @RegisterExtension
    static final SharedStack<ZoneEdges> STACK = SharedStack.of(ZoneEdges::new);

    private ZoneEdges edges;
    private String topic;

    @BeforeEach
    void getStack() {
        edges = STACK.get();
        topic = edges.name("state");
    }

    @Test
    void shouldSendRetainedMessagesWithAllPropertiesToANewSubscriptionOnEachEdge() throws Exception {
        try (RetainedClient publisher = edges.east();
                RetainedClient near = edges.east();
                RetainedClient far = edges.west();
                RetainedClient plain = edges.west()) {
            publisher
                    .send(publication(topic + "/a", 2, "first", "sensor/0")
                            .retain(true)
                            .build())
                    .join();
            Mqtt5Publish sent = publication(topic + "/a", 2, "second", "sensor/0")
                    .retain(true)
                    .contentType("text/x")
                    .responseTopic("answer")
                    .correlationData(new byte[] {1, 2})
                    .messageExpiryInterval(1_000)
                    .userProperties(Mqtt5UserProperties.builder()
                            .add("k", "1")
                            .add("entity", "sensor/0")
                            .add("k", "2")
                            .build())
                    .build();
            publisher.send(sent).join();
            publisher.retain(topic + "/b", 0, "qos 0", "sensor/1");
            publisher.retain(topic + "/a", 1, "outside", "sensor/out");
            publisher.retain(edges.name("other"), 1, "other", "sensor/0");
            publisher
                    .send(publication(topic + "/a", 1, "not retained", "sensor/1")
                            .build())
                    .join();
            await().atMost(LONG)
                    .untilAsserted(() ->
                            assertThat(edges.retained(topic + "/b", "sensor/1")).containsExactly(true));

            near.subscribe(topic + "/+", Options.of(2, IN_ZONE));
            far.subscribe(topic + "/+", Options.of(1, IN_ZONE));
            plain.subscribe(topic + "/#", Options.of(1, null));

            for (RetainedClient client : List.of(near, far)) {
                await().atMost(LONG)
                        .untilAsserted(() -> assertThat(client.got()).containsExactlyInAnyOrder("second R", "qos 0 R"));
                Mqtt5Publish got = client.received().stream()
                        .filter(p -> payload(p).equals("second"))
                        .findFirst()
                        .orElseThrow();
                assertThat(got.getQos().getCode()).isEqualTo(client == near ? 2 : 1);
                assertThat(got.getTopic()).hasToString(topic + "/a");
                assertThat(got.getContentType().orElseThrow()).hasToString("text/x");
                assertThat(got.getResponseTopic().orElseThrow()).hasToString("answer");
                assertThat(got.getCorrelationData().orElseThrow().remaining()).isEqualTo(2);
                assertThat(got.getUserProperties().asList().stream()
                                .map(p -> p.getName() + "=" + p.getValue())
                                .filter(p -> !p.startsWith("publication-id")))
                        .containsExactly("k=1", "k=2", "entity=sensor/0", "neighborhood-id=here");
            }
            await().atMost(LONG)
                    .untilAsserted(() ->
                            assertThat(plain.got()).containsExactlyInAnyOrder("second R", "qos 0 R", "outside R"));
            assertThat(mosquitto(topic + "/+", 2)).containsExactlyInAnyOrder("1 second", "1 qos 0");
        }
    }

    /**
     * Subscribes with mosquitto_sub, and returns the RETAIN flag and the payload of the first {@code count} messages.
     */
    private List<String> mosquitto(String filter, int count) throws Exception {
        List<String> command =
                new ArrayList<>(List.of("mosquitto_sub", "-V", "5", "-q", "1", "-W", "30", "-F", "%r %p"));
        command.addAll(List.of("-p", String.valueOf(edges.westPort()), "-t", filter, "-C", String.valueOf(count)));
        command.addAll(List.of("-D", "subscribe", "user-property", "neighborhood", IN_ZONE));
        return outputOf(command);
    }

    private static List<String> outputOf(List<String> command) throws Exception {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
            return lines.lines().toList();
        }
    }

    @Test
    void shouldFollowRetainHandlingAndRetainAsPublished() {
        try (RetainedClient publisher = edges.west();
                RetainedClient never = edges.east();
                RetainedClient always = edges.east();
                RetainedClient ifNew = edges.east()) {
            publisher.retain(topic, 1, "0", "sensor/0");
            never.subscribe(topic, new Options(1, 2, true, IN_ZONE));
            ifNew.subscribe(topic, new Options(1, 1, false, IN_ZONE)).awaits("0 R");
            ifNew.subscribe(topic, new Options(1, 1, false, IN_ZONE));
            always.subscribe(topic, Options.of(1, IN_ZONE)).awaits("0 R");
            always.subscribe(topic, Options.of(1, IN_ZONE)).awaits("0 R", "0 R");

            publisher.retain(topic, 1, "1", "sensor/0");
            always.awaits("0 R", "0 R", "1");
            ifNew.awaits("0 R", "1");
            never.awaits("1 R");
            ifNew.subscribe(topic, new Options(1, 1, false, WITHIN_ZONE)).awaits("0 R", "1", "1 R");
        }
    }

    @Test
    void shouldClearByAnEmptyPayloadThatIsRetainedOnly() throws Exception {
        try (RetainedClient publisher = edges.east();
                RetainedClient live = edges.west();
                RetainedClient late = edges.west()) {
            live.subscribe(topic, Options.of(1, IN_ZONE));
            publisher.retain(topic, 1, "x", "sensor/0");
            publisher.send(publication(topic, 1, "", "sensor/0").build()).join();
            live.awaits("x", "");
            late.subscribe(topic, Options.of(1, IN_ZONE)).awaits("x R");
            assertThat(edges.retained(topic, "sensor/0")).containsExactly(true);

            publisher.retain(topic, 2, "", "sensor/0");
            assertThat(edges.retained(topic, "sensor/0")).as("a tombstone").containsExactly(true, false);
            live.awaits("x", "", "");
            publisher.retain(topic, 1, "of another", "sensor/1");
            try (RetainedClient after = edges.east();
                    RetainedClient afterThere = edges.west()) {
                after.subscribe(topic, Options.of(1, IN_ZONE)).awaits("of another R");
                afterThere.subscribe(topic, Options.of(1, IN_ZONE)).awaits("of another R");
            }
            assertThat(edges.publications())
                    .as("no tombstones among publications")
                    .allSatisfy(values -> assertThat(values).doesNotContain(false));
        }
    }

    @Test
    void shouldDeliverTheRestOfTheExpiryAndNothingThatHasExpired() {
        try (RetainedClient publisher = edges.east();
                RetainedClient subscriber = edges.west()) {
            publisher
                    .send(publication(topic, 1, "long", "sensor/0")
                            .retain(true)
                            .messageExpiryInterval(600)
                            .build())
                    .join();
            publisher
                    .send(publication(topic, 1, "short", "sensor/1")
                            .retain(true)
                            .messageExpiryInterval(2)
                            .build())
                    .join();
            await().atMost(LONG).until(() -> {
                subscriber.received().clear();
                subscriber.subscribe(topic, Options.of(1, IN_ZONE));
                await().atMost(LONG)
                        .until(() -> subscriber.received().stream()
                                .anyMatch(p -> payload(p).equals("long")));
                return subscriber.received().stream()
                                .allMatch(p -> p.getMessageExpiryInterval().orElseThrow() <= 597)
                        && subscriber.got().equals(List.of("long R"));
            });
        }
    }

    @Test
    void shouldSendTheRetainedMessageOfAnEntityThatEntersANeighborhood() throws Exception {
        try (RetainedClient publisher = edges.east();
                RetainedClient near = edges.east();
                RetainedClient far = edges.west();
                RetainedClient never = edges.west()) {
            publisher.retain(topic, 1, "mover", "sensor/mover");
            publisher.retain(topic, 1, "fixed", "sensor/0");
            never.subscribe(topic, new Options(1, 2, false, IN_ZONE));
            near.subscribe(topic, Options.of(1, IN_ZONE)).awaits("fixed R");
            far.subscribe(topic, new Options(1, 1, false, IN_ZONE)).awaits("fixed R");

            edges.move(true);
            near.awaits("fixed R", "mover R");
            far.awaits("fixed R", "mover R");
            await().atMost(LONG).until(() -> isDelivered(publisher, near, "inside"));
            edges.move(false);
            await().atMost(LONG).until(() -> !isDelivered(publisher, near, "outside"));
            publisher.retain(topic, 1, "moved", "sensor/mover");
            int before = near.received().size();
            edges.move(true);
            await().atMost(LONG).until(() -> near.got().size() > before);
            assertThat(near.got().get(before)).isEqualTo("moved R");
            await().atMost(LONG).until(() -> far.got().contains("moved R"));
            assertThat(never.got()).noneMatch(got -> got.endsWith("R"));
            edges.move(false);
            await().atMost(LONG).until(() -> !isDelivered(publisher, near, "outside again"));
        }
    }

    /**
     * Returns true if a publication about {@code sensor/mover} reaches the subscriber before a later one about a sensor
     * that is always in the zone.
     */
    private boolean isDelivered(RetainedClient publisher, RetainedClient subscriber, String name) {
        String payload = name + System.nanoTime();
        publisher.send(publication(topic, 1, payload, "sensor/mover").build()).join();
        publisher.send(publication(topic, 1, "after", "sensor/0").build()).join();
        long before = subscriber.got().stream().filter("after"::equals).count();
        publisher.send(publication(topic, 1, "after", "sensor/0").build()).join();
        await().atMost(LONG)
                .until(() -> subscriber.got().stream().filter("after"::equals).count() > before);
        return subscriber.got().contains(payload);
    }

    /**
     * Clients subscribe on both edges while ascending numbers are published as retained messages. Live messages must
     * begin no later than with the first number sent after the SUBACK, and must have no gaps. The retained message must
     * come first, and no number may arrive twice.
     */
    @Test
    @Tag("slow")
    void shouldMissNothingBetweenRetainedAndLiveUnderLoad() throws Exception {
        NumberPublishers publishers = NumberPublishers.start(edges, topic);
        List<RetainedClient> subscribers = new ArrayList<>();
        List<int[]> firstAtMost = new ArrayList<>();
        while (subscribers.size() < SUBSCRIBERS) {
            RetainedClient subscriber = subscribers.size() % 2 == 0 ? edges.east() : edges.west();
            subscriber.subscribe(topic, Options.of(1, IN_ZONE));
            firstAtMost.add(publishers.next());
            subscribers.add(subscriber);
            publishers.subscribed();
        }
        int[] last = publishers.finish();
        int retained = 0;
        for (int s = 0; s < subscribers.size(); s++) {
            RetainedClient subscriber = subscribers.get(s);
            for (int i = 0; i < last.length; i++) {
                ReceivedNumbers numbers = new ReceivedNumbers(subscriber, i);
                numbers.awaitLast(last[i]);
                int atMost = Math.min(firstAtMost.get(s)[i], last[i]);
                numbers.live().stream()
                        .findFirst()
                        .ifPresent(first -> assertThat(first).isLessThanOrEqualTo(atMost));
                numbers.assertOrder();
            }
            retained += (int) subscriber.received().stream()
                    .filter(Mqtt5Publish::isRetain)
                    .count();
            subscriber.close();
        }
        System.out.printf("retained under load: %d subscribers, %d retained copies%n", subscribers.size(), retained);
        assertThat(retained).as("or nothing was tested").isPositive();
    }

    /**
     * A client subscribes while a few retained messages are published. It must receive the last of them, as a retained
     * or a live message, whatever the timing.
     */
    @Test
    @Tag("slow")
    void shouldEndWithTheLastWhateverTheMomentOfTheSubscribe() throws Exception {
        int asRetained = 0;
        int live = 0;
        try (RetainedClient publisher = edges.east()) {
            for (int round = 0; round < ROUNDS; round++) {
                String ofRound = topic + "/" + round;
                try (RetainedClient subscriber = round % 2 == 0 ? edges.east() : edges.west()) {
                    List<CompletableFuture<?>> all = new ArrayList<>();
                    for (int number = 0; number < FEW; number++) {
                        if (number == round % (FEW + 1)) {
                            all.add(Background.run(() -> subscriber.subscribe(ofRound, Options.of(1, IN_ZONE))));
                        }
                        all.add(publisher.send(publication(ofRound, 1, String.valueOf(number), "sensor/0")
                                .retain(true)
                                .build()));
                        if (round % 3 == 0) {
                            all.getLast().join();
                        }
                    }
                    all.forEach(CompletableFuture::join);
                    if (round % (FEW + 1) == FEW) {
                        subscriber.subscribe(ofRound, Options.of(1, IN_ZONE));
                    }
                    ReceivedNumbers numbers = new ReceivedNumbers(subscriber, 0);
                    numbers.awaitLast(FEW - 1);
                    numbers.assertOrder();
                    if (subscriber.received().element().isRetain()) {
                        asRetained++;
                    } else {
                        live++;
                    }
                }
            }
        }
        System.out.printf("retained at any moment: %d began with a retained one, %d live%n", asRetained, live);
    }

    /**
     * Two edges publish retained messages with the same key concurrently. Both edges must retain the message that was
     * published last.
     */
    @Test
    void shouldRetainTheLastByTheOrderOfPublications() throws Exception {
        Map<String, String> lasts = new HashMap<>();
        try (RetainedClient one = edges.east();
                RetainedClient other = edges.west();
                RetainedClient live = edges.east()) {
            live.subscribe(topic + "/+", Options.of(1, IN_ZONE));
            for (int round = 0; round < 20; round++) {
                String ofRound = topic + "/" + round;
                List<CompletableFuture<?>> all = new ArrayList<>();
                for (int i = 0; i < 20; i++) {
                    RetainedClient by = i % 2 == 0 ? one : other;
                    all.add(by.send(publication(ofRound, 1, ofRound + "-" + i, "sensor/0")
                            .retain(true)
                            .build()));
                }
                for (CompletableFuture<?> each : all) {
                    each.join();
                }
            }
            await().atMost(LONG).until(() -> live.received().size() == 400);
            live.received().forEach(p -> lasts.put(p.getTopic().toString(), payload(p) + " R"));
        }
        try (RetainedClient here = edges.east();
                RetainedClient there = edges.west()) {
            here.subscribe(topic + "/+", Options.of(1, IN_ZONE));
            there.subscribe(topic + "/+", Options.of(1, IN_ZONE));
            for (RetainedClient client : List.of(here, there)) {
                await().atMost(LONG)
                        .untilAsserted(
                                () -> assertThat(client.got()).containsExactlyInAnyOrderElementsOf(lasts.values()));
            }
        }
    }

    private static Mqtt5Publish plain(String topicName, int qos, String payload, boolean retain) {
        return MqttPackets.message(topicName, MqttPackets.qos(qos), payload)
                .extend()
                .retain(retain)
                .build();
    }

    @Test
    void shouldSendTheRetainedMessageBeforeALiveOneThatFollowsTheSuback() {
        try (RetainedClient publisher = edges.west();
                RetainedClient subscriber = edges.east()) {
            for (int round = 0; round < 6; round++) {
                String ofRound = topic + "/" + round;
                publisher.send(plain(ofRound, 1 + round % 2, "v", true)).join();
                subscriber.subscribe(ofRound, Options.of(2, null));
                subscriber.send(plain(ofRound, round % 3, "live", false)).join();
                subscriber.awaits("v R", "live").received().clear();
            }
        }
    }

    @Test
    void shouldSendAllRetainedMessagesBeforeLiveTraffic() throws Exception {
        try (RetainedClient publisher = edges.east();
                RetainedClient other = edges.west()) {
            other.subscribe(topic + "/#", Options.of(0, null));
            IntStream.range(0, 1_200)
                    .mapToObj(i -> publisher.send(plain(topic + "/" + i, 1, "v", true)))
                    .toList()
                    .forEach(CompletableFuture::join);
            AtomicBoolean stopped = new AtomicBoolean();
            var traffic = Background.run(() -> {
                for (int version = 0; !stopped.get(); version++) {
                    publisher.send(plain(topic + "/0", 0, "live", false)).join();
                    publisher.send(plain(topic + "/1", 1, "v" + version, true)).join();
                }
            });
            try {
                for (int qos = 0; qos <= 1; qos++) {
                    String command = "mosquitto_sub --retained-only -t " + topic + "/# -W 30 -F %t=%p -q " + qos
                            + " -p " + edges.westPort();
                    List<String> received = outputOf(List.of(command.split(" ")));

                    // A value of the topic "1" that is retained during the SUBSCRIBE may follow the value that it
                    // replaces.
                    assertThat(received).doesNotHaveDuplicates().anyMatch(line -> line.startsWith(topic + "/1="));
                    assertThat(received)
                            .filteredOn(line -> !line.startsWith(topic + "/1="))
                            .hasSize(1_199);
                }
            } finally {
                stopped.set(true);
                traffic.join();
            }
        }
    }

    @Test
    void shouldRetainTheLaterValueOrClearOfAnotherPublisher() {
        for (int round = 0; round < 6; round++) {
            try (RetainedClient publisher = round % 2 == 0 ? edges.east() : edges.west();
                    RetainedClient subscriber = edges.east()) {
                boolean clears = round % 3 == 2;
                publisher.send(plain(topic, 1, clears ? "" : "v" + round, true)).join();
                subscriber.subscribe(topic, Options.of(1, null));
                publisher.send(plain(topic, 1, "live", false)).join();
                await().atMost(LONG).until(() -> subscriber.got().contains("live"));
                assertThat(subscriber.got())
                        .filteredOn(got -> got.endsWith(" R"))
                        .isEqualTo(clears ? List.of() : List.of("v" + round + " R"));
            }
        }
    }

    @Test
    void shouldRetainTheSameOnBothEdgesWhenTwoPublishersRetainAtOnce() {
        try (RetainedClient east = edges.east();
                RetainedClient west = edges.west()) {
            List<CompletableFuture<?>> acknowledged = new ArrayList<>();
            for (int i = 0; i < 60; i++) {
                acknowledged.add(east.send(plain(topic + "/" + i % 20, 1, "east " + i, true)));
                acknowledged.add(west.send(plain(topic + "/" + i % 20, 1, "west " + i, true)));
            }
            acknowledged.forEach(CompletableFuture::join);
            east.subscribe(topic + "/#", Options.of(1, null));
            west.subscribe(topic + "/#", Options.of(1, null));
            await().atMost(LONG)
                    .untilAsserted(
                            () -> assertThat(east.got()).hasSize(20).containsExactlyInAnyOrderElementsOf(west.got()));
        }
    }
}
