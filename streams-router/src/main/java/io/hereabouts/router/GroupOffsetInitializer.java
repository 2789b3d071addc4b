package io.hereabouts.router;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits start offsets for the routers' consumer group before a router joins it. At the first start, the group begins
 * at the oldest records of {@code publications} and {@code filters}, so that waiting publications are routed and
 * waiting interests are confirmed.
 *
 * <p>If Kafka has deleted publications before they were routed, the offset is left alone: the {@link SkippingConsumer}
 * that is assigned the partition resets it and counts the loss. Not thread-safe.
 */
final class GroupOffsetInitializer {

    private static final Logger LOG = LoggerFactory.getLogger(GroupOffsetInitializer.class);

    private final Admin admin;
    private final RouterConfig config;
    private final GroupOffsets offsets;

    GroupOffsetInitializer(Admin admin, RouterConfig config) {
        this.admin = admin;
        this.config = config;
        this.offsets = new GroupOffsets(admin, config);
    }

    /**
     * Commits a start offset for each partition that needs one according to {@link StartOffset}. Kafka allows this only
     * while the consumer group has no members. If the group has members, this method retries, because these members
     * have either committed the offsets already or will soon time out.
     */
    void prepare() throws ExecutionException, InterruptedException {
        long deadline = System.nanoTime()
                + config.sessionTimeout().multipliedBy(3).plusSeconds(5).toNanos();
        while (true) {
            Map<TopicPartition, StartOffset> resets = offsets.resets();
            resets.entrySet()
                    .removeIf(reset -> reset.getValue().lost() > 0
                            && reset.getKey().topic().equals(config.topics().publications()));
            if (resets.isEmpty()) {
                return;
            }
            Map<TopicPartition, OffsetAndMetadata> starts = new HashMap<>();
            resets.forEach((partition, start) ->
                    start.resetTo().ifPresent(to -> starts.put(partition, new OffsetAndMetadata(to))));
            try {
                admin.alterConsumerGroupOffsets(config.group(), starts).all().get();
                LOG.info("Group {} starts at the beginning of {} partitions", config.group(), starts.size());
                return;
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof UnknownMemberIdException) || System.nanoTime() > deadline) {
                    throw e;
                }
                LOG.info("Group {} has members; retrying until its offsets are set", config.group());
                Thread.sleep(Duration.ofMillis(200));
            }
        }
    }
}
