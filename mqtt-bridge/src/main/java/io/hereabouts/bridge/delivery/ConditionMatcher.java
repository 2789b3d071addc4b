package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.LruCache;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.mqtt.ClearedContent;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tests messages against the {@link Conditions} that routers leave to the edge. The subscriber must be inside the
 * message's geofence (GeoBroker's producer check). The message must also pass the subscription's geofence and content
 * filter (the consumer check).
 *
 * <p>The CPU time for polygons and content filters is charged to the subscriber. If a client exceeds its
 * {@linkplain CpuQuotas quota}, its session is aborted, so that the client neither delays other clients nor misses
 * messages unnoticed. Owned by the edge loop.
 */
final class ConditionMatcher {

    private static final Logger LOG = LoggerFactory.getLogger(ConditionMatcher.class);

    private static final long CLIENT_NANOS_PER_MESSAGE = 50_000;
    private static final long USER_NANOS_PER_MESSAGE = 200_000;

    /**
     * The CPU time that each byte of a message adds to the quota of the subscriber's user. Without it, large messages
     * would exhaust the quota of a subscriber with an ordinary content filter.
     */
    private static final long USER_NANOS_PER_BYTE = 500;

    private static final long MAX_CACHE_BYTES = 32L << 20;
    private static final int ACCOUNT_BYTES = 180;

    private static final ClientTable.Abort TOO_COSTLY = new ClientTable.Abort(
            "too_costly",
            ReasonCode.QUOTA_EXCEEDED,
            "the session has ended because its geofences and content filters take too much CPU time; use simpler ones");

    private final class Account {
        final @Nullable String user;
        final CpuQuotas.Quota quota;
        long lastMessage = -1;
        long lastDropped = -1;

        Account(String client) {
            this.user = sessions.userOf(client);
            this.quota = quotas.open(client, user);
        }
    }

    /** Notes the content filters that cannot be evaluated. Delivery needs no other reason for a result. */
    private final class FilterFailures implements Conditions.Findings {
        @Override
        public boolean wantsAll() {
            return false;
        }

        @Override
        public void messageGeofence(Containment ofSubscriber) {}

        @Override
        public void geofence(Containment ofMessage) {}

        @Override
        public void movingStage(Containment ofMessage) {}

        @Override
        public void contentFilter(ContentFilter filter, ContentFilter.Verdict verdict) {
            if (verdict == ContentFilter.Verdict.FAILED) {
                metrics.filterFailed();
            }
            // A message that clears a retained message can pass a filter that cannot be evaluated.
            if (ClearedContent.in(Objects.requireNonNull(current).publication()) == null) {
                failingFilters.tested(Objects.requireNonNull(tested), verdict);
            }
        }
    }

    private final Conditions.Findings findings = new FilterFailures();
    private final SubscriptionTable table;
    private final ClientTable sessions;
    private final EdgeMetrics metrics;
    private final CpuQuotas quotas;
    private final LruCache<String, Account> accounts =
            new LruCache<>(MAX_CACHE_BYTES, (client, account) -> ACCOUNT_BYTES + 2 * client.length());
    private final FailingFilters failingFilters;
    private @Nullable Subscription tested;
    private @Nullable Message current;
    private ContentFilter.@Nullable Input input;
    private long messages;

    ConditionMatcher(SubscriptionTable table, ClientTable sessions, EdgeMetrics metrics, CpuQuotas quotas) {
        this.table = table;
        this.sessions = sessions;
        this.metrics = metrics;
        this.quotas = quotas;
        this.failingFilters = new FailingFilters(table);
        table.onChange(failingFilters);
    }

    FailingFilters failingFilters() {
        return failingFilters;
    }

    /** Returns whether the client is inside the geofence of a message; always true if that is null. */
    boolean isInside(String client, @Nullable Area geofence) {
        return geofence == null || Conditions.isInside(client, table.locations().of(client), geofence, findings);
    }

    /**
     * Returns whether the message is inside the subscription's geofence and passes its content filter.
     *
     * @param geofence the area to use for the subscription's geofence; null for its current area
     */
    boolean meetsConstraint(Subscription subscription, Message message, @Nullable Area geofence) {
        if (!(subscription.constraint() instanceof Constraint.TestedAtEdge constraint)) {
            return true;
        }
        Conditions now = Conditions.of(subscription, table);
        Conditions conditions = geofence == null ? now : new Conditions(constraint, geofence, now.movingStage());
        if (constraint.isFenced() && (message.location() == null || conditions.lackArea())) {
            // The message cannot pass, so the client is not charged for a test.
            return false;
        }
        BooleanSupplier test = () -> conditions.areMet(message.location(), () -> content(message), findings);
        return conditions.areCheap() ? test.getAsBoolean() : runWithinQuota(subscription, message, test);
    }

    /** Returns whether the subscription's areas cover a location that the message names, such as its next one. */
    boolean covers(Subscription subscription, Message message, @Nullable Location location) {
        Conditions conditions = Conditions.of(subscription, table);
        BooleanSupplier test = () -> conditions.cover(location);
        return conditions.areCheap() ? test.getAsBoolean() : runWithinQuota(subscription, message, test);
    }

    /** Returns whether the message passes the subscription's content filter. The geofence is not tested. */
    boolean passesContentFilter(Subscription subscription, Message message) {
        if (subscription.constraint().contentFilter() == null) {
            return true;
        }
        Conditions conditions = Conditions.of(subscription, table);
        return runWithinQuota(
                subscription, message, () -> conditions.passesContentFilter(() -> content(message), findings));
    }

    /**
     * Runs the event detection of a client for a message, and charges the CPU time to that client. If the client has
     * exceeded its quota, aborts its session instead.
     */
    void detect(String client, Message message, Runnable detection) {
        select(message);
        runWithinQuota(client, message.publication().getQos(), message, 0, () -> {
            detection.run();
            return true;
        });
    }

    private boolean runWithinQuota(Subscription subscription, Message message, BooleanSupplier test) {
        select(message);
        tested = subscription;
        ContentFilter filter = subscription.constraint().contentFilter();
        if (filter != null) {
            content(message).prepare(filter);
        }
        long estimate = filter == null ? 0 : content(message).worstCaseNanos(filter);
        return runWithinQuota(subscription.client(), subscription.options().qos(), message, estimate, test);
    }

    /**
     * Runs a test, charges its CPU time to the client, and returns its result. If the client has exceeded its quota or
     * the test throws, aborts the client's session and returns false.
     *
     * @param estimate the worst-case duration of the test in nanoseconds, or 0 if it is unknown
     */
    private boolean runWithinQuota(String client, int qos, Message message, long estimate, BooleanSupplier test) {
        Account account = account(client, message);
        if (!sessions.isAborted(client)) {
            if (account.quota.tryStart(estimate)) {
                try {
                    return test.getAsBoolean();
                } catch (TooComplexException e) {
                    LOG.debug(
                            "Client {} has exceeded the work limit for testing one location: {}",
                            client,
                            e.getMessage());
                } catch (RuntimeException | StackOverflowError e) {
                    // Only this session is ended. Stopping the edge would not help, because the edge that restores the
                    // session would fail on the same message.
                    LOG.error("Unexpected error while testing a message for client {}", client, e);
                    sessions.abort(client, ClientTable.Abort.BUG);
                    return false;
                } finally {
                    account.quota.stop();
                }
            }
            sessions.abort(client, TOO_COSTLY);
            // The client's next session starts with a fresh CPU quota. The quota that all clients of its user share
            // stays overdrawn.
            account = new Account(client);
            accounts.put(client, account);
        }
        if (account.lastDropped != messages) {
            account.lastDropped = messages;
            metrics.dropped(
                    DropReason.TOO_COSTLY, Math.min(qos, message.publication().getQos()));
        }
        return false;
    }

    @SuppressWarnings("ReferenceEquality") // the same delivery
    private void select(Message message) {
        if (message != current) {
            current = message;
            input = null;
            messages++;
        }
    }

    private Account account(String client, Message message) {
        Account account = accounts.get(client);
        if (account == null || !Objects.equals(account.user, sessions.userOf(client))) {
            account = new Account(client);
            accounts.put(client, account);
        }
        if (account.lastMessage != messages) {
            account.lastMessage = messages;
            account.quota.earn(CLIENT_NANOS_PER_MESSAGE);
            account.quota.earnForUser(
                    messages,
                    USER_NANOS_PER_MESSAGE
                            + USER_NANOS_PER_BYTE * content(message).size());
        }
        return account;
    }

    private ContentFilter.Input content(Message message) {
        input = input == null ? message.content() : input;
        return input;
    }
}
