package io.hereabouts.testkit.stack;

import static org.awaitility.Awaitility.await;

import io.hereabouts.testkit.kafka.KafkaRecords;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Components of Hereabouts that run on Kafka topics of their own, together with the clients of the running test. A
 * subclass decides which components run. {@link SharedStack} lets the tests of a class use one stack, one after the
 * other. A module that uses this class must declare Awaitility and Micrometer. Thread-safe.
 */
public abstract class TestStack implements AutoCloseable {

    private static final Duration CLEANUP_TIMEOUT = Duration.ofSeconds(30);
    private static final String RETAINED_MESSAGES = "hereabouts.edge.retained";
    private static final List<String> CLIENTS = List.of("hereabouts.edge.connections", "hereabouts.edge.sessions");

    /** The metrics of all components in this process. */
    public final MeterRegistry meters = new SimpleMeterRegistry();

    private final String bootstrapServers;
    private final String retainedTopic;

    /** The resources to close, the newest first. */
    private final Deque<AutoCloseable> resources = new ConcurrentLinkedDeque<>();

    private final Map<Meter.Id, Double> countsBeforeTest = new ConcurrentHashMap<>();
    private volatile int resourcesBeforeTest;
    private volatile String prefix = "";

    /** @param retainedTopic the name of the stack's Kafka topic for retained messages */
    protected TestStack(String bootstrapServers, String retainedTopic) {
        this.bootstrapServers = bootstrapServers;
        this.retainedTopic = retainedTopic;
    }

    /**
     * Registers a resource to be closed, and returns it. A resource that a test adds is closed after that test. All
     * resources are closed in reverse order.
     */
    public final <T extends AutoCloseable> T add(T resource) {
        resources.push(resource);
        return resource;
    }

    /**
     * Returns a topic name, topic filter, client id, entity id or user name that belongs to the running test. For
     * example, {@code warnings/#} becomes {@code t007-warnings/#}.
     */
    public final String name(String name) {
        return prefix + name;
    }

    /** Connects a client with the {@linkplain #name name} as its id, without credentials, until the end of the test. */
    public final MqttTestClient client(int port, String name) {
        return add(MqttTestClient.connected(port, name(name)));
    }

    /**
     * Returns a client like {@link #client} that is not connected yet, and may start a session that outlasts its
     * connection. That session is ended after the test.
     */
    public final MqttTestClient persistentClient(int port, String name) {
        endSessionAfterTest(port, name(name));
        return add(MqttTestClient.create(port, name(name)));
    }

    /**
     * Ends the session of a client id after the test, by a Clean Start without credentials. Call this method before you
     * add the client, so that the client is closed first.
     */
    public final void endSessionAfterTest(int port, String clientId) {
        add((AutoCloseable) () -> MqttTestClient.connected(port, clientId).close());
    }

    /**
     * Returns the sum of the counters with this name and these tags, as far as they have risen since the test began.
     *
     * @param tags keys and values, alternating
     */
    public final double count(String name, String... tags) {
        return meters.find(name).tags(tags).counters().stream()
                .mapToDouble(counter -> counter.count() - countsBeforeTest.getOrDefault(counter.getId(), 0.0))
                .sum();
    }

    /**
     * Tests whether a component of the stack is itself an MQTT client that stays connected after a test, as a console
     * does. Connections and sessions are then no leftovers.
     */
    protected boolean hasLastingClients() {
        return false;
    }

    /** Describes each thing that a test has left behind. A subclass adds what its own components store. */
    protected List<String> leftovers() {
        List<String> leftovers = new ArrayList<>();
        List<String> gauges = new ArrayList<>(hasLastingClients() ? List.of() : CLIENTS);
        gauges.add(RETAINED_MESSAGES);
        for (String name : gauges) {
            for (Gauge gauge : meters.find(name).gauges()) {
                if (gauge.value() > 0) {
                    leftovers.add(name + " is " + (long) gauge.value() + " on edge "
                            + gauge.getId().getTag("edge"));
                }
            }
        }
        return leftovers;
    }

    final void beginTest(String prefixOfTest) {
        prefix = prefixOfTest;
        resourcesBeforeTest = resources.size();
        meters.forEachMeter(meter -> {
            if (meter instanceof Counter counter) {
                countsBeforeTest.put(counter.getId(), counter.count());
            }
        });
    }

    /**
     * Closes the resources of the test, deletes its retained messages, and waits until the components have forgotten
     * the test.
     *
     * @throws AssertionError if anything remains after 30 s
     */
    final void endTest() throws Exception {
        while (resources.size() > resourcesBeforeTest) {
            resources.pop().close();
        }
        try {
            await().pollInSameThread()
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(20))
                    .atMost(CLEANUP_TIMEOUT)
                    .until(() -> {
                        // Closing a client can publish a retained will, so one deletion is not always enough.
                        if (meters.find(RETAINED_MESSAGES).gauges().stream().anyMatch(gauge -> gauge.value() > 0)) {
                            KafkaRecords.deleteKeysContaining(bootstrapServers, retainedTopic, prefix);
                        }
                        return leftovers().isEmpty();
                    });
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(
                    "The test has left something behind in the shared stack: " + leftovers()
                            + "; connect with stack.client or stack.persistentClient, pass other clients to stack.add,"
                            + " and take the topic names of retained messages from stack.name",
                    e);
        }
    }

    /**
     * Closes all resources.
     *
     * @throws IllegalStateException if any resource has failed to close, after all others were closed
     */
    @Override
    public final void close() {
        var failure = new IllegalStateException("A part of the stack did not close");
        for (AutoCloseable resource = resources.poll(); resource != null; resource = resources.poll()) {
            try {
                resource.close();
            } catch (Exception e) {
                failure.addSuppressed(e);
            }
        }
        if (failure.getSuppressed().length > 0) {
            throw failure;
        }
    }
}
