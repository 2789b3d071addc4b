package io.hereabouts.bridge.devices;

import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the named subscriptions (those below {@code hereabouts/in/}) up to date with the rules. When a
 * definition changes, its subscriptions are replaced as if their clients had subscribed again.
 *
 * <p>A subscription that would now be refused is {@linkplain Constraint#isSuspended suspended} until the rules
 * and the security file allow it again. It is not removed, because MQTT cannot notify a client that one subscription
 * has ended, so the client would never subscribe again. Confined to the edge loop, except for {@link #parse}.
 */
public final class NamedSubscriptions {

    private static final Logger LOG = LoggerFactory.getLogger(NamedSubscriptions.class);

    private final EdgeMetrics metrics;
    private final Devices devices;
    private final Security security;
    private final Subscriptions subscriptions;
    private final SubscriptionTable table;

    private final ClientTable clients;
    private final SubscriptionService service;
    private final Set<Subscription.Key> underWay = new HashSet<>();
    private final Set<Subscription.Key> failed = new HashSet<>();

    public NamedSubscriptions(
            EdgeLoop loop,
            EdgeMetrics metrics,
            Devices devices,
            Security security,
            Subscriptions subscriptions,
            ClientTable clients,
            SubscriptionService service) {
        this.metrics = metrics;
        this.devices = devices;
        this.security = security;
        this.subscriptions = subscriptions;
        this.table = subscriptions.table();
        this.clients = clients;
        this.service = service;
        devices.onChange(() -> loop.execute(() -> table.forEachConstrained(subscriptions::checkIfNamed)));
        loop.every(EdgeLoop.TICK, () -> subscriptions.takeNamedToCheck().forEach(this::reconcile));
        loop.every(EdgeLoop.SWEEP, () -> {
            failed.forEach(this::checkAgain);
            failed.clear();
        });
    }

    /**
     * Parses the topic filter of a named subscription against the current rules; see {@link NamedFilter#parse}.
     * Thread-safe.
     */
    public NamedFilter parse(TopicFilter subscribed, String client, @Nullable String user) {
        return NamedFilter.parse(subscribed, devices.current(), client, user);
    }

    private void checkAgain(Subscription.Key key) {
        Optional.ofNullable(table.get(key)).ifPresent(subscriptions::checkIfNamed);
    }

    private void reconcile(Subscription.Key key) {
        Subscription served = table.get(key);
        if (served == null || !served.constraint().isByTopic() || underWay.contains(key)) {
            return;
        }
        StoredAdmission admission = clients.of(key.client()).admission();
        String user = admission == null ? clients.userOf(key.client()) : admission.getUser();
        NamedFilter filter;
        try {
            filter = parse(served.subscribed().topicFilter(), key.client(), user);
        } catch (IllegalArgumentException e) {
            suspend(served, String.valueOf(e.getMessage()));
            return;
        }
        Constraint wanted = filter.named().constraint();
        boolean awaitsAcl = admission == null && security.access().isPresent();
        if (awaitsAcl || wanted.demandsSame(served.constraint())) {
            return;
        }
        if (!filter.topicFilter().equals(served.topicFilter())) {
            suspend(served, "detect was added or removed, and with it the topic level for the event");
        } else if (served.isShared()
                && (wanted.detection() != null || wanted.whyNotShareable().isPresent())) {
            suspend(served, wanted.whyNotShareable().orElse("detect cannot be shared"));
        } else if (admission != null && !security.maySubscribe(admission, served.with(wanted))) {
            suspend(served, "not authorized");
        } else {
            replace(served, wanted);
        }
    }

    private void replace(Subscription served, Constraint wanted) {
        Subscription.Key key = served.key();
        underWay.add(key);
        EdgeLoop.watch(service.replace(served, wanted).thenAccept(verdict -> {
            underWay.remove(key);
            if (verdict.code() == ReasonCode.SUCCESS) {
                checkAgain(key);
                return;
            }
            failed.add(key);
            if (verdict.code() != ReasonCode.QUOTA_EXCEEDED) {
                suspend(served, verdict.reason());
            }
        }));
    }

    private void suspend(Subscription served, String why) {
        if (!served.constraint().isSuspended() && served.equals(table.get(served.key()))) {
            LOG.warn("Suspending subscription {} of client {}: {}", served.subscribed(), served.client(), why);
            metrics.refused("subscribe", "suspended");
            service.suspend(served);
        }
    }
}
