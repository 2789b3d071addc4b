package io.hereabouts.perf.e2e;

import com.hivemq.client.mqtt.datatypes.MqttTopic;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.perf.harness.GridWorld;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A baseline of {@link AlternativesBenchmark}: an MQTT client that does spatial routing for an ordinary broker. It
 * subscribes to every publication, asks PostGIS for the zones that the entity is in, and republishes the message once
 * for each zone. All publications of one entity go to the same worker thread, so they stay in order.
 */
final class QueryService implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(QueryService.class);
    private static final long END_SECONDS = 10;

    /** A worker thread with its own database connection, which no other thread may use. */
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
     * Opens the database connections, connects to the broker, and subscribes to {@code <prefix>/+}.
     *
     * @param prefix the first levels of the topic names; the last level of each name is the number of a road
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

    /** Returns the topic filter that matches the messages which the service republishes for this zone. */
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
                // A warning is enough, because the missing copies will violate an invariant.
                LOG.warn("Cannot republish a publication of {}: {}", world.id(road), e.getMessage());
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
                    LOG.warn("Timed out waiting for the worker of {} to stop", queries);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
