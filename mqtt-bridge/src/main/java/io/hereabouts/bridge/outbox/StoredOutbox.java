package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.delivery.DeliveryLog;
import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.delivery.PresumedCauses;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.StoredPlaceholder;
import io.hereabouts.schemas.avro.StoredQueue;
import io.hereabouts.schemas.avro.StoredRetainedGap;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An {@link Outbox} in the form that is stored with its session in Kafka.
 *
 * @param queue the part of the session's cursor: the position in the deliveries, and both ends of the queue
 * @param pages the middle of the queue, as encoded {@link QueuePage}s by number. A page keeps the same array while it
 *     exists, so the caller can detect new pages cheaply.
 */
public record StoredOutbox(StoredQueue queue, Map<Long, byte[]> pages) {

    /**
     * Encodes an outbox, and marks it as unchanged. Only the two ends of the queue are encoded again; each page between
     * them costs constant time.
     *
     * @param consumed the position of the edge's consumer
     * @param lagging false if the session may resume from a later checkpoint of the edge. That is allowed only if the
     *     outbox is not {@linkplain Outbox#isLagging lagging}, and the caller must store the outbox again when it
     *     begins to lag.
     * @param isReleased whether the session is leaving this edge, so that later checkpoints say nothing about it
     */
    public static StoredOutbox of(
            Outbox outbox,
            LogPosition consumed,
            boolean lagging,
            boolean isReleased,
            DeliveryLog log,
            @Nullable StoredRetainedGap gap) {
        CopyQueue waiting = outbox.waiting;
        List<Copy> first = new ArrayList<>(outbox.window.copies());
        first.addAll(waiting.front());
        CopyPage front = CopyPage.of(first);
        CopyPage back = CopyPage.of(waiting.back());
        LogPosition position = outbox.progress.position(consumed);
        Map<Long, byte[]> pages = new LinkedHashMap<>();
        for (CopyPage page : waiting.pages()) {
            pages.put(waiting.firstPage() + pages.size(), page.framed());
        }
        Map<String, Long> needs = new HashMap<>();
        boolean followsCheckpoint = lagging && !isReleased && !outbox.needsOwnOffset();
        if (lagging) {
            if (!followsCheckpoint) {
                needs.put(log.of(position.edge()).topic(), position.offset());
            }
            BiConsumer<String, Long> need = (topic, offset) -> needs.merge(topic, offset, Math::min);
            front.needs().forEach(need);
            waiting.pages().forEach(page -> page.needs().forEach(need));
            back.needs().forEach(need);
            outbox.forEachWaitingFix(need);
        }
        List<StoredPlaceholder> placeholders = new ArrayList<>(0);
        for (Placeholder placeholder : outbox.placeholders()) {
            placeholder.toRecord().ifPresent(placeholders::add);
        }
        outbox.changed = false;
        outbox.unlisted = false;
        outbox.storedWhileCatchingUp = outbox.isCatchingUp();
        return new StoredOutbox(
                new StoredQueue(
                        position.edge().value(),
                        position.offset(),
                        position.watermarks().toList(),
                        lagging,
                        followsCheckpoint,
                        outbox.window.packetIds(),
                        ByteBuffer.wrap(front.framed()),
                        waiting.firstPage(),
                        pages.size(),
                        ByteBuffer.wrap(back.framed()),
                        needs,
                        outbox.losses.count(),
                        outbox.upgradesQos,
                        placeholders,
                        gap),
                pages);
    }

    /**
     * Encodes an outbox for a session that moves between field edges, where the offsets of queued copies are not valid.
     *
     * <p>Instead of the queued copies, the result contains the offset from which the session must resume. That is the
     * lowest offset of a copy that the client may not have received, or the session's position if that is lower. The
     * result also contains the watermarks with which the outbox was restored. The QoS 2 copies in flight are listed as
     * received, so that the next edge releases their packet ids. Retained messages and copies of shared subscriptions
     * are omitted.
     */
    public static StoredQueue toResume(Outbox outbox, LogPosition consumed) {
        LogPosition position = outbox.progress.position(consumed);
        long offset = lowestUnreceived(outbox, position.offset());
        List<Copy> exchanges = outbox.window.copies().stream()
                .filter(copy -> copy.recipient.qos() == 2)
                .toList();
        Watermarks restored = outbox.progress.restored;
        return new StoredQueue(
                position.edge().value(),
                offset,
                restored == null ? List.of() : restored.toList(),
                true,
                false,
                exchanges.stream().map(copy -> -copy.packetId).toList(),
                ByteBuffer.wrap(CopyPage.of(exchanges).framed()),
                0L,
                0,
                ByteBuffer.wrap(CopyPage.of(List.of()).framed()),
                Map.of(),
                outbox.losses.count(),
                outbox.upgradesQos,
                List.of(),
                /* retainedGap= */ null);
    }

    /**
     * Returns the lowest offset of the copies that the client may not have received, but at most {@code limit}. The
     * queue can be out of order, because {@link DeliveryDispatcher#dispatchTo} does not wait for a catch-up.
     */
    private static long lowestUnreceived(Outbox outbox, long limit) {
        long lowest = lowestUnreceived(outbox.window.copies(), limit);
        lowest = lowestUnreceived(outbox.waiting.front(), lowest);
        for (CopyPage page : outbox.waiting.pages()) {
            // Decoding is slow, so a page is skipped unless it has a lower offset.
            if (Collections.min(page.needs().values()) < lowest) {
                lowest = lowestUnreceived(page.copies(outbox.client), lowest);
            }
        }
        return lowestUnreceived(outbox.waiting.back(), lowest);
    }

    private static long lowestUnreceived(Collection<Copy> copies, long limit) {
        return copies.stream()
                .filter(copy -> copy.state != Copy.State.RECEIVED && copy.recipient.isReproducible())
                .mapToLong(copy -> copy.ref.offset())
                .reduce(limit, Math::min);
    }

    /** Returns an empty stored queue that resumes at this offset of the edge's deliveries. */
    public static StoredQueue emptyAt(EdgeId edge, long offset) {
        ByteBuffer none = ByteBuffer.wrap(CopyPage.of(List.of()).framed());
        return new StoredQueue(
                edge.value(),
                offset,
                List.of(),
                true,
                false,
                List.of(),
                none,
                0L,
                0,
                none,
                Map.of(),
                0L,
                false,
                List.of(),
                /* retainedGap= */ null);
    }

    /**
     * Decodes the outbox, which then has to catch up. If the outbox was not lagging and the checkpoint is later than
     * its cursor, the result is an empty outbox at the checkpoint. A lagging outbox that follows the
     * checkpoint also continues there, but keeps its copies.
     *
     * @param checkpoint the position for this kind of cursor in the last checkpoint of the edge that stored the outbox;
     *     null if there is none
     */
    Outbox restore(String client, @Nullable LogPosition checkpoint, Outboxes all) throws UndecodableException {
        EdgeId edge = EdgeId.of(queue.getEdge());
        Watermarks seen = Watermarks.of(queue.getWatermarks());
        boolean follows = !queue.getLagging() || queue.getFollowsCheckpoint();
        SessionProgress progress = follows && checkpoint != null && checkpoint.offset() > queue.getOffset()
                ? all.restoredProgress(edge, checkpoint.offset(), seen.merged(checkpoint.watermarks()))
                : all.restoredProgress(edge, queue.getOffset(), seen);
        if (!queue.getLagging() && progress.offset > queue.getOffset()) {
            Outbox empty = all.newOutbox(client, progress);
            empty.waiting.restore(List.of(), queue.getFirstPage() + queue.getPages(), List.of(), List.of());
            empty.upgradesQos = queue.getUpgradesQos();
            empty.storedGap = queue.getRetainedGap();
            return empty;
        }
        Outbox outbox = all.newOutbox(client, progress);
        outbox.upgradesQos = queue.getUpgradesQos();
        outbox.losses.add(queue.getLost());
        outbox.storedGap = queue.getRetainedGap();
        outbox.storedPlaceholders = queue.getPlaceholders();
        List<Copy> front = CopyPage.decode(client, queue.getFront());
        int inFlight = Math.min(front.size(), queue.getPacketIds().size());
        for (int i = 0; i < inFlight; i++) {
            outbox.window.restore(front.get(i), queue.getPacketIds().get(i));
        }
        List<CopyPage> middle = new ArrayList<>();
        for (long number = queue.getFirstPage(); middle.size() < queue.getPages(); number++) {
            byte[] page = pages.get(number);
            if (page == null) {
                throw new UndecodableException("queue page " + number + " is missing");
            }
            middle.add(CopyPage.of(client, page));
        }
        List<Copy> back = CopyPage.decode(client, queue.getBack());
        outbox.waiting.restore(front.subList(inFlight, front.size()), queue.getFirstPage(), middle, back);
        outbox.lacksCauses = middle.stream().anyMatch(CopyPage::lacksCauses)
                || Stream.concat(front.stream(), back.stream())
                        .anyMatch(copy -> PresumedCauses.areNeeded(copy.recipient));
        return outbox;
    }
}
