package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.filter.ContentFilter;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.LruCache;
import io.hereabouts.bridge.runtime.TimeBudget;
import io.hereabouts.bridge.subscription.Constraint;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tests subscriptions against a message: its geofence against their clients, and their geofences and content filters
 * against it (GeoBroker's producer check and consumer check). The time that polygons and content filters take is
 * charged to their clients. Those of a client that has used up its {@link TimeBudget} are skipped and counted, so that
 * it cannot stall the others. Owned by the edge's thread.
 */
final class ExactTests {

    private static final long MAX_BUDGET_BYTES = 16L << 20;
    private static final int BUDGET_BYTES = 120;

    private static final class Account {
        final TimeBudget budget;
        long lastMessage = -1;
        long lastDropped = -1;

        Account(long now) {
            this.budget = new TimeBudget(now);
        }
    }

    private final SubscriptionTable table;
    private final EdgeMetrics metrics;
    private final LongSupplier nanos;
    private final DropLog log = new DropLog();
    private final LruCache<String, Account> accounts =
            new LruCache<>(MAX_BUDGET_BYTES, (client, account) -> BUDGET_BYTES + 2 * client.length());
    private @Nullable Message current;
    private ContentFilter.@Nullable Input input;
    private long messages;

    /** @param nanos a monotonic clock */
    ExactTests(SubscriptionTable table, EdgeMetrics metrics, LongSupplier nanos) {
        this.table = table;
        this.metrics = metrics;
        this.nanos = nanos;
    }

    /** Whether the client is inside the message's geofence, if that has one. A field edge tests its clients itself. */
    boolean isInside(String client, Message message) {
        return message.geofence() == null
                || UplinkProtocol.isFieldEdge(client)
                || table.locations().isInside(client, message.geofence());
    }

    /** Whether the message meets the subscription's geofence and content filter. */
    boolean meets(Subscription subscription, Message message) {
        Constraint constraint = subscription.constraint();
        Area area = table.areaOf(subscription);
        Location location = message.location();
        if (constraint.isFenced() && (area == null || location == null)) {
            return false;
        }
        if (constraint.contentFilter() == null && (area == null || area.isCheap())) {
            return covers(area, location);
        }
        return meets(subscription, message, area);
    }

    /** Whether the message meets the subscription's content filter, wherever it is. */
    boolean passes(Subscription subscription, Message message) {
        return subscription.constraint().contentFilter() == null || meets(subscription, message, null);
    }

    private boolean meets(Subscription subscription, Message message, @Nullable Area area) {
        select(message);
        ContentFilter filter = subscription.constraint().contentFilter();
        if (filter != null) {
            content(message).prepare(filter);
        }
        return charged(
                subscription.client(),
                subscription.options().qos(),
                message,
                () -> covers(area, message.location()) && isTrue(filter, message));
    }

    /** Detects the events of a message, unless the client has used up its time. */
    void detect(String client, Message message, Runnable detection) {
        select(message);
        charged(client, message.publication().getQos(), message, () -> {
            detection.run();
            return true;
        });
    }

    private boolean charged(String client, int qos, Message message, BooleanSupplier test) {
        long begin = nanos.getAsLong();
        Account account = account(client, begin);
        if (!account.budget.isAvailable(begin)) {
            if (account.lastDropped != messages) {
                account.lastDropped = messages;
                metrics.dropped(
                        DropReason.TOO_COSTLY,
                        Math.min(qos, message.publication().getQos()));
                log.dropped(
                        client,
                        DropReason.TOO_COSTLY,
                        "its geofences and content filters take too long",
                        TimeUnit.NANOSECONDS.toMillis(begin));
            }
            return false;
        }
        boolean result = test.getAsBoolean();
        account.budget.spend(nanos.getAsLong() - begin);
        return result;
    }

    @SuppressWarnings("ReferenceEquality") // the same delivery
    private void select(Message message) {
        if (message != current) {
            current = message;
            input = null;
            messages++;
        }
    }

    private Account account(String client, long now) {
        Account account = accounts.get(client);
        if (account == null) {
            account = new Account(now);
            accounts.put(client, account);
        }
        if (account.lastMessage != messages) {
            account.lastMessage = messages;
            account.budget.spend(-TimeBudget.NANOS_PER_MESSAGE);
        }
        return account;
    }

    private static boolean covers(@Nullable Area area, @Nullable Location location) {
        return area == null || (location != null && area.covers(location));
    }

    private boolean isTrue(@Nullable ContentFilter filter, Message message) {
        if (filter == null) {
            return true;
        }
        ContentFilter.Verdict verdict = content(message).test(filter);
        if (verdict == ContentFilter.Verdict.FAILED) {
            metrics.filterFailed();
        }
        return verdict == ContentFilter.Verdict.TRUE;
    }

    private ContentFilter.Input content(Message message) {
        input = input == null ? message.content() : input;
        return input;
    }
}
