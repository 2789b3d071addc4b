package io.hereabouts.field.group;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.outbox.StoredOutbox;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.session.ClientConnection;
import io.hereabouts.bridge.session.SessionTransfer;
import io.hereabouts.cluster.session.SubscriptionCodec;
import io.hereabouts.field.group.Announcement.Header;
import io.hereabouts.field.group.SessionLocations.Action;
import io.hereabouts.field.group.SessionLocations.Announce;
import io.hereabouts.field.group.SessionLocations.Connect;
import io.hereabouts.field.group.SessionLocations.Evict;
import io.hereabouts.field.group.SessionLocations.Local;
import io.hereabouts.field.group.SessionLocations.Offer;
import io.hereabouts.field.group.SessionLocations.ReadCursor;
import io.hereabouts.field.group.SessionLocations.ReleaseCursor;
import io.hereabouts.field.group.SessionLocations.Replay;
import io.hereabouts.field.group.SessionLocations.ResumeAtEnd;
import io.hereabouts.field.group.SessionLocations.StoreCursor;
import io.hereabouts.field.group.SessionLocations.Withdraw;
import io.hereabouts.field.journal.FieldJournal;
import io.hereabouts.field.journal.JournalStore;
import io.hereabouts.field.journal.JournalThread;
import io.hereabouts.field.journal.ParsedRow;
import io.hereabouts.field.overlay.Codec;
import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.Filter;
import io.hereabouts.field.overlay.VersionVector;
import io.hereabouts.field.overlay.replicate.Replicate;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.SessionCursor;
import io.hereabouts.schemas.avro.StoredQueue;
import io.hereabouts.schemas.avro.StoredSubscription;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.subscription.Subscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * Moves persistent sessions between the field edges of a group.
 *
 * <p>Each persistent session is {@linkplain Announcement announced} to the group. When the client connects to another
 * edge, that edge announces the session as its own, and the old edge removes the session. {@link SessionLocations}
 * makes the decisions, and this class carries them out in the broker, the journal and the overlay.
 *
 * <p>With {@code replicate}, every edge already stores the publications that the client has missed, and the old edge
 * only writes a {@link Cursor} to the journal. With {@code mft}, the old edge sends the queued publications to the new
 * edge. Confined to the edge loop.
 */
public final class Roaming implements SessionTransfer.Listener {
    private static final String CURSOR = "cursor/";
    private static final Duration CHECKPOINT = Duration.ofSeconds(10);
    private static final Duration FORGETTING = Duration.ofMinutes(10);

    /** The time for which the end of a session is kept for the edges that are out of range. */
    private static final Duration KEEP_ENDED = Duration.ofDays(30);

    private static final long REPLAY_BYTES = 1L << 20;

    /**
     * The delivery progress of a session, stored as replicated state so that another edge can resume the session.
     *
     * @param released whether the client had left this edge, so that no newer cursor will follow
     * @param delivered covers the entries that the client has already received
     * @param session a {@link SessionCursor}, encoded by {@link Framing}
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Cursor(boolean released, VersionVector delivered, byte[] session) {}

    /**
     * The cursor from which an arriving session would resume in this journal.
     *
     * @param isFinal false if a newer cursor may still arrive
     */
    private record Resumption(SessionCursor cursor, boolean isFinal) {}

    private final JournalThread thread;
    private final JournalStore store;
    private final FieldJournal journal;
    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final EdgeMetrics metrics;
    private final GroupMember group;
    private final SessionTransfer sessions;
    private final LongSupplier dispatched;
    private final SessionLocations locations;
    private final UnhandledAnnouncements unhandled = new UnhandledAnnouncements();
    private final Set<String> changed = new LinkedHashSet<>();
    private final AtomicBoolean hasNewPublications = new AtomicBoolean();

    /**
     * Registers the listeners and timers for roaming.
     *
     * @param dispatched returns the journal offset up to which publications have been dispatched to the sessions
     */
    public Roaming(
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            JournalThread thread,
            JournalStore store,
            FieldJournal journal,
            GroupMember group,
            SessionTransfer sessions,
            LongSupplier dispatched) {
        this.thread = thread;
        this.store = store;
        this.journal = journal;
        this.config = config;
        this.loop = loop;
        this.metrics = metrics;
        this.group = group;
        this.sessions = sessions;
        this.dispatched = dispatched;
        this.locations = new SessionLocations(config.edge(), group.replicates());
        loop.execute(() -> sessions.addListener(this));
        group.onSession((client, filters) -> {
            unhandled.received(client);
            loop.execute(() -> heard(client, filters));
        });
        journal.onAppend(entry -> {
            if (!entry.holdsState()) {
                hasNewPublications.set(true);
            } else if (entry.name().startsWith(CURSOR)) {
                loop.execute(() -> poll(entry.name().substring(CURSOR.length())));
            }
        });
        loop.every(EdgeLoop.TICK, () -> locations.arriving().forEach(this::poll));
        if (group.replicates()) {
            loop.every(CHECKPOINT, this::checkpoint);
            thread.every(FORGETTING, this::forgetEndedSessions);
        }
    }

    /**
     * Announces the sessions that were restored at startup. Call it after {@link GroupMember#start}, which reports the
     * sessions that have moved to other edges in the meantime.
     */
    public void start() {
        sessions.clients().forEach(this::changed);
    }

    @Override
    public boolean isRemoving(String client) {
        return locations.hasLeftover(client, () -> local(client));
    }

    @Override
    public void connecting(ClientConnection.Request request) {
        var connect = new Connect(request.identity().user(), request.cleanStart(), request.expirySeconds());
        perform(request.client(), locations.connecting(request.client(), connect, MONOTONIC.millis()));
    }

    /** Collects the changed clients, because one commit stores many records of the same session. */
    @Override
    public void changed(String client) {
        if (changed.isEmpty()) {
            loop.execute(() -> {
                List<String> clients = List.copyOf(changed);
                changed.clear();
                clients.forEach(each -> perform(each, locations.changed(each, local(each), MONOTONIC.millis())));
            });
        }
        changed.add(client);
    }

    private void heard(String client, Set<Filter> filters) {
        thread.execute(() -> unhandled.handled(client));
        Announcement session;
        try {
            session = Announcement.of(filters).orElse(null);
            if (session != null) {
                // A session that this edge could not resume must not displace the local one.
                subscriptions(client, session);
            }
        } catch (IllegalArgumentException e) {
            metrics.ignored("undecodable");
            return;
        }
        perform(client, locations.heard(client, session, local(client), MONOTONIC.millis()));
    }

    private void poll(String client) {
        perform(client, locations.poll(client));
    }

    /**
     * Stores the cursors of all connected clients if there were new publications. If a client later moves to an edge
     * that cannot reach this one, it resumes from that cursor, which limits the duplicates that it receives.
     */
    private void checkpoint() {
        if (hasNewPublications.getAndSet(false)) {
            locations
                    .here()
                    .forEach(client -> sessions.export(client)
                            .filter(Roaming::isConnected)
                            .ifPresent(
                                    session -> tellGroup(client, cursorWrite(client, session, /* released= */ false))));
        }
    }

    private void perform(String client, List<Action> actions) {
        for (Action action : actions) {
            switch (action) {
                case Announce announce -> {
                    Set<Filter> filters = announce.session().toFilters();
                    tellGroup(client, () -> group.protocol.subscribe(client, filters));
                }
                case Withdraw _ -> tellGroup(client, () -> withdraw(client));
                case StoreCursor cursor ->
                    tellGroup(
                            client, cursorWrite(client, sessions.export(client).orElseThrow(), cursor.released()));
                case ReleaseCursor _ -> releaseCursor(client);
                case Replay _ -> {
                    long from = sessions.export(client)
                            .orElseThrow()
                            .cursor()
                            .getQueue()
                            .getOffset();
                    thread.execute(() -> {
                        group.left(client);
                        replay(client, from, store.end());
                    });
                }
                case Evict evict -> sessions.evict(client, evict.to(), evict.resumed());
                case Offer offer -> offer(client, offer.session());
                case ReadCursor read -> readCursor(client, read);
                case ResumeAtEnd resume -> {
                    sessions.release(client, cursorAt(resume.before(), dispatched.getAsLong()));
                    thread.execute(() -> group.arrived(client));
                }
            }
        }
    }

    /** Runs a write on the journal thread, unless it was decided without knowing the latest announcement. */
    private void tellGroup(String client, Runnable write) {
        thread.execute(() -> {
            if (!unhandled.exist(client)) {
                write.run();
            }
        });
    }

    private void withdraw(String client) {
        group.left(client);
        group.protocol.subscribe(client, Set.of());
        if (group.replicates()) {
            journal.put(CURSOR + client, new byte[0]);
        }
    }

    private void forgetEndedSessions() {
        long before = loop.now() - KEEP_ENDED.toMillis();
        journal.forgetEmptyStates(Replicate.keyOf(""), before);
        journal.forgetEmptyStates(CURSOR, before);
    }

    private void releaseCursor(String client) {
        Runnable write = cursorWrite(client, sessions.export(client).orElseThrow(), /* released= */ true);
        thread.execute(() -> {
            Entry current = journal.state(CURSOR + client);
            if (current == null || journal.isOwn(current.run())) {
                write.run();
            }
        });
    }

    /** Returns a task for the journal thread that stores the present cursor of a session. */
    private Runnable cursorWrite(String client, SessionTransfer.Snapshot session, boolean released) {
        StoredQueue queue = session.cursor().getQueue();
        SessionCursor cursor = sessions.withEvents(client, session);
        return () -> {
            VersionVector delivered = journal.versionsBefore(queue.getOffset());
            List<Long> triples = queue.getWatermarks();
            for (int i = 0; i + 2 < triples.size(); i += 3) {
                delivered.advance(triples.get(i + 1).intValue(), triples.get(i + 2));
            }
            journal.put(CURSOR + client, Codec.encode(new Cursor(released, delivered, Framing.encode(cursor))));
        };
    }

    /** Replays the journal up to the offset at which the session has left. The overlay routes later publications. */
    private void replay(String client, long from, long end) {
        List<JournalStore.Row> rows = store.read(from, REPLAY_BYTES);
        rows.stream()
                .filter(row -> ParsedRow.of(row, config.names())
                        .filter(each -> !each.relayed().getRetained()
                                && Set.of("", client).contains(each.relayed().getRecipient()))
                        .isPresent())
                .forEach(row -> group.protocol.replay(client, journal.outgoing(row)));
        long next = rows.isEmpty() ? end : rows.getLast().offset() + 1;
        if (next < end) {
            thread.execute(() -> replay(client, next, end));
        }
    }

    private void offer(String client, Announcement session) {
        Header header = session.header();
        sessions.offer(
                client,
                session.edge(),
                new SessionTransfer.Snapshot(
                        header.owner(), cursorAt(header, dispatched.getAsLong()), subscriptions(client, session)));
    }

    private void readCursor(String client, ReadCursor read) {
        EdgeLoop.watch(thread.submit(() -> resumption(client, read.arriving().before()))
                .thenAcceptAsync(
                        found -> {
                            if (locations.cursorRead(client, read, found.isFinal, MONOTONIC.millis())) {
                                sessions.release(client, found.cursor);
                            }
                        },
                        loop));
    }

    /**
     * Converts the replicated cursor of a session to this journal's offsets. Without any readable cursor, the session
     * resumes at the end of the journal. Call on the journal thread.
     */
    private Resumption resumption(String client, Header header) {
        Entry state = journal.state(CURSOR + client);
        EdgeId self = config.edge();
        boolean isAlone = group.peers().isEmpty();
        try {
            Cursor cursor = Codec.decode(state == null ? new byte[0] : state.body(), Cursor.class);
            SessionCursor stored = Framing.decode(cursor.session, SessionCursor.class);
            List<Long> watermarks = new ArrayList<>();
            cursor.delivered
                    .runs()
                    .forEach(run -> Collections.addAll(
                            watermarks, (long) ParsedRow.GENERATION, (long) run, cursor.delivered.get(run)));
            StoredQueue queue = StoredQueue.newBuilder(
                            Objects.requireNonNullElse(stored.getQueue(), StoredOutbox.emptyAt(self, 0)))
                    .setEdge(self.value())
                    .setOffset(journal.firstBeyond(cursor.delivered))
                    .setWatermarks(watermarks)
                    .build();
            return new Resumption(
                    SessionCursor.newBuilder(cursor(header, queue))
                            .setReceived(stored.getReceived())
                            .setLocation(stored.getLocation())
                            .setEvents(stored.getEvents())
                            .build(),
                    cursor.released || isAlone);
        } catch (IllegalArgumentException | UndecodableException e) {
            return new Resumption(cursorAt(header, store.end()), isAlone);
        }
    }

    private SessionCursor cursorAt(Header header, long offset) {
        return cursor(header, StoredOutbox.emptyAt(config.edge(), offset));
    }

    /**
     * Builds the cursor of a session that counts as disconnected just now, so that its expiry is measured by this
     * edge's clock.
     */
    private SessionCursor cursor(Header header, StoredQueue queue) {
        return new SessionCursor(
                header.expirySeconds(), loop.now(), header.aclDigest(), false, List.of(), null, queue, null);
    }

    private Local local(String client) {
        return new Local(
                sessions.isMoving(client),
                sessions.isEvicted(client),
                sessions.export(client).map(this::announcement).orElse(null));
    }

    private Announcement announcement(SessionTransfer.Snapshot session) {
        SessionCursor cursor = session.cursor();
        Set<Filter> subscriptions = new LinkedHashSet<>();
        session.subscriptions()
                .forEach(each -> subscriptions.add(new Filter(
                        each.topicFilter(), Base64.getEncoder().encodeToString(SubscriptionCodec.encode(each)))));
        return new Announcement(
                Header.of(
                        config.edge(),
                        session.user(),
                        cursor.getAclDigest(),
                        cursor.getExpiryInterval(),
                        isConnected(session)),
                subscriptions);
    }

    private static boolean isConnected(SessionTransfer.Snapshot session) {
        return session.cursor().getDisconnectedAt() == null;
    }

    /**
     * Decodes the subscriptions of an announced session.
     *
     * @throws IllegalArgumentException if one of them is malformed
     */
    private static List<Subscription> subscriptions(String client, Announcement session) {
        List<Subscription> subscriptions = new ArrayList<>();
        try {
            for (Filter filter : session.subscriptions()) {
                byte[] stored = Base64.getDecoder().decode(filter.detail());
                SubscriptionCodec.decode(client, Framing.decode(stored, StoredSubscription.class))
                        .ifPresent(subscriptions::add);
            }
        } catch (UndecodableException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        return subscriptions;
    }
}
