package io.hereabouts.field.uplink;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.SubscribeResult;
import io.hereabouts.field.journal.FieldJournal;
import io.hereabouts.field.journal.JournalSchemas;
import io.hereabouts.field.journal.JournalStore;
import io.hereabouts.field.journal.JournalThread;
import io.hereabouts.field.overlay.Codec;
import io.hereabouts.field.overlay.Filter;
import io.hereabouts.field.uplink.UplinkConnection.Download;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.FieldReport;
import io.hereabouts.schemas.avro.Members;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.avro.SchemaText;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.avro.specific.SpecificRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The receiving side of one connection to the uplink. It subscribes and unsubscribes until the MQTT session at the
 * uplink matches the {@link Demands}, and writes received publications and neighborhood members to the journal. A
 * message of QoS 1 is acknowledged only after the journal has been synced. Confined to the journal thread.
 */
final class Downloader {
    private static final Logger LOG = LoggerFactory.getLogger(Downloader.class);
    private static final String SUBSCRIBED = "uplink/subscribed";
    private static final long REPORT_MILLIS = 5_000;
    private static final long RETRY_MILLIS = 30_000;

    private final EdgeMetrics edgeMetrics;
    private final JournalThread thread;
    private final JournalStore store;
    private final FieldJournal journal;
    private final StoredMembers members;
    private final Demands demands;
    private final UplinkConnection connection;
    private final UplinkMetrics metrics;
    private final UserPropertyNames names;

    /**
     * The subscriptions that may exist in the MQTT session at the uplink. Each is stored before its SUBSCRIBE is sent,
     * so that the edge can still unsubscribe after a restart.
     */
    private final Set<Demand> inSession = new LinkedHashSet<>();

    /** The demands for which a SUBSCRIBE was sent on this connection, each with its result; null until the SUBACK. */
    private final Map<Demand, @Nullable SubscribeResult> asked = new HashMap<>();

    private final Deque<Download> unstored = new ArrayDeque<>();

    /** The schema ids that the uplink has been asked for since the last report. */
    private final Set<Integer> requestedSchemas = new HashSet<>();

    private long changes = -1;
    private long reportAt = Long.MIN_VALUE;
    private long retryAt = Long.MIN_VALUE;
    private Set<Demand> refusedBefore = Set.of();

    Downloader(
            EdgeConfig config,
            EdgeMetrics edgeMetrics,
            JournalThread thread,
            JournalStore store,
            FieldJournal journal,
            StoredMembers members,
            Demands demands,
            UplinkConnection connection,
            UplinkMetrics metrics) {
        this.edgeMetrics = edgeMetrics;
        this.thread = thread;
        this.store = store;
        this.journal = journal;
        this.members = members;
        this.demands = demands;
        this.connection = connection;
        this.metrics = metrics;
        this.names = config.names();
        store.value(SUBSCRIBED, Filter[].class)
                .ifPresent(filters -> Stream.of(filters).map(Demand::of).forEach(inSession::add));
    }

    /** Returns whether an earlier connection has left subscriptions in the MQTT session at the uplink. */
    boolean hadSubscriptions() {
        return !inSession.isEmpty();
    }

    /** @param now the time of a monotonic clock, in milliseconds */
    void advance(long now) {
        if (now >= retryAt) {
            retryAt = now + RETRY_MILLIS;
            refusedBefore = refused().keySet();
            asked.keySet().removeAll(refusedBefore);
            changes = refusedBefore.isEmpty() ? changes : -1;
        }
        if (changes != demands.changes()) {
            changes = demands.changes();
            reconcile(demands.all());
        }
        // The received messages are stored before the uplink's SUBACKs are passed on. The uplink sends retained
        // messages ahead of its SUBACK, and the local subscriber must find them in the journal.
        storeReceived();
        demands.answer(asked::get);
        if (now >= reportAt) {
            reportAt = now + REPORT_MILLIS;
            requestedSchemas.clear();
            report();
        }
    }

    private void storeReceived() {
        while (!unstored.isEmpty() && store(unstored.element())) {
            thread.afterSync(unstored.remove().acknowledge());
        }
    }

    private void reconcile(Set<Demand> wanted) {
        List<Demand> unwanted =
                inSession.stream().filter(demand -> !wanted.contains(demand)).toList();
        if (inSession.addAll(wanted)) {
            storeSession();
        }
        if (!unwanted.isEmpty()) {
            // The retained messages that were downloaded for the removed subscriptions are discarded, because this edge
            // would miss their updates from now on.
            journal.forgetRetained(topic -> unwanted.stream()
                            .anyMatch(each -> each.topicFilter().matches(topic))
                    && wanted.stream().noneMatch(each -> each.topicFilter().matches(topic)));
        }
        for (Demand demand : unwanted) {
            inSession.remove(demand);
            asked.remove(demand);
            connection.unsubscribe(demand.unsubscribe(names), this::storeSession);
        }
        wanted.stream().filter(demand -> !asked.containsKey(demand)).forEach(this::subscribe);
    }

    private void storeSession() {
        store.put(
                Map.of(
                        SUBSCRIBED,
                        Codec.encode(inSession.stream().map(Demand::toFilter).toList())),
                /* durable= */ false);
    }

    private void subscribe(Demand demand) {
        asked.put(demand, null);
        try {
            connection.subscribe(demand.subscribe(names), verdict -> answered(demand, verdict));
        } catch (IllegalArgumentException e) {
            answered(
                    demand,
                    new SubscribeResult(ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR, String.valueOf(e.getMessage())));
        }
    }

    private void answered(Demand demand, SubscribeResult verdict) {
        asked.replace(demand, verdict);
        if (verdict.code() != ReasonCode.SUCCESS && !refusedBefore.contains(demand)) {
            LOG.warn(
                    "The uplink has rejected the subscription to {}; it receives nothing from Kafka: {}",
                    demand,
                    verdict.reason());
        } else if (demand.neighborhood().hasMembers()) {
            reportAt = Long.MIN_VALUE;
        }
    }

    /** Returns the demands that the uplink has rejected, each with the reason. */
    Map<Demand, String> refused() {
        Map<Demand, String> refused = new HashMap<>();
        asked.forEach((demand, verdict) -> {
            if (verdict != null && verdict.code() != ReasonCode.SUCCESS) {
                refused.put(demand, verdict.reason());
            }
        });
        return refused;
    }

    /**
     * Sends the uplink the size of the backlog and a digest of the stored members of each neighborhood. The uplink
     * responds with the members that differ. The PUBACK of the report also proves that the connection works.
     */
    private void report() {
        Map<String, String> digests = new HashMap<>();
        neighborhoods()
                .forEach(each -> digests.put(
                        each.value(),
                        members.of(each).map(known -> known.digest).orElse("")));
        connection.send(Framing.encode(new FieldReport(store.backlog(), digests)), refusal -> {});
    }

    private Set<NeighborhoodId> neighborhoods() {
        return asked.keySet().stream()
                .map(Demand::neighborhood)
                .filter(NeighborhoodId::hasMembers)
                .collect(Collectors.toSet());
    }

    /**
     * Accepts a message from the uplink. A message of QoS 1 is queued until it can be stored. While the disk is full or
     * its schema is unknown, it stays unacknowledged, so that the uplink keeps further messages in the session. A
     * message of QoS 0 is stored at once or dropped.
     */
    void received(Download download) {
        if (!download.isAtMostOnce()) {
            unstored.add(download);
            return;
        }
        // The queued QoS 1 messages are stored first, so that a live message of QoS 0 cannot overtake a retained
        // message.
        storeReceived();
        if (!store(download)) {
            edgeMetrics.dropped(DropReason.REFUSED, 0);
        }
        download.acknowledge().run();
    }

    private boolean store(Download download) {
        if (!journal.hasDiskSpace()) {
            return false;
        }
        try {
            SpecificRecord record = Framing.decode(download.record());
            switch (record) {
                case Members received -> members.put(received, neighborhoods());
                case SchemaText schema -> JournalSchemas.store(journal, schema.getId(), schema.getJson());
                case RelayedPublication relayed -> {
                    if (!journal.receive(relayed)) {
                        return false;
                    }
                    metrics.downloaded.increment();
                }
                default ->
                    throw new UndecodableException(
                            "unexpected " + record.getSchema().getName());
            }
        } catch (UnknownSchemaException e) {
            if (requestedSchemas.add(e.id())) {
                connection.send(Framing.encode(new SchemaText(e.id(), "")), refusal -> {});
            }
            return false;
        } catch (UndecodableException e) {
            edgeMetrics.ignored("undecodable");
            LOG.warn("Skipping a message from the uplink: {}", e.getMessage());
        }
        return true;
    }
}
