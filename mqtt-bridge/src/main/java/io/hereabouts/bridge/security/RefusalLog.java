package io.hereabouts.bridge.security;

import io.hereabouts.edgeapi.EdgeSummary.Refusal;
import io.hereabouts.security.Audit;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Tells the operator about refused packets and closed connections, because MQTT 3 cannot tell the client, and few
 * devices show the reason strings of MQTT 5. It writes the refusals and the recurring mistakes of clients to the audit
 * log, and keeps the latest {@value #MAX_ENTRIES} for {@code doctor} and the console. Thread-safe.
 */
public final class RefusalLog {

    private static final int MAX_ENTRIES = 50;

    /** The limit on entries with the same address and reason, so that random client ids do not displace all others. */
    private static final int MAX_SIMILAR = 5;

    private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);
    private static final Duration PROBLEM_INTERVAL = Duration.ofSeconds(10);
    private static final Duration MAX_AGE = Duration.ofHours(1);

    /** The reasons that apply to all clients at once. The edge logs these conditions, and not each affected client. */
    private static final Set<String> OUTAGES = Set.of("kafka_down", "disk_full", "journal_full", "stopping");

    /** This reason is normal for devices on mobile networks. Only the metrics count it. */
    private static final String KEEP_ALIVE = "keep_alive";

    /** This reason is normal too, unless it recurs; see {@link Takeovers}. */
    private static final String TAKEN_OVER = "taken_over";

    /** The sender of a refused packet. The client id and the user name are empty if they are unknown. */
    public record Sender(String client, String user, String address) {}

    private record Key(String client, String address, String reason) {}

    private record Entry(Refusal refusal, long refusedAtNanos, long loggedAtNanos) {}

    private final Audit denials;

    /** A second log with its own rate limit, so that faulty devices cannot suppress the lines about denied access. */
    private final Audit faults;

    private final InstantSource clock;
    private final LongSupplier nanoTime;

    /** The entries in the order of their latest refusals. */
    private final SequencedMap<Key, Entry> entries = new LinkedHashMap<>();

    /** The time of the last line about each kind of {@link #problem}, in nanoseconds. */
    private final Map<String, Long> problemLoggedAt = new HashMap<>();

    private final Takeovers takeovers = new Takeovers();

    RefusalLog(Audit denials, Audit faults, InstantSource clock, LongSupplier nanoTime) {
        this.denials = denials;
        this.faults = faults;
        this.clock = clock;
        this.nanoTime = nanoTime;
    }

    /** Records and logs a denial of access. The parameters are those of {@link Audit#denied}. */
    public void denied(Sender sender, String packet, String reason, String detail) {
        remember(sender, reason, detail, 1);
        denials.denied(packet, sender.client(), sender.user(), sender.address(), reason, detail);
    }

    /** Records any other refusal. If the sender is refused again for this reason, only one line a minute is logged. */
    public void refused(Sender sender, String packet, String reason, String detail) {
        if (reason.equals(TAKEN_OVER)) {
            addTakeover(sender.client()).ifPresent(all -> problem(sender, reason, all.description(), all.count()));
        } else if (!OUTAGES.contains(reason) && !reason.equals(KEEP_ALIVE) && remember(sender, reason, detail, 1)) {
            faults.denied(packet, sender.client(), sender.user(), sender.address(), reason, detail);
        }
    }

    /**
     * Records a mistake of a client that causes no refusal. A whole fleet can make the same mistake, so only the
     * latest few clients are kept for each reason, and only one line is logged in ten seconds.
     *
     * @param count how often the mistake has occurred in all
     */
    public void problem(Sender sender, String reason, String detail, long count) {
        if (rememberProblem(sender, reason, detail, count)) {
            faults.clientProblem(sender.client(), sender.user(), sender.address(), reason, detail);
        }
    }

    private synchronized boolean rememberProblem(Sender sender, String reason, String detail, long count) {
        long now = nanoTime.getAsLong();
        Long loggedAt = problemLoggedAt.putIfAbsent(reason, now);
        boolean isDue = remember(sender, reason, detail, count)
                && (loggedAt == null || now - loggedAt >= PROBLEM_INTERVAL.toNanos());
        if (isDue) {
            problemLoggedAt.put(reason, now);
        }
        return isDue;
    }

    /** Returns a description of the takeovers of a client id, if they suggest that several devices are using it. */
    public synchronized Optional<String> sharedId(String client) {
        return takeovers.abnormal(client, nanoTime.getAsLong()).map(Takeovers.Series::description);
    }

    private synchronized Optional<Takeovers.Series> addTakeover(String client) {
        long now = nanoTime.getAsLong();
        takeovers.add(client, now);
        return takeovers.abnormal(client, now);
    }

    /** Adds or updates an entry, and returns whether a line in the log is due. */
    private synchronized boolean remember(Sender sender, String reason, String detail, long minCount) {
        long now = nanoTime.getAsLong();
        var key = new Key(Audit.escaped(sender.client()), sender.address(), reason);
        Entry earlier = entries.remove(key);
        if (earlier == null) {
            evictFor(key);
        }
        long count = Math.max(minCount, earlier == null ? 1 : earlier.refusal().count() + 1);
        var refusal = new Refusal(
                clock.instant().toString(), count, key.client(), key.address(), reason, Audit.escaped(detail));
        if (earlier != null && now - earlier.loggedAtNanos() < LOG_INTERVAL.toNanos()) {
            entries.put(key, new Entry(refusal, now, earlier.loggedAtNanos()));
            return false;
        }
        entries.put(key, new Entry(refusal, now, now));
        return true;
    }

    private void evictFor(Key added) {
        boolean isProblem = problemLoggedAt.containsKey(added.reason());
        List<Key> similar = entries.keySet().stream()
                .filter(key -> key.reason().equals(added.reason())
                        && (isProblem || key.address().equals(added.address())))
                .toList();
        if (similar.size() >= MAX_SIMILAR) {
            entries.remove(similar.get(0));
        } else if (entries.size() >= MAX_ENTRIES) {
            entries.pollFirstEntry();
        }
    }

    /** Returns the latest refusals of the last hour, the newest first. */
    public synchronized List<Refusal> recent() {
        entries.values().removeIf(entry -> nanoTime.getAsLong() - entry.refusedAtNanos() > MAX_AGE.toNanos());
        return entries.sequencedValues().reversed().stream().map(Entry::refusal).toList();
    }
}
