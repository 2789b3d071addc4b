package io.hereabouts.bridge.subscription;

import static io.hereabouts.bridge.subscription.SampleSubscriptions.plain;
import static io.hereabouts.bridge.subscription.SampleSubscriptions.wanted;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.location.ClientLocations;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Simulates clients that subscribe, are refused, unsubscribe and leave at random. */
class SubscriptionsSimulationTest {

    private static final long RETRY = 2_000;
    private static final long TIMEOUT = 15_000;

    @Test
    void shouldHoldAnInterestExactlyAsLongAsSomebodyWantsIt() {
        long seed = System.nanoTime();
        for (long s : new long[] {1, 2, 3, seed}) {
            simulate(new Random(s), "seed " + s);
        }
    }

    private void simulate(Random random, String seed) {
        ClientTable sessions = new ClientTable(new ClientLocations(Optional.empty()));
        List.of("c0", "c1", "c2").forEach(client -> sessions.add(client, null, null));
        Map<Interest, Integer> requested = new HashMap<>();
        List<long[]> ids = new ArrayList<>();
        Interests.Requests requests = new Interests.Requests() {
            @Override
            public void request(Interest interest, String descriptor, long requestId, @Nullable String user) {
                requested.merge(interest, 1, Integer::sum);
                ids.add(new long[] {requestId});
            }

            @Override
            public void withdraw(Interest interest) {
                assertThat(requested.remove(interest)).as(seed).isNotNull();
            }
        };
        Interests interests = new Interests(EdgeId.of("e"), requests, List.of(1), RETRY, 0);
        Subscriptions subscriptions = new Subscriptions(interests, sessions);
        Activations activations = new Activations(interests, subscriptions, sessions);
        List<PendingSubscription> underway = new ArrayList<>();
        long now = 0;
        for (int step = 0; step < 2_000; step++) {
            now += random.nextInt(500);
            String client = "c" + random.nextInt(3);
            switch (random.nextInt(8)) {
                case 0, 1 ->
                    underway.add(activations.begin(
                            wanted(
                                    client,
                                    "t/" + random.nextInt(2),
                                    "i" + random.nextInt(2),
                                    "abc".substring(random.nextInt(3)).substring(0, 1)),
                            now,
                            TIMEOUT,
                            new PendingSubscription.Outcome() {
                                @Override
                                public void ready() {}

                                @Override
                                public void refused(ReasonCode reasonCode, String reason) {}
                            }));
                case 2 -> {
                    if (!ids.isEmpty()) {
                        interests.resolved(
                                ids.get(random.nextInt(ids.size()))[0],
                                1,
                                random.nextInt(5) == 0 ? ReasonCode.QUOTA_EXCEEDED : ReasonCode.SUCCESS,
                                "",
                                Map.of());
                    }
                }
                case 3 -> sessions.catchingUp(client, random.nextBoolean());
                case 4 -> {
                    if (!underway.isEmpty()) {
                        activations.commit(underway.remove(random.nextInt(underway.size())));
                    }
                }
                case 5 -> {
                    interests.tick(now);
                    activations.tick(now);
                }
                case 6 -> subscriptions.restore(plain(client, "t/" + random.nextInt(2)), now);
                default -> {
                    if (random.nextInt(4) == 0) {
                        subscriptions.removeClient(client);
                        activations.removed(client);
                    } else {
                        subscriptions.remove(subscriptions.table().ofClient(client).stream()
                                .limit(1)
                                .map(Subscription::key)
                                .toList());
                    }
                }
            }
            assertThat(requested.keySet()).as(seed).hasSize(interests.size());
        }
        for (int c = 0; c < 3; c++) {
            subscriptions.removeClient("c" + c);
            activations.removed("c" + c);
        }
        assertThat(requested).as(seed).isEmpty();
        assertThat(subscriptions.table().size()).as(seed).isZero();
        assertThat(interests.waiting()).as(seed).isZero();
    }
}
