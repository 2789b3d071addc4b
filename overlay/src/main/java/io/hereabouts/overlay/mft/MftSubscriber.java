package io.hereabouts.overlay.mft;

import io.hereabouts.overlay.Filter;
import io.hereabouts.overlay.Message;
import io.hereabouts.overlay.Message.Stamp;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * A subscriber of MFT-PubSub that is a node of its own. Each method returns what it sends to its broker. For one
 * thread.
 */
public final class MftSubscriber {
    private final String id;
    private final Set<Filter> filters;
    private long t;

    public MftSubscriber(String id, Set<Filter> filters) {
        this.id = id;
        this.filters = new LinkedHashSet<>(filters);
    }

    /** It has a broker again, or another one. */
    public Message attach() {
        return new Message.Mig(id, next());
    }

    /** Repairs what the broker holds of its filters. */
    public List<Message> repair(Message.Filters held) {
        List<Message> repairs = new ArrayList<>();
        filters.stream()
                .filter(filter -> !held.filters().contains(filter))
                .forEach(filter -> repairs.add(new Message.Sub(id, filter, next())));
        held.filters().stream()
                .filter(filter -> !filters.contains(filter))
                .forEach(filter -> repairs.add(new Message.Uns(id, filter, next())));
        return repairs;
    }

    private Stamp next() {
        return Stamp.of(++t);
    }
}
