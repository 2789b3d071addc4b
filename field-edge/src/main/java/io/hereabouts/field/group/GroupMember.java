package io.hereabouts.field.group;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.field.journal.FieldJournal;
import io.hereabouts.field.journal.JournalStore;
import io.hereabouts.field.journal.JournalThread;
import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.Filter;
import io.hereabouts.field.overlay.OverlayMessage;
import io.hereabouts.field.overlay.Protocol;
import io.hereabouts.field.overlay.mft.Mft;
import io.hereabouts.field.overlay.replicate.Replicate;
import io.hereabouts.field.overlay.transport.OverlayTransport;
import io.hereabouts.field.uplink.Demand;
import io.hereabouts.field.uplink.Demands;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a field edge to its group by running the overlay {@link Protocol} over the {@link OverlayTransport}. The
 * edge registers itself with the protocol as a subscriber named {@code $field/<edge id>}, whose filters are the edge's
 * demands with {@code replicate}, and its {@link EdgeFilters} with {@code mft}. Confined to the journal thread.
 */
public final class GroupMember implements Protocol.Host, Protocol.Network {
    private static final Logger LOG = LoggerFactory.getLogger(GroupMember.class);
    private static final int BATCH_BYTES = 256 << 10;
    private static final long LOG_PAUSE_MILLIS = 60_000;

    /**
     * The time without a message after which a peer is logged as lost. A closed link is not logged, because links also
     * open and close between edges that can reach each other.
     */
    private static final long ABSENCE_MILLIS = 10_000;

    final Protocol protocol;
    private final boolean replicates;
    private final JournalThread thread;
    private final JournalStore store;
    private final FieldJournal journal;
    private final Demands demands;
    private final EdgeFilters edgeFilters = new EdgeFilters();
    private final ContentRouting content;
    private final GroupMetrics metrics;
    private final String self;
    private final OverlayTransport transport;
    private final List<Entry> appended = new ArrayList<>();
    private final List<BiConsumer<String, Set<Filter>>> listeners = new CopyOnWriteArrayList<>();

    /** The time of the last message from each peer, by the monotonic clock, in milliseconds. */
    private final NavigableMap<String, Long> peers = new TreeMap<>();

    /** The end offset of the journal at the time when each client's session moved to this edge, by client id. */
    private final Map<String, Long> arrivals = new HashMap<>();

    private volatile long logAt = Long.MIN_VALUE;
    private boolean started;
    private long announcedChanges = -1;
    private long refreshAt;

    /**
     * Creates the configured protocol and opens the overlay port. Received messages are ignored until {@link #start}.
     *
     * @throws IllegalStateException if the port is in use
     */
    public GroupMember(
            GroupConfig config,
            EdgeLifecycle lifecycle,
            EdgeConfig edgeConfig,
            EdgeLoop loop,
            JournalThread thread,
            JournalStore store,
            FieldJournal journal,
            Demands demands,
            SubscriptionTable subscriptions,
            GroupMetrics metrics) {
        String id = edgeConfig.edge().value();
        this.thread = thread;
        this.store = store;
        this.journal = journal;
        this.demands = demands;
        this.content = new ContentRouting(edgeConfig.names(), new CpuQuotas());
        this.metrics = metrics;
        this.self = UplinkProtocol.CLIENT_PREFIX + id;
        this.replicates = config.protocol() == StackSettings.OverlayProtocol.REPLICATE;
        this.protocol = replicates
                ? new Replicate(journal, this, this, new SplittableRandom(), BATCH_BYTES)
                : new Mft(id, loop.now(), this, this, new SplittableRandom(), BATCH_BYTES);
        if (!replicates) {
            subscriptions.onChange((before, after) -> thread.execute(() -> edgeFilters.replace(before, after)));
            // The first compilation loads CEL, which would delay the heartbeats if the journal thread did it.
            var _ = ContentFilter.compile("payload.a > 0");
        }
        try {
            this.transport = lifecycle.own(new OverlayTransport(config.transport(), new Events()));
        } catch (IOException e) {
            throw new IllegalStateException(
                    "Cannot listen on port " + config.transport().port() + ": " + e.getMessage() + "; set overlay.port",
                    e);
        }
    }

    /**
     * Registers a listener for the sessions at other edges. The listener receives the client id and the session's
     * filters, which are empty if the session has ended. Thread-safe.
     */
    void onSession(BiConsumer<String, Set<Filter>> listener) {
        listeners.add(listener);
    }

    public void start() {
        started = true;
        tick();
        journal.onAppend(entry -> {
            if (journal.isOwn(entry.run())) {
                appended.add(entry);
            }
        });
        thread.every(EdgeLoop.TICK, this::tick);
        thread.inEachCommit(this::advance);
    }

    private void tick() {
        long now = MONOTONIC.millis();
        protocol.tick(now);
        peers.entrySet().removeIf(peer -> {
            boolean isGone = now - peer.getValue() > ABSENCE_MILLIS;
            if (isGone) {
                LOG.warn("Lost peer {}", peer.getKey());
            }
            return isGone;
        });
        demands.forgetGonePeers();
    }

    private void advance() {
        long changes = replicates ? demands.ownChanges() : edgeFilters.changes();
        if (announcedChanges != changes || MONOTONIC.millis() >= refreshAt) {
            announcedChanges = changes;
            refreshAt = MONOTONIC.millis() + Demands.REFRESH.toMillis();
            protocol.subscribe(
                    self,
                    replicates
                            ? demands.own().stream()
                                    .map(Demand::toFilter)
                                    .collect(Collectors.toCollection(LinkedHashSet::new))
                            : edgeFilters.toSet());
        }
        List<Entry> entries = List.copyOf(appended);
        appended.clear();
        entries.forEach(protocol::appended);
    }

    /**
     * Records that a client's session has moved to this edge. The session reads only entries that are appended from now
     * on, so {@link #deliver} must append older publications again for it.
     */
    void arrived(String client) {
        arrivals.put(client, store.end());
    }

    void left(String client) {
        arrivals.remove(client);
    }

    /** Returns whether the protocol is {@code replicate}, which copies the whole journal to every edge. Thread-safe. */
    public boolean replicates() {
        return replicates;
    }

    /** Returns the ids of the peers with which this edge currently exchanges entries. */
    public Set<String> links() {
        return protocol.links();
    }

    /** Returns the ids of the edges from which a message has arrived in the last 10 s. */
    public List<String> peers() {
        return List.copyOf(peers.keySet());
    }

    @Override
    public void broadcast(OverlayMessage message) {
        thread.afterSync(() -> transport.broadcast(message));
    }

    @Override
    public void send(String peer, OverlayMessage message) {
        thread.afterSync(() -> transport.send(peer, message));
    }

    /**
     * Appends a publication that {@code mft} has routed to this edge, unless the journal already contains it. A
     * replayed publication that was stored before the subscriber's session arrived is appended again, addressed only to
     * that subscriber.
     */
    @Override
    public void deliver(String subscriber, Entry publication, boolean replayed) {
        try {
            RelayedPublication relayed = Framing.decode(publication.body(), RelayedPublication.class);
            OptionalLong known = store.offsetOf(
                    UplinkProtocol.publicationId(relayed, Framing.decode(relayed.getPublication(), Publication.class)));
            long arrival = arrivals.getOrDefault(subscriber, 0L);
            boolean isMissed = replayed && known.isPresent() && known.getAsLong() < arrival;
            if (known.isPresent() && !isMissed) {
                return;
            }
            RelayedPublication addressed = RelayedPublication.newBuilder(relayed)
                    .setRecipient(isMissed ? subscriber : "")
                    .build();
            if (!journal.hasDiskSpace() || !journal.receive(addressed, isMissed ? "@" + arrival : "")) {
                lost(1);
            }
        } catch (UndecodableException e) {
            metrics.rejected.increment();
        }
    }

    @Override
    public Predicate<Filter> mayAccept(Entry publication) {
        return content.mayAccept(publication);
    }

    @Override
    public void subscribedElsewhere(String subscriber, Set<Filter> filters) {
        if (subscriber.equals(self)) {
            announcedChanges = -1;
        } else if (!UplinkProtocol.isFieldEdge(subscriber)) {
            listeners.forEach(listener -> listener.accept(subscriber, filters));
        } else if (replicates) {
            try {
                demands.setPeerDemands(
                        subscriber,
                        filters.stream().map(Demand::of).collect(Collectors.toSet()),
                        journal.receivedAt(Replicate.keyOf(subscriber)));
            } catch (IllegalArgumentException e) {
                metrics.rejected.increment();
            }
        }
    }

    @Override
    public void lost(long entries) {
        metrics.lost.increment((double) entries);
    }

    /** Passes the events of the transport from its own threads to the journal thread. */
    private final class Events implements OverlayTransport.Listener {
        @Override
        public void received(String peer, OverlayMessage message, Runnable processed) {
            thread.execute(() -> {
                thread.afterSync(processed);
                if (started) {
                    if (peers.put(peer, MONOTONIC.millis()) == null) {
                        LOG.warn("Found peer {}", peer);
                    }
                    protocol.received(peer, message);
                }
            });
        }

        @Override
        public void confirmed(String peer, OverlayMessage message) {
            thread.execute(() -> protocol.confirmed(peer, message));
        }

        @Override
        public void linkDown(String peer, List<OverlayMessage> unconfirmed) {
            thread.execute(() -> protocol.linkDown(peer, unconfirmed));
        }

        @Override
        public void rejected(@Nullable SocketAddress from, String what) {
            metrics.rejected.increment();
            if (MONOTONIC.millis() >= logAt) {
                logAt = MONOTONIC.millis() + LOG_PAUSE_MILLIS;
                LOG.warn("Ignoring overlay traffic from {}, which has sent {}", from, what);
            }
        }
    }
}
