package io.hereabouts.bridge.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** In which order a broker gets copies that it takes one after the other. */
class FairSchedulerTest {

    private static final int HANDING = 4;
    private static final int CROWD = 1_000;

    private record Sent(String client, long token, long offset) {}

    private final List<Sent> sent = new ArrayList<>();
    private final ClientDeliveries deliveries = new ClientDeliveries(
            new SilentOutput() {
                @Override
                public void send(OutboundPublish message, long token) {
                    sent.add(new Sent(
                            message.recipient().client(),
                            token,
                            message.origin().offset()));
                }
            },
            new DeliveryBounds(
                    1,
                    1_000_000,
                    false,
                    Optional.of(new DeliveryBounds.Persistent(CROWD, HANDING)),
                    UserPropertyNames.DEFAULT),
            new BackpressureBudget(1_000_000),
            0);

    /** A publication with a copy for each of the clients. */
    private void publish(long offset, List<String> clients) {
        Publication publication = new Publication(
                "a", "id", "p", "e", 1, false, 0L, null, null, null, null, null, List.of(), ByteBuffer.allocate(10));
        for (int i = 0; i < clients.size(); i++) {
            Subscription via = Subscription.plain(
                    clients.get(i), SubscribedFilter.parse("a"), new Subscription.Options(1, false, false, 0, null));
            Recipient copy = new Recipient(clients.get(i), 1, List.of(), List.of(), via);
            deliveries.offer(
                    new OutboundPublish(
                            copy, "e", publication, Long.MAX_VALUE, 10, new OutboundPublish.Origin(false, 0, offset)),
                    i,
                    0);
        }
    }

    private static List<String> crowd() {
        return IntStream.range(0, CROWD).mapToObj(i -> "crowd-" + i).toList();
    }

    private void brokerTakes(int count) {
        for (int i = 0; i < count; i++) {
            deliveries.enqueued(sent.get(i).client(), sent.get(i).token(), 0);
        }
    }

    @Test
    void shouldNotLetFewWaitForACrowd() {
        publish(1, crowd());
        assertThat(sent).as("the broker has few").hasSize(HANDING);

        publish(2, List.of("a", "b"));
        brokerTakes(HANDING);

        assertThat(sent.subList(HANDING, sent.size())).extracting(Sent::client).contains("a", "b");
        brokerTakes(CROWD + 2);
        assertThat(sent).extracting(Sent::client).doesNotHaveDuplicates().hasSize(CROWD + 2);
    }

    @Test
    void shouldNotLetOneWaitForAClientThatGetsMuch() {
        for (int offset = 0; offset < 100; offset++) {
            publish(offset, List.of("much"));
        }
        publish(100, List.of("little"));
        brokerTakes(HANDING);
        assertThat(sent.subList(HANDING, sent.size())).extracting(Sent::client).contains("little");
    }

    @Test
    void shouldKeepTheOrderOfAClientThatIsInTheCrowd() {
        publish(1, crowd());
        publish(2, List.of("crowd-999", "a"));
        publish(3, crowd());
        publish(4, List.of("crowd-999"));
        brokerTakes(2 * CROWD + 3);
        assertThat(sent)
                .filteredOn(each -> each.client().equals("crowd-999"))
                .extracting(Sent::offset)
                .containsExactly(1L, 2L, 3L, 4L);
    }

    @Test
    void shouldGoOnWhenThoseWhoseDeliveriesAreBeingEnqueuedAreGone() {
        publish(1, crowd());
        for (Sent each : List.copyOf(sent)) {
            deliveries.sessionEnded(each.client(), 0);
        }
        assertThat(sent).hasSize(2 * HANDING);
    }
}
