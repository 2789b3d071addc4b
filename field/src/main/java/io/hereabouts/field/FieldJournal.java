package io.hereabouts.field;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.SharedBudget;
import io.hereabouts.overlay.Codec;
import io.hereabouts.overlay.Entry;
import io.hereabouts.overlay.VersionVector;
import io.hereabouts.overlay.replicate.Journal;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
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
 * What goes into the journal of a field edge, and under which names. A publication is a {@link RelayedPublication}; it
 * is delivered once for its {@code publication-id}, however it comes. Owned by the journal's thread, unless a method
 * says otherwise.
 */
final class FieldJournal implements Journal {

    /** The default of {@code edge.retained-bytes} is lower than on an ordinary edge, to fit a small machine. */
    private static final long DEFAULT_RETAINED_BYTES = 64L << 20;

    private static final Logger LOG = LoggerFactory.getLogger(FieldJournal.class);
    static final String IDENTITY = "identity";
    private static final String STATE = "s";
    private static final String RETAINED = "r";

    /** What the objects of a retained publication take besides its bytes, which they hold twice. */
    private static final int RETAINED_OVERHEAD_BYTES = 500;

    /** More would not fit into a message to a peer, and hold up all that follows. */
    private static final int MAX_STATE_BYTES = 5 << 20;

    private record Owner(String edge, int run) {}

    /** An upper bound on the size of a {@link RelayedPublication} without its publication and its key. */
    private static final int RECORD_OVERHEAD_BYTES = 50;

    /**
     * The memory that is charged for a retained publication.
     *
     * @param user null unless a client has published it since the edge started: the journal has no users
     */
    private record Charge(@Nullable String user, long bytes) {
        static final Charge NONE = new Charge(null, 0);
    }

    /** The users' shares of {@code edge.retained-bytes}; includes the publications that wait to be appended. */
    final SharedBudget retainedMemory;

    private final JournalStore store;
    private final JournalSpace space;
    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final EdgeMetrics metrics;
    private final SecureRandom random = new SecureRandom();

    private final List<Consumer<Entry>> listeners = new CopyOnWriteArrayList<>();

    /** The memory of each retained publication, by its pin. */
    private final Map<String, Charge> retained = new ConcurrentHashMap<>();

    private final AtomicLong retainedBytes = new AtomicLong();
    private int run;
    private long epoch = random.nextLong() | 1;
    private long sequence;

    /** A journal that was another edge's begins new runs, since that one may go on with its own. */
    FieldJournal(JournalStore store, JournalSpace space, EdgeConfig config, EdgeLoop loop, EdgeMetrics metrics) {
        this.store = store;
        this.space = space;
        this.config = config;
        this.loop = loop;
        this.metrics = metrics;
        this.retainedMemory =
                new SharedBudget(config.edgeSettings().retainedBytes().orElse(DEFAULT_RETAINED_BYTES));
        store.value(IDENTITY, Owner.class)
                .filter(owner -> owner.edge.equals(config.edge().value()))
                .ifPresentOrElse(owner -> run = owner.run, this::beginRuns);
        forEachRetained(row -> account(row.pin(), row.entry()));
    }

    /** Runs are uploaded independently, so two must not share the watermark of one epoch. */
    private void beginRuns() {
        epoch = random.nextLong() | 1;
        run = random.nextInt(Integer.MAX_VALUE) & ~1;
        store.put(Map.of(IDENTITY, Codec.encode(new Owner(config.edge().value(), run))), /* durable= */ true);
    }

    /** The run of its own clients' publications. */
    int run() {
        return run;
    }

    /** The listener is given each entry that is appended from now on. Thread-safe. */
    void onAppend(Consumer<Entry> listener) {
        listeners.add(listener);
    }

    /** Appends what a client has published, unless it is a QoS 2 PUBLISH that came before; false if that fails. */
    boolean publish(String key, Publication publication, boolean isWill) {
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

    /** Appends a publication that need not be uploaded, unless it is a duplicate; false if that fails. */
    boolean receive(RelayedPublication relayed) throws UndecodableException {
        Publication publication = check(relayed);
        String id = idOf(relayed, publication);
        if (id.isEmpty()) {
            metrics.duplicate();
            return true;
        }
        return store(own(run + 1, publication.getTopic(), 0, Framing.encode(relayed)), relayed, publication, id);
    }

    /** Empty for a duplicate. A retained publication that was {@linkplain #forgetRetained forgotten} is taken again. */
    private String idOf(RelayedPublication relayed, Publication publication) {
        String id = UplinkProtocol.publicationId(relayed, publication) + relayed.getRecipient();
        if (store.offsetOf(id).isEmpty()) {
            return id;
        }
        return relayed.getRetained()
                        && !retained.containsKey(pin(new RetainedKey(publication.getTopic(), relayed.getKey())))
                ? id + "@" + store.end()
                : "";
    }

    /** Clears, without any delivery, what the uplink has sent as retained on these topic names. */
    void forgetRetained(Predicate<String> topicNames) {
        List<JournalStore.Row> rows = new ArrayList<>();
        forEachRetained(row -> {
            if (!Entry.isUploaded(row.entry().run())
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
                // An earlier version has stored it under wider limits, and this version does not deliver it.
                metrics.ignored("undecodable");
            }
        }
    }

    private static Publication check(RelayedPublication relayed) throws UndecodableException {
        Publication publication = Framing.decode(relayed.getPublication(), Publication.class);
        return Message.of(relayed.getKey(), publication, 0).publication();
    }

    /** What cannot be read is kept all the same, or its run could not go on. */
    @Override
    public boolean append(Entry entry) {
        checkForeign(entry.run());
        if (entry.holdsState()) {
            Entry present = state(entry.name());
            boolean wins = present == null || entry.supersedes(present);
            return wins ? store(entry, "", STATE + entry.name(), true) : store.skip(entry.run(), entry.counter());
        }
        try {
            RelayedPublication relayed = Framing.decode(entry.body(), RelayedPublication.class);
            Publication publication = check(relayed);
            String id = idOf(relayed, publication);
            if (!id.isEmpty()) {
                return store(entry, relayed, publication, id);
            }
            metrics.duplicate();
        } catch (UndecodableException e) {
            metrics.ignored("undecodable");
        }
        return store(entry, "", "", false);
    }

    private void checkForeign(int of) {
        if ((of & ~1) == run) {
            LOG.warn("A peer has later entries of this edge than its journal, an old copy; beginning new runs");
            beginRuns();
        }
    }

    /** A gateway says that Kafka has a run up to this counter. */
    void uploaded(int of, long counter) {
        if (of == run && counter > versions().get(of)) {
            checkForeign(of);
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
            // Kafka's is older, and about to be replaced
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
                && Entry.isUploaded(row.entry().run())
                && row.entry().counter() > store.uploaded().get(row.entry().run());
    }

    private boolean store(Entry entry, String id, String pin, boolean isPinned) {
        boolean stored = store.append(new JournalStore.Row(store.end(), entry, loop.now(), id, pin), isPinned);
        space.written(entry.body().length);
        if (stored) {
            listeners.forEach(listener -> listener.accept(entry));
        }
        return stored;
    }

    private Entry own(int in, String name, long version, byte[] body) {
        return new Entry(in, store.versions().get(in) + 1, name, version, body);
    }

    /** Whether there is memory to retain a publication of this size. */
    private boolean canRetain(RetainedKey key, int bytes) {
        return retainedBytes.get() - retained.getOrDefault(pin(key), Charge.NONE).bytes + memory(bytes)
                <= config.edgeSettings().retainedBytes().orElse(DEFAULT_RETAINED_BYTES);
    }

    /** By how many bytes the user's retained memory would grow with a publication of this size. Thread-safe. */
    long retainedGrowth(@Nullable String user, RetainedKey key, int bytes) {
        Charge before = retained.getOrDefault(pin(key), Charge.NONE);
        return memory(key, bytes) - (before.user == null || before.user.equals(user) ? before.bytes : 0);
    }

    /** Charges the publication that is retained under the key, if there is one, to the user who has published it. */
    void chargeRetained(@Nullable String user, RetainedKey key, int bytes) {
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

    void forEachRetained(Consumer<JournalStore.Row> each) {
        store.forEachPinned(RETAINED, each);
    }

    /** The entry as it is sent now: with what remains of its Message Expiry Interval. */
    Entry outgoing(JournalStore.Row row) {
        Entry entry = row.entry();
        try {
            RelayedPublication relayed =
                    entry.holdsState() ? null : Framing.decode(entry.body(), RelayedPublication.class);
            if (relayed == null || relayed.getExpiresIn() == null) {
                return entry;
            }
            long remaining = relayed.getExpiresIn() - Math.max(0, loop.now() - row.receivedAt());
            return new Entry(
                    entry.run(),
                    entry.counter(),
                    entry.name(),
                    0,
                    Framing.encode(RelayedPublication.newBuilder(relayed)
                            .setExpiresIn(remaining)
                            .build()));
        } catch (UndecodableException e) {
            return entry;
        }
    }

    @Override
    public VersionVector versions() {
        return store.versions();
    }

    /** The counters of all entries before an offset. Logarithmic in the length of each run. */
    VersionVector versionsBefore(long offset) {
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

    /** The offset of the first entry that the vector does not cover; the end if there is none. */
    long firstBeyond(VersionVector covered) {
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

    /** Whether entries that need not be uploaded can be taken; those only need the disk to have space. */
    boolean hasDiskSpace() {
        return space.hasDiskSpace();
    }

    @Override
    public void skip(int of, long counter) {
        checkForeign(of);
        store.skip(of, counter);
    }

    @Override
    public void put(String key, byte[] body) {
        if (body.length > MAX_STATE_BYTES) {
            LOG.warn("Not replicating {}: it takes {} bytes, the limit is {}", key, body.length, MAX_STATE_BYTES);
            return;
        }
        Entry present = state(key);
        // After a recovery, peers may have a version of the key that this journal has lost.
        long version = present == null ? 1 + store.recoveredBefore() : present.nextVersion(run + 1);
        store(own(run + 1, key, version, body), "", STATE + key, true);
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

    /** When the present state of a key was appended, milliseconds since 1970; now if there is none. */
    long receivedAt(String key) {
        JournalStore.Row row = store.pinned(STATE + key);
        return row == null ? loop.now() : row.receivedAt();
    }

    /** Passes on the state under a prefix, now and at each change: the rest of its key, and its body. */
    void followState(String prefix, BiConsumer<String, byte[]> each) {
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
