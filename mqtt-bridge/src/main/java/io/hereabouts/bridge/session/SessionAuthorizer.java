package io.hereabouts.bridge.session;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.ClientAttributes;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Grants;
import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.subscription.SubscriptionListener;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.edgeapi.security.AccessControl;
import io.hereabouts.edgeapi.security.Acl;
import io.hereabouts.edgeapi.security.Admission;
import io.hereabouts.edgeapi.subscription.Constraint;
import io.hereabouts.edgeapi.subscription.Subscription;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.StoredAdmission;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Ends the sessions that the security file no longer allows:
 *
 * <ul>
 *   <li>offline sessions whose user's ACL has changed;
 *   <li>sessions with a share name that is now reserved for other clients;
 *   <li>sessions with a stage filter or a moving entity that is no longer granted.
 * </ul>
 *
 * <p>Sessions are checked when the file changes and when they are restored. This class also sets the
 * {@link Grants} of each session, so it must precede the session listeners that use them. Confined to the edge loop.
 */
public final class SessionAuthorizer implements SessionListener, SubscriptionListener {

    static final String ACL_CHANGED = "the client's ACL has changed";

    /** The number of sessions checked in one tick. This takes 20 s for 100,000 sessions, and delays no deliveries. */
    private static final int CHECKS_PER_TICK = 500;

    /**
     * The number of reload intervals for which an offline session is kept after it has lost its rights. An operator who
     * corrects a mistake in the security file within this time loses no queued messages.
     */
    private static final int GRACE_RELOADS = 60;

    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final EdgeMetrics metrics;
    private final Security security;
    private final ClientTable table;
    private final SubscriptionTable subscriptions;
    private final Set<String> unchecked = new LinkedHashSet<>();

    /**
     * For each client id, the time at which its session was first found to have lost its rights, in milliseconds since
     * 1970.
     */
    private final Map<String, Long> outdatedSince = new HashMap<>();

    public SessionAuthorizer(
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            Security security,
            ClientTable table,
            SubscriptionTable subscriptions) {
        this.config = config;
        this.loop = loop;
        this.metrics = metrics;
        this.security = security;
        this.table = table;
        this.subscriptions = subscriptions;
    }

    /** Starts checking sessions after each change of the security file, if any. Call it before the edge starts. */
    public void follow(SessionService sessions) {
        security.access().ifPresent(access -> {
            access.onChange(() -> loop.execute(() -> unchecked.addAll(table.admittedClients())));
            loop.every(EdgeLoop.TICK, () -> {
                for (String client : unchecked.stream().limit(CHECKS_PER_TICK).toList()) {
                    unchecked.remove(client);
                    check(client, access, sessions);
                }
            });
        });
    }

    @Override
    public void restored(String client) {
        setGrants(client);
        checkLater(client);
    }

    /**
     * Schedules a check of the session if the subscription is shared or needs a permission, because the security file
     * may have changed while the SUBSCRIBE was pending.
     */
    @Override
    public void subscribed(Subscription subscription, @Nullable Subscription replaced, Executor afterSuback) {
        if (subscription.isShared()
                || subscription.constraint().followsPosition()
                || NeighborhoodDescriptor.hasFilter(subscription.constraint().descriptor())) {
            checkLater(subscription.client());
        }
    }

    /**
     * Sets the session's grants again and schedules a check, because a session that was restored without an admission
     * gets one when its client connects.
     */
    @Override
    public void connected(String client) {
        setGrants(client);
        checkLater(client);
    }

    @Override
    public void removed(String client) {
        outdatedSince.remove(client);
    }

    private void setGrants(String client) {
        ClientAttributes attributes = table.of(client);
        Optional<AccessControl> access = security.access();
        if (access.isPresent()) {
            table.grant(client, new SessionGrants(access.get(), client, attributes.admission()));
        } else if (attributes.user() == null) {
            // A session that has a user began at an edge with a security file, and gains no rights by moving here.
            table.grant(client, Grants.ALL);
        }
    }

    private static final class SessionGrants implements Grants {
        private final AccessControl access;
        private final String client;
        private final @Nullable StoredAdmission stored;

        /** The user's current ACL, cached because every exit and cross event needs it. Null for a removed user. */
        private @Nullable Acl acl;

        /** The {@linkplain AccessControl#version version} that the ACL was derived from; -1 before the first use. */
        private long aclVersion = -1;

        /**
         * @param stored how the client was authenticated; null for a session that was restored without this
         *     information. Such a session has no grants until its client connects again.
         */
        SessionGrants(AccessControl access, String client, @Nullable StoredAdmission stored) {
            this.access = access;
            this.client = client;
            this.stored = stored;
        }

        @Override
        public boolean mayInspect(NeighborhoodId neighborhood) {
            return stored != null && access.mayInspect(Admission.of(client, stored), neighborhood);
        }

        @Override
        public boolean mayFollowReferences(NeighborhoodId neighborhood) {
            return stored != null && access.mayFollowReferences(Admission.of(client, stored), neighborhood);
        }

        @Override
        public boolean mayReadTopic(String topic) {
            long version = access.version();
            if (stored != null && version != aclVersion) {
                acl = access.aclOfRoles(Admission.of(client, stored)).orElse(null);
                aclVersion = version;
            }
            return acl != null && acl.mayReadTopic(topic);
        }
    }

    private void checkLater(String client) {
        if (security.access().isPresent()) {
            unchecked.add(client);
        }
    }

    private void check(String client, AccessControl access, SessionService sessions) {
        StoredAdmission stored = table.of(client).admission();
        if (stored == null) {
            return;
        }
        Admission admission = Admission.of(client, stored);
        Optional<String> lost =
                lostPermission(subscriptions.ofClient(client), each -> access.missingPermission(admission, each));
        String reason;
        if (!access.hasSameAcl(admission, stored.getAclDigest())) {
            // A connected client is left to the authenticator, which disconnects it at once with a more specific reason
            // code.
            if (table.of(client).isConnected() || isInGracePeriod(client)) {
                checkLater(client);
                return;
            }
            reason = ACL_CHANGED;
        } else if (!subscriptions.ofClient(client).stream().allMatch(each -> access.mayJoinGroup(admission, each))) {
            reason = "a share name of the client's subscriptions is now reserved for others";
        } else if (lost.isPresent()) {
            if (!table.of(client).isConnected() && isInGracePeriod(client)) {
                checkLater(client);
                return;
            }
            reason = lost.get();
        } else {
            outdatedSince.remove(client);
            return;
        }
        if (sessions.revoke(client, reason)) {
            metrics.session("revoked");
        }
    }

    /** Returns the reason for ending a session if one of its subscriptions needs a permission that is missing. */
    static Optional<String> lostPermission(
            List<Subscription> ofSession, Function<Constraint, Optional<String>> missing) {
        return ofSession.stream()
                .flatMap(each -> missing.apply(each.constraint()).stream())
                .findFirst()
                .map(needed -> needed + ", which the client no longer has");
    }

    private boolean isInGracePeriod(String client) {
        long reloadMillis = config.security().orElseThrow().reload().toMillis();
        return MONOTONIC.millis() - outdatedSince.computeIfAbsent(client, first -> MONOTONIC.millis())
                < GRACE_RELOADS * reloadMillis;
    }
}
