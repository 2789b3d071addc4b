package io.hereabouts.bridge.runtime;

import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.mqtt.DropReason;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The metrics of an edge, all named {@code hereabouts.edge.*}. The counters are registered at 0 in advance, because
 * Prometheus' {@code increase()} misses the first count of a new series. Thread-safe.
 */
public final class EdgeMetrics {

    private static final int MAX_QOS = 2;

    /** The upper bounds of the buckets of the latency histogram. */
    private static final Duration[] BUCKETS = LongStream.of(
                    1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000, 30_000)
            .mapToObj(Duration::ofMillis)
            .toArray(Duration[]::new);

    private final EdgeId edge;
    private final MeterRegistry registry;
    private final Map<String, Counter> counters = new ConcurrentHashMap<>();
    private final Counter[] published;
    private final Counter[] delivered;
    private final Timer[] latency;
    private final Counter candidates;
    private final Counter filterFailures;
    private final Map<Event, Counter> events = new EnumMap<>(Event.class);
    private final Counter lateFixes;
    private final Counter evictedTracks;

    public EdgeMetrics(EdgeId edge, MeterRegistry registry) {
        this.edge = edge;
        this.registry = registry;
        this.published = byQos(qos -> registry.counter("hereabouts.edge.published", "qos", qos), Counter[]::new);
        this.delivered = byQos(qos -> registry.counter("hereabouts.edge.delivered", "qos", qos), Counter[]::new);
        this.latency = byQos(
                qos -> Timer.builder("hereabouts.edge.latency")
                        .tag("qos", qos)
                        .serviceLevelObjectives(BUCKETS)
                        .register(registry),
                Timer[]::new);
        this.candidates = registry.counter("hereabouts.edge.candidates");
        this.filterFailures = registry.counter("hereabouts.edge.filter.failures");
        this.lateFixes = registry.counter("hereabouts.edge.fixes.late");
        this.evictedTracks = registry.counter("hereabouts.edge.tracks.evicted");
        for (Event event : Event.values()) {
            events.put(event, registry.counter("hereabouts.edge.events", "event", event.toString()));
        }
        for (DropReason reason :
                EnumSet.complementOf(EnumSet.of(DropReason.EDGE_GONE, DropReason.DELIVERY_TOO_LARGE))) {
            register("dropped", Tags.of("reason", reason.tag()), "qos", "0 1 2");
        }
        refusals(
                "connect",
                "will_second_entity will_bad_entity will_unknown_entity will_retained_full"
                        + " will_dollar_topic will_buffer_full many_sessions will_not_authorized user_property"
                        + " no_role takeover session_unavailable stopping keys_unavailable busy many_failures bug"
                        + " location authentication_method will_location will_geofence will_event_time field_edge"
                        + " will_topic_name will_replayed many_connections bad_credentials rate_limit client_id");
        refusals(
                "connection",
                "expired not_admitted acl_changed slow taken_over takeover too_large no_proxy_header too_costly bug"
                        + " invalid_session invalid_packet no_connect keep_alive busy max_connections origin"
                        + " packet_memory queue_timeout tls cipher_suite websocket");
        refusals(
                "publish",
                "second_entity bad_entity not_authorized unknown_entity retained_full kafka_down"
                        + " dollar_topic bug location geofence event_time too_costly not_active journal_full"
                        + " disk_full malformed"
                        + " topic_name replayed");
        refusals(
                "subscribe",
                "no_neighborhood second_neighborhood second_neighborhood_id empty_neighborhood_id"
                        + " descriptor reserved_topic malformed_topic_filter not_authorized bug"
                        + " deep_topic_filter many_status_filters not_active resolver misspelled_property"
                        + " repeated_property geofence content_filter shared_around too_costly"
                        + " detect named_subscription suspended");
        register("ignored", "reason", "undecodable fenced_owner no_subscription retained_full");
        register("leases.lost", "reason", "superseded expired");
        register("security.reloads", "outcome", "applied refused");
        register("devices.reloads", "outcome", "applied refused");
        register("devices.missing", "value", "entity location time accuracy geofence expires");

        register("rerouted", "to", "member edge");
        register("reconciled", "kind", "withdrawn");
        register("session.events", "event", "resumed adopted released expired revoked");
        register("retained.delivered", "qos", "0 1 2");
        register("wills", "outcome", "published dropped disconnected returned refused revoked");
        registry.counter("hereabouts.edge.duplicates");
        registry.counter("hereabouts.edge.stripped");
        registry.counter("hereabouts.edge.devices.skipped");
    }

    private void refusals(String packet, String reasons) {
        register("refused", Tags.of("packet", packet), "reason", reasons);
    }

    private void register(String name, String tag, String values) {
        register(name, Tags.empty(), tag, values);
    }

    /**
     * Registers a counter at 0 for each value of a tag.
     *
     * @param values the values of the tag, separated by spaces
     */
    private void register(String name, Tags others, String tag, String values) {
        for (String value : values.split(" ", -1)) {
            registry.counter("hereabouts.edge." + name, others.and(tag, value));
        }
    }

    /** Creates an array with one meter for each QoS, so that counting a message needs no lookup in the registry. */
    private static <M> M[] byQos(Function<String, M> meter, IntFunction<M[]> array) {
        return IntStream.rangeClosed(0, MAX_QOS)
                .mapToObj(String::valueOf)
                .map(meter)
                .toArray(array);
    }

    /** Counts a publication that Kafka has acknowledged. */
    public void published(int qos) {
        published[qos].increment();
    }

    /** Counts a copy that was written to its client (QoS 0), or that the client has acknowledged (QoS 1 and 2). */
    public void delivered(int qos) {
        delivered[qos].increment();
    }

    /**
     * Records the time from the arrival of a publication at its publisher's edge until it is written to a subscriber.
     *
     * @param millis a negative value is recorded as 0. It can occur if the clocks of the two edges differ.
     */
    public void latency(int qos, long millis) {
        latency[qos].record(Math.max(0, millis), TimeUnit.MILLISECONDS);
    }

    public void retainedDelivered(int qos) {
        count("hereabouts.edge.retained.delivered", "qos", String.valueOf(qos));
    }

    /** Counts the subscriptions that a delivery was tested against. */
    public void candidates(int subscriptions) {
        candidates.increment(subscriptions);
    }

    /** Counts a content filter whose evaluation has failed for a message. The message then does not match. */
    public void filterFailed() {
        filterFailures.increment();
    }

    public void event(Event event) {
        Objects.requireNonNull(events.get(event)).increment();
    }

    /**
     * Counts a fix (a position report) that a session ignores for events, because the session has already processed a
     * newer fix of the same moving thing.
     */
    public void lateFix() {
        lateFixes.increment();
    }

    /** Counts a moving thing whose event state was evicted at the memory limit. */
    public void trackEvicted() {
        evictedTracks.increment();
    }

    public void dropped(DropReason reason, int qos) {
        dropped(reason, qos, 1);
    }

    public void dropped(DropReason reason, int qos, int messages) {
        counter("hereabouts.edge.dropped", "reason", reason.tag(), "qos", String.valueOf(qos))
                .increment(messages);
    }

    /** Counts a packet that was answered with an error. */
    public void refused(String packet, String reason) {
        counter("hereabouts.edge.refused", "packet", packet, "reason", reason.toLowerCase(Locale.ROOT))
                .increment();
    }

    /** Counts reserved user properties that were removed from a client's message. */
    public void stripped(int properties) {
        counter("hereabouts.edge.stripped", "", "", "", "").increment(properties);
    }

    /** Counts a duplicate delivery or upload that was discarded. */
    public void duplicate() {
        counter("hereabouts.edge.duplicates", "", "", "", "").increment();
    }

    /** Counts a Kafka record that was skipped, because it is invalid or comes from a fenced router task. */
    public void ignored(String reason) {
        count("hereabouts.edge.ignored", "reason", reason);
    }

    /** Counts the loss of the edge's lease, which stops the edge. */
    public void leaseLost(String reason) {
        count("hereabouts.edge.leases.lost", "reason", reason);
    }

    /** Counts a corrected difference between the edge's subscriptions and its interests in Kafka. */
    public void reconciled(String kind) {
        count("hereabouts.edge.reconciled", "kind", kind);
    }

    /**
     * Counts an event in the life of a session.
     *
     * @param event {@code resumed}, {@code adopted}, {@code released}, {@code expired} or {@code revoked}
     */
    public void session(String event) {
        count("hereabouts.edge.session.events", "event", event);
    }

    /** Counts a change of the security file as applied or refused. */
    public void securityReload(String outcome) {
        count("hereabouts.edge.security.reloads", "outcome", outcome);
    }

    /** Counts a version of the rules as applied or refused. */
    public void devicesReload(String outcome) {
        count("hereabouts.edge.devices.reloads", "outcome", outcome);
    }

    /** Counts a value that a publish rule has not found in a message. */
    public void deviceValueMissing(String value) {
        count("hereabouts.edge.devices.missing", "value", value);
    }

    /** Counts items, or whole payloads, from which a publish rule has derived no publication. */
    public void itemsLeftOut(int items) {
        counter("hereabouts.edge.devices.skipped", "", "", "", "").increment(items);
    }

    /**
     * Counts the outcome of a will.
     *
     * @param outcome {@code published}, or the reason why the will was not published, such as {@code disconnected}
     */
    public void will(String outcome) {
        count("hereabouts.edge.wills", "outcome", outcome);
    }

    /**
     * Counts a publication that is rerouted to another member of a shared subscription.
     *
     * @param to {@code member} for a member on this edge, {@code edge} if a router chooses another edge
     */
    public void rerouted(String to) {
        count("hereabouts.edge.rerouted", "to", to);
    }

    /** Returns the sum of a counter over all its tags. The name has no prefix, for example {@code published}. */
    public long total(String name) {
        return (long) registry.find("hereabouts.edge." + name).counters().stream()
                .mapToDouble(Counter::count)
                .sum();
    }

    /** Returns the number of dropped messages for each reason that has occurred. */
    public Map<String, Long> drops() {
        Map<String, Long> drops = new TreeMap<>();
        registry.find("hereabouts.edge.dropped").counters().stream()
                .filter(counter -> counter.count() > 0)
                .forEach(counter -> drops.merge(counter.getId().getTag("reason"), (long) counter.count(), Long::sum));
        return drops;
    }

    /** Returns the value of a gauge, or null if it has none. The name has no prefix, for example {@code lag}. */
    public @Nullable Long value(String name) {
        Gauge gauge = registry.find("hereabouts.edge." + name)
                .tag("edge", edge.value())
                .gauge();
        return gauge == null || Double.isNaN(gauge.value()) ? null : (long) gauge.value();
    }

    /** Registers a gauge. The supplier must be thread-safe, because any thread may call it. */
    public void gauge(String name, Supplier<Number> value) {
        Gauge.builder(name, value).tag("edge", edge.value()).register(registry);
    }

    /** Registers a gauge whose value is sampled on the edge loop at each {@link EdgeLoop#SWEEP}. */
    public void sampledGauge(EdgeLoop loop, String name, LongSupplier value) {
        AtomicLong sample = new AtomicLong();
        gauge(name, sample::get);
        loop.every(EdgeLoop.SWEEP, () -> sample.set(value.getAsLong()));
    }

    private void count(String name, String tag, String value) {
        counter(name, tag, value, "", "").increment();
    }

    private Counter counter(String name, String tag1, String value1, String tag2, String value2) {
        String key = name + '\0' + value1 + '\0' + value2;
        Counter known = counters.get(key);
        if (known != null) {
            return known;
        }
        return counters.computeIfAbsent(key, k -> {
            Counter.Builder builder = Counter.builder(name);
            if (!tag1.isEmpty()) {
                builder.tag(tag1, value1);
            }
            if (!tag2.isEmpty()) {
                builder.tag(tag2, value2);
            }
            return builder.register(registry);
        });
    }
}
