package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.runtime.EdgeRuntime;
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
 * Detects interests of this edge that are withdrawn in the Kafka topic {@code interests}, be it by the edge itself or
 * by a zombie process with its id. Follows the topic on a thread of its own, from where it ended at the start. Safe for
 * any thread to ask.
 */
final class WithdrawnInterestReader {

    private static final Logger LOG = LoggerFactory.getLogger(WithdrawnInterestReader.class);

    private final EdgeId edge;

    private final Set<Interest> withdrawn = new HashSet<>();
    private Set<Interest> before = Set.of();

    private WithdrawnInterestReader(EdgeId edge) {
        this.edge = edge;
    }

    /** Starts reading at the end of the topic. */
    static WithdrawnInterestReader follow(EdgeRuntime runtime) {
        WithdrawnInterestReader withdrawn =
                new WithdrawnInterestReader(runtime.config().edge());
        TopicReader reader = runtime.reader("interests")
                .assign(runtime.config().topics().interests())
                .seekToEnd();
        runtime.follow(TopicFollower.of(reader, withdrawn::read));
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
     * The interests that were withdrawn already when this was last asked, and still are; each is returned once. What
     * the edge itself has asked for in between has been read by then.
     */
    public synchronized Set<Interest> stillWithdrawn() {
        Set<Interest> still = new HashSet<>(withdrawn);
        still.retainAll(before);
        withdrawn.removeAll(still);
        before = Set.copyOf(withdrawn);
        return still;
    }
}
