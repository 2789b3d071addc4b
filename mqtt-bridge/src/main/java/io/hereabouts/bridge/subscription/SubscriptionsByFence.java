package io.hereabouts.bridge.subscription;

import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.FenceIndex;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions that have the same topic filter and the same {@linkplain Subscription#handle handle}, in a spatial
 * index of their geofences. Confined to the edge loop.
 */
final class SubscriptionsByFence {

    final TopicFilter filter;

    private final SubscriptionsByKey unfenced = new SubscriptionsByKey();

    /** The index entries of the subscriptions that have a geofence or a moving stage whose area is currently known. */
    private Map<Subscription.Key, FenceIndex.Entry<Subscription>> fenced = Map.of();

    /** The spatial index of the {@link #fenced} subscriptions; null until the first of them is added. */
    private @Nullable FenceIndex<Subscription> index;

    SubscriptionsByFence(TopicFilter filter) {
        this.filter = filter;
    }

    /**
     * Adds a subscription.
     *
     * @param area the area of the subscription's geofence; null if the subscription has no geofence
     */
    void add(Subscription subscription, @Nullable Area area) {
        if (area == null) {
            unfenced.put(subscription);
        } else {
            if (index == null) {
                index = new FenceIndex<>();
                fenced = new HashMap<>(2);
            }
            fenced.put(subscription.key(), index.add(area, subscription));
        }
    }

    void remove(Subscription.Key key) {
        unfenced.remove(key);
        FenceIndex.Entry<Subscription> entry = fenced.isEmpty() ? null : fenced.remove(key);
        if (index != null && entry != null) {
            index.remove(entry);
        }
    }

    /** Visits the subscriptions without a geofence, and the subscriptions whose geofence may cover the location. */
    void forEachCandidate(@Nullable Location location, Consumer<Subscription> each) {
        unfenced.values().forEach(each);
        if (index != null && location != null) {
            index.forEachCandidate(location, each);
        }
    }

    int unfenced() {
        return unfenced.values().size();
    }

    boolean isEmpty() {
        return unfenced() == 0 && fenced.isEmpty();
    }
}
