package io.hereabouts.field.group;

import static org.assertj.core.api.Assertions.assertThat;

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
import io.hereabouts.field.overlay.Codec;
import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.Filter;
import io.hereabouts.field.overlay.Protocol;
import io.hereabouts.field.overlay.SimulatedGroup;
import io.hereabouts.field.overlay.VersionVector;
import io.hereabouts.model.interest.EdgeId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A field edge as one client's session sees it: the real {@link SessionLocations} on a real overlay protocol, with a
 * model of the broker. The edge loop and the journal thread are queues, whose tasks {@link #step} interleaves at
 * random. A crash loses the queues and the state machine, and keeps the journal and the broker's store.
 */
final class SimulatedFieldEdge implements Protocol.Host {
    static final String CLIENT = "walker";
    static final String TOPIC = "news";
    private static final Set<Filter> SUBSCRIPTIONS = Set.of(Filter.of(TOPIC, ""));
    private static final String CURSOR = "cursor/" + CLIENT;
    private static final long EXPIRY_SECONDS = 1_000_000;

    /** The time after which the broker resumes an offered session without its cursor. */
    private static final long HAND_OVER_MILLIS = 5_000;

    enum Connection {
        NONE,
        AWAITS_CONNACK,
        OPEN,
        /** The client has left, and the edge has not noticed yet. */
        HALF_OPEN
    }

    /**
     * The delivery progress of a session.
     *
     * @param offset the position in {@link #log} of the next publication to consider
     * @param delivered covers the publications that the session has sent, at any edge; unused with {@code mft}
     */
    private record Progress(int offset, VersionVector delivered) {}

    /** A stored offer, and the progress with which it resumes if no cursor follows. */
    private record Offered(Progress bare, long storedAt) {}

    final SimulatedGroup.Node node;
    Connection connection = Connection.NONE;

    /** The number of CONNACKs with Session Present 0. */
    int newSessions;

    private final EdgeId id;
    private final boolean replicates;
    private final LongSupplier clock;
    private final Deque<Runnable> loop = new ArrayDeque<>();
    private final Deque<Runnable> journalThread = new ArrayDeque<>();
    private SessionLocations locations;
    private UnhandledAnnouncements unhandled = new UnhandledAnnouncements();
    private boolean isMoving;
    private int evictionsWhileMoving;

    // The following fields survive a crash.
    private final List<Entry> routedHere = new ArrayList<>();
    private @Nullable Progress session;
    private @Nullable Offered offered;
    private @Nullable Entry ownCursor;

    SimulatedFieldEdge(SimulatedGroup.Node node, boolean replicates, LongSupplier clock) {
        this.node = node;
        this.id = EdgeId.of(node.id);
        this.replicates = replicates;
        this.clock = clock;
        this.locations = new SessionLocations(id, replicates);
    }

    boolean hasSession() {
        return session != null;
    }

    boolean isIdle() {
        return loop.isEmpty() && journalThread.isEmpty();
    }

    /** Runs the next task of one of the two threads. */
    void step(RandomGenerator random) {
        Deque<Runnable> thread = random.nextBoolean() ? loop : journalThread;
        if (!thread.isEmpty()) {
            thread.remove().run();
        }
    }

    void tick() {
        locations.arriving().forEach(client -> perform(locations.poll(client)));
        if (offered != null && clock.getAsLong() - offered.storedAt > HAND_OVER_MILLIS) {
            resume(offered.bare);
        }
    }

    void checkpoint() {
        if (replicates && locations.here().contains(CLIENT) && local().isConnected()) {
            perform(List.of(new StoreCursor(false)));
        }
    }

    void crash(SimulatedGroup group) {
        loop.clear();
        journalThread.clear();
        unhandled = new UnhandledAnnouncements();
        locations = new SessionLocations(id, replicates);
        connection = Connection.NONE;
        isMoving = offered != null;
        if (offered != null && replicates) {
            offered = new Offered(offered.bare, clock.getAsLong());
        } else if (offered != null) {
            // With mft, the broker stores an offer and its release in one commit.
            resume(offered.bare);
        }
        group.restart(node);
        loop.add(this::changed);
        // An edge reads the announcements in its journal before it accepts connections.
        while (!loop.isEmpty()) {
            loop.remove().run();
        }
    }

    Entry publish() {
        Entry publication = node.publish(TOPIC);
        if (!replicates) {
            routedHere.add(publication);
        }
        return publication;
    }

    /** Begins a CONNECT without Clean Start. A client that gets a new session subscribes again. */
    void connect() {
        if (locations.hasLeftover(CLIENT, this::local)) {
            connection = Connection.NONE;
            return;
        }
        connection = Connection.AWAITS_CONNACK;
        List<Action> actions =
                locations.connecting(CLIENT, new Connect(null, false, EXPIRY_SECONDS), clock.getAsLong());
        perform(actions);
        if (!isMoving) {
            if (session == null) {
                newSessions++;
                session = atEnd();
            }
            connection = Connection.OPEN;
            stored(() -> {});
        }
    }

    void disconnect() {
        connection = Connection.NONE;
        stored(() -> {});
    }

    /** Sends the client the publications that its session has not sent yet, and returns them. */
    List<Entry> deliverQueued() {
        if (connection != Connection.OPEN || session == null) {
            return List.of();
        }
        List<Entry> log = log();
        List<Entry> sent = new ArrayList<>();
        for (Entry each : log.subList(session.offset, log.size())) {
            if (!replicates || session.delivered.advance(each.run(), each.counter())) {
                sent.add(each);
            }
        }
        session = new Progress(log.size(), session.delivered);
        return sent;
    }

    @Override
    public String toString() {
        return node.id;
    }

    private List<Entry> log() {
        return replicates ? node.journal.publications() : routedHere;
    }

    private Progress atEnd() {
        return new Progress(log().size(), node.journal.versions().copy());
    }

    private Local local() {
        Header header = Header.of(id, null, "", EXPIRY_SECONDS, connection != Connection.NONE);
        return new Local(
                isMoving, /* isEvicted= */ false, session == null ? null : new Announcement(header, SUBSCRIPTIONS));
    }

    private void changed() {
        perform(locations.changed(CLIENT, local(), clock.getAsLong()));
    }

    /** Models a commit of the broker, which reaches the journal thread and is then confirmed on the edge loop. */
    private void stored(Runnable write) {
        loop.add(() -> journalThread.add(() -> {
            write.run();
            loop.add(this::changed);
        }));
    }

    private void resume(Progress progress) {
        if (offered != null) {
            offered = null;
            isMoving = false;
            session = progress;
            connection = connection == Connection.AWAITS_CONNACK ? Connection.OPEN : connection;
            stored(() -> {});
        }
    }

    @Override
    public void subscribedElsewhere(String subscriber, Set<Filter> filters) {
        unhandled.received(CLIENT);
        loop.add(() -> {
            journalThread.add(() -> unhandled.handled(CLIENT));
            Announcement announced = Announcement.of(filters).orElse(null);
            boolean wasConnected = connection != Connection.NONE && !locations.hasLeftover(CLIENT, this::local);
            perform(locations.heard(CLIENT, announced, local(), clock.getAsLong()));
            if (wasConnected && connection == Connection.NONE) {
                assertThat(announced != null && announced.header().connected())
                        .as("only a connection elsewhere ends the client's connection to %s: %s", id, announced)
                        .isTrue();
            }
        });
    }

    @Override
    public void deliver(String subscriber, Entry publication, boolean replayed) {
        routedHere.add(publication);
    }

    @Override
    public void lost(long entries) {
        throw new AssertionError("No limit is reached in this simulation");
    }

    /** Carries out the actions as {@link Roaming} does. */
    private void perform(List<Action> actions) {
        for (Action action : actions) {
            if (action instanceof Announce announce) {
                tellGroup(
                        () -> node.protocol.subscribe(CLIENT, announce.session().toFilters()));
            } else if (action instanceof Withdraw) {
                tellGroup(this::withdraw);
            } else if (action instanceof StoreCursor store) {
                byte[] cursor = cursor(store.released());
                tellGroup(() -> putCursor(cursor));
            } else if (action instanceof ReleaseCursor) {
                byte[] cursor = cursor(/* released= */ true);
                journalThread.add(() -> {
                    if (Objects.equals(node.journal.state(CURSOR), ownCursor)) {
                        putCursor(cursor);
                    }
                });
            } else if (action instanceof Replay) {
                int from = Objects.requireNonNull(session).offset;
                journalThread.add(() -> List.copyOf(routedHere.subList(from, routedHere.size()))
                        .forEach(each -> node.protocol.replay(CLIENT, each)));
            } else if (action instanceof Evict) {
                evict();
            } else if (action instanceof Offer) {
                offer();
            } else if (action instanceof ReadCursor read) {
                journalThread.add(() -> readCursor(read));
            } else if (action instanceof ResumeAtEnd) {
                Progress end = atEnd();
                stored(() -> loop.add(() -> resume(end)));
            }
        }
    }

    private void tellGroup(Runnable announcement) {
        journalThread.add(() -> {
            if (!unhandled.exist(CLIENT)) {
                announcement.run();
            }
        });
    }

    private void withdraw() {
        node.protocol.subscribe(CLIENT, Set.of());
        if (replicates) {
            putCursor(new byte[0]);
        }
    }

    private byte[] cursor(boolean released) {
        return Codec.encode(new Roaming.Cursor(released, Objects.requireNonNull(session).delivered, new byte[0]));
    }

    private void putCursor(byte[] cursor) {
        node.journal.put(CURSOR, cursor);
        ownCursor = Objects.requireNonNull(node.journal.state(CURSOR));
        node.protocol.appended(ownCursor);
    }

    /** Every second eviction misses a session that the broker is still acquiring, as the real broker's can. */
    private void evict() {
        if (isMoving && ++evictionsWhileMoving % 2 == 1) {
            return;
        }
        session = null;
        offered = null;
        isMoving = false;
        disconnect();
    }

    private void offer() {
        Progress bare = atEnd();
        isMoving = true;
        stored(() -> offered = isMoving ? new Offered(bare, clock.getAsLong()) : null);
    }

    private void readCursor(ReadCursor read) {
        Entry state = node.journal.state(CURSOR);
        Roaming.Cursor cursor =
                state == null || state.body().length == 0 ? null : Codec.decode(state.body(), Roaming.Cursor.class);
        Progress progress = cursor == null ? atEnd() : new Progress(0, cursor.delivered());
        loop.add(() -> {
            if (locations.cursorRead(CLIENT, read, cursor != null && cursor.released(), clock.getAsLong())) {
                stored(() -> loop.add(() -> resume(progress)));
            }
        });
    }
}
