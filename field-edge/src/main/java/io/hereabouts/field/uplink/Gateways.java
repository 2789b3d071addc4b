package io.hereabouts.field.uplink;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.field.journal.FieldJournal;
import io.hereabouts.field.journal.JournalStore;
import io.hereabouts.field.overlay.Codec;
import io.hereabouts.field.overlay.VersionVector;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Tracks the gateways of a group (the edges that are connected to an uplink), and decides which runs this edge uploads.
 * Every few seconds each gateway writes replicated state that says how far each run has reached Kafka.
 *
 * <p>A gateway uploads its own run. The gateway with the lowest id also uploads the runs of all edges that are not
 * gateways. Only the protocol {@code replicate} copies that state, so with {@code mft} an edge sees no other gateway.
 * Confined to the journal thread, except for {@link #isAnyOnline}.
 */
public final class Gateways {
    private static final String PREFIX = "gateway/";
    private static final String CONTACT = "contact";
    private static final long BEAT_MILLIS = 3_000;
    private static final long PROGRESS_MILLIS = 1_000;
    private static final long SILENCE_MILLIS = 10_000;
    private static final long STORE_MILLIS = 60_000;

    /**
     * The time that a new gateway waits before it uploads other edges' runs, so that the gateways can discover each
     * other.
     */
    private static final long GRACE_MILLIS = 2_000;

    /**
     * The replicated state that a gateway writes about itself.
     *
     * @param run the run that contains the publications of the gateway's own clients
     * @param uploaded the counter up to which each run has reached Kafka
     */
    record State(boolean online, int run, VersionVector uploaded) {}

    /**
     * The times of the last contact with an uplink, in milliseconds since 1970, or 0 for never.
     *
     * @param own the last contact of this edge
     * @param any the last contact of this edge or of any other gateway
     */
    public record Contact(long own, long any) {}

    private record Peer(int run, long heardAt) {}

    private final EdgeLoop loop;
    private final LongSupplier ticks;
    private final FieldJournal journal;
    private final JournalStore store;
    private final String self;
    private final NavigableMap<String, Peer> online = new TreeMap<>();
    private State announced = new State(false, 0, new VersionVector());
    private long announcedAt;
    private long storedAt;
    private long onlineSince;
    private Contact contact;
    private boolean isOnline;
    private volatile boolean isAnyOnline;

    /** @param ticks a monotonic clock, in milliseconds */
    public Gateways(EdgeConfig config, EdgeLoop loop, LongSupplier ticks, FieldJournal journal, JournalStore store) {
        this.loop = loop;
        this.ticks = ticks;
        this.journal = journal;
        this.store = store;
        this.self = config.edge().value();
        this.contact = new Contact(0, 0);
        journal.followState(PREFIX, (edge, body) -> heard(edge, Codec.decode(body, State.class)));
        // followState has just replayed the gateway states from before the restart. They are discarded, because they do
        // not show that a gateway is online now.
        online.clear();
        this.isAnyOnline = false;
        this.contact = store.value(CONTACT, Contact.class).orElse(new Contact(0, 0));
        this.announcedAt = ticks.getAsLong() - BEAT_MILLIS;
        this.storedAt = ticks.getAsLong() - STORE_MILLIS;
    }

    private void heard(String edge, State state) {
        state.uploaded.runs().forEach(run -> journal.uploaded(run, state.uploaded.get(run)));
        if (state.online && !edge.equals(self)) {
            online.put(edge, new Peer(state.run, ticks.getAsLong()));
            contact = new Contact(contact.own, loop.now());
            isAnyOnline = true;
        } else {
            online.remove(edge);
        }
    }

    /** Records that this edge's uplink has just responded, which makes this edge a gateway. */
    void contact() {
        contact = new Contact(loop.now(), loop.now());
        onlineSince = isOnline ? onlineSince : ticks.getAsLong();
        isOnline = true;
        isAnyOnline = true;
    }

    /** Records that this edge has lost its uplink, and stores the time of the last contact. */
    void offline() {
        isOnline = false;
        store.put(Map.of(CONTACT, Codec.encode(contact)), /* durable= */ false);
    }

    /**
     * Removes the gateways that have been silent for 10 s, and writes this edge's gateway state when necessary.
     *
     * @param replicates whether the journal is replicated to a group; if not, no gateway state is written
     */
    public void tick(boolean replicates) {
        long now = ticks.getAsLong();
        online.values().removeIf(peer -> now - peer.heardAt > SILENCE_MILLIS);
        isAnyOnline = isOnline || !online.isEmpty();
        if (isAnyOnline && now - storedAt >= STORE_MILLIS) {
            storedAt = now;
            store.put(Map.of(CONTACT, Codec.encode(contact)), /* durable= */ false);
        }
        if (replicates && (isOnline != announced.online || (isOnline && now - announcedAt >= PROGRESS_MILLIS))) {
            State state = new State(isOnline, journal.run(), store.uploaded());
            if (!state.equals(announced) || now - announcedAt >= BEAT_MILLIS) {
                announced = state;
                announcedAt = now;
                journal.put(PREFIX + self, Codec.encode(state));
            }
        }
    }

    /** Returns whether this edge is responsible for uploading the run. */
    boolean uploads(int run) {
        return run == journal.run()
                || (ticks.getAsLong() - onlineSince >= GRACE_MILLIS
                        && online.headMap(self).isEmpty()
                        && online.values().stream().noneMatch(peer -> peer.run == run));
    }

    /** Returns whether this edge or another edge of its group is connected to an uplink. Thread-safe. */
    public boolean isAnyOnline() {
        return isAnyOnline;
    }

    /** Returns the ids of the other edges that are connected to an uplink. */
    public List<String> others() {
        return List.copyOf(online.keySet());
    }

    public Contact lastContact() {
        return contact;
    }
}
