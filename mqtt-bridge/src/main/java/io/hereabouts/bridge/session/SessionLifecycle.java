package io.hereabouts.bridge.session;

import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.event.Events;
import io.hereabouts.bridge.location.LastLocation;
import io.hereabouts.bridge.outbox.DeliveryDispatcher;
import io.hereabouts.bridge.outbox.Outbox;
import io.hereabouts.bridge.outbox.StoredOutbox;
import io.hereabouts.bridge.publish.PublicationLookup;
import io.hereabouts.bridge.publish.ReceivedPublishes;
import io.hereabouts.bridge.runtime.ClientAttributes;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.bridge.session.SessionState.Transition;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.bridge.will.Wills;
import io.hereabouts.cluster.session.StoredClaim;
import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.cluster.session.SubscriptionCodec;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.ReceivedPublish;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.avro.SessionCursor;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.avro.StoredEvents;
import io.hereabouts.schemas.avro.StoredLocation;
import io.hereabouts.schemas.avro.StoredQueue;
import io.hereabouts.schemas.avro.StoredSubscription;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.subscription.Subscription;
import io.hereabouts.security.Audit;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the transitions that begin, restore, connect, disconnect and end a session. Each method updates all
 * features that hold a part of the session, such as subscriptions, the outbox and wills. Performs no I/O. Confined to
 * the edge loop.
 */
final class SessionLifecycle {

    private static final Logger LOG = LoggerFactory.getLogger(SessionLifecycle.class);

    private final Peers peers;
    private final Executor loop;
    private final InstantSource clock;
    private final InstantSource monotonic;
    private final EdgeMetrics metrics;
    private final ClientTable table;
    private final Subscriptions subscriptions;
    private final DeliveryDispatcher deliveries;
    private final Events events;
    private final List<SessionListener> listeners;
    private final Wills wills;
    private final PublicationLookup lookup;
    private final SessionWriter writer;
    private final SessionBudget budget;
    private final long maxExpirySeconds;
    private final ClientDirectory directory = new ClientDirectory();
    private final Set<ClientConnection> connections = new LinkedHashSet<>();

    /** The claims of the offline sessions. A claim must be removed before its session or its expiry changes. */
    private final NavigableSet<OwnClaim> expiries =
            new TreeSet<>(Comparator.comparingLong(SessionLifecycle::expiresAt).thenComparing(own -> own.client));

    /** The log of revoked sessions. Its rate limit is its own, so that a flood of denials cannot hide a loss. */
    private final Audit audit;

    SessionLifecycle(
            Peers peers,
            Executor loop,
            InstantSource clock,
            InstantSource monotonic,
            EdgeMetrics metrics,
            ClientTable table,
            Subscriptions subscriptions,
            DeliveryDispatcher deliveries,
            Events events,
            List<SessionListener> listeners,
            Wills wills,
            PublicationLookup lookup,
            SessionWriter writer,
            SessionBudget budget,
            long maxExpirySeconds) {
        this.peers = peers;
        this.loop = loop;
        this.clock = clock;
        this.monotonic = monotonic;
        this.metrics = metrics;
        this.table = table;
        this.subscriptions = subscriptions;
        this.deliveries = deliveries;
        this.events = events;
        this.listeners = listeners;
        this.wills = wills;
        this.lookup = lookup;
        this.writer = writer;
        this.budget = budget;
        this.maxExpirySeconds = maxExpirySeconds;
        this.audit = new Audit(clock);
    }

    ClientDirectory directory() {
        return directory;
    }

    /** Returns a copy of the connections that are attached to sessions, the oldest first. */
    List<ClientConnection> connections() {
        return List.copyOf(connections);
    }

    /** Records the admission and the user of a new or restored session. */
    private void identify(OwnClaim own, @Nullable String user, @Nullable StoredAdmission admission) {
        // An equal name is shared with the claim, to save memory.
        String owner = own.claim.getUser();
        table.add(own.client, Objects.equals(user, owner) ? owner : user, admission);
    }

    private Session open(OwnClaim own, Outbox outbox, List<ReceivedPublish> received) {
        String user = table.userOf(own.client);
        var publishes = new ReceivedPublishes(received, new PublishOwner(own));
        Session session = new Session(outbox, publishes, user);
        if (!received.isEmpty()) {
            outbox.onPossibleLoss(session.received::forgetRestored);
        }
        budget.charge(own.client, user, session);
        own.session = session;
        directory.opened(own.client, own.claim.getUser());
        return session;
    }

    /**
     * Loads a stored session, and schedules its wills. An expired session is ended instead.
     *
     * @param cursor the decoded cursor of {@code stored}
     * @param resumable false to end the session even if it has not expired
     */
    void restore(OwnClaim own, StoredClaim stored, SessionCursor cursor, boolean resumable) {
        long now = clock.millis();
        long disconnectedAt = peers.registry().disconnectedAt(stored, cursor, now);
        long expirySeconds = Math.min(cursor.getExpiryInterval(), maxExpirySeconds);
        Outbox outbox = decode(stored, cursor.getQueue());
        boolean resumes = resumable && outbox != null && !Session.isExpired(disconnectedAt, expirySeconds, now);
        // The location is restored first, because a will is published at the client's last location.
        StoredLocation location = cursor.getLocation();
        if (location != null && Location.isValid(location.getLon(), location.getLat())) {
            table.locations().put(own.client, LastLocation.of(location), now);
        }
        for (ClientWill will : ClientWill.decode(stored)) {
            wills.restore(
                    own.client,
                    new WillOwner(own),
                    will,
                    wasPublished(will, stored, cursor),
                    disconnectedAt,
                    resumes ? expirySeconds : 0,
                    now);
        }
        if (outbox != null && resumes) {
            StoredAdmission admission = stored.admission();
            identify(own, admission == null ? SessionEncoder.userOf(stored, cursor) : admission.getUser(), admission);
            Session session = open(own, outbox, cursor.getReceived());
            session.expirySeconds = expirySeconds;
            session.disconnectedAt = disconnectedAt;
            expiries.add(own);
            own.apply(Transition.RESTORE);
            restoreSubscriptions(stored, monotonic.millis());
            if (stored.id().equals(own.id)) {
                // The subscriptions are already stored under this claim.
                subscriptions.takeChanged(own.client);
            }
            Optional.ofNullable(cursor.getEvents()).ifPresent(state -> restoreEvents(stored, state));
            deliveries.resume(outbox);
            deliveries.validate(outbox, peers, /* isRecovered= */ stored.id().equals(own.id));
            listeners.forEach(listener -> listener.restored(own.client));
            if (outbox.lacksCauses() && table.of(own.client).needsAuthorization()) {
                outbox.presumeCauses(subscriptions.table().ofClient(own.client));
            }
            if (cursor.getDisconnectedAt() == null && !cursor.getReleased()) {
                listeners.forEach(listener -> listener.recovered(own.client));
            }
        } else {
            table.locations().put(own.client, null, now);
            Optional.ofNullable(outbox).ifPresent(deliveries::end);
        }
    }

    /**
     * Finds out whether a crashed edge has published a will of QoS 2 that it had not deleted yet. An edge stores the
     * end of the connection before it publishes the will, and deletes the will with its next commit.
     *
     * @return completes on the edge loop
     */
    private CompletableFuture<Boolean> wasPublished(ClientWill will, StoredClaim stored, SessionCursor cursor) {
        StoredSessions.Checkpoint last = peers.registry().checkpoints().get(stored.edge());
        if (will.publication().getQos() < 2
                || cursor.getDisconnectedAt() == null
                || cursor.getReleased()
                || last == null) {
            return CompletableFuture.completedFuture(false);
        }
        return lookup.isStored(will.user(), will.key(), will.publication().getPublicationId(), last.appendedAt())
                .thenApplyAsync(isStored -> isStored, loop);
    }

    /**
     * Restores the subscriptions of a stored session. If one of them is invalid, the whole session is aborted. The
     * client then receives Session Present 0 and subscribes again, instead of silently missing messages.
     */
    private void restoreSubscriptions(StoredClaim stored, long now) {
        for (StoredSubscription each : stored.parts(SessionKey.SUBSCRIPTION_PREFIX, StoredSubscription.class)) {
            Subscription subscription;
            try {
                subscription = SubscriptionCodec.parse(stored.client(), each);
            } catch (RuntimeException e) {
                String reason = "a stored subscription is invalid: " + e.getMessage();
                table.abort(
                        stored.client(),
                        new ClientTable.Abort("invalid_session", ReasonCode.UNSPECIFIED_ERROR, reason));
                return;
            }
            subscriptions.restore(subscription, now);
        }
    }

    private void restoreEvents(StoredClaim stored, StoredEvents state) {
        try {
            events.restore(
                    stored.client(),
                    new Events.Stored(
                            state, stored.pages(SessionKey.TRACKS_PREFIX, state.getFirstPage(), state.getPages())));
        } catch (UndecodableException e) {
            LOG.warn(
                    "Cannot read the event state of client {}; enter events may be repeated: {}",
                    stored.client(),
                    e.getMessage());
        }
    }

    private @Nullable Outbox decode(StoredClaim stored, @Nullable StoredQueue queue) {
        if (queue == null) {
            return null;
        }
        Map<Long, byte[]> pages = stored.pages(SessionKey.PAGE_PREFIX, queue.getFirstPage(), queue.getPages());
        try {
            EdgeId edge = EdgeId.of(stored.edge());
            LogPosition checkpoint = UnreadableSessions.keptCheckpoint(stored)
                    .or(() -> peers.checkpoint(stored.edge()))
                    .map(last ->
                            queue.getLagging() ? LogPosition.listed(edge, last) : LogPosition.acknowledged(edge, last))
                    .orElse(null);
            Outbox outbox = deliveries.decode(stored.client(), new StoredOutbox(queue, pages), checkpoint);
            outbox.wasServedFor(peers.registry().servedSinceCursor(stored));
            return outbox;
        } catch (UndecodableException | IllegalArgumentException e) {
            LOG.warn("Ending the session of client {}, which cannot be read: {}", stored.client(), e.getMessage());
            metrics.dropped(DropReason.SESSION_ENDED, 1);
            return null;
        }
    }

    /**
     * Attaches a connection to the claim's session, or to a new session if there is none. The CONNACK is sent later, by
     * {@link #accept}.
     */
    void attach(OwnClaim own, ClientConnection connection) {
        ClientConnection.Request request = connection.request();
        ClientConnection.Identity identity = request.identity();
        if (!Objects.equals(own.claim.getUser(), identity.user())) {
            own.claim =
                    SessionClaim.newBuilder(own.claim).setUser(identity.user()).build();
        }
        Session session = own.session;
        own.apply(session == null ? Transition.BEGIN : Transition.RESUME);
        if (session == null) {
            identify(own, identity.chargedUser(), identity.admission());
            session = open(own, deliveries.open(own.client), List.of());
        } else if (session.user == null && identity.admission() != null) {
            assign(own.client, session, identity.admission().getUser());
        }
        session.connection = connection;
        connections.add(connection);
        expiries.remove(own);
        table.admit(own.client, identity.admission());
        session.expiryBeforeConnect = session.expirySeconds;
        session.expirySeconds = Math.min(request.expirySeconds(), maxExpirySeconds);
        session.received.persistent(session.isPersistent());
        wills.connected(own.client, new WillOwner(own), request.will());
        writer.changed(own);
    }

    /**
     * Gives an offline session that began without a security file to its first user, whose shares then pay for its
     * memory. Its messages are authorized when they are sent, and its subscriptions by {@link SessionAuthorizer}.
     */
    private void assign(String client, Session session, String user) {
        session.user = user;
        table.assign(client, user, session.chargedBytes + subscriptions.table().chargedBytes(client));
        session.outbox.chargeTo(user);
    }

    /** Sends the CONNACK, and then the queued messages. */
    void accept(OwnClaim own, ClientConnection connection) {
        Session session = Objects.requireNonNull(own.session);
        boolean sessionPresent = own.state() != SessionState.BEGINNING;
        own.apply(Transition.ACCEPT);
        wills.accepted(own.client);
        table.connect(own.client, connection.number());
        directory.connected(own.client, connection.remote(), sessionPresent);
        connection.accept(sessionPresent, session.received);
        session.outbox.connected(
                connection, session.isPersistent() ? task -> writer.whenStored(own, task) : null, clock.millis());
        listeners.forEach(listener -> listener.connected(own.client));
    }

    /**
     * Removes the connection from its session, and ends the session if its expiry is 0.
     *
     * @param normal whether the client sent a DISCONNECT with reason 0x00
     */
    void detach(OwnClaim own, Session session, boolean normal, long requestedExpirySeconds) {
        long expirySeconds = Math.min(requestedExpirySeconds, maxExpirySeconds);
        if (own.state() != SessionState.ONLINE) {
            wills.refused(own.client);
        } else if (normal) {
            wills.disconnected(own.client);
        } else {
            wills.lost(own.client, expirySeconds, clock.millis());
        }
        // If the connection ends before its CONNACK, the previous expiry applies again. Such a connection must not end
        // an existing session. Nor may it leave a new, empty session, for which the client's next CONNECT would get
        // Session Present 1.
        session.expirySeconds = own.state() == SessionState.ONLINE ? expirySeconds : session.expiryBeforeConnect;

        own.apply(Transition.DISCONNECT);
        connections.remove(session.connection);
        session.connection = null;
        session.disconnectedAt = clock.millis();
        expiries.add(own);
        budget.charge(own.client, table.userOf(own.client), session);
        table.disconnect(own.client);
        directory.disconnected(own.client, normal);
        session.outbox.disconnected();
        listeners.forEach(listener -> listener.offline(own.client));
        CompletableFuture<?> writes = session.received.writesEnded();
        if (!session.isPersistent()) {
            end(own);
        } else if (!writes.isDone()) {
            // No PUBREL will cause the results of these writes to be stored. A crash on a later day would put them in
            // doubt, although Kafka may have deleted the publications by then.
            EdgeLoop.watch(writes.thenRunAsync(() -> writer.changed(own), loop));
        }
        writer.changed(own);
    }

    /** Ends the claim's session, if there is one. The session must have no connection. */
    void end(OwnClaim own) {
        Session session = own.session;
        if (session != null) {
            // A session can be aborted while it is being released to another edge. The state then stays RELEASING, and
            // the release continues without the session.
            if (own.state() != SessionState.RELEASING) {
                own.apply(Transition.END);
            }
            wills.sessionEnded(own.client);
            // The subscriptions are removed first, so that the queued copies of shared subscriptions are passed to
            // other members and not to this session again.
            remove(own);
            boolean isCatchingUp = session.outbox.isCatchingUp();
            int discarded = deliveries.end(session.outbox);
            if (session.revocation != null) {
                audit.sessionEnded(own.client, session.revocation, discarded, isCatchingUp);
            }
            writer.changed(own);
        }
    }

    /**
     * Removes a session that continues at another edge.
     *
     * @return a task that passes the session's queued copies of shared subscriptions to other members; see
     *     {@link DeliveryDispatcher#remove}
     */
    Runnable handOver(OwnClaim own) {
        Session session = own.session;
        wills.forget(own.client);
        if (session == null) {
            return () -> {};
        }
        remove(own);
        return deliveries.remove(session.outbox);
    }

    private void remove(OwnClaim own) {
        budget.refund(table.userOf(own.client), Objects.requireNonNull(own.session));
        expiries.remove(own);
        own.session = null;
        directory.removed(own.client);
        subscriptions.removeClient(own.client);
        table.locations().put(own.client, null, clock.millis());
        listeners.forEach(listener -> listener.removed(own.client));
        table.remove(own.client);
    }

    /** Passes on the claims whose offline sessions have expired since the last call. */
    void takeExpired(Consumer<OwnClaim> each) {
        long now = clock.millis();
        while (!expiries.isEmpty() && expiresAt(expiries.first()) <= now) {
            each.accept(expiries.pollFirst());
        }
    }

    private static long expiresAt(OwnClaim own) {
        return Objects.requireNonNull(own.session).expiresAt();
    }

    void publishDueWills() {
        wills.tick(clock.millis());
    }

    /**
     * Looks up the QoS 2 publications of an offline session that are in doubt. The lookup does not wait for the client
     * to return, because Kafka may have deleted the publications by then.
     */
    void lookUpPublications(OwnClaim own) {
        if (own.session != null && own.state() == SessionState.OFFLINE) {
            own.session.received.lookUp(
                    publish -> lookup.isStored(
                            table.userOf(own.client),
                            publish.getKey(),
                            publish.getPublicationId(),
                            publish.getNotBefore()),
                    () -> loop.execute(() -> {
                        writer.changed(own);
                        own.advance();
                    }));
        }
    }

    /**
     * Returns whether no will and no QoS 2 publication of the client is waiting to be stored in Kafka, and the
     * session's offset has been checked for a log truncation. The next owner may be too late to detect that truncation.
     */
    boolean isSettled(OwnClaim own) {
        return !wills.isPublishing(own.client)
                && (own.session == null
                        || (own.session.received.isSettled() && !deliveries.isValidating(own.session.outbox)));
    }

    private final class PublishOwner implements ReceivedPublishes.Owner {
        private final OwnClaim own;

        /** A connection may read the user on its own thread, because the user never changes after a CONNACK. */
        private final ClientAttributes attributes;

        PublishOwner(OwnClaim own) {
            this.own = own;
            this.attributes = table.of(own.client);
        }

        @Override
        public void whenStored(Runnable task) {
            loop.execute(() -> writer.whenStored(own, task));
        }

        @Override
        public long kafkaTime() {
            return peers.kafkaTime();
        }

        @Override
        public boolean hasMemory() {
            return table.memory().available(attributes.user()) > 0;
        }
    }

    /** Ties a will to the claim under which it is stored. The edge keeps a claim as long as the claim has a will. */
    private final class WillOwner implements Wills.Owner {
        private final OwnClaim own;

        WillOwner(OwnClaim own) {
            this.own = own;
        }

        @Override
        public @Nullable ReportedLocation location(String key) {
            return table.locations().reportedBy(own.client, key);
        }

        @Override
        public void whenStored(Runnable task) {
            writer.whenStored(own, task);
        }

        @Override
        public void willPublished() {
            writer.changed(own);
            own.advance();
        }
    }
}
