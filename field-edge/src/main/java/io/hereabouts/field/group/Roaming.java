package io.hereabouts.field.group;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.StoredOutbox;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.session.ClientConnection;
import io.hereabouts.bridge.session.SessionTransfer;
import io.hereabouts.edgeapi.subscription.Subscription;
import io.hereabouts.edgeapi.subscription.SubscriptionCodec;
import io.hereabouts.field.journal.FieldJournal;
import io.hereabouts.field.journal.JournalStore;
import io.hereabouts.field.journal.JournalThread;
import io.hereabouts.field.journal.ParsedRow;
import io.hereabouts.field.overlay.Codec;
import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.Filter;
import io.hereabouts.field.overlay.VersionVector;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.session.StoredSessions;
import io.hereabouts.schemas.avro.SessionCursor;
import io.hereabouts.schemas.avro.StoredQueue;
import io.hereabouts.schemas.avro.StoredSubscription;
import io.hereabouts.schemas.mqtt.SystemTopics;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Moves persistent sessions between the field edges of a group.
 *
 * <p>Each persistent session is announced to the overlay protocol as a subscriber. Its filters are the session's
 * subscriptions, plus one filter with a {@link Header} that names the session's edge. When the client connects to
 * another edge, that edge announces the session as its own, and the old edge removes the session.
 *
 * <p>With {@code replicate}, every edge already stores the publications that the client has missed, and the old edge
 * only writes a {@link Cursor} to the journal. With {@code mft}, the old edge sends the queued publications to the new
 * edge. Confined to the edge loop.
 */
public final class Roaming implements SessionTransfer.Listener {
    private static final String CURSOR = "cursor/";
    private static final TopicFilter HEADER = TopicFilter.parse(SystemTopics.ROOT + "session");
    private static final Duration CHECKPOINT = Duration.ofSeconds(10);
    private static final long RELEASE_MILLIS = 2_000;
    private static final long REPLAY_BYTES = 1L << 20;

    /**
     * The edge and the attributes of a session, as they are announced to the group.
     *
     * @param user the owner of the client id, or an empty list if there is none; a list because {@link Codec} allows no
     *     null
     */
    record Header(String edge, List<String> user, String aclDigest, long expirySeconds, boolean connected) {
        @Nullable
        String owner() {
            return user.isEmpty() ? null : user.get(0);
        }
    }

    /**
     * The delivery progress of a session, stored as replicated state so that another edge can resume the session.
     *
     * @param released whether the client had left this edge, so that no newer cursor will follow
     * @param delivered covers the entries that the client has already received
     * @param session a {@link SessionCursor}, encoded by {@link Framing}
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Cursor(boolean released, VersionVector delivered, byte[] session) {}

    private record Elsewhere(Header header, List<Subscription> subscriptions, long heardAt) {}

    /** A session that is moving to this edge and waits, until the deadline, for the old edge's final cursor. */
    private record Awaited(Header header, long deadline) {}

    private final JournalThread thread;
    private final JournalStore store;
    private final FieldJournal journal;
    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final EdgeMetrics metrics;
    private final GroupMember group;
    private final SessionTransfer sessions;
    private final LongSupplier dispatched;
    private final Map<String, Elsewhere> elsewhere = new HashMap<>();
    private final Map<String, Awaited> awaited = new HashMap<>();

    /** The filters that were last announced to the group for each session of this edge, by client id. */
    private final Map<String, Set<Filter>> announced = new HashMap<>();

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
        loop.execute(() -> sessions.addListener(this));
        group.onSession((client, filters) -> loop.execute(() -> subscribedElsewhere(client, filters)));
        journal.onAppend(entry -> {
            if (!entry.holdsState()) {
                hasNewPublications.set(true);
            } else if (entry.name().startsWith(CURSOR)) {
                loop.execute(() -> resume(entry.name().substring(CURSOR.length())));
            }
        });
        loop.every(EdgeLoop.TICK, () -> List.copyOf(awaited.keySet()).forEach(this::resume));
        loop.every(CHECKPOINT, this::checkpoint);
    }

    /**
     * Announces the sessions that were restored at startup. Call it after {@link GroupMember#start}, which reports the
     * sessions that have moved to other edges in the meantime.
     */
    public void start() {
        sessions.clients().forEach(this::changed);
    }

    @Override
    public void changed(String client) {
        if (changed.isEmpty()) {
            loop.execute(() -> {
                List<String> clients = List.copyOf(changed);
                changed.clear();
                clients.forEach(this::announce);
            });
        }
        changed.add(client);
    }

    private void announce(String client) {
        if (sessions.isMoving(client) || awaited.containsKey(client) || elsewhere.containsKey(client)) {
            return;
        }
        SessionTransfer.Snapshot session = sessions.export(client).orElse(null);
        if (session == null) {
            if (announced.remove(client) != null) {
                thread.execute(() -> forget(client));
            }
            return;
        }
        SessionCursor cursor = session.cursor();
        Set<Filter> filters = filters(
                header(session.user(), cursor.getAclDigest(), cursor.getExpiryInterval(), isConnected(session)),
                session.subscriptions());
        if (!filters.equals(announced.put(client, filters))) {
            storeCursor(client, session, !isConnected(session));
            thread.execute(() -> group.protocol.subscribe(client, filters));
        }
    }

    private void forget(String client) {
        group.left(client);
        group.protocol.subscribe(client, Set.of());
        if (group.replicates()) {
            journal.put(CURSOR + client, new byte[0]);
        }
    }

    /**
     * Stores the cursors of all connected clients if there were new publications. If a client later moves to an edge
     * that cannot reach this one, it resumes from that cursor, which limits the duplicates that it receives.
     */
    private void checkpoint() {
        if (hasNewPublications.getAndSet(false)) {
            announced.keySet().forEach(client -> sessions.export(client)
                    .filter(Roaming::isConnected)
                    .ifPresent(session -> storeCursor(client, session, false)));
        }
    }

    private void storeCursor(String client, SessionTransfer.Snapshot session, boolean released) {
        if (!group.replicates()) {
            return;
        }
        StoredQueue queue = session.cursor().getQueue();
        SessionCursor cursor = sessions.withEvents(client, session);
        thread.execute(() -> {
            VersionVector delivered = journal.versionsBefore(queue.getOffset());
            List<Long> triples = queue.getWatermarks();
            for (int i = 0; i + 2 < triples.size(); i += 3) {
                delivered.advance(triples.get(i + 1).intValue(), triples.get(i + 2));
            }
            journal.put(CURSOR + client, Codec.encode(new Cursor(released, delivered, Framing.encode(cursor))));
        });
    }

    private void subscribedElsewhere(String client, Set<Filter> filters) {
        Elsewhere other;
        try {
            other = parse(client, filters);
        } catch (IllegalArgumentException | UndecodableException e) {
            metrics.ignored("undecodable");
            return;
        }
        Optional<SessionTransfer.Snapshot> here = sessions.export(client);
        boolean isOwn = other != null && other.header.edge.equals(config.edge().value());
        boolean isConnectedHere =
                awaited.containsKey(client) || here.filter(Roaming::isConnected).isPresent();
        if (isOwn || (isConnectedHere && (other == null || !other.header.connected))) {
            // The announcement either names this edge, or is contradicted by the client's connection to this edge. The
            // other edges may have outdated information, so this edge announces the session again.
            elsewhere.remove(client);
            announced.put(client, Set.of());
            changed(client);
            return;
        }
        announced.remove(client);
        awaited.remove(client);
        elsewhere.compute(client, (same, before) -> other);
        if (other != null && here.isPresent()) {
            storeCursor(client, here.get(), /* released= */ true);
            long from = here.get().cursor().getQueue().getOffset();
            thread.execute(() -> replay(client, from));
        }
        sessions.evict(client, other == null ? config.edge() : EdgeId.of(other.header.edge), other != null);
    }

    private void replay(String client, long from) {
        group.left(client);
        List<JournalStore.Row> rows = group.replicates() ? List.of() : store.read(from, REPLAY_BYTES);
        rows.stream()
                .filter(row -> ParsedRow.of(row, config.names())
                        .filter(each -> !each.relayed().getRetained()
                                && Set.of("", client).contains(each.relayed().getRecipient()))
                        .isPresent())
                .forEach(row -> group.protocol.replay(client, journal.outgoing(row)));
        if (!rows.isEmpty()) {
            thread.execute(() -> replay(client, rows.get(rows.size() - 1).offset() + 1));
        }
    }

    @Override
    public void connecting(ClientConnection.Request request) {
        String client = request.client();
        Elsewhere other = elsewhere.get(client);
        if (other == null) {
            return;
        }
        Header header = other.header;
        boolean isExpired = !header.connected && JournalThread.ticks() - other.heardAt > header.expirySeconds * 1_000;
        boolean isRefused = !isExpired
                && StoredSessions.areDifferentUsers(
                        header.owner(), request.identity().user());
        boolean resumes = !isExpired && !request.cleanStart();
        SessionCursor bare = cursor(header, StoredOutbox.emptyAt(config.edge(), dispatched.getAsLong()));
        if (isRefused || resumes) {
            sessions.offer(
                    client,
                    EdgeId.of(header.edge),
                    new SessionTransfer.Snapshot(header.owner(), bare, other.subscriptions));
        }
        if (isRefused) {
            return;
        }
        elsewhere.remove(client);
        announced.put(client, Set.of());
        if (resumes && !group.replicates()) {
            sessions.release(client, bare);
            thread.execute(() -> group.arrived(client));
            return;
        }
        Set<Filter> claim = filters(
                header(request.identity().user(), header.aclDigest, request.expirySeconds(), true),
                resumes ? other.subscriptions : List.of());
        thread.execute(() -> group.protocol.subscribe(client, claim));
        if (resumes) {
            awaited.put(client, new Awaited(header, JournalThread.ticks() + RELEASE_MILLIS));
            resume(client);
        }
    }

    /** Resumes a session that is moving to this edge, if its final cursor has arrived or the wait for it is over. */
    private void resume(String client) {
        Awaited session = awaited.get(client);
        if (session != null) {
            EdgeLoop.watch(thread.submit(() -> lastCursor(client, session))
                    .thenAcceptAsync(
                            found -> found.filter(cursor -> awaited.remove(client, session))
                                    .ifPresent(cursor -> sessions.release(client, cursor)),
                            loop));
        }
    }

    /**
     * Builds the cursor from which a moving session resumes in this journal. Returns empty while the old edge's final
     * cursor may still arrive. Without any readable cursor, the session resumes at the end of the journal. Call on the
     * journal thread.
     */
    private Optional<SessionCursor> lastCursor(String client, Awaited session) {
        Entry state = journal.state(CURSOR + client);
        EdgeId self = config.edge();
        try {
            Cursor cursor = Codec.decode(state == null ? new byte[0] : state.body(), Cursor.class);
            if (!cursor.released
                    && JournalThread.ticks() < session.deadline
                    && !group.peers().isEmpty()) {
                return Optional.empty();
            }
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
            return Optional.of(SessionCursor.newBuilder(cursor(session.header, queue))
                    .setReceived(stored.getReceived())
                    .setLocation(stored.getLocation())
                    .setEvents(stored.getEvents())
                    .build());
        } catch (IllegalArgumentException | UndecodableException e) {
            return Optional.of(cursor(session.header, StoredOutbox.emptyAt(self, store.end())));
        }
    }

    /**
     * Builds the cursor of a session that counts as disconnected just now, so that its expiry is measured by this
     * edge's clock.
     */
    private SessionCursor cursor(Header header, StoredQueue queue) {
        return new SessionCursor(
                header.expirySeconds, loop.now(), header.aclDigest, false, List.of(), null, queue, null);
    }

    private static boolean isConnected(SessionTransfer.Snapshot session) {
        return session.cursor().getDisconnectedAt() == null;
    }

    private Header header(@Nullable String user, String aclDigest, long expirySeconds, boolean connected) {
        return new Header(config.edge().value(), Stream.ofNullable(user).toList(), aclDigest, expirySeconds, connected);
    }

    private static Set<Filter> filters(Header header, List<Subscription> subscriptions) {
        Base64.Encoder text = Base64.getEncoder();
        Set<Filter> filters =
                new LinkedHashSet<>(List.of(new Filter(HEADER, text.encodeToString(Codec.encode(header)))));
        subscriptions.forEach(each ->
                filters.add(new Filter(each.topicFilter(), text.encodeToString(SubscriptionCodec.encode(each)))));
        return filters;
    }

    /**
     * Decodes a session that another edge has announced. Returns null if the filters have no header, which means that
     * the session has ended.
     */
    private static @Nullable Elsewhere parse(String client, Set<Filter> filters) throws UndecodableException {
        Header header = null;
        List<Subscription> subscriptions = new ArrayList<>();
        for (Filter filter : filters) {
            byte[] detail = Base64.getDecoder().decode(filter.detail());
            if (filter.topics().equals(HEADER)) {
                header = Codec.decode(detail, Header.class);
                EdgeId.of(header.edge);
            } else {
                SubscriptionCodec.decode(client, Framing.decode(detail, StoredSubscription.class))
                        .ifPresent(subscriptions::add);
            }
        }
        return header == null ? null : new Elsewhere(header, subscriptions, JournalThread.ticks());
    }
}
