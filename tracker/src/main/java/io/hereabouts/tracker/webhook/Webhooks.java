package io.hereabouts.tracker.webhook;

import io.hereabouts.rules.webhook.StoredWebhook;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.world.WorldModel;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * The webhooks of one tracker. Each webhook is a consumer group of the Kafka topic {@code events}, so its events wait
 * in Kafka, the trackers share its partitions, and it delays nothing else. A failing receiver does not affect the
 * health check. Thread-safe.
 */
public final class Webhooks implements HealthCheck, AutoCloseable {

    private record Running(WebhookConsumer consumer, TopicFollower follower, WebhookMonitor monitor) {}

    private final WebhookSettings settings;
    private final Secrets secrets;
    private final EntityNames names;
    private final MeterRegistry registry;
    private final Map<String, Running> byGroup = new ConcurrentHashMap<>();

    /** The consumers that are being closed in the background. */
    private final List<CompletableFuture<?>> closing = new ArrayList<>();

    /** Null until the first webhook, so that a tracker without webhooks starts no HTTP client. */
    private @Nullable WebhookTransport transport;

    private boolean isClosed;

    /** Creates an instance without webhooks. The world model supplies the names of entities and geofences. */
    public Webhooks(WebhookSettings settings, WorldModel world, MeterRegistry registry) {
        this.settings = settings;
        this.secrets = new Secrets(settings.secrets());
        this.names = new EntityNames(world::entities);
        this.registry = registry;
    }

    /**
     * Starts, changes and removes webhooks, so that exactly these run. A changed webhook keeps its backlog, and a
     * removed webhook loses it. Kafka deletes the consumer group of a removed webhook after
     * {@code offsets.retention.minutes}. Does not wait for Kafka.
     *
     * @throws KafkaException if a Kafka client cannot be created; call this method again
     */
    public synchronized void update(List<StoredWebhook> webhooks) {
        if (isClosed) {
            return;
        }
        Map<String, StoredWebhook> wanted =
                webhooks.stream().collect(Collectors.toMap(each -> each.group(settings.topics()), each -> each));
        closing.removeIf(CompletableFuture::isDone);
        for (String group : Set.copyOf(byGroup.keySet())) {
            if (!wanted.containsKey(group)) {
                closing.add(stop(group));
            }
        }
        wanted.forEach((group, webhook) -> byGroup.computeIfAbsent(group, absent -> start(webhook))
                .consumer()
                .change(webhook.rule()));
    }

    private Running start(StoredWebhook webhook) {
        if (transport == null) {
            transport = new WebhookTransport(settings.kafka(), settings.topics(), secrets, names);
        }
        WebhookMonitor monitor = new WebhookMonitor(webhook.name(), registry);
        try {
            WebhookConsumer consumer = new WebhookConsumer(webhook, settings, secrets, transport, monitor);
            return new Running(consumer, consumer.start(), monitor);
        } catch (KafkaException e) {
            monitor.removeMetrics();
            throw e;
        }
    }

    private CompletableFuture<Void> stop(String group) {
        Running running = Objects.requireNonNull(byGroup.remove(group));
        running.monitor().removeMetrics();
        return CompletableFuture.runAsync(
                running.follower()::close, Objects.requireNonNull(transport).threads());
    }

    @Override
    public Optional<String> dead() {
        return byGroup.values().stream()
                .flatMap(running -> running.follower().dead().stream())
                .findAny();
    }

    @Override
    public List<String> notReady() {
        return byGroup.values().stream()
                .flatMap(running -> running.follower().notReady().stream())
                .limit(1)
                .toList();
    }

    /** Commits the progress of all webhooks, and leaves their consumer groups. */
    @Override
    public synchronized void close() {
        isClosed = true;
        Set.copyOf(byGroup.keySet()).forEach(group -> closing.add(stop(group)));
        try {
            closing.forEach(CompletableFuture::join);
        } finally {
            if (transport != null) {
                transport.close();
                transport = null;
            }
        }
    }
}
