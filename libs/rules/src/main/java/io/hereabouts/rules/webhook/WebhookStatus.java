package io.hereabouts.rules.webhook;

import io.hereabouts.model.text.Timestamps;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsResult;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.jspecify.annotations.Nullable;

/**
 * A webhook as the HTTP API and {@code doctor} show it. The values are the sum of the {@link WebhookProgress} that the
 * trackers have committed, which they do once a second. Times are as in RFC 3339, or null for never. Immutable.
 *
 * @param state {@link #OK}, {@link #FAILING} or {@link #STOPPED}
 * @param oldest when Kafka stored the oldest event of the backlog
 */
public record WebhookStatus(
        String name,
        String state,
        long backlog,
        @Nullable String oldest,
        @Nullable String lastDelivery,
        @Nullable String lastError,
        @Nullable String lastErrorTime,
        long refused,
        long lost) {

    public static final String OK = "ok";
    public static final String FAILING = "failing";

    /** No tracker sends for the webhook, so the other values may be out of date. */
    public static final String STOPPED = "stopped";

    /**
     * Reads the status of each webhook from its consumer group. Blocks.
     *
     * @param webhooks the {@linkplain StoredWebhook#since time} of each webhook, by its name
     * @throws ExecutionException if Kafka does not answer
     */
    public static List<WebhookStatus> read(Admin admin, TopicCatalogue topics, Map<String, Long> webhooks)
            throws ExecutionException, InterruptedException {
        Map<String, ListConsumerGroupOffsetsSpec> groups = new HashMap<>();
        webhooks.forEach(
                (name, since) -> groups.put(topics.webhookGroup(name, since), new ListConsumerGroupOffsetsSpec()));
        ListConsumerGroupOffsetsResult offsets = admin.listConsumerGroupOffsets(groups);
        var descriptions = admin.describeConsumerGroups(groups.keySet()).describedGroups();
        List<WebhookStatus> statuses = new ArrayList<>();
        for (Map.Entry<String, Long> webhook : webhooks.entrySet()) {
            String group = topics.webhookGroup(webhook.getKey(), webhook.getValue());
            WebhookProgress progress = offsets.partitionsToOffsetAndMetadata(group).get().values().stream()
                    .filter(Objects::nonNull)
                    .map(offset -> WebhookProgress.fromMetadata(offset.metadata()))
                    .reduce(WebhookProgress.NONE, WebhookProgress::plus);
            statuses.add(of(webhook.getKey(), hasMembers(Objects.requireNonNull(descriptions.get(group))), progress));
        }
        return statuses;
    }

    private static boolean hasMembers(KafkaFuture<ConsumerGroupDescription> group)
            throws ExecutionException, InterruptedException {
        try {
            return !group.get().members().isEmpty();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof GroupIdNotFoundException) {
                return false;
            }
            throw e;
        }
    }

    private static WebhookStatus of(String name, boolean isRunning, WebhookProgress progress) {
        String stateIfRunning = progress.failing() ? FAILING : OK;
        return new WebhookStatus(
                name,
                isRunning ? stateIfRunning : STOPPED,
                progress.backlog(),
                time(progress.oldestAt()),
                time(progress.deliveredAt()),
                progress.error(),
                time(progress.errorAt()),
                progress.refused(),
                progress.lost());
    }

    private static @Nullable String time(long millis) {
        return millis == 0 ? null : Timestamps.format(millis);
    }
}
