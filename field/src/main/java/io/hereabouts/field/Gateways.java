package io.hereabouts.field;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.overlay.Codec;
import io.hereabouts.overlay.VersionVector;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The edges of a group that have an uplink, as each says in the journal every few seconds, together with what Kafka
 * has. A run is uploaded by its own edge if that is a gateway, and else by the gateway with the lowest id. Without
 * {@code replicate} there is no other. Owned by the journal's thread, but for {@link #isAnyOnline}.
 */
final class Gateways {
    private static final String PREFIX = "gateway/";
    private static final String CONTACT = "contact";
    private static final long BEAT_MILLIS = 3_000;
    private static final long PROGRESS_MILLIS = 1_000;
    private static final long SILENCE_MILLIS = 10_000;
    private static final long STORE_MILLIS = 60_000;

    /** Until the others have heard of a new gateway, and it of them. */
    private static final long GRACE_MILLIS = 2_000;

    /** @param run of its own clients' publications */
    record State(boolean online, int run, VersionVector uploaded) {}

    /**
     * @param own when this edge last heard of its uplink, and {@code any} when a gateway did; milliseconds since 1970,
     * 0 for never
     */
    record Contact(long own, long any) {}

    private record Peer(int run, long heardAt) {}

    private final EdgeLoop loop;
    private final FieldJournal journal;
    private final JournalStore store;
    private final String self;
    private final NavigableMap<String, Peer> online = new TreeMap<>();
    private State said = new State(false, 0, new VersionVector());
    private long saidAt;
    private long storedAt;
    private long onlineSince;
    private Contact contact;
    private boolean isOnline;
    private volatile boolean isAnyOnline;

    Gateways(EdgeConfig config, EdgeLoop loop, FieldJournal journal, JournalStore store) {
        this.loop = loop;
        this.journal = journal;
        this.store = store;
        this.self = config.edge().value();
        this.contact = new Contact(0, 0);
        journal.followState(PREFIX, (edge, body) -> heard(edge, Codec.decode(body, State.class)));
        // what was stored says nothing about now
        online.clear();
        this.isAnyOnline = false;
        this.contact = store.value(CONTACT, Contact.class).orElse(new Contact(0, 0));
        this.saidAt = JournalThread.ticks() - BEAT_MILLIS;
        this.storedAt = JournalThread.ticks() - STORE_MILLIS;
    }

    private void heard(String edge, State state) {
        state.uploaded.runs().forEach(run -> journal.uploaded(run, state.uploaded.get(run)));
        if (state.online && !edge.equals(self)) {
            online.put(edge, new Peer(state.run, JournalThread.ticks()));
            contact = new Contact(contact.own, loop.now());
            isAnyOnline = true;
        } else {
            online.remove(edge);
        }
    }

    /** This edge's uplink has answered. */
    void contact() {
        contact = new Contact(loop.now(), loop.now());
        onlineSince = isOnline ? onlineSince : JournalThread.ticks();
        isOnline = true;
        isAnyOnline = true;
    }

    /** This edge has lost its uplink. */
    void offline() {
        isOnline = false;
        store.put(Map.of(CONTACT, Codec.encode(contact)), /* durable= */ false);
    }

    /** @param replicates whether the journal is copied to a group */
    void tick(boolean replicates) {
        long now = JournalThread.ticks();
        online.values().removeIf(peer -> now - peer.heardAt > SILENCE_MILLIS);
        isAnyOnline = isOnline || !online.isEmpty();
        if (isAnyOnline && now - storedAt >= STORE_MILLIS) {
            storedAt = now;
            store.put(Map.of(CONTACT, Codec.encode(contact)), /* durable= */ false);
        }
        if (replicates && (isOnline != said.online || (isOnline && now - saidAt >= PROGRESS_MILLIS))) {
            State state = new State(isOnline, journal.run(), store.uploaded());
            if (!state.equals(said) || now - saidAt >= BEAT_MILLIS) {
                said = state;
                saidAt = now;
                journal.put(PREFIX + self, Codec.encode(state));
            }
        }
    }

    /** Whether it is this edge's turn to upload the run. */
    boolean uploads(int run) {
        return run == journal.run()
                || (JournalThread.ticks() - onlineSince >= GRACE_MILLIS
                        && online.headMap(self).isEmpty()
                        && online.values().stream().noneMatch(peer -> peer.run == run));
    }

    /** Whether this edge or another has an uplink. Thread-safe. */
    boolean isAnyOnline() {
        return isAnyOnline;
    }

    /** The other edges that have an uplink. */
    List<String> others() {
        return List.copyOf(online.keySet());
    }

    Contact lastContact() {
        return contact;
    }
}
