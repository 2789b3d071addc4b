package io.hereabouts.bridge.session;

import io.hereabouts.bridge.subscription.BrokerSubscription;
import io.hereabouts.bridge.subscription.HiddenTopics;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.model.topic.TopicFilter;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds differences between the broker's subscriptions and the edge's, which a crash between two writes of a SUBSCRIBE
 * or an UNSUBSCRIBE leaves behind. While the edge runs, one of the two is always a little ahead: a difference counts
 * only if it was there the last time, too. Owned by one thread.
 */
final class SubscriptionDiff {

    /** What is to be done. */
    public interface Actions {
        /**
         * The broker has a neighborhood subscription of the client that nobody remembers: the session has to end, so
         * that the client subscribes anew.
         *
         * @param brokerFilter as the broker has it
         */
        void endSession(String client, String brokerFilter);

        /**
         * The broker has a neighborhood subscription that the edge took back, as it does when a client leaves before
         * its SUBACK. The rest of the session is intact.
         *
         * @param brokerFilter as the broker has it
         */
        void unsubscribe(String client, String brokerFilter);

        /** The broker has a plain subscription that the edge does not serve. */
        void serve(Subscription plain);

        /** The broker has a topic filter of statuses that the edge does not know of. */
        void serveStatus(String client, TopicFilter statuses);

        /** The edge serves what the broker does not have. */
        void remove(Subscription subscription);

        /**
         * The session is marked with its client's ACL, but there is no security file now. The marker has to go, because
         * what is subscribed from now on need not be authorized by that ACL.
         */
        void removeAclDigest(String client, String brokerFilter);
    }

    /** Something that only one of the two has. */
    public interface Difference {
        void apply(Actions actions);
    }

    private record Unknown(String client, String brokerFilter) implements Difference {
        @Override
        public void apply(Actions actions) {
            actions.endSession(client, brokerFilter);
        }
    }

    private record Unsubscribed(String client, String brokerFilter) implements Difference {
        @Override
        public void apply(Actions actions) {
            actions.unsubscribe(client, brokerFilter);
        }
    }

    private record Unserved(Subscription plain) implements Difference {
        @Override
        public void apply(Actions actions) {
            actions.serve(plain);
        }
    }

    private record UnservedStatus(String client, TopicFilter statuses) implements Difference {
        @Override
        public void apply(Actions actions) {
            actions.serveStatus(client, statuses);
        }
    }

    private record MissingInBroker(Subscription subscription) implements Difference {
        @Override
        public void apply(Actions actions) {
            actions.remove(subscription);
        }
    }

    private record StaleAclDigest(String client, String brokerFilter) implements Difference {
        @Override
        public void apply(Actions actions) {
            actions.removeAclDigest(client, brokerFilter);
        }
    }

    /** Whether a client receives statuses on a topic filter. */
    public interface StatusFilters {
        boolean test(String client, TopicFilter statuses);
    }

    /** What the edge serves, as of one moment. */
    public record Served(List<Subscription> subscriptions, StatusFilters statusFilters) {}

    private final boolean secured;
    private Set<Difference> last = Set.of();

    /** @param secured whether there is a security file, so that clients have only what their ACL grants */
    SubscriptionDiff(boolean secured) {
        this.secured = secured;
    }

    /** Compares while no client is connected: every difference counts. */
    public List<Difference> initial(Collection<BrokerSubscription> brokers, Served served) {
        return List.copyOf(differences(brokers, served, Set.of()));
    }

    /**
     * Compares while clients come and go. If the edge serves anything for a client, it has lost nothing of that client,
     * so what it does not know was taken back on purpose. If it serves nothing, the broker may have kept a session
     * beyond its end.
     */
    public List<Difference> confirmed(Collection<BrokerSubscription> brokers, Served served) {
        Set<String> known =
                served.subscriptions().stream().map(Subscription::client).collect(Collectors.toSet());
        Set<Difference> now = differences(brokers, served, known);
        Set<Difference> before = last;
        last = now;
        return now.stream().filter(before::contains).toList();
    }

    /** @param known clients of whom the edge has lost nothing */
    private Set<Difference> differences(Collection<BrokerSubscription> brokers, Served edges, Set<String> known) {
        Set<Difference> differences = new LinkedHashSet<>();
        Set<Key> stored = new HashSet<>();
        brokers.forEach(b -> stored.add(new Key(b.client(), b.topicFilter())));
        Set<Key> served = new HashSet<>();
        for (Subscription subscription : edges.subscriptions()) {
            Key key = new Key(subscription.client(), subscription.brokerFilter());
            served.add(key);
            if (!stored.contains(key)) {
                differences.add(new MissingInBroker(subscription));
            }
        }
        for (BrokerSubscription b : brokers) {
            String filter = b.topicFilter();
            boolean serves = served.contains(new Key(b.client(), filter));
            if (HiddenTopics.isAclDigest(filter)) {
                if (!secured) {
                    differences.add(new StaleAclDigest(b.client(), filter));
                }
            } else if (HiddenTopics.isHidden(filter)) {
                if (!serves) {
                    differences.add(
                            known.contains(b.client())
                                    ? new Unsubscribed(b.client(), filter)
                                    : new Unknown(b.client(), filter));
                }
            } else if (HiddenTopics.isStatus(filter)) {
                TopicFilter statuses = TopicFilter.parse(filter);
                if (!edges.statusFilters().test(b.client(), statuses)) {
                    differences.add(new UnservedStatus(b.client(), statuses));
                }
            } else if (!serves) {
                SubscribedFilter plain = SubscribedFilter.parse(filter);
                if (!plain.topicFilter().value().startsWith("$")) {
                    differences.add(new Unserved(Subscription.plain(b.client(), plain, b.options())));
                }
            }
        }
        return differences;
    }

    /** Where a subscription is at the broker. */
    private record Key(String client, String topicFilter) {}
}
