package io.hereabouts.field;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.runtime.RunId;
import io.hereabouts.bridge.session.SessionLog;
import io.hereabouts.bridge.session.SessionStore;
import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.field.journal.JournalStore;
import io.hereabouts.field.journal.JournalThread;
import io.hereabouts.field.overlay.Codec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The {@link SessionStore} of a field edge. It stores the latest record of each key in the journal's database, just as
 * the compacted Kafka topic {@code sessions} does for an ordinary edge.
 */
final class JournalSessions implements SessionStore {
    private static final String PREFIX = "session/";

    /**
     * A stored session record.
     *
     * @param number increases with each write, like a Kafka offset
     * @param time the time of the write, in milliseconds since 1970
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Stored(long number, long time, byte[] key, byte[] value) {}

    private final RunId run;
    private final EdgeLoop loop;
    private final JournalThread thread;
    private final JournalStore store;
    private final BooleanSupplier hasFailed;
    private final Peers peers;
    private final List<Consumer<ConsumerRecord<byte[], byte[]>>> followers = new CopyOnWriteArrayList<>();

    // The following fields are confined to the journal thread.
    private final Deque<List<SessionLog.Entry>> unwritten = new ArrayDeque<>();
    private long number;

    /**
     * Loads the stored sessions. Reads the journal on the calling thread, so it must be called before the journal
     * thread runs any task.
     */
    JournalSessions(
            EdgeConfig config,
            RunId run,
            EdgeLoop loop,
            JournalThread thread,
            JournalStore store,
            BooleanSupplier hasFailed) {
        StoredSessions registry = new StoredSessions();
        this.run = run;
        this.loop = loop;
        this.thread = thread;
        this.store = store;
        this.hasFailed = hasFailed;
        this.peers = new Peers(config.edge(), registry);
        store.values(PREFIX, Stored.class).stream()
                .sorted(Comparator.comparingLong(Stored::number))
                .forEach(each -> {
                    number = each.number;
                    registry.apply(JournalLog.record(each.number, each.time, each.key, each.value));
                });
        peers.requireReadableCheckpoint();
        thread.inEachCommit(this::write);
    }

    @Override
    public Peers peers() {
        return peers;
    }

    @Override
    public RunId run() {
        return run;
    }

    @Override
    public boolean isDown() {
        return hasFailed.getAsBoolean();
    }

    /**
     * Registers a consumer that receives each session record on the edge loop after it has been written. Writes are
     * held back until the first consumer is registered, so that no write goes unconfirmed.
     */
    @Override
    public void follow(Consumer<ConsumerRecord<byte[], byte[]>> each) {
        followers.add(each);
        thread.execute(() -> {});
    }

    @Override
    public SessionLog openWriter() {
        return entries -> thread.execute(() -> unwritten.add(entries));
    }

    /** Returns the lowest journal offset that the checkpoint or a stored session still needs. Call on the edge loop. */
    long lowestNeeded() {
        return Math.min(
                peers.checkpoint(peers.self().value())
                        .map(last -> Math.min(last.getListed(), last.getRead()))
                        .orElse(0L),
                peers.registry().lowestNeeded(JournalLog.NAME.topic()).orElse(Long.MAX_VALUE));
    }

    /**
     * Writes the pending batches of session records, and retries a failed batch in the next commit. A batch of one
     * record contains only the edge's checkpoint. That is written every second, and is not worth a disk sync of its
     * own.
     */
    private void write() {
        while (!unwritten.isEmpty() && !followers.isEmpty()) {
            List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
            Map<String, byte @Nullable []> values = new HashMap<>();
            long now = loop.now();
            for (SessionLog.Entry entry : unwritten.element()) {
                byte[] key = entry.key().bytes();
                records.add(JournalLog.record(++number, now, key, entry.value()));
                values.put(
                        PREFIX + new String(key, UTF_8),
                        entry.value() == null ? null : Codec.encode(new Stored(number, now, key, entry.value())));
            }
            if (!store.put(values, records.size() > 1)) {
                return;
            }
            unwritten.remove();
            thread.afterSync(() ->
                    records.forEach(record -> loop.execute(() -> followers.forEach(each -> each.accept(record)))));
        }
    }
}
