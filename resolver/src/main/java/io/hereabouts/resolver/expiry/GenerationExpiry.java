package io.hereabouts.resolver.expiry;

import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the Kafka topics {@code publications} that partition expansions have left for the history, once Kafka's
 * retention has deleted all of their records. Kafka deletes the offsets of the recorders with them. Not thread-safe.
 */
final class GenerationExpiry implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(GenerationExpiry.class);

    private final KafkaConnection kafka;
    private final TopicCatalogue current;
    private final Set<String> reportedFailures = new HashSet<>();
    private boolean isDone;

    /** Null unless an older generation may exist, because most systems never have one. */
    private @Nullable Admin admin;

    GenerationExpiry(KafkaConnection kafka, TopicCatalogue current) {
        this.kafka = kafka;
        this.current = current;
        this.isDone = current.generation().number() == 1;
    }

    /** Deletes the Kafka topics that are empty by now. After a failure, the next call tries again. */
    void scan() throws InterruptedException {
        if (isDone) {
            return;
        }
        if (admin == null) {
            admin = Admin.create(kafka.base("hereabouts-generation-expiry"));
        }
        try {
            List<TopicCatalogue> older = TopicAdmin.olderGenerations(admin, current);
            for (TopicCatalogue generation : older) {
                deleteIfEmpty(admin, generation);
            }
            if (older.isEmpty()) {
                isDone = true;
                close();
            }
        } catch (ExecutionException e) {
            String cause = String.valueOf(e.getCause());
            if (!(e.getCause() instanceof RetriableException) && reportedFailures.add(cause)) {
                LOG.warn("Cannot delete the empty Kafka topic publications of an old generation: {}", cause);
            }
        }
    }

    private static void deleteIfEmpty(Admin admin, TopicCatalogue old) throws ExecutionException, InterruptedException {
        // While filters exists, the expansion still needs the Kafka topic to move the state of the trackers.
        if (TopicAdmin.partitionsOf(admin, old.filters()).isEmpty()
                && new ConsumerGroups(admin)
                        .offsets(old.recorderGroup(), old.publications()).values().stream()
                                .allMatch(offsets -> offsets.start() == offsets.end())) {
            admin.deleteTopics(List.of(old.publications())).all().get();
            LOG.info("Deleted Kafka topic {}, whose retention has ended", old.publications());
        }
    }

    @Override
    public void close() {
        if (admin != null) {
            admin.close(Duration.ZERO);
            admin = null;
        }
    }
}
