package io.hereabouts.rules.store;

import io.hereabouts.rules.store.RulesStatus.Follower;
import io.hereabouts.rules.webhook.WebhookStatus;
import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.kafka.EdgesLog;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TrackerStatus;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * Finds out which version of the rules each running process uses. An edge reports it in its lease, and a tracker in its
 * {@link TrackerStatus}. The methods block, and throw a {@link KafkaException} if Kafka does not answer. Thread-safe.
 */
public final class RulesMonitor implements AutoCloseable {

    private static final String CLIENT_ID = "hereabouts-rules-status";
    private static final int TIMEOUT_MILLIS = 10_000;
    private static final Duration POLL = Duration.ofMillis(100);

    private record Clients(Admin admin, EdgesLog leases) {}

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final Duration edgeTimeout;

    /** Opened at the first use, and again after a failure, which a recreated Kafka topic may have caused. */
    private @Nullable Clients clients;

    /** @param edgeTimeout the time without a heartbeat after which an edge no longer counts as running */
    public RulesMonitor(KafkaConnection kafka, TopicCatalogue topics, Duration edgeTimeout) {
        this.kafka = kafka;
        this.topics = topics;
        this.edgeTimeout = edgeTimeout;
    }

    public synchronized RulesStatus status() throws InterruptedException {
        Clients open = open();
        try {
            List<TrackerStatus> trackers = trackers(new ConsumerGroups(open.admin));
            List<Follower> processes = edges(open.leases);
            trackers.forEach(each -> processes.add(new Follower(
                    "tracker", each.name(), each.version(), each.refusal().orElse(null))));
            return new RulesStatus(
                    processes,
                    trackers.stream()
                            .flatMap(each -> each.problems().stream())
                            .distinct()
                            .toList());
        } catch (ExecutionException | KafkaException e) {
            close();
            throw new KafkaException("cannot find out which rules the processes use: " + e.getMessage(), e);
        }
    }

    /** Returns the status of each webhook in a version of the rules, in the order of the document. */
    public synchronized List<WebhookStatus> webhooks(RulesVersion version) throws InterruptedException {
        Map<String, Long> webhooks = version.webhooks();
        try {
            return webhooks.isEmpty() ? List.of() : WebhookStatus.read(open().admin, topics, webhooks);
        } catch (ExecutionException e) {
            throw new KafkaException("cannot read the status of the webhooks: " + e.getMessage(), e);
        }
    }

    private Clients open() {
        if (clients == null) {
            Map<String, Object> settings = kafka.base(CLIENT_ID);
            settings.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, TIMEOUT_MILLIS);
            settings.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, TIMEOUT_MILLIS);
            clients = new Clients(Admin.create(settings), new EdgesLog(kafka, CLIENT_ID, topics));
        }
        return clients;
    }

    /**
     * Waits until all running processes use a version or a newer one.
     *
     * @return the processes that still do not after the timeout
     */
    public List<Follower> await(long version, Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        List<Follower> behind = status().behind(version);
        while (!behind.isEmpty() && System.nanoTime() - deadline < 0) {
            TimeUnit.MILLISECONDS.sleep(POLL.toMillis());
            behind = status().behind(version);
        }
        return behind;
    }

    private List<Follower> edges(EdgesLog leases) {
        leases.readToEnd();
        long now = System.currentTimeMillis();
        List<Follower> running = new ArrayList<>();
        new TreeMap<>(leases.registry().leases()).forEach((edge, lease) -> {
            if (lease.age(now).compareTo(edgeTimeout) < 0) {
                String refusal = lease.rulesRefusal().isEmpty() ? null : lease.rulesRefusal();
                running.add(new Follower("edge", edge.value(), lease.rulesVersion(), refusal));
            }
        });
        return running;
    }

    private List<TrackerStatus> trackers(ConsumerGroups groups) throws ExecutionException, InterruptedException {
        if (groups.members(topics.eventForwarderGroup()).orElse(0) == 0) {
            return List.of();
        }
        List<TrackerStatus> statuses = groups.trackerStatuses(topics);
        return statuses.isEmpty()
                ? List.of(new TrackerStatus("(starting)", 0, Optional.empty(), Optional.empty(), List.of()))
                : statuses.stream()
                        .sorted(Comparator.comparing(TrackerStatus::name))
                        .toList();
    }

    @Override
    public synchronized void close() {
        Clients open = clients;
        clients = null;
        if (open != null) {
            open.admin.close(Duration.ZERO);
            open.leases.close();
        }
    }
}
