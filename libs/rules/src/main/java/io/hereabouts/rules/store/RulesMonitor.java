package io.hereabouts.rules.store;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.cluster.lease.EdgesLog;
import io.hereabouts.rules.device.CoveredRules;
import io.hereabouts.rules.store.RulesStatus.Follower;
import io.hereabouts.rules.webhook.WebhookStatus;
import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.status.RuleProblem;
import io.hereabouts.schemas.status.TrackerStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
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
    private static final String FAILURE = "cannot find out which rules the processes use: ";
    private static final int TIMEOUT_MILLIS = 10_000;
    private static final Duration POLL = Duration.ofMillis(100);

    private record Clients(Admin admin, EdgesLog leases) {}

    private interface Query<T> {
        T answer(Clients open) throws ExecutionException, InterruptedException;
    }

    /** Makes the requests of {@link #await}, because Kafka's clients have no deadline for several requests together. */
    private final ExecutorService background = Executors.newSingleThreadExecutor(DaemonThreads.named(CLIENT_ID));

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

    /** Returns the running processes, and the problems and the webhooks of a version of the rules. */
    public RulesStatus status(RulesVersion version) throws InterruptedException {
        Map<String, Long> webhooks = version.webhooks();
        List<RuleProblem> covered = version.json().map(CoveredRules::in).orElse(List.of());
        return ask(open -> {
            List<TrackerStatus> trackers = trackers(open.admin);
            return new RulesStatus(
                    processes(open.leases, trackers),
                    problems(version, covered, trackers),
                    webhooks.isEmpty() ? List.of() : WebhookStatus.read(open.admin, topics, webhooks));
        });
    }

    /** Returns the running edges, and then the running trackers. */
    public List<Follower> processes() throws InterruptedException {
        return ask(open -> processes(open.leases, trackers(open.admin)));
    }

    private synchronized <T> T ask(Query<T> query) throws InterruptedException {
        try {
            return query.answer(open());
        } catch (ExecutionException | KafkaException e) {
            closeClients();
            throw new KafkaException(FAILURE + e.getMessage(), e);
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
     * Waits until all running processes use a version or a newer one. Returns by the timeout, however slow Kafka is.
     *
     * @return the processes that did not use the version when Kafka last answered
     * @throws KafkaException if a request has failed, or Kafka has not answered once within the timeout
     */
    public List<Follower> await(long version, Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        List<Follower> behind = List.of();
        while (true) {
            Future<List<Follower>> answer = background.submit(() -> processes());
            try {
                behind = answer.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS).stream()
                        .filter(each -> each.version() < version)
                        .toList();
            } catch (ExecutionException e) {
                throw new KafkaException(
                        Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
            } catch (TimeoutException e) {
                answer.cancel(false);
                if (behind.isEmpty()) {
                    throw new KafkaException(
                            FAILURE + "Kafka has not answered within " + timeout.toSeconds() + " s", e);
                }
            }
            if (behind.isEmpty() || deadline - System.nanoTime() < POLL.toNanos()) {
                return behind;
            }
            TimeUnit.MILLISECONDS.sleep(POLL.toMillis());
        }
    }

    private List<Follower> processes(EdgesLog leases, List<TrackerStatus> trackers) {
        leases.readToEnd();
        long now = System.currentTimeMillis();
        List<Follower> running = new ArrayList<>();
        new TreeMap<>(leases.registry().leases()).forEach((edge, lease) -> {
            if (!lease.stopped() && lease.age(now).compareTo(edgeTimeout) < 0) {
                String refusal = lease.rulesRefusal().isEmpty() ? null : lease.rulesRefusal();
                running.add(new Follower("edge", edge.value(), lease.rulesVersion(), refusal));
            }
        });
        trackers.forEach(each -> running.add(new Follower(
                "tracker", each.name(), each.version(), each.refusal().orElse(null))));
        return running;
    }

    private static List<RuleProblem> problems(
            RulesVersion version, List<RuleProblem> covered, List<TrackerStatus> trackers) {
        Set<RuleProblem> problems = new LinkedHashSet<>(covered);
        if (trackers.stream().anyMatch(tracker -> !tracker.problems().isEmpty())) {
            version.json()
                    .ifPresent(document -> document.forEachEntry((key, rules) -> {
                        for (Map.Entry<String, JsonNode> rule : rules.properties()) {
                            trackers.forEach(tracker ->
                                    tracker.problemOf(key, rule.getKey()).ifPresent(problems::add));
                        }
                    }));
        }
        return List.copyOf(problems);
    }

    private List<TrackerStatus> trackers(Admin admin) throws ExecutionException, InterruptedException {
        ConsumerGroups groups = new ConsumerGroups(admin);
        if (groups.members(topics.eventForwarderGroup()).orElse(0) == 0) {
            return List.of();
        }
        List<TrackerStatus> statuses = groups.trackerStatuses(topics);
        return statuses.isEmpty()
                ? List.of(new TrackerStatus("(starting)", 0, Optional.empty(), Optional.empty(), Map.of()))
                : statuses.stream()
                        .sorted(Comparator.comparing(TrackerStatus::name))
                        .toList();
    }

    @Override
    public void close() {
        background.shutdownNow();
        closeClients();
    }

    private synchronized void closeClients() {
        Clients open = clients;
        clients = null;
        if (open != null) {
            open.admin.close(Duration.ZERO);
            open.leases.close();
        }
    }
}
