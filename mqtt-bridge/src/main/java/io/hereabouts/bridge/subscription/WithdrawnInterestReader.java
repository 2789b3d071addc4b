package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects tombstones for this edge's interests in the Kafka topic {@code interests}, so that the edge can request an
 * interest again that it still needs. A tombstone may come from the edge itself, or from another process, such as a
 * zombie with the same edge id. The reader follows the Kafka topic on its own thread. Thread-safe.
 */
final class WithdrawnInterestReader {

    private static final Logger LOG = LoggerFactory.getLogger(WithdrawnInterestReader.class);

    private final EdgeId edge;

    private final Set<Interest> withdrawn = new HashSet<>();
    private Set<Interest> before = Set.of();

    private WithdrawnInterestReader(EdgeId edge) {
        this.edge = edge;
    }

    /** Creates a reader that follows the Kafka topic {@code interests} from its current end. */
    static WithdrawnInterestReader follow(EdgeLifecycle lifecycle, EdgeConfig config) {
        WithdrawnInterestReader withdrawn = new WithdrawnInterestReader(config.edge());
        TopicReader reader = lifecycle
                .own(TopicReader.open(TopicReader.longPolling(config.kafka().consumer(config.clientId("interests")))))
                .assign(config.topics().interests())
                .seekToEnd();
        lifecycle.follow(TopicFollower.of(reader, withdrawn::read));
        return withdrawn;
    }

    private void read(ConsumerRecord<byte[], byte[]> record) {
        try {
            Interest interest = Keys.parseInterest(record.key());
            if (interest.edge().equals(edge)) {
                update(interest, record.value() == null);
            }
        } catch (UndecodableException e) {
            LOG.warn("Skipping the interest at offset {}: {}", record.offset(), e.getMessage());
        }
    }

    private synchronized void update(Interest interest, boolean isWithdrawn) {
        if (isWithdrawn) {
            withdrawn.add(interest);
        } else {
            withdrawn.remove(interest);
        }
    }

    /**
     * Returns the interests that were already withdrawn at the previous call of this method, and have not been
     * requested again since. Each is returned only once. The delay of one call gives the reader time to see a new
     * request that the edge itself has written.
     */
    public synchronized Set<Interest> stillWithdrawn() {
        Set<Interest> still = new HashSet<>(withdrawn);
        still.retainAll(before);
        withdrawn.removeAll(still);
        // Set.copyOf probes linearly, which is slow for the consecutive hash codes of numbered topic filters.
        before = new HashSet<>(withdrawn);
        return still;
    }
}
