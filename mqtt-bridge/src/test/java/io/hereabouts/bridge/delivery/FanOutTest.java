package io.hereabouts.bridge.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.TestPublications;
import io.hereabouts.bridge.location.ClientLocations;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Group;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FanOutTest {

    private static final NeighborhoodId A = NeighborhoodId.of("a".repeat(32));
    private static final NeighborhoodId B = NeighborhoodId.of("b".repeat(32));

    private static final EdgeMetrics METRICS = new EdgeMetrics(EdgeId.of("e"), new SimpleMeterRegistry());

    private final SubscriptionTable table = new SubscriptionTable(new ClientLocations(Optional.empty()));

    private static Subscription subscription(
            String client, String filter, String id, NeighborhoodId n, int qos, boolean noLocal, @Nullable Integer si) {
        return new Subscription(
                client,
                TopicFilter.parse(filter),
                ShareName.NONE,
                n.isEverywhere() ? new Constraint.Plain() : Constraint.of(id, n, ""),
                new Subscription.Options(qos, noLocal, false, 0, si));
    }

    private static Publication publication(String topic, int qos, String publisher) {
        return TestPublications.publication(topic, "id", qos, "")
                .setPublisher(publisher)
                .setEdge("edge")
                .build();
    }

    private void member(String client, String share, String id, NeighborhoodId n, int qos, @Nullable Integer si) {
        table.put(new Subscription(
                client,
                TopicFilter.parse("a/#"),
                new ShareName(share),
                Constraint.of(id, n, ""),
                new Subscription.Options(qos, false, false, 0, si)));
    }

    private static long group(String share, NeighborhoodId n) {
        return new Group(n, SubscribedFilter.parse("$share/" + share + "/a/#")).handle();
    }

    private List<Recipient> share(String entity, Predicate<String> connected, Long... handles) {
        return expand(
                table, List.of(handles), new Message(entity, publication("a/b", 2, "m1"), 0, null, null), connected);
    }

    @Test
    void shouldGiveWhatIsSharedToOneMemberThatIsConnected() {
        for (int i = 1; i <= 4; i++) {
            member("m" + i, "g", "n" + i, A, i == 4 ? 0 : 1, i);
        }
        Map<String, Integer> counts = new HashMap<>();
        Predicate<String> awake = client -> !client.equals("m2");
        for (int i = 0; i < 400; i++) {
            List<Recipient> copies = share("entity-" + i, awake, group("g", A));
            assertThat(copies).hasSize(1);
            Recipient copy = copies.get(0);
            assertThat(share("entity-" + i, awake, group("g", A))).isEqualTo(copies);
            int number = copy.client().charAt(1) - '0';
            assertThat(copy.qos()).isEqualTo(number == 4 ? 0 : 1);
            assertThat(copy.names(NameKind.NEIGHBORHOOD_ID)).containsExactly("n" + number);
            assertThat(copy.subscriptionIdentifiers()).containsExactly(number);
            counts.merge(copy.client(), 1, Integer::sum);
        }
        assertThat(counts).containsOnlyKeys("m1", "m3", "m4");
        assertThat(counts.values()).allMatch(count -> count > 80);
        assertThat(share("e", client -> false, group("g", A)))
                .as("all are away: it waits for one")
                .hasSize(1);
    }

    @Test
    void shouldDeliverASharedCopyBesideWhatTheClientGetsAnyway() {
        member("c", "g", "shared", A, 1, 7);
        member("c", "h", "other", A, 1, 8);
        table.put(subscription("c", "a/+", "own", A, 0, false, 9));
        List<Recipient> copies = share("e", client -> true, group("g", A), A.handle(), group("h", A));
        assertThat(copies)
                .extracting(copy -> copy.names(NameKind.NEIGHBORHOOD_ID))
                .containsExactlyInAnyOrder(List.of("own"), List.of("shared"), List.of("other"));
        assertThat(copies).extracting(Recipient::client).containsOnly("c");
        assertThat(share("e", client -> true, A.handle()))
                .as("the group's is an other edge's business")
                .hasSize(1);
    }

    @Test
    void shouldRetainAsPublishedIfAnySubscriptionOfTheHighestQosAsksForIt() {
        table.put(subscription("c", "a/+", "without", A, 1, false, null));
        table.put(new Subscription(
                "c",
                TopicFilter.parse("a/#"),
                ShareName.NONE,
                Constraint.of("with", B, ""),
                new Subscription.Options(1, false, true, 0, null)));

        assertThat(share("e", client -> true, A.handle(), B.handle()))
                .extracting(Recipient::retain)
                .containsExactly(RetainFlag.AS_PUBLISHED);
        assertThat(share("e", client -> true, B.handle(), A.handle()))
                .extracting(Recipient::retain)
                .containsExactly(RetainFlag.AS_PUBLISHED);
    }

    @Test
    void shouldTakeAnotherNeighborhoodForAnotherGroup() {
        member("c", "g", "a", A, 1, null);
        member("d", "g", "b", B, 1, null);
        assertThat(share("e", client -> true, group("g", A), group("g", B)))
                .extracting(Recipient::client)
                .containsExactly("c", "d");
        List<String> inA = new ArrayList<>();
        table.forEachOf(A, subscription -> inA.add(subscription.client()));
        assertThat(inA).containsExactly("c");
    }

    private List<Recipient> expand(String topic, int qos, String publisher, NeighborhoodId... matched) {
        List<Long> handles =
                List.of(matched).stream().map(NeighborhoodId::handle).toList();
        return expand(
                table, handles, new Message("e", publication(topic, qos, publisher), 0, null, null), client -> true);
    }

    @Test
    void shouldDeliverOneCopyWithAllThatMatches() {
        table.put(subscription("c", "a/#", "one", A, 0, false, 7));
        table.put(subscription("c", "a/+", "two", B, 1, false, 8));
        table.put(subscription("c", "a/b", "", NeighborhoodId.EVERYWHERE, 0, false, 9));
        table.put(subscription("c", "x", "three", B, 1, false, 10));
        List<Recipient> copies = expand("a/b", 1, "p", A, B, NeighborhoodId.EVERYWHERE);
        assertThat(copies).hasSize(1);
        Recipient copy = copies.get(0);
        assertThat(copy.qos()).isEqualTo(1);
        assertThat(copy.names(NameKind.NEIGHBORHOOD_ID)).containsExactly("one", "two");
        assertThat(copy.subscriptionIdentifiers()).containsExactly(7, 8, 9);
        assertThat(copy.group()).isNull();
    }

    @Test
    void shouldNeverDeliverAboveThePublishedQos() {
        table.put(subscription("c", "a", "", NeighborhoodId.EVERYWHERE, 2, false, null));
        assertThat(expand("a", 1, "p", NeighborhoodId.EVERYWHERE).get(0).qos()).isEqualTo(1);
        assertThat(expand("a", 0, "p", NeighborhoodId.EVERYWHERE).get(0).qos()).isZero();
    }

    @Test
    void shouldHonourNoLocalForEachSubscription() {
        table.put(subscription("c", "a", "mine", A, 1, true, 1));
        table.put(subscription("c", "a", "other", B, 1, false, 2));
        assertThat(expand("a", 1, "c", A)).isEmpty();
        assertThat(expand("a", 1, "c", A, B).get(0).names(NameKind.NEIGHBORHOOD_ID))
                .containsExactly("other");
        assertThat(expand("a", 1, "d", A)).hasSize(1);
        assertThat(expand("a", 1, "", A)).hasSize(1);
    }

    @Test
    void shouldAgreeWithALinearScan() {
        for (long seed : new long[] {1, 2, System.nanoTime()}) {
            Random random = new Random(seed);
            SubscriptionTable random1 = new SubscriptionTable(new ClientLocations(Optional.empty()));
            Map<Subscription.Key, Subscription> oracle = new HashMap<>();
            List<NeighborhoodId> all = List.of(A, B, NeighborhoodId.EVERYWHERE);
            List<String> filters = List.of("a/#", "a/+", "a/b", "+/b", "#", "a");
            for (int step = 0; step < 1_000; step++) {
                NeighborhoodId n = all.get(random.nextInt(3));
                Subscription s = subscription(
                        "c" + random.nextInt(5),
                        filters.get(random.nextInt(filters.size())),
                        n.isEverywhere() ? "" : "i" + random.nextInt(3),
                        n,
                        random.nextInt(2),
                        random.nextBoolean(),
                        null);
                if (random.nextInt(3) == 0) {
                    assertThat(random1.remove(s.key())).isEqualTo(oracle.remove(s.key()));
                } else {
                    assertThat(random1.put(s)).isEqualTo(oracle.put(s.key(), s));
                }
                assertThat(random1.size()).isEqualTo(oracle.size());
                String topic = List.of("a/b", "a", "a/b/c", "x/b").get(random.nextInt(4));
                List<NeighborhoodId> matched = new ArrayList<>(all);
                matched.remove(random.nextInt(3));
                TreeSet<String> expected = new TreeSet<>();
                for (Subscription o : oracle.values()) {
                    boolean own = o.client().equals("c1") && o.options().noLocal();
                    if (matched.contains(o.neighborhood()) && o.topicFilter().matches(topic) && !own) {
                        expected.add(o.client());
                    }
                }
                List<String> found = expand(
                                random1,
                                matched.stream().map(NeighborhoodId::handle).toList(),
                                new Message("e", publication(topic, 1, "c1"), 0, null, null),
                                client -> true)
                        .stream()
                        .map(Recipient::client)
                        .toList();
                assertThat(found).as("seed " + seed).containsExactlyInAnyOrderElementsOf(expected);
            }
        }
    }

    @Test
    void shouldSpreadMessagesWithoutEntityOfOneTopicNameOverTheMembers() {
        member("c", "g", "n", A, 1, null);
        member("d", "g", "n", A, 1, null);

        Stream<Recipient> copies = IntStream.range(0, 20)
                .mapToObj(i -> Publication.newBuilder(publication("a/b", 1, "p"))
                        .setPublicationId("id" + i)
                        .build())
                .map(publication -> new Message(Keys.withoutEntity("a/b"), publication, 0, null, null))
                .flatMap(message -> expand(table, List.of(group("g", A)), message, client -> true).stream());

        assertThat(copies.map(Recipient::client)).hasSize(20).containsOnly("c", "d");
    }

    private static List<Recipient> expand(
            SubscriptionTable table, List<Long> handles, Message message, Predicate<String> connected) {
        ClientTable sessions = new ClientTable(table.locations());
        Stream.of("m1", "m2", "m3", "m4", "c", "d").filter(connected).forEach(client -> {
            sessions.add(client, null, null);
            sessions.connect(client, 1);
        });
        return new FanOut(table, sessions, METRICS, new CpuQuotas(), UserPropertyNames.DEFAULT)
                .expand(handles, message);
    }
}
