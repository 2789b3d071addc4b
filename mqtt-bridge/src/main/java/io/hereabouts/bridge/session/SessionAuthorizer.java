package io.hereabouts.bridge.session;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Grants;
import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.subscription.SubscriptionListener;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.index.Deadlines;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.subscription.Subscription;
import io.hereabouts.security.AccessControl;
import io.hereabouts.security.Acl;
import io.hereabouts.security.Admission;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Removes the subscriptions that the security file no longer allows, and ends the sessions of users who have no grant
 * left or may no longer use the client id. Nothing else is changed or stored. This work can take minutes, because
 * confidentiality does not depend on it: each message and each will is authorized when it is sent.
 *
 * <p>A session is checked when the file changes, when the session is restored, and when its client connects. This class
 * also sets the {@link Grants} of each session, so it must precede the session listeners that use them. Confined to the
 * edge loop.
 */
public final class SessionAuthorizer implements SessionListener, SubscriptionListener {

    /** The number of sessions and subscriptions that are checked in one tick. Deliveries wait during that time. */
    private static final int CHECKS_PER_TICK = 1_000;

    /**
     * The number of reload intervals for which an offline session and its forbidden subscriptions are kept. An operator
     * who corrects a mistake in the security file within this time loses no subscriptions and no messages.
     */
    private static final int GRACE_RELOADS = 60;

    private final long graceMillis;
    private final InstantSource monotonic;
    private final EdgeMetrics metrics;
    private final Security security;
    private final ClientTable table;
    private final Subscriptions subscriptions;

    /** For each connected client, the {@linkplain AccessControl#version version} of the file at its CONNACK. */
    private final Map<String, Long> connected = new HashMap<>();

    /** The clients that are checked before all others, because they are connected. */
    private final SequencedSet<String> urgent = new LinkedHashSet<>();

    private final Deque<String> restored = new ArrayDeque<>();

    /** The clients whose session or subscriptions are forbidden, with the time at which these are removed. */
    private final Deadlines<String> postponed = new Deadlines<>();

    /** The rest of the current pass over all sessions. A further reload does not restart the pass, but adds one. */
    private Iterator<ClientDirectory.Entry> pass = Collections.emptyIterator();

    private boolean needsPass;

    /** The version of the file at the last tick. */
    private long version;

    public SessionAuthorizer(
            EdgeConfig config,
            InstantSource monotonic,
            EdgeMetrics metrics,
            Security security,
            ClientTable table,
            Subscriptions subscriptions) {
        this.graceMillis = config.security()
                .map(file -> GRACE_RELOADS * file.reload().toMillis())
                .orElse(0L);
        this.monotonic = monotonic;
        this.metrics = metrics;
        this.security = security;
        this.table = table;
        this.subscriptions = subscriptions;
        this.version = security.access().map(AccessControl::version).orElse(0L);
    }

    @Override
    public void restored(String client) {
        setGrants(client);
        if (security.access().isPresent()) {
            restored.add(client);
        }
    }

    @Override
    public void connected(String client) {
        setGrants(client);
        security.access().ifPresent(access -> {
            connected.put(client, access.version());
            urgent.add(client);
        });
    }

    /** Checks a new subscription, because the security file may have changed while the SUBSCRIBE was pending. */
    @Override
    public void subscribed(Subscription subscription, @Nullable Subscription replaced, Executor afterSuback) {
        String client = subscription.client();
        StoredAdmission stored = table.of(client).admission();
        if (stored != null && !security.maySubscribe(stored, subscription)) {
            urgent.add(client);
        }
    }

    @Override
    public void offline(String client) {
        setGrants(client);
        connected.remove(client);
    }

    @Override
    public void removed(String client) {
        urgent.remove(client);
        postponed.remove(client);
    }

    private void setGrants(String client) {
        AccessControl access = security.access().orElse(null);
        table.grant(client, access == null ? Grants.ALL : new SessionGrants(access, client, table.of(client)));
    }

    private boolean hasFileChangedSinceConnect(String client) {
        Long atConnect = connected.get(client);
        return atConnect != null && atConnect != security.access().orElseThrow().version();
    }

    void tick(Sessions sessions) {
        if (security.access().isEmpty()) {
            return;
        }
        long current = security.access().get().version();
        if (current != version) {
            version = current;
            urgent.addAll(connected.keySet());
            needsPass = true;
        }
        postponed.takeDue(monotonic.millis(), client -> check(client, /* isDue= */ true, sessions));
        if (needsPass && !pass.hasNext()) {
            needsPass = false;
            pass = sessions.directory.all().iterator();
        }
        int checks = 0;
        while (checks < CHECKS_PER_TICK && (!urgent.isEmpty() || !restored.isEmpty() || pass.hasNext())) {
            String client = takeNext();
            checks += 1 + subscriptions.table().countOf(client);
            check(client, table.of(client).isConnected(), sessions);
        }
    }

    private String takeNext() {
        if (urgent.isEmpty()) {
            return restored.isEmpty() ? pass.next().client() : restored.remove();
        }
        String client = urgent.getFirst();
        urgent.remove(client);
        return client;
    }

    /** @param isDue false to begin the grace period instead of removing anything */
    private void check(String client, boolean isDue, Sessions sessions) {
        StoredAdmission stored = table.of(client).admission();
        if (stored == null) {
            return;
        }
        AccessControl access = security.access().orElseThrow();
        Admission admission = Admission.of(client, stored);
        Acl acl = access.aclOfRoles(admission).filter(Acl::hasGrants).orElse(null);
        if (acl == null || !access.mayUseClientId(admission)) {
            // A connected client is left to the authenticator, which disconnects it with a more specific reason code.
            if (!isDue || table.of(client).isConnected()) {
                beginGracePeriod(client);
            } else if (sessions.coordinator.revoke(
                    client,
                    acl == null
                            ? "its user has been removed, or has no grants"
                            : "its user may no longer use the client id")) {
                metrics.session("revoked");
            }
            return;
        }
        boolean isFinished = true;
        for (Subscription each : subscriptions.table().ofClient(client)) {
            // A suspended subscription resumes if the file allows it again.
            subscriptions.checkIfNamed(each);
            Optional<String> reason = security.whyForbidden(admission, acl, each);
            if (reason.isEmpty()) {
                continue;
            }
            // A session that catches up needs the subscription to find its queued messages, some of which may still be
            // allowed. A shared subscription would take messages away from the other members in the meantime.
            boolean isNeeded = table.of(client).isCatchingUp() && !each.isShared();
            if ((isDue && !isNeeded) || !access.mayJoinGroup(admission, each)) {
                revoke(each, reason.get(), sessions);
            } else {
                isFinished = false;
            }
        }
        if (isFinished) {
            postponed.remove(client);
        } else if (isDue) {
            postponed.put(client, monotonic.millis() + EdgeLoop.SWEEP.toMillis());
        } else {
            beginGracePeriod(client);
        }
    }

    private void beginGracePeriod(String client) {
        if (!postponed.contains(client)) {
            postponed.put(client, monotonic.millis() + graceMillis);
        }
    }

    private void revoke(Subscription forbidden, String reason, Sessions sessions) {
        String client = forbidden.client();
        security.audit().subscriptionRevoked(client, reason);
        if (forbidden.constraint().isByTopic()) {
            metrics.refused("subscribe", "suspended");
            subscriptions.suspend(forbidden, monotonic.millis());
            var _ = sessions.storage.store(client);
            return;
        }
        subscriptions.remove(List.of(forbidden.key()));
        var _ = sessions.storage.store(client);
        // A DISCONNECT is the only way in which MQTT can notify a client that a subscription has ended.
        if (hasFileChangedSinceConnect(client)) {
            connected.remove(client);
            metrics.refused("connection", "acl_changed");
            sessions.coordinator.disconnect(client, /* endsSession= */ false, reason);
        }
    }
}
