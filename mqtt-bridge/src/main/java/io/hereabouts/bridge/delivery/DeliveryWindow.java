package io.hereabouts.bridge.delivery;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The copies of one client, either those of QoS 0 or those of QoS 1 and 2. At most {@code window} are with the broker,
 * in order; the rest waits here, bounded in bytes. The broker reports that it accepted a message even if its own queue
 * then drops it. So a message is forgotten only when the client has acknowledged it, or when the broker has written a
 * later one: what it skipped, it has dropped. Owned by one thread.
 *
 * @param <M> a message
 */
final class DeliveryWindow<M> {

    /** What became of a message. */
    public enum Offered {
        SEND,
        BUFFERED,
        DROPPED
    }

    private static final class InFlight<M> {
        final M message;
        final long bytes;
        boolean written;

        InFlight(M message, long bytes) {
            this.message = message;
            this.bytes = bytes;
        }
    }

    private record Waiting<M>(M message, long bytes) {}

    /**
     * What follows when the broker has written a message.
     *
     * @param message that was written; null if that is not news
     * @param skipped earlier messages that it never wrote: its queue dropped them
     */
    public record Written<M>(@Nullable M message, List<M> skipped) {}

    /** A message that may be passed to the broker now, under this token. */
    public record Ready<M>(long token, M message) {}

    /**
     * @param persistent whether {@code window} and {@code maxBytes} bound everything, including what is with the broker
     */
    private record Bounds(int window, long windowBytes, long maxBytes, boolean persistent) {}

    private final Bounds bounds;
    private final UnaryOperator<M> strip;
    private final LongConsumer onBuffered;
    private final LongSupplier free;
    private final IntConsumer onEnqueuing;
    private final Map<Long, InFlight<M>> inFlight = new LinkedHashMap<>();
    private final Set<Long> enqueuing = new LinkedHashSet<>();
    private final ArrayDeque<Waiting<M>> waiting = new ArrayDeque<>();
    private int unwritten;
    private long inFlightBytes;
    private long waitingBytes;
    private boolean probing;
    private long lastToken;

    /** When the client last got further with these copies, or connected. Kept by the owner, as is the next. */
    long progressAt;
    /** When the owner last looked for what has expired. */
    long expiryCheckedAt;

    private DeliveryWindow(
            Bounds bounds,
            long lastToken,
            UnaryOperator<M> strip,
            LongConsumer onBuffered,
            LongSupplier free,
            IntConsumer onEnqueuing) {
        this.bounds = bounds;
        this.lastToken = lastToken;
        this.strip = strip;
        this.onBuffered = onBuffered;
        this.free = free;
        this.onEnqueuing = onEnqueuing;
    }

    /**
     * A window for in-memory sessions: what exceeds the window waits here.
     *
     * @param window how many may be with the broker, at least 1
     * @param windowBytes the broker gets no more once it has so many bytes
     * @param maxBytes how many bytes may wait
     * @param lastToken tokens grow from here
     * @param budget shared by all clients; no more waits than it leaves free
     */
    static <M> DeliveryWindow<M> bufferedInBridge(
            int window, long windowBytes, long maxBytes, long lastToken, BackpressureBudget budget) {
        return new DeliveryWindow<>(
                new Bounds(window, windowBytes, maxBytes, false),
                lastToken,
                UnaryOperator.identity(),
                budget::addTransient,
                budget::free,
                delta -> {});
    }

    /**
     * A window for persistent sessions: messages wait with the broker, which gets them when it is the client's turn.
     * {@link #enqueued} has to be called for each.
     *
     * @param queue how many there may be, at least 1
     * @param maxBytes how many bytes there may be
     * @param lastToken tokens grow from here
     * @param strip reduces a message that the broker has to what the edge still has to know of it
     * @param budget shared by all clients; the edge reads no more from Kafka while it is exhausted
     * @param scheduler shared by all clients; notified of how many messages the broker is taking
     */
    static <M> DeliveryWindow<M> bufferedInBroker(
            int queue,
            long maxBytes,
            long lastToken,
            UnaryOperator<M> strip,
            BackpressureBudget budget,
            FairScheduler scheduler) {
        return new DeliveryWindow<>(
                new Bounds(queue, Long.MAX_VALUE, maxBytes, true),
                lastToken,
                strip,
                budget::addPersistent,
                () -> Long.MAX_VALUE,
                scheduler::addEnqueuing);
    }

    /** Whether {@link #takeReady} may be called only when it is the client's turn. */
    boolean isScheduled() {
        return bounds.persistent();
    }

    /** A new message. If the answer is {@link Offered#SEND}, {@link #takeReady} has it. */
    public Offered offer(M message, long bytes) {
        boolean maySend = probing || (isOpen() && (!bounds.persistent() || fits(bytes)));
        boolean free = waiting.isEmpty() && maySend;
        if (!free && !fits(bytes)) {
            return Offered.DROPPED;
        }
        waiting.add(new Waiting<>(message, bytes));
        addBuffered(bytes);
        return free ? Offered.SEND : Offered.BUFFERED;
    }

    /**
     * Gives up the oldest of what waits here, so that a message of so many bytes may wait. What the broker has stays.
     *
     * @return what was given up, in order
     */
    public List<M> evictFor(long bytes) {
        List<M> evicted = new ArrayList<>(0);
        while (!fits(bytes) && bytes <= bounds.maxBytes() && bytes - waitingBytes <= free.getAsLong()) {
            Waiting<M> oldest = waiting.poll();
            if (oldest == null) {
                break;
            }
            addBuffered(-oldest.bytes());
            evicted.add(oldest.message());
        }
        return evicted;
    }

    /**
     * Evicts all but the last {@code max} messages that the broker has taken and not written: its queue is full, and
     * it has dropped the oldest.
     *
     * @return what was evicted, in order
     */
    public List<M> evictBeyond(int max) {
        List<M> evicted = new ArrayList<>(0);
        Iterator<Map.Entry<Long, InFlight<M>>> flights = inFlight.entrySet().iterator();
        while (unwritten - enqueuing.size() > max && flights.hasNext()) {
            Map.Entry<Long, InFlight<M>> oldest = flights.next();
            if (!oldest.getValue().written && !enqueuing.contains(oldest.getKey())) {
                flights.remove();
                release(oldest.getValue());
                evicted.add(oldest.getValue().message);
            }
        }
        return evicted;
    }

    /**
     * Evicts messages that will never be delivered. Looks at every message.
     *
     * @param expired whether a message that waits here is not to be delivered any more
     * @param removed whether the broker, which had taken the message and not written it, has it no longer
     * @return what was evicted, in order
     */
    public List<M> evict(Predicate<M> expired, Predicate<M> removed) {
        List<M> evicted = new ArrayList<>(0);
        // where only what waits is bounded, the broker's messages do not count
        if (bounds.persistent()) {
            inFlight.entrySet().removeIf(each -> {
                InFlight<M> flight = each.getValue();
                boolean gone = !flight.written && !enqueuing.contains(each.getKey()) && removed.test(flight.message);
                if (gone) {
                    release(flight);
                    evicted.add(flight.message);
                }
                return gone;
            });
        }
        waiting.removeIf(each -> {
            boolean gone = expired.test(each.message());
            if (gone) {
                addBuffered(-each.bytes());
                evicted.add(each.message());
            }
            return gone;
        });
        return evicted;
    }

    /** Forgets written messages that will never be acknowledged, and returns them. Written ones are the oldest. */
    List<M> evictWritten(Predicate<M> gone) {
        List<Long> tokens = inFlight.entrySet().stream()
                .takeWhile(each -> each.getValue().written)
                .filter(each -> gone.test(each.getValue().message))
                .map(Map.Entry::getKey)
                .toList();
        return tokens.stream().map(token -> Objects.requireNonNull(done(token))).toList();
    }

    private void release(InFlight<M> flight) {
        inFlightBytes -= flight.bytes;
        unwritten -= flight.written ? 0 : 1;
    }

    /** Whether a message of so many bytes fits. */
    boolean fits(long bytes) {
        if (!bounds.persistent()) {
            return waitingBytes + bytes <= Math.min(bounds.maxBytes(), free.getAsLong());
        }
        int count = inFlight.size() + waiting.size();
        return count == 0 || (count < bounds.window() && inFlightBytes + waitingBytes + bytes <= bounds.maxBytes());
    }

    private void addBuffered(long bytes) {
        waitingBytes += bytes;
        onBuffered.accept(bytes);
    }

    /** What may go to the broker now, in order; only the oldest message where clients take turns. */
    public List<Ready<M>> takeReady() {
        // where clients take turns, only messages wait that were within the bounds when they were offered
        return take(bounds.persistent() || probing ? 1 : 0);
    }

    /**
     * Lets one message more go to the broker than the window allows: one that waits, else the next that is offered. If
     * the broker has dropped all that it had, nothing would ever be written or acknowledged again; the extra message
     * shows whether it has. Returns nothing where messages wait for their client's turn.
     */
    public List<Ready<M>> takeProbe() {
        probing = waiting.isEmpty() && !inFlight.isEmpty();
        return bounds.persistent() ? List.of() : take(1);
    }

    private boolean isOpen() {
        return inFlight.size() < bounds.window() && inFlightBytes < bounds.windowBytes();
    }

    private List<Ready<M>> take(int atLeast) {
        List<Ready<M>> ready = new ArrayList<>(1);
        while (ready.size() < atLeast || (!bounds.persistent() && isOpen())) {
            Waiting<M> next = waiting.poll();
            if (next == null) {
                break;
            }
            addBuffered(-next.bytes());
            long token = ++lastToken;
            if (bounds.persistent()) {
                enqueuing.add(token);
                onEnqueuing.accept(1);
            }
            inFlight.put(token, new InFlight<>(strip.apply(next.message()), next.bytes()));
            inFlightBytes += next.bytes();
            unwritten++;
            probing = false;
            ready.add(new Ready<>(token, next.message()));
        }
        return ready;
    }

    /** The broker has written the message to the client. */
    public Written<M> written(long token) {
        InFlight<M> flight = inFlight.get(token);
        if (flight == null || flight.written) {
            return new Written<>(null, List.of());
        }
        flight.written = true;
        unwritten--;
        List<M> skipped = new ArrayList<>(0);
        Iterator<Map.Entry<Long, InFlight<M>>> flights = inFlight.entrySet().iterator();
        while (flights.hasNext()) {
            Map.Entry<Long, InFlight<M>> earlier = flights.next();
            if (earlier.getKey() >= token) {
                break;
            }
            if (!earlier.getValue().written) {
                flights.remove();
                enqueued(earlier.getKey());
                release(earlier.getValue());
                skipped.add(earlier.getValue().message);
            }
        }
        return new Written<>(flight.message, skipped);
    }

    /** The broker has taken the message. */
    public void enqueued(long token) {
        if (enqueuing.remove(token)) {
            onEnqueuing.accept(-1);
        }
    }

    /** Forgets a message that was acknowledged, or not taken by the broker. Null if it had been forgotten before. */
    public @Nullable M done(long token) {
        enqueued(token);
        InFlight<M> flight = inFlight.remove(token);
        if (flight == null) {
            return null;
        }
        release(flight);
        return flight.message;
    }

    /** Forgets everything; returns what there was, in order. */
    List<Evicted<M>> clear() {
        List<Evicted<M>> all = new ArrayList<>(inFlight.size() + waiting.size());
        inFlight.values().forEach(flight -> all.add(new Evicted<>(flight.message, flight.written)));
        waiting.forEach(each -> all.add(new Evicted<>(each.message(), false)));
        inFlight.clear();
        onEnqueuing.accept(-enqueuing.size());
        enqueuing.clear();
        inFlightBytes = 0;
        unwritten = 0;
        waiting.clear();
        addBuffered(-waitingBytes);
        return all;
    }

    /** What the broker has not taken yet. */
    public Stream<M> notEnqueued() {
        return Stream.concat(
                enqueuing.stream().map(inFlight::get).filter(Objects::nonNull).map(flight -> flight.message),
                waiting.stream().map(Waiting::message));
    }

    /** How many the broker is taking. */
    public int enqueuing() {
        return enqueuing.size();
    }

    /** How many are with the broker. */
    public int inFlight() {
        return inFlight.size();
    }

    /** How many wait. */
    public int waiting() {
        return waiting.size();
    }

    /** The tokens that the broker has now and has not written. It writes in order, so they are the last ones. */
    LongPredicate unwritten() {
        long last = lastToken;
        long first = inFlight.entrySet().stream()
                .filter(each -> !each.getValue().written)
                .mapToLong(Map.Entry::getKey)
                .findFirst()
                .orElse(Long.MAX_VALUE);
        return token -> first <= token && token <= last;
    }

    /** Bytes that wait. */
    public long waitingBytes() {
        return waitingBytes;
    }
}
