package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A member of a shared subscription that receives numbers as payloads. */
final class GroupMember implements AutoCloseable {

    private static final SeededCity CITY = TwoEdges.CITY;

    /** The descriptor of all zones that do not touch the central zone. {@link #entities()} lists them. */
    static final String ELSEWHERE = "{\"stages\":[{\"references\":[\"" + CITY.centralZone()
            + "\"],\"categories\":[\"zone\"],\"where\":{\"relation\":\"disjoint\"}}]}";

    final String id;
    final MqttTestClient client;
    private final long sessionSeconds;

    /** Connects a member. {@code sessionSeconds} is its Session Expiry Interval. */
    GroupMember(int port, String id, long sessionSeconds) {
        this.id = id;
        this.sessionSeconds = sessionSeconds;
        this.client = MqttTestClient.builder(port, id).reconnecting().build();
        connect();
    }

    void connect() {
        client.resumeSession(sessionSeconds);
    }

    GroupMember subscribe(String filter, int qos, String descriptor, String neighborhoodId) {
        assertThat(client.subscribeAsync(filter, qos, descriptor, neighborhoodId)
                        .join())
                .isEqualTo(Ack.granted(qos));
        return this;
    }

    void unsubscribe(String filter) {
        client.blocking().unsubscribeWith().topicFilter(filter).send();
    }

    void disconnect() {
        client.disconnect();
    }

    /** Returns the numbers that arrived with this {@code neighborhood-id}, in order of arrival. */
    List<Integer> numbers(String neighborhoodId) {
        return client.received().stream()
                .filter(p -> neighborhoodId.equals(MqttPackets.propertyValue(p, "neighborhood-id")))
                .map(GroupMember::number)
                .toList();
    }

    static int number(Mqtt5Publish publish) {
        return Integer.parseInt(MqttPackets.payload(publish));
    }

    /** Returns how often each number arrived, summed over all members. */
    static Map<Integer, Integer> counts(String neighborhoodId, Collection<GroupMember> members) {
        Map<Integer, Integer> counts = new TreeMap<>();
        members.forEach(m -> m.numbers(neighborhoodId).forEach(n -> counts.merge(n, 1, Integer::sum)));
        return counts;
    }

    /** Returns the numbers below {@code sent} that no member has received. */
    static Set<Integer> missing(String neighborhoodId, int sent, Collection<GroupMember> members) {
        Set<Integer> missing = IntStream.range(0, sent).boxed().collect(Collectors.toCollection(TreeSet::new));
        missing.removeAll(counts(neighborhoodId, members).keySet());
        return missing;
    }

    /** Returns the numbers that arrived more than once among the members. */
    static Set<Integer> duplicates(String neighborhoodId, Collection<GroupMember> members) {
        return counts(neighborhoodId, members).entrySet().stream()
                .filter(count -> count.getValue() > 1)
                .map(Map.Entry::getKey)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns how often a number arrived after a higher number about the same entity. */
    int outOfOrder(String neighborhoodId) {
        Map<String, Integer> last = new HashMap<>();
        int count = 0;
        for (Mqtt5Publish publish : client.received()) {
            if (neighborhoodId.equals(MqttPackets.propertyValue(publish, "neighborhood-id"))) {
                String entity = String.valueOf(MqttPackets.propertyValue(publish, "entity"));
                int number = number(publish);
                if (number < last.merge(entity, number, Math::max)) {
                    count++;
                }
            }
        }
        return count;
    }

    /** Publishes round after round until this member has received all numbers of one round. */
    void awaitAllOfARound(Supplier<List<Integer>> publish) {
        List<Integer> round = new ArrayList<>();
        await().atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> {
                    if (!round.isEmpty() && numbers("shared").containsAll(round)) {
                        return true;
                    }
                    round.clear();
                    round.addAll(publish.get());
                    return false;
                });
    }

    /** Returns the ids of the entities in {@link #ELSEWHERE}. */
    static List<String> entities() {
        List<PhysicalEntity> zones = CITY.entities().stream()
                .filter(entity -> entity.id().value().startsWith("zone/"))
                .toList();
        PhysicalEntity central = zones.stream()
                .filter(zone -> zone.id().value().equals(CITY.centralZone()))
                .findFirst()
                .orElseThrow();
        return zones.stream()
                .filter(zone -> zone.geometry().disjoint(central.geometry()))
                .map(zone -> zone.id().value())
                .toList();
    }

    @Override
    public void close() {
        client.close();
    }
}
