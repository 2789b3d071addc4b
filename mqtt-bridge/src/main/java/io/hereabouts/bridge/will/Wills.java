package io.hereabouts.bridge.will;

import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.SharedBudget;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the wills of an edge's sessions are published (MQTT 5 §3.1.2.5, §3.1.3.2.2). If a connection ends
 * without a DISCONNECT of reason 0x00, its will is published when the Will Delay Interval is over or the session has
 * ended, whichever is first, unless the client resumes its session before that. A will is a part of its session until
 * Kafka has its publication, so it survives the edge and moves with the session. Time is an argument, milliseconds
 * since 1970. Owned by the edge's thread.
 */
public final class Wills {

    /** Publishes wills. */
    public interface Publisher {
        /** Completes on the edge's thread, later, when Kafka has the publication or it is dropped. */
        CompletableFuture<Void> publish(ClientWill will);
    }

    /** Memory that the wills of all clients may take together. */
    private static final long MAX_BYTES = 64L << 20;

    private static final class Entry {
        final String client;
        final ClientWill will;

        /** When it is to be published; never while its connection is open. */
        long due = Long.MAX_VALUE;

        boolean publishing;

        Entry(String client, ClientWill will) {
            this.client = client;
            this.will = will;
        }

        boolean isOfLostConnection() {
            return due != Long.MAX_VALUE;
        }
    }

    private final Publisher publisher;
    private final EdgeMetrics metrics;
    private final Consumer<String> published;
    private final Map<String, List<Entry>> byClient = new HashMap<>();
    private final Set<Entry> waiting = new LinkedHashSet<>();
    private final SharedBudget memory = new SharedBudget(MAX_BYTES);
    private int publishing;

    /** @param published is given the client of each will that Kafka has */
    public Wills(Publisher publisher, EdgeMetrics metrics, Consumer<String> published) {
        this.publisher = publisher;
        this.metrics = metrics;
        this.published = published;
    }

    /** Whether there is memory for one more will of this will's user. */
    public boolean hasCapacity(ClientWill will) {
        return will.bytes() <= memory.available(will.user());
    }

    /** A connection has resumed or begun its session: an earlier will that is not due waits for its CONNACK. */
    public void connected(String client, @Nullable ClientWill will, long now) {
        for (Entry before : unpublished(client)) {
            if (before.due <= now) {
                publish(before);
            } else {
                waiting.remove(before);
            }
        }
        if (will != null) {
            add(client, will);
        }
    }

    /** The connection is accepted; returns whether an earlier will was discarded. */
    public boolean accepted(String client) {
        List<Entry> earlier =
                unpublished(client).stream().filter(Entry::isOfLostConnection).toList();
        earlier.forEach(entry -> discard(entry, "returned"));
        return !earlier.isEmpty();
    }

    /** The client has sent a DISCONNECT with reason 0x00. */
    public void disconnected(String client) {
        unpublished(client).forEach(entry -> discard(entry, "disconnected"));
    }

    /** The connection has ended before it was accepted: an earlier will stays. */
    public void refused(String client) {
        for (Entry entry : unpublished(client)) {
            if (entry.isOfLostConnection()) {
                waiting.add(entry);
            } else {
                discard(entry, "refused");
            }
        }
    }

    /** The connection is lost; its session lasts so many seconds more. */
    public void lost(String client, long sessionExpirySeconds, long now) {
        unpublished(client).forEach(entry -> schedule(entry, now, sessionExpirySeconds, now));
    }

    /** Takes a will of a session that was stored, and whose connection was lost at that time. */
    public void restore(String client, ClientWill will, long lostAt, long sessionExpirySeconds, long now) {
        schedule(add(client, will), lostAt, sessionExpirySeconds, now);
    }

    /** When the will of a connection that was lost at that time is published. */
    public static long due(ClientWill will, long lostAt, long sessionExpirySeconds) {
        return lostAt + Math.min(will.delaySeconds(), sessionExpirySeconds) * 1_000;
    }

    private void schedule(Entry entry, long lostAt, long sessionExpirySeconds, long now) {
        entry.due = due(entry.will, lostAt, sessionExpirySeconds);
        if (entry.due <= now || entry.due == lostAt) {
            publish(entry);
        } else {
            waiting.add(entry);
        }
    }

    /** The client's session has ended. */
    public void sessionEnded(String client) {
        unpublished(client).forEach(this::publish);
    }

    /** The client's session is going to another edge: its delayed will is not published here. */
    public void suspend(String client) {
        unpublished(client).forEach(waiting::remove);
    }

    /** Another edge has the client's wills. */
    public void forget(String client) {
        unpublished(client).forEach(this::remove);
    }

    /** Publishes what is due. */
    public void tick(long now) {
        waiting.stream().filter(entry -> entry.due <= now).toList().forEach(this::publish);
    }

    /** The wills that belong to the client's session. */
    public List<ClientWill> of(String client) {
        return byClient.getOrDefault(client, List.of()).stream()
                .map(entry -> entry.will)
                .toList();
    }

    /** Whether a will of the client is on its way to Kafka. */
    public boolean isPublishing(String client) {
        return byClient.getOrDefault(client, List.of()).stream().anyMatch(entry -> entry.publishing);
    }

    /** Whether any will is on its way to Kafka. */
    public boolean isPublishing() {
        return publishing > 0;
    }

    private List<Entry> unpublished(String client) {
        return byClient.getOrDefault(client, List.of()).stream()
                .filter(entry -> !entry.publishing)
                .toList();
    }

    private Entry add(String client, ClientWill will) {
        Entry entry = new Entry(client, will);
        byClient.computeIfAbsent(client, none -> new ArrayList<>(1)).add(entry);
        memory.add(will.user(), will.bytes());
        return entry;
    }

    private void publish(Entry entry) {
        waiting.remove(entry);
        entry.publishing = true;
        publishing++;
        EdgeLoop.watch(publisher.publish(entry.will).thenRun(() -> {
            publishing--;
            remove(entry);
            published.accept(entry.client);
        }));
    }

    private void discard(Entry entry, String outcome) {
        metrics.will(outcome);
        remove(entry);
    }

    private void remove(Entry entry) {
        waiting.remove(entry);
        memory.add(entry.will.user(), -entry.will.bytes());
        byClient.computeIfPresent(entry.client, (client, entries) -> {
            entries.remove(entry);
            return entries.isEmpty() ? null : entries;
        });
    }
}
