package io.hereabouts.field.overlay.replicate;

import io.hereabouts.field.overlay.Codec;
import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.Filter;
import io.hereabouts.field.overlay.OverlayMessage;
import io.hereabouts.field.overlay.Protocol;
import io.hereabouts.field.overlay.VersionVector;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The overlay protocol {@code replicate}, which copies every journal entry to every edge of a group. It uses
 * anti-entropy with version vectors (Petersen et al., Flexible update propagation for weakly consistent replication,
 * 1997).
 *
 * <p>Each edge broadcasts a summary of its journal every second. An edge that still lacks some of those entries a
 * second later opens a link to that peer. Both ends of a link send the entries that the other end lacks, and then each
 * new entry. A link that brings only duplicates is closed.
 *
 * <p>An entry is accepted only if it is the next of its run. So every edge receives each entry once and in its origin's
 * order, provided that links last long enough, even if the group is never connected as a whole. The filters of
 * subscribers are replicated as state in the journal.
 */
public final class Replicate implements Protocol {
    private static final String SUBSCRIBER = "subscriber/";
    private static final long PERIOD_MILLIS = 1_000;
    private static final long SILENCE_MILLIS = 5 * PERIOD_MILLIS;
    private static final int MAX_OPENED = 3;
    private static final int SAMPLE_RUNS = 4;
    private static final int DUPLICATES_TO_CLOSE = 8;

    /**
     * The maximum number of runs that an edge accepts. It is far more than 64 edges need at once, because an edge
     * starts new runs whenever its journal is replaced.
     */
    private static final int MAX_RUNS = 4_096;

    /** The estimated encoded size of an item, without the entry's name and body. */
    private static final int ITEM_BYTES = 20;

    private static final class Neighbor {
        long heardAt;
        long retryAt;

        /**
         * The peer's announcement, which is compared with this edge's journal at {@code compareAt}; null if none is
         * pending.
         */
        OverlayMessage.@Nullable Announce announced;

        long compareAt;
    }

    private static final class Link {
        final boolean openedHere;
        final long since;

        /**
         * The entries that the peer has or that were already sent to it; null until the peer's {@code Open} has
         * arrived.
         */
        @Nullable
        VersionVector peerVersions;

        boolean peerIsFull;
        boolean reportedFull;
        boolean sending;

        /** The time at which the peer last sent entries or was asked for them. */
        long activeAt;

        /** The number of consecutive entries from this peer that the journal already contained. */
        int duplicates;

        Link(boolean openedHere, long since) {
            this.openedHere = openedHere;
            this.since = since;
            this.activeAt = since;
        }
    }

    private final Journal journal;
    private final Network network;
    private final Host host;
    private final RandomGenerator random;
    private final int batchBytes;
    private final Map<String, Neighbor> neighbors = new LinkedHashMap<>();
    private final Map<String, Link> links = new LinkedHashMap<>();
    private boolean started;
    private long now;
    private long announceAt;
    private long openAt;
    private int lastSampled = -1;

    /**
     * Creates the protocol for one edge.
     *
     * @param batchBytes the size at which a batch of entries is complete; the last entry may exceed it
     */
    public Replicate(Journal journal, Network network, Host host, RandomGenerator random, int batchBytes) {
        this.journal = journal;
        this.network = network;
        this.host = host;
        this.random = random;
        this.batchBytes = batchBytes;
    }

    /** Returns the state key under which the filters of a subscriber are stored in the journal. */
    public static String keyOf(String subscriber) {
        return SUBSCRIBER + subscriber;
    }

    @Override
    public void tick(long time) {
        now = time;
        if (!started) {
            started = true;
            announceAt = now;
            openAt = now;
            journal.states(SUBSCRIBER).forEach(this::notifyHost);
        }
        if (now >= announceAt) {
            announceAt = now + PERIOD_MILLIS + random.nextLong(-PERIOD_MILLIS / 10, PERIOD_MILLIS / 10);
            announce();
        }
        neighbors.values().removeIf(neighbor -> now - neighbor.heardAt > SILENCE_MILLIS);
        links.keySet().retainAll(neighbors.keySet());
        neighbors.forEach(this::compare);
        links.forEach((peer, link) -> {
            if (link.reportedFull != journal.isFull()) {
                sendOpen(peer, link, /* answer= */ true);
            }
        });
    }

    private void announce() {
        VersionVector versions = journal.versions();
        VersionVector sample = new VersionVector();
        for (int i = 0; i < Math.min(SAMPLE_RUNS, versions.runs().size()); i++) {
            lastSampled = Objects.requireNonNullElse(
                    versions.runs().higher(lastSampled), versions.runs().first());
            sample.advance(lastSampled, versions.get(lastSampled));
        }
        network.broadcast(new OverlayMessage.Announce(versions.total(), sample));
    }

    /**
     * Opens a link to the peer if its last announcement shows entries that this edge lacks. An edge without any link
     * opens one even if it lacks nothing, so that its next entry can be sent at once.
     */
    private void compare(String peer, Neighbor neighbor) {
        OverlayMessage.Announce announced = neighbor.announced;
        if (announced == null || (now < neighbor.compareAt && !links.isEmpty())) {
            return;
        }
        neighbor.announced = null;
        VersionVector mine = journal.versions();
        boolean isWanted = links.isEmpty() || announced.total() > mine.total() || !mine.covers(announced.sample());
        Link present = links.get(peer);
        if (isWanted && present != null && now - present.activeAt > SILENCE_MILLIS) {
            // The link has been idle, so the peer may have dropped it. Another Open restores it.
            sendOpen(peer, present, /* answer= */ false);
        } else if (isWanted && present == null && now >= Math.max(openAt, neighbor.retryAt) && tryFreeLinkSlot()) {
            openAt = now + PERIOD_MILLIS;
            Link link = new Link(true, now);
            links.put(peer, link);
            sendOpen(peer, link, /* answer= */ false);
        }
    }

    /**
     * Returns whether this edge may open another link. If it has opened the maximum number, closes the oldest of them,
     * unless that link is at most 5 s old.
     */
    private boolean tryFreeLinkSlot() {
        List<Map.Entry<String, Link>> opened = links.entrySet().stream()
                .filter(each -> each.getValue().openedHere)
                .toList();
        if (opened.size() < MAX_OPENED) {
            return true;
        }
        boolean isOld = now - opened.get(0).getValue().since > SILENCE_MILLIS;
        if (isOld) {
            close(opened.get(0).getKey());
        }
        return isOld;
    }

    private void sendOpen(String peer, Link link, boolean answer) {
        link.activeAt = now;
        link.reportedFull = journal.isFull();
        network.send(peer, new OverlayMessage.Open(journal.versions().copy(), link.reportedFull, answer));
    }

    private void close(String peer) {
        links.remove(peer);
        network.send(peer, new OverlayMessage.Close());
    }

    @Override
    public void received(String peer, OverlayMessage message) {
        Neighbor neighbor = neighbors.computeIfAbsent(peer, none -> new Neighbor());
        neighbor.heardAt = now;
        if (message instanceof OverlayMessage.Announce announced && neighbor.announced == null) {
            neighbor.announced = announced;
            neighbor.compareAt = now + PERIOD_MILLIS;
        } else if (message instanceof OverlayMessage.Open open) {
            opened(peer, open);
        } else if (message instanceof OverlayMessage.Entries entries) {
            take(peer, entries);
        } else if (message instanceof OverlayMessage.Close) {
            links.remove(peer);
        }
    }

    private void opened(String peer, OverlayMessage.Open open) {
        if (open.answer() && !links.containsKey(peer)) {
            close(peer);
            return;
        }
        Link link = links.computeIfAbsent(peer, none -> new Link(false, now));
        link.peerVersions = open.versions().copy();
        link.peerIsFull = open.full();
        if (!open.answer()) {
            sendOpen(peer, link, /* answer= */ true);
        }
        send(peer, link);
    }

    private void take(String peer, OverlayMessage.Entries entries) {
        Link link = links.get(peer);
        boolean missed = false;
        long before = journal.versions().total();
        for (OverlayMessage.Item item : entries.items()) {
            Entry entry = item.entry();
            boolean isNew = entry.counter() > journal.versions().get(entry.run());
            missed |= isNew && !take(item);
            if (link != null && link.peerVersions != null) {
                link.peerVersions.advance(entry.run(), entry.counter());
                link.duplicates = isNew ? 0 : link.duplicates + 1;
            }
        }
        if (entries.more() && journal.versions().total() > before) {
            // Opening a second link is postponed, because it would only download the same missing entries.
            openAt = now + PERIOD_MILLIS;
        }
        if (link == null || link.duplicates >= DUPLICATES_TO_CLOSE || (missed && !journal.isFull())) {
            close(peer);
        } else if (missed && !link.reportedFull) {
            // This edge's journal is full, and has rejected entries that the peer counts as delivered. An Open tells
            // the peer which entries this edge really has.
            sendOpen(peer, link, /* answer= */ true);
        } else {
            link.activeAt = now;
        }
        links.forEach(this::send);
    }

    private boolean take(OverlayMessage.Item item) {
        Entry entry = item.entry();
        Set<Integer> runs = journal.versions().runs();
        long have = journal.versions().get(entry.run());
        if (item.previous() > have || (runs.size() >= MAX_RUNS && !runs.contains(entry.run()))) {
            return false;
        }
        boolean isGone = entry.name().isEmpty();
        if (isGone) {
            journal.skip(entry.run(), entry.counter());
        } else if ((journal.isFull() && Entry.mustBeUploaded(entry.run())) || !journal.append(entry)) {
            return false;
        }
        long lost = Math.min(item.deleted(), entry.counter() - (isGone ? 0 : 1)) - have;
        if (lost > 0) {
            host.lost(lost);
        }
        if (entry.holdsState() && entry.name().startsWith(SUBSCRIBER) && entry.equals(journal.state(entry.name()))) {
            notifyHost(entry);
        }
        return true;
    }

    private void notifyHost(Entry state) {
        Set<Filter> filters;
        try {
            filters = state.body().length == 0
                    ? Set.of()
                    : new LinkedHashSet<>(List.of(Codec.decode(state.body(), Filter[].class)));
        } catch (IllegalArgumentException e) {
            host.lost(1);
            return;
        }
        host.subscribedElsewhere(state.name().substring(SUBSCRIBER.length()), filters);
    }

    /**
     * Sends the peer the next batch of entries that it lacks. Only one batch is unconfirmed at a time, so batches grow
     * when entries arrive faster than the link can send them.
     */
    private void send(String peer, Link link) {
        VersionVector peerVersions = link.peerVersions;
        if (peerVersions == null || link.sending) {
            return;
        }
        List<OverlayMessage.Item> items = new ArrayList<>();
        Queue<Journal.Stored> heads = new PriorityQueue<>(Comparator.comparingLong(Journal.Stored::offset));
        for (int run : journal.versions().runs()) {
            if (!link.peerIsFull || !Entry.mustBeUploaded(run)) {
                addHead(run, peerVersions.get(run), heads);
            }
        }
        for (int bytes = 0; bytes < batchBytes && !heads.isEmpty(); ) {
            Entry entry = heads.remove().entry();
            long previous = peerVersions.get(entry.run());
            items.add(new OverlayMessage.Item(
                    previous,
                    entry.counter() == previous + 1 && !entry.name().isEmpty() ? 0 : journal.deletedUpTo(entry.run()),
                    entry));
            bytes += ITEM_BYTES + entry.name().length() + entry.body().length;
            peerVersions.advance(entry.run(), entry.counter());
            addHead(entry.run(), entry.counter(), heads);
        }
        if (!items.isEmpty()) {
            link.sending = true;
            network.send(peer, new OverlayMessage.Entries(items, !heads.isEmpty()));
        }
    }

    private void addHead(int run, long after, Queue<Journal.Stored> heads) {
        long highest = journal.versions().get(run);
        if (highest > after) {
            Journal.Stored next = journal.next(run, after);
            heads.add(next == null ? new Journal.Stored(0, new Entry(run, highest, "", 0, new byte[0])) : next);
        }
    }

    @Override
    public void confirmed(String peer, OverlayMessage message) {
        Link link = links.get(peer);
        if (link != null && message instanceof OverlayMessage.Entries) {
            link.sending = false;
            send(peer, link);
        }
    }

    @Override
    public void linkDown(String peer, List<OverlayMessage> unconfirmed) {
        links.remove(peer);
        Neighbor neighbor = neighbors.get(peer);
        if (neighbor != null) {
            // The delay lets this edge try other peers if this peer broadcasts but accepts no connection.
            neighbor.retryAt = now + 2 * PERIOD_MILLIS;
        }
    }

    @Override
    public void appended(Entry entry) {
        links.forEach(this::send);
    }

    @Override
    public void subscribe(String subscriber, Set<Filter> filters) {
        journal.put(keyOf(subscriber), filters.isEmpty() ? new byte[0] : Codec.encode(filters));
        links.forEach(this::send);
    }

    @Override
    public Set<String> links() {
        return links.entrySet().stream()
                .filter(link -> link.getValue().peerVersions != null)
                .map(Map.Entry::getKey)
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
