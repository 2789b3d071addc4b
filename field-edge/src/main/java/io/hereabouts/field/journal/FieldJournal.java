package io.hereabouts.field.journal;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.field.overlay.Codec;
import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.VersionVector;
import io.hereabouts.field.overlay.replicate.Journal;
import io.hereabouts.runtime.ops.SharedBudget;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.mqtt.RetainedAge;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.SchemaIds;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The rules for writing to the journal of a field edge, on top of {@link JournalStore}. This class numbers new entries,
 * deduplicates publications, and tracks the current retained messages and the current values of replicated state.
 *
 * <p>A publication is stored as a {@link RelayedPublication}. Each {@code publication-id} is delivered once, whether it
 * arrives from a client, a peer or the uplink. Confined to the journal thread, unless a method says otherwise.
 */
public final class FieldJournal implements Journal {

    private static final Logger LOG = LoggerFactory.getLogger(FieldJournal.class);
    static final String IDENTITY = "identity";
    private static final String FORGOTTEN = "forgotten-version";
    private static final String STATE = "s";
    private static final String RETAINED = "r";

    /** The estimated heap size of a retained publication's objects. The publication's bytes are added twice to this. */
    private static final int RETAINED_OVERHEAD_BYTES = 500;

    /**
     * The maximum size of a value of replicated state. A larger value would not fit into a message to a peer, and would
     * block the replication of all later entries.
     */
    private static final int MAX_STATE_BYTES = 5 << 20;

    /** The limit for one call of {@link #forgetEmptyStates}, during which publications wait. */
    private static final int MAX_FORGOTTEN = 5_000;

    private record Owner(String edge, int run) {}

    /** An upper bound on the size of a {@link RelayedPublication} without its publication and its key. */
    private static final int RECORD_OVERHEAD_BYTES = 50;

    /**
     * The memory that a retained publication uses, and the user whose share it counts against.
     *
     * @param user null unless a local client has published it since the edge started, because the journal stores no
     *     users
     */
    private record Charge(@Nullable String user, long bytes) {
        static final Charge NONE = new Charge(null, 0);
    }

    /** The users' shares of {@code edge.retained-bytes}; includes the publications that wait to be appended. */
    public final SharedBudget retainedMemory;

    private final JournalStore store;
    private final JournalSpace space;
    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final EdgeMetrics metrics;
    private final RowAges ages;
    private final SecureRandom random = new SecureRandom();

    private final List<Consumer<Entry>> listeners = new CopyOnWriteArrayList<>();

    /** The memory charged for each retained publication, by its pin (its key in the journal). */
    private final Map<String, Charge> retained = new ConcurrentHashMap<>();

    private final AtomicLong retainedBytes = new AtomicLong();
    private int run;
    private long epoch = random.nextLong() | 1;
    private long sequence;

    /** A version that supersedes all values which {@link #forgetEmptyStates} has removed; 0 if there were none. */
    private long forgottenVersion;

    /**
     * Loads the edge's runs and retained messages from the store. If the journal was written under another edge id, new
     * runs are started. The journal may then be a copy from another edge, which still appends to the old runs.
     */
    public FieldJournal(JournalStore store, JournalSpace space, EdgeConfig config, EdgeLoop loop, EdgeMetrics metrics) {
        this(store, space, config, loop, metrics, MONOTONIC);
    }

    FieldJournal(
            JournalStore store,
            JournalSpace space,
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            InstantSource monotonic) {
        this.ages = new RowAges(loop.clock(), monotonic);
        this.store = store;
        this.space = space;
        this.config = config;
        this.loop = loop;
        this.metrics = metrics;
        this.retainedMemory = new SharedBudget(config.retainedBytes());
        store.value(IDENTITY, Owner.class)
                .filter(owner -> owner.edge.equals(config.edge().value()))
                .ifPresentOrElse(owner -> run = owner.run, this::beginRuns);
        forgottenVersion = store.value(FORGOTTEN, Long.class).orElse(0L);
        forEachRetained(row -> account(row.pin(), row.entry()));
    }

    /**
     * Starts a new pair of runs for this edge's entries, and a new epoch, which is the id under which the uplink
     * deduplicates uploads. The uplink keeps only the highest sequence number of each epoch, and runs are uploaded
     * independently, so two runs must not share an epoch.
     */
    private void beginRuns() {
        epoch = random.nextLong() | 1;
        run = random.nextInt(Integer.MAX_VALUE) & ~1;
        store.put(Map.of(IDENTITY, Codec.encode(new Owner(config.edge().value(), run))), /* durable= */ true);
    }

    /** Returns the number of the run that contains the publications of this edge's clients. */
    public int run() {
        return run;
    }

    /** Returns whether a run is one of the two runs that this edge writes. */
    public boolean isOwn(int runNumber) {
        return (runNumber & ~1) == run;
    }

    /** Registers a listener that is called on the journal thread with each newly appended entry. Thread-safe. */
    public void onAppend(Consumer<Entry> listener) {
        listeners.add(listener);
    }

    /**
     * Appends a publication of a local client. A retransmitted QoS 2 PUBLISH is not appended again.
     *
     * @return false if the write failed
     */
    public boolean publish(String key, Publication publication, boolean isWill) {
        Long seconds = publication.getMessageExpiryInterval();
        RelayedPublication relayed = new RelayedPublication(
                epoch,
                ++sequence,
                key,
                seconds == null ? null : seconds * 1_000,
                List.of(),
                false,
                "",
                ByteBuffer.wrap(Framing.encode(publication)),
                isWill);
        String id = UplinkProtocol.publicationId(relayed, publication);
        return (publication.getQos() == 2 && store.offsetOf(id).isPresent())
                || store(own(run, publication.getTopic(), 0, Framing.encode(relayed)), relayed, publication, id);
    }

    /** Returns whether the journal contains the publication that was passed to {@link #publish} with this id. */
    public boolean hasPublished(String publicationId) {
        return store.offsetOf(UplinkProtocol.publicId(publicationId)).isPresent();
    }

    /**
     * Appends a publication that this edge need not upload, such as one from the uplink. A duplicate is only counted.
     *
     * @return false if the write failed
     */
    public boolean receive(RelayedPublication relayed) throws UndecodableException {
        return receive(relayed, "");
    }

    /**
     * Appends a publication that this edge need not upload. The publication is a duplicate only if its id, its
     * recipient and the suffix all match an earlier entry.
     *
     * @param idSuffix identifies one arrival of a session, so that a session that returns gets the publication again
     * @return false if the write failed
     */
    public boolean receive(RelayedPublication relayed, String idSuffix) throws UndecodableException {
        Publication publication = check(relayed);
        String id = idOf(relayed, publication, idSuffix);
        if (id.isEmpty()) {
            metrics.duplicate();
            return true;
        }
        return store(own(run + 1, publication.getTopic(), 0, Framing.encode(relayed)), relayed, publication, id);
    }

    /**
     * Returns the id under which a publication is deduplicated, or an empty string if it is a duplicate. A retained
     * message that was {@linkplain #forgetRetained discarded} and is downloaded again does not count as a duplicate.
     */
    private String idOf(RelayedPublication relayed, Publication publication, String suffix) {
        String id = UplinkProtocol.publicationId(relayed, publication) + relayed.getRecipient() + suffix;
        if (store.offsetOf(id).isEmpty()) {
            return id;
        }
        return relayed.getRetained()
                        && !retained.containsKey(pin(new RetainedKey(publication.getTopic(), relayed.getKey())))
                ? id + "@" + store.end()
                : "";
    }

    /**
     * Discards the retained messages that came from the uplink and whose topic names match. Subscribers receive
     * nothing, and the retained messages of the group's own clients stay.
     */
    public void forgetRetained(Predicate<String> topicNames) {
        List<JournalStore.Row> rows = new ArrayList<>();
        forEachRetained(row -> {
            if (!Entry.mustBeUploaded(row.entry().run())
                    && topicNames.test(row.entry().name())) {
                rows.add(row);
            }
        });
        for (JournalStore.Row row : rows) {
            try {
                RelayedPublication relayed = Framing.decode(row.entry().body(), RelayedPublication.class);
                Publication clear = Publication.newBuilder(Framing.decode(relayed.getPublication(), Publication.class))
                        .setGeofence(null)
                        .setPublicationId(UUID.randomUUID().toString())
                        .setPayload(ByteBuffer.allocate(0))
                        .build();
                if (UplinkProtocol.isFromUplink(relayed)) {
                    receive(RelayedPublication.newBuilder(relayed)
                            .setRetained(true)
                            .setPublication(ByteBuffer.wrap(Framing.encode(clear)))
                            .build());
                }
            } catch (UndecodableException e) {
                // An earlier version has stored this retained message under wider limits. It need not be cleared,
                // because this version does not deliver it.
                metrics.ignored("undecodable");
            }
        }
    }

    /**
     * Stops retaining an expired message, unless a newer message has replaced it. The message is still uploaded. Peers
     * are not told, because the message expires in their journals too.
     *
     * @return false if the write failed
     */
    public boolean releaseRetained(JournalStore.Row row) {
        if (store.isPinned(row)) {
            if (!store.unpin(row)) {
                return false;
            }
            account(row.pin(), null);
        }
        return true;
    }

    private static Publication check(RelayedPublication relayed) throws UndecodableException {
        Publication publication = Framing.decode(relayed.getPublication(), Publication.class);
        return Message.of(relayed.getKey(), publication, 0).publication();
    }

    /**
     * Appends an entry that a peer has sent. A duplicate or undecodable publication is stored too, but never delivered,
     * because a run must not have gaps. A publication is refused while its schema is unknown.
     */
    @Override
    public boolean append(Entry entry) {
        beginRunsIfOwn(entry.run());
        if (entry.holdsState()) {
            Entry present = state(entry.name());
            boolean wins = present == null || entry.supersedes(present);
            return wins ? store(entry, "", STATE + entry.name(), true) : store.skip(entry.run(), entry.counter());
        }
        try {
            RelayedPublication relayed = Framing.decode(entry.body(), RelayedPublication.class);
            Publication publication = check(relayed);
            String id = idOf(relayed, publication, "");
            if (!id.isEmpty()) {
                return store(entry, relayed, publication, id);
            }
            metrics.duplicate();
        } catch (UnknownSchemaException e) {
            // The schema is in another run of the peer, which sends this entry again.
            return false;
        } catch (UndecodableException e) {
            metrics.ignored("undecodable");
        }
        return store(entry, "", "", false);
    }

    /**
     * Starts new runs if {@code of} is one of this edge's own runs. Call it when a peer has entries of that run that
     * this journal lacks. The journal is then an old copy, such as a restored backup, and continuing the run would give
     * new entries the counters of existing ones.
     */
    private void beginRunsIfOwn(int of) {
        if (isOwn(of)) {
            LOG.warn("A peer has entries of this edge that its own journal lacks, so the journal is an old copy;"
                    + " starting new runs");
            beginRuns();
        }
    }

    /**
     * Records a gateway's report that a run has reached Kafka up to this counter. If the counter is beyond the end of
     * this edge's own run, this journal is an old copy, and new runs are started.
     */
    public void uploaded(int of, long counter) {
        if (of == run && counter > versions().get(of)) {
            beginRunsIfOwn(of);
        } else {
            store.uploaded(of, counter);
        }
    }

    private boolean store(Entry entry, RelayedPublication relayed, Publication publication, String id) {
        if (!publication.getRetain() || !relayed.getRecipient().isEmpty()) {
            return store(entry, id, "", false);
        }
        RetainedKey key = new RetainedKey(publication.getTopic(), relayed.getKey());
        String pin = pin(key);
        boolean clears = !publication.getPayload().hasRemaining();
        if (relayed.getRetained() && isInBacklog(store.pinned(pin))) {
            // A retained message from the uplink is ignored while one with the same key waits to be uploaded. The
            // uplink decides which is newer, because the clocks of the two sides need not agree.
            return store(entry, "", "", false);
        }
        if (!clears && !canRetain(key, entry.body().length)) {
            return store(entry, relayed.getRetained() ? "" : id, "", false);
        }
        boolean stored = store(entry, id, pin, !clears);
        if (stored) {
            account(pin, clears ? null : entry);
        }
        return stored;
    }

    private boolean isInBacklog(JournalStore.@Nullable Row row) {
        return row != null
                && Entry.mustBeUploaded(row.entry().run())
                && row.entry().counter() > store.uploaded().get(row.entry().run());
    }

    private boolean store(Entry entry, String id, String pin, boolean isPinned) {
        boolean stored =
                store.append(new JournalStore.Row(store.end(), entry, ages.stamp(store.end()), id, pin), isPinned);
        space.written(entry.body().length);
        if (stored) {
            listeners.forEach(listener -> listener.accept(entry));
        }
        return stored;
    }

    private Entry own(int in, String name, long version, byte[] body) {
        return new Entry(in, store.versions().get(in) + 1, name, version, body);
    }

    /**
     * Returns whether a retained publication of this size, in place of the key's current one, fits
     * {@code edge.retained-bytes}.
     */
    private boolean canRetain(RetainedKey key, int bytes) {
        return retainedBytes.get() - retained.getOrDefault(pin(key), Charge.NONE).bytes + memory(bytes)
                <= config.retainedBytes();
    }

    /**
     * Returns how many more bytes would be charged to the user if a publication of this size were retained under the
     * key. Thread-safe.
     */
    public long retainedGrowth(@Nullable String user, RetainedKey key, int bytes) {
        Charge before = retained.getOrDefault(pin(key), Charge.NONE);
        return memory(key, bytes) - (before.user == null || before.user.equals(user) ? before.bytes : 0);
    }

    /** Charges the publication that is retained under the key, if there is one, to the user who has published it. */
    public void chargeRetained(@Nullable String user, RetainedKey key, int bytes) {
        if (retained.containsKey(pin(key))) {
            charge(pin(key), new Charge(user, memory(key, bytes)));
        }
    }

    private void account(String pin, @Nullable Entry entry) {
        charge(pin, entry == null ? Charge.NONE : new Charge(null, memory(entry.body().length)));
    }

    private void charge(String pin, Charge next) {
        Charge before = Objects.requireNonNullElse(
                next.bytes == 0 ? retained.remove(pin) : retained.put(pin, next), Charge.NONE);
        retainedBytes.addAndGet(next.bytes - before.bytes);
        retainedMemory.add(next.user, next.bytes);
        retainedMemory.add(before.user, -before.bytes);
    }

    private static long memory(RetainedKey key, int publicationBytes) {
        return memory(RECORD_OVERHEAD_BYTES + key.entity().getBytes(StandardCharsets.UTF_8).length + publicationBytes);
    }

    private static long memory(int bytes) {
        return RETAINED_OVERHEAD_BYTES + 2L * bytes;
    }

    private static String pin(RetainedKey key) {
        return RETAINED + key.topic() + "\0" + key.entity();
    }

    public void forEachRetained(Consumer<JournalStore.Row> each) {
        store.forEachPinned(RETAINED, each);
    }

    /**
     * Returns the entry of a row, ready to be sent to a peer or the uplink. The time that the publication has spent in
     * this journal is subtracted from its Message Expiry Interval, and added to its {@link RetainedAge}. A publication
     * that another release has written is converted, because the uplink may not know that release.
     */
    public Entry outgoing(JournalStore.Row row) {
        Entry entry = row.entry();
        if (entry.holdsState()) {
            return entry;
        }
        try {
            RelayedPublication relayed = Framing.decode(entry.body(), RelayedPublication.class);
            Long expiresIn = relayed.getExpiresIn();
            boolean needsAge = !row.pin().isEmpty() && Entry.mustBeUploaded(entry.run());
            if (expiresIn == null
                    && !needsAge
                    && Framing.hasSchemaId(ByteBuffer.wrap(entry.body()), SchemaIds.RELAYED_PUBLICATION)
                    && Framing.hasSchemaId(relayed.getPublication(), SchemaIds.PUBLICATION)) {
                return entry;
            }
            Publication publication = Framing.decode(relayed.getPublication(), Publication.class);
            if (needsAge) {
                publication.put("userProperties", RetainedAge.increased(publication, ages.of(row)));
            }
            RelayedPublication outgoing = RelayedPublication.newBuilder(relayed)
                    .setExpiresIn(expiresIn == null ? null : expiresIn - Math.max(0, loop.now() - row.receivedAt()))
                    .setPublication(ByteBuffer.wrap(Framing.encode(publication)))
                    .build();
            return new Entry(entry.run(), entry.counter(), entry.name(), 0, Framing.encode(outgoing));
        } catch (UndecodableException e) {
            return entry;
        }
    }

    @Override
    public VersionVector versions() {
        return store.versions();
    }

    /**
     * Converts an offset of this journal into a version vector that covers the entries before that offset. Unlike the
     * offset, the vector is valid on every edge of the group. Does one binary search per run.
     */
    public VersionVector versionsBefore(long offset) {
        VersionVector before = new VersionVector();
        for (int of : versions().runs()) {
            long low = 0;
            for (long high = versions().get(of); low < high; ) {
                long middle = offset >= store.end() ? high - 1 : (low + high) >>> 1;
                JournalStore.Row next = store.next(of, middle);
                if (next != null && next.offset() >= offset) {
                    high = middle;
                } else {
                    low = middle + 1;
                }
            }
            before.advance(of, low);
        }
        return before;
    }

    /**
     * Returns the offset of the first entry that the version vector does not cover, or the end offset if it covers all.
     */
    public long firstBeyond(VersionVector covered) {
        return versions().runs().stream()
                .flatMap(of -> Stream.ofNullable(store.next(of, covered.get(of))))
                .mapToLong(JournalStore.Row::offset)
                .min()
                .orElse(store.end());
    }

    @Override
    public @Nullable Stored next(int of, long counter) {
        JournalStore.Row row = store.next(of, counter);
        return row == null ? null : new Stored(row.offset(), outgoing(row));
    }

    @Override
    public long deletedUpTo(int of) {
        return store.deletedUpTo(of);
    }

    @Override
    public boolean isFull() {
        return space.full().isPresent();
    }

    /**
     * Returns whether the disk has free space. That is enough for entries that need not be uploaded, even if the
     * backlog has reached its limit.
     */
    public boolean hasDiskSpace() {
        return space.hasDiskSpace();
    }

    @Override
    public void skip(int of, long counter) {
        beginRunsIfOwn(of);
        store.skip(of, counter);
    }

    @Override
    public void put(String key, byte[] body) {
        if (body.length > MAX_STATE_BYTES) {
            LOG.warn(
                    "Not storing or replicating {}: its size is {} bytes, the limit is {}",
                    key,
                    body.length,
                    MAX_STATE_BYTES);
            return;
        }
        Entry present = state(key);
        // After the recovery of a damaged journal, a key without a value starts at a high version. Peers may still have
        // a value that this journal has lost, and the new value must supersede it.
        // The same holds for a forgotten value.
        long version = present == null
                ? Math.max(1 + store.recoveredBefore(), forgottenVersion)
                : present.nextVersion(run + 1);
        store(own(run + 1, key, version, body), "", STATE + key, true);
    }

    /**
     * Removes the state keys with this prefix whose value has been empty since before a time, in milliseconds since
     * 1970. Their entries can then be trimmed like publications. A peer does not send an older value again, because the
     * version vector covers it.
     */
    public void forgetEmptyStates(String prefix, long before) {
        List<JournalStore.Row> rows = new ArrayList<>();
        store.forEachPinned(STATE + prefix, row -> {
            if (row.entry().body().length == 0 && row.receivedAt() < before && rows.size() < MAX_FORGOTTEN) {
                rows.add(row);
            }
        });
        rows.forEach(
                row -> forgottenVersion = Math.max(forgottenVersion, row.entry().version() + 1));
        if (!rows.isEmpty() && store.put(Map.of(FORGOTTEN, Codec.encode(forgottenVersion)), /* durable= */ true)) {
            rows.forEach(store::unpin);
        }
    }

    @Override
    public List<Entry> states(String prefix) {
        List<Entry> states = new ArrayList<>();
        store.forEachPinned(STATE + prefix, row -> states.add(row.entry()));
        return states;
    }

    @Override
    public @Nullable Entry state(String key) {
        JournalStore.Row row = store.pinned(STATE + key);
        return row == null ? null : row.entry();
    }

    /**
     * Returns when the current value of a state key was appended, in milliseconds since 1970. Returns the current time
     * if the key has no value.
     */
    public long receivedAt(String key) {
        JournalStore.Row row = store.pinned(STATE + key);
        return row == null ? loop.now() : row.receivedAt();
    }

    /**
     * Calls a consumer with the current value of each state key that has this prefix, and later with each new value.
     * The consumer receives the key without the prefix, and the value.
     */
    public void followState(String prefix, BiConsumer<String, byte[]> each) {
        Consumer<Entry> listener = entry -> {
            if (entry.holdsState() && entry.name().startsWith(prefix)) {
                try {
                    each.accept(entry.name().substring(prefix.length()), entry.body());
                } catch (IllegalArgumentException e) {
                    metrics.ignored("undecodable");
                }
            }
        };
        states(prefix).forEach(listener);
        onAppend(listener);
    }
}
