package io.hereabouts.perf.e2e;

import com.hivemq.client.mqtt.datatypes.MqttTopic;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.perf.harness.GridWorld;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.replay.mqtt.MqttAddress;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A service beside a plain broker that takes every publication, asks PostGIS in which zones its entity is and publishes it
 * again for each of them. Publications of one entity stay in order: one worker, with a connection of its own, has them all.
 */
final class QueryService implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(QueryService.class);
    private static final long END_SECONDS = 10;

    /** @param queries of this thread only */
    private record Worker(ExecutorService thread, ZoneQueries.Lookup queries) {}

    private final String prefix;
    private final GridWorld world;
    private final List<Worker> workers = new ArrayList<>();
    private final List<MqttTestClient> clients = new ArrayList<>();

    private QueryService(String prefix, GridWorld world) {
        this.prefix = prefix;
        this.world = world;
    }

    /**
     * Connects and subscribes.
     *
     * @param prefix of the topic names; the last level of each is the number of a road
     */
    static QueryService start(
            MqttAddress broker, String prefix, int qos, int workers, GridWorld world, ZoneQueries zones)
            throws MeasurementException, InterruptedException {
        QueryService service = new QueryService(prefix, world);
        try {
            for (int w = 0; w < workers; w++) {
                service.workers.add(new Worker(Executors.newSingleThreadExecutor(), zones.lookup()));
            }
            String name = prefix.replace('/', '-');
            MqttTestClient out = MqttClients.connect(broker, name + "-out", m -> {});
            service.clients.add(out);
            MqttTestClient in = MqttClients.connect(broker, name + "-in", m -> service.received(m, out));
            service.clients.add(in);
            MqttClients.subscribe(in, prefix + "/+", qos);
            return service;
        } catch (MeasurementException | RuntimeException | InterruptedException e) {
            service.close();
            throw e;
        }
    }

    /** Topic filter of what is published again for a zone. */
    static String topicFilter(String prefix, String zoneId) {
        return levelsOf(prefix, zoneId) + "/+";
    }

    private static String levelsOf(String prefix, String zoneId) {
        return prefix + "/zone" + zoneId.substring(zoneId.lastIndexOf('/'));
    }

    private void received(Mqtt5Publish message, MqttTestClient out) {
        String number = message.getTopic()
                .getLevels()
                .get(message.getTopic().getLevels().size() - 1);
        int road = Integer.parseInt(number);
        Worker worker = workers.get(road % workers.size());
        worker.thread().execute(() -> {
            try {
                for (String zone : worker.queries().zonesOf(world.id(road))) {
                    var unused = out.publishAsync(message.extend()
                            .topic(MqttTopic.of(levelsOf(prefix, zone) + "/" + number))
                            .build());
                }
            } catch (MeasurementException e) {
                // the missing copies violate an invariant
                LOG.warn("nobody gets a publication of {}: {}", world.id(road), e.getMessage());
            }
        });
    }

    @Override
    public void close() {
        clients.forEach(MqttTestClient::close);
        for (Worker worker : workers) {
            worker.thread().shutdown();
            try (ZoneQueries.Lookup queries = worker.queries()) {
                if (!worker.thread().awaitTermination(END_SECONDS, TimeUnit.SECONDS)) {
                    LOG.warn("{} still works", queries);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
