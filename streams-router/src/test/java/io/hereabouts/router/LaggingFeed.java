package io.hereabouts.router;

import io.hereabouts.model.index.DirectInterests;
import io.hereabouts.model.interest.Interest;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.errors.TimeoutException;

/** One partition of {@code interests} in memory. Its records are read only when a task waits for them. */
final class LaggingFeed implements InterestFeed {

    private final DirectInterests interests = new DirectInterests();
    private final List<Interest> log = new ArrayList<>();

    /** Appends a request, and returns the new end offset. */
    long request(Interest interest) {
        log.add(interest);
        return log.size();
    }

    @Override
    public DirectInterests interests() {
        return interests;
    }

    @Override
    public void await(int partition, long endOffset) {
        if (endOffset > log.size()) {
            throw new TimeoutException("the partition ends before offset " + endOffset);
        }
        log.subList(0, (int) endOffset).forEach(interests::add);
    }

    @Override
    public void awaitEnd() {
        await(0, log.size());
    }
}
