package io.hereabouts.field;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.overlay.Entry;
import io.hereabouts.overlay.Filter;
import io.hereabouts.overlay.Message;
import io.hereabouts.overlay.Protocol;
import io.hereabouts.overlay.mft.Mft;
import io.hereabouts.overlay.replicate.Replicate;
import io.hereabouts.overlay.transport.Transport;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Joins a field edge to its group: runs the {@link Protocol} over the {@link Transport}. The edge itself is a
 * subscriber, under its client id at an uplink, whose filters are its interests. Owned by the journal's thread.
 */
final class GroupMember implements Protocol.Host, Protocol.Network {
    private static final Logger LOG = LoggerFactory.getLogger(GroupMember.class);
    private static final int BATCH_BYTES = 256 << 10;
    private static final long LOG_PAUSE_MILLIS = 60_000;

    /** Links come and go between edges that stay in touch; only a longer absence is logged. */
    private static final long ABSENCE_MILLIS = 10_000;

    final Protocol protocol;
    final boolean replicates;
    private final JournalThread thread;
    private final JournalStore store;
    private final FieldJournal journal;
    private final Demands demands;
    private final FieldMetrics metrics;
    private final String self;
    private final Transport transport;
    private final List<Entry> appended = new ArrayList<>();
    private final List<BiConsumer<String, Set<Filter>>> listeners = new CopyOnWriteArrayList<>();

    /** When each was last heard. */
    private final NavigableMap<String, Long> peers = new TreeMap<>();

    /** For the clients that have moved here, where the journal ended then. */
    private final Map<String, Long> arrivals = new HashMap<>();

    private volatile long logAt = Long.MIN_VALUE;
    private boolean started;
    private long saidChanges = -1;
    private long refreshAt;

    /** @throws IllegalStateException if the port is in use */
    GroupMember(
            FieldConfig.Group config,
            EdgeLifecycle lifecycle,
            EdgeConfig edgeConfig,
            EdgeLoop loop,
            JournalThread thread,
            JournalStore store,
            FieldJournal journal,
            Demands demands,
            FieldMetrics metrics) {
        String id = edgeConfig.edge().value();
        this.thread = thread;
        this.store = store;
        this.journal = journal;
        this.demands = demands;
        this.metrics = metrics;
        this.self = UplinkProtocol.CLIENT_PREFIX + id;
        this.replicates = config.protocol() == StackSettings.OverlayProtocol.REPLICATE;
        this.protocol = replicates
                ? new Replicate(journal, this, this, new SplittableRandom(), BATCH_BYTES)
                : new Mft(id, loop.now(), this, this, new SplittableRandom());
        try {
            this.transport = lifecycle.own(new Transport(config.transport(), new Events()));
        } catch (IOException e) {
            throw new IllegalStateException(
                    "Cannot listen on port " + config.transport().port() + ": " + e.getMessage() + "; set overlay.port",
                    e);
        }
    }

    /** The listener is given each client that has a session at another edge, or has none any more. Thread-safe. */
    void onSession(BiConsumer<String, Set<Filter>> listener) {
        listeners.add(listener);
    }

    void start() {
        started = true;
        tick();
        journal.onAppend(entry -> {
            if ((entry.run() & ~1) == journal.run()) {
                appended.add(entry);
            }
        });
        thread.every(EdgeLoop.TICK, this::tick);
        thread.inEachCommit(this::advance);
    }

    private void tick() {
        long now = JournalThread.ticks();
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
        if (saidChanges != demands.ownChanges() || JournalThread.ticks() >= refreshAt) {
            saidChanges = demands.ownChanges();
            refreshAt = JournalThread.ticks() + Demands.REFRESH.toMillis();
            protocol.subscribe(
                    self,
                    demands.own().stream().map(Demand::toFilter).collect(Collectors.toCollection(LinkedHashSet::new)));
        }
        List<Entry> entries = List.copyOf(appended);
        appended.clear();
        entries.forEach(protocol::appended);
    }

    /** The client's session has moved here; from now on it gets what is appended. */
    void arrived(String client) {
        arrivals.put(client, store.end());
    }

    void left(String client) {
        arrivals.remove(client);
    }

    /** The edges that it hears. */
    List<String> peers() {
        return List.copyOf(peers.keySet());
    }

    @Override
    public void broadcast(Message message) {
        thread.afterSync(() -> transport.broadcast(message));
    }

    @Override
    public void send(String peer, Message message) {
        thread.afterSync(() -> transport.send(peer, message));
    }

    /** What this edge had before the subscriber came is journaled once more, for it alone. */
    @Override
    public void deliver(String subscriber, Entry publication, boolean replayed) {
        try {
            RelayedPublication relayed = Framing.decode(publication.body(), RelayedPublication.class);
            OptionalLong known = store.offsetOf(
                    UplinkProtocol.publicationId(relayed, Framing.decode(relayed.getPublication(), Publication.class)));
            boolean isMissed =
                    replayed && known.isPresent() && known.getAsLong() < arrivals.getOrDefault(subscriber, 0L);
            if ((known.isEmpty() || isMissed)
                    && !(journal.hasDiskSpace()
                            && journal.receive(RelayedPublication.newBuilder(relayed)
                                    .setRecipient(isMissed ? subscriber : "")
                                    .build()))) {
                lost(1);
            }
        } catch (UndecodableException e) {
            metrics.rejected.increment();
        }
    }

    @Override
    public void subscribedElsewhere(String subscriber, Set<Filter> filters) {
        if (subscriber.equals(self)) {
            saidChanges = -1;
        } else if (!UplinkProtocol.isFieldEdge(subscriber)) {
            listeners.forEach(listener -> listener.accept(subscriber, filters));
        } else if (replicates) {
            try {
                demands.ofPeer(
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

    /** Moves the transport's events to the journal's thread. */
    private final class Events implements Transport.Listener {
        @Override
        public void received(String peer, Message message, Runnable processed) {
            thread.execute(() -> {
                thread.afterSync(processed);
                if (started) {
                    if (peers.put(peer, JournalThread.ticks()) == null) {
                        LOG.warn("Found peer {}", peer);
                    }
                    protocol.received(peer, message);
                }
            });
        }

        @Override
        public void confirmed(String peer, Message message) {
            thread.execute(() -> protocol.confirmed(peer, message));
        }

        @Override
        public void linkDown(String peer, List<Message> unconfirmed) {
            thread.execute(() -> protocol.linkDown(peer, unconfirmed));
        }

        @Override
        public void rejected(@Nullable SocketAddress from, String what) {
            metrics.rejected.increment();
            if (JournalThread.ticks() >= logAt) {
                logAt = JournalThread.ticks() + LOG_PAUSE_MILLIS;
                LOG.warn("Ignoring {}, which has sent {}", from, what);
            }
        }
    }
}
