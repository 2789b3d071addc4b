package io.hereabouts.field;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.session.SessionLog;
import io.hereabouts.bridge.session.SessionStore;
import io.hereabouts.overlay.Codec;
import io.hereabouts.runtime.session.StoredSessions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/** The sessions of a field edge, in its journal: the last record of each key, as a compacted Kafka topic has them. */
final class JournalSessions implements SessionStore {
    private static final String PREFIX = "session/";

    /** @param number in the order of writing */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Stored(long number, long time, byte[] key, byte[] value) {}

    private final EdgeLoop loop;
    private final JournalThread thread;
    private final JournalStore store;
    private final Peers peers;
    private final List<Consumer<ConsumerRecord<byte[], byte[]>>> followers = new CopyOnWriteArrayList<>();

    // of the journal's thread
    private final Deque<List<SessionLog.Entry>> unwritten = new ArrayDeque<>();
    private long number;

    /** Reads the sessions; to be called before the journal's thread runs anything. */
    JournalSessions(EdgeConfig config, EdgeLoop loop, JournalThread thread, JournalStore store) {
        StoredSessions registry = new StoredSessions();
        this.loop = loop;
        this.thread = thread;
        this.store = store;
        this.peers = new Peers(config.edge(), registry);
        store.values(PREFIX, Stored.class).stream()
                .sorted(Comparator.comparingLong(Stored::number))
                .forEach(each -> {
                    number = each.number;
                    registry.apply(JournalLog.record(each.number, each.time, each.key, each.value));
                });
        thread.inEachCommit(this::write);
    }

    @Override
    public Peers peers() {
        return peers;
    }

    /** Nothing is written before this is called, so that the first commit is confirmed too. */
    @Override
    public void follow(Consumer<ConsumerRecord<byte[], byte[]>> each) {
        followers.add(each);
        thread.execute(() -> {});
    }

    @Override
    public SessionLog openWriter() {
        return entries -> thread.execute(() -> unwritten.add(entries));
    }

    /** The lowest offset of the journal that a stored session needs. For the edge loop. */
    long lowestNeeded() {
        return Math.min(
                peers.checkpoint(peers.self().value())
                        .map(last -> Math.min(last.getAcknowledged(), last.getRead()))
                        .orElse(0L),
                peers.registry().lowestNeeded(JournalLog.NAME.topic()).orElse(Long.MAX_VALUE));
    }

    /** What fails is written again in the next commit. A checkpoint alone comes every second, and is worth no sync. */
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
