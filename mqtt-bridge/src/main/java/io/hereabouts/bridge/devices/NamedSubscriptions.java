package io.hereabouts.bridge.devices;

import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.subscription.SubscriptionListener;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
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
public final class NamedSubscriptions implements SessionListener, SubscriptionListener {

    private static final Logger LOG = LoggerFactory.getLogger(NamedSubscriptions.class);

    private final EdgeLoop loop;
    private final EdgeMetrics metrics;
    private final Devices devices;
    private final Security security;
    private final SubscriptionTable table;

    private final ClientTable clients;

    /** The subscriptions to compare with the rules at the next tick. */
    private final Set<Subscription.Key> due = new HashSet<>();

    private final Set<Subscription.Key> underWay = new HashSet<>();
    private final Set<Subscription.Key> failed = new HashSet<>();

    public NamedSubscriptions(
            EdgeLoop loop,
            EdgeMetrics metrics,
            Devices devices,
            Security security,
            SubscriptionTable table,
            ClientTable clients) {
        this.loop = loop;
        this.metrics = metrics;
        this.devices = devices;
        this.security = security;
        this.table = table;
        this.clients = clients;
    }

    /** Starts applying changes of the rules. Must be called before the edge starts. */
    public void follow(SubscriptionService service) {
        devices.onChange(() -> loop.execute(() -> table.forEachConstrained(this::check)));
        loop.every(EdgeLoop.TICK, () -> {
            List<Subscription.Key> keys = List.copyOf(due);
            due.clear();
            keys.forEach(key -> reconcile(key, service));
        });
        loop.every(EdgeLoop.SWEEP, () -> {
            due.addAll(failed);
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

    @Override
    public void restored(String client) {
        table.ofClient(client).forEach(this::check);
    }

    /**
     * Schedules a comparison of a new subscription with the rules, because they may have changed while the
     * SUBSCRIBE was pending.
     */
    @Override
    public void subscribed(Subscription subscription, @Nullable Subscription replaced, Executor afterSuback) {
        check(subscription);
    }

    /** Schedules a comparison with the rules and the security file, if the subscription is a named one. */
    public void check(Subscription subscription) {
        if (subscription.constraint().isByTopic()) {
            due.add(subscription.key());
        }
    }

    private void reconcile(Subscription.Key key, SubscriptionService service) {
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
            suspend(served, String.valueOf(e.getMessage()), service);
            return;
        }
        Constraint wanted = filter.named().constraint();
        boolean awaitsAcl = admission == null && security.access().isPresent();
        if (awaitsAcl || wanted.demandsSame(served.constraint())) {
            return;
        }
        if (!filter.topicFilter().equals(served.topicFilter())) {
            suspend(served, "detect was added or removed, and with it the topic level for the event", service);
        } else if (served.isShared()
                && (wanted.detection() != null || wanted.whyNotShareable().isPresent())) {
            suspend(served, wanted.whyNotShareable().orElse("detect cannot be shared"), service);
        } else if (admission != null && !security.maySubscribe(admission, served.with(wanted))) {
            suspend(served, "not authorized", service);
        } else {
            replace(served, wanted, service);
        }
    }

    private void replace(Subscription served, Constraint wanted, SubscriptionService service) {
        Subscription.Key key = served.key();
        underWay.add(key);
        EdgeLoop.watch(service.replace(served, wanted).thenAccept(verdict -> {
            underWay.remove(key);
            (verdict.code() == ReasonCode.SUCCESS ? due : failed).add(key);
            if (verdict.code() != ReasonCode.SUCCESS && verdict.code() != ReasonCode.QUOTA_EXCEEDED) {
                suspend(served, verdict.reason(), service);
            }
        }));
    }

    private void suspend(Subscription served, String why, SubscriptionService service) {
        if (!served.constraint().isSuspended() && served.equals(table.get(served.key()))) {
            LOG.warn("Suspending subscription {} of client {}: {}", served.subscribed(), served.client(), why);
            metrics.refused("subscribe", "suspended");
            service.suspend(served);
        }
    }
}
