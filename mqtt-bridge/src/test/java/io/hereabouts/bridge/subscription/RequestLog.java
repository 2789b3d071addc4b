package io.hereabouts.bridge.subscription;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Records each request and withdrawal of an interest as a line of text. */
public final class RequestLog implements Interests.Requests {

    final List<String> log = new ArrayList<>();

    @Override
    public void request(Interest interest, String descriptor, long requestId, @Nullable String user) {
        log.add("request " + requestId + " " + name(interest.neighborhood()) + " " + interest.topicFilter());
    }

    @Override
    public void withdraw(Interest interest) {
        log.add("withdraw " + name(interest.neighborhood()) + " " + interest.topicFilter());
    }

    private static String name(NeighborhoodId id) {
        return id.isEverywhere() ? "*" : id.value().substring(0, 1);
    }

    /** Begins a subscription that never becomes active, and returns an action that aborts it. */
    public static Runnable begin(Activations activations, Subscription wanted) {
        PendingSubscription pending = activations.begin(wanted, 0, 1_000, new PendingSubscription.Outcome() {
            @Override
            public void ready() {}

            @Override
            public void refused(ReasonCode code, String reason) {}
        });
        return () -> activations.abort(pending, "gone");
    }
}
