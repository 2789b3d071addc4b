package io.hereabouts.bridge.retained;

import com.google.common.collect.Streams;
import io.hereabouts.bridge.neighborhood.Membership;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Searches a {@link RetainedView} for the messages that may match a subscription. This is a preselection: the edge loop
 * makes the exact tests of geofences, content filters and expiry. Thread-safe.
 */
final class RetainedSearch {
    private static final Comparator<RetainedMessage> BY_POSITION =
            Comparator.comparing(RetainedMessage::position, RetainedMessage.SENDING_ORDER);

    private final RetainedView<RetainedMessage> view;
    private final Membership members;

    RetainedSearch(RetainedView<RetainedMessage> view, Membership members) {
        this.view = view;
        this.members = members;
    }

    boolean hasTopicOf(Subscription subscription) {
        return !view.byTopic().matching(subscription.topicFilter(), 1).isEmpty();
    }

    /** Searches by topic filter, or by the members of the neighborhood if they are fewer than the matching names. */
    List<RetainedMessage> all(Subscription subscription) {
        NeighborhoodId neighborhood = subscription.neighborhood();
        int limit = neighborhood.hasMembers() ? members.count(neighborhood) : Integer.MAX_VALUE;
        List<RetainedMessage> byTopic = view.byTopic().matching(subscription.topicFilter(), limit);
        // During a partition expansion, both generations list the same entity.
        return select(
                subscription,
                byTopic.size() < limit
                        ? byTopic.stream()
                        : Streams.stream(members.of(neighborhood)).distinct().flatMap(view::ofEntity));
    }

    List<RetainedMessage> among(Subscription subscription, Collection<RetainedKey> keys) {
        return select(
                subscription,
                keys.stream().flatMap(key -> Stream.ofNullable(view.byTopic().get(key))));
    }

    /** Brings the result of an earlier search up to date. */
    List<RetainedMessage> update(Subscription subscription, List<RetainedMessage> found, Set<RetainedKey> changed) {
        if (changed.stream().noneMatch(key -> subscription.topicFilter().matches(key.topic()))) {
            return found;
        }
        return Stream.concat(
                        found.stream().filter(each -> !changed.contains(each.key())),
                        among(subscription, changed).stream())
                .sorted(BY_POSITION)
                .toList();
    }

    private List<RetainedMessage> select(Subscription subscription, Stream<RetainedMessage> messages) {
        NeighborhoodId neighborhood = subscription.neighborhood();
        return messages.filter(
                        each -> subscription.topicFilter().matches(each.key().topic())
                                && (!neighborhood.hasMembers()
                                        || members.contains(
                                                neighborhood, each.key().entity()))
                                && each.mayBeIn(subscription.constraint().geofence()))
                .sorted(BY_POSITION)
                .toList();
    }
}
