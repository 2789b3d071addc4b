package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.testkit.city.CityClients;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.guarantee.Delivered;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.oracle.Oracle;
import io.hereabouts.testkit.oracle.Subscribed;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A workload of ten subscribers with overlapping neighborhoods, who receive readings from the city's detectors. The
 * oracle computes the expected deliveries.
 */
final class CityLoad implements AutoCloseable {

    private static final int CLIENTS = 10;

    final Oracle oracle;
    final List<String> detectors;
    final int partitions;
    final AtomicInteger numbers = new AtomicInteger();
    private final Random random;
    private final Callable<Map<String, Long>> drops;
    private final List<MqttTestClient> clients = new ArrayList<>();
    private volatile @Nullable LoadRun current;

    /**
     * Connects and subscribes the clients.
     *
     * @param ports the MQTT ports of the edges
     * @param drops returns the number of copies at QoS 1 and 2 that the edges have dropped so far, by reason
     */
    CityLoad(
            Cluster cluster,
            SeededCity city,
            CityClients.Weight weight,
            long seed,
            int[] ports,
            Callable<Map<String, Long>> drops)
            throws Exception {
        this.partitions = cluster.topics.partitions();
        this.random = new Random(seed);
        this.drops = drops;
        CityClients who = new CityClients(city, CLIENTS, CityLoad::qos, weight);
        this.detectors = who.entities();
        DescriptorParser parser = new DescriptorParser(DescriptorLimits.DEFAULT);
        Map<Subscribed, String> subscriptions = who.subscriptions(descriptor -> parsed(parser, descriptor));
        this.oracle = new Oracle(city.entities(), subscriptions.keySet());
        try {
            for (int c = 0; c < CLIENTS; c++) {
                int client = c;
                clients.add(MqttTestClient.connected(
                        ports[c % ports.length], CityClients.name(c), p -> received(client, p)));
            }
            subscriptions.forEach(this::subscribe);
        } catch (RuntimeException | AssertionError e) {
            close();
            throw e;
        }
    }

    /** Connects two publishers to each edge, one for QoS 1 and one for QoS 2. They are closed with this load. */
    List<Publisher> connectPublishers(int[] ports) {
        List<Publisher> publishers = new ArrayList<>();
        for (int port : ports) {
            for (int qos = 1; qos <= 2; qos++) {
                MqttTestClient client = MqttTestClient.builder(port, publisher(publishers.size()))
                        .reconnecting()
                        .build();
                clients.add(client.connect());
                publishers.add(Publisher.mqtt(client, qos));
            }
        }
        return publishers;
    }

    /** Starts a run with its own delivery accounting, in which the publishers publish in turn. */
    LoadRun begin(int perSecond, List<Publisher> publishers) throws Exception {
        LoadRun run = new LoadRun(this, publishers, new Random(random.nextLong()), perSecond, drops);
        current = run;
        run.start();
        return run;
    }

    /**
     * Returns the drops at QoS 1 and 2 of the edges in this process, by reason. Publications that Kafka did not accept
     * are omitted, because they were never acknowledged.
     */
    static Map<String, Long> drops(MeterRegistry metrics) {
        Map<String, Long> drops = new HashMap<>();
        for (Counter counter : metrics.find("hereabouts.edge.dropped").counters()) {
            String reason = String.valueOf(counter.getId().getTag("reason"));
            if (counter.count() > 0
                    && !reason.equals("kafka")
                    && !"0".equals(counter.getId().getTag("qos"))) {
                drops.merge(reason, (long) counter.count(), Long::sum);
            }
        }
        return drops;
    }

    private void subscribe(Subscribed s, String descriptor) {
        MqttTestClient client = clients.get(CityClients.number(s.client()));
        Ack ack = descriptor.isEmpty()
                ? client.subscribeAsync(s.topicFilter(), s.qos()).join()
                : client.subscribeAsync(s.topicFilter(), s.qos(), descriptor, s.neighborhoodId())
                        .join();
        assertThat(ack).isEqualTo(Ack.granted(s.qos()));
    }

    private void received(int client, Mqtt5Publish publish) {
        LoadRun run = current;
        if (run == null) {
            throw new IllegalStateException("a publication came before any was published");
        }
        List<String> neighborhoods = MqttPackets.propertyValues(publish, "neighborhood-id");
        run.delivered(Delivered.of(
                MqttPackets.payload(publish),
                CityClients.name(client),
                neighborhoods,
                publish.getQos().getCode()));
    }

    /** Returns the QoS of a subscriber, which is 1 for half of them and 2 for the others. */
    private static int qos(int client) {
        return 1 + client % 2;
    }

    static String publisher(int number) {
        return "publisher-" + number;
    }

    private static NeighborhoodDescriptor parsed(DescriptorParser parser, String descriptor) {
        try {
            return parser.parse(descriptor);
        } catch (InvalidDescriptorException e) {
            throw new IllegalStateException(descriptor, e);
        }
    }

    @Override
    public void close() {
        clients.forEach(MqttTestClient::close);
    }
}
