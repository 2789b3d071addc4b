package io.hereabouts.bridge.outbox;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The FIFO queue of the QoS 1 and 2 copies that have yet to be sent to one client.
 *
 * <p>Only the copies that a connected client gets next are {@link Copy} objects. The rest of the front, and the back,
 * are {@linkplain PackedCopies packed}. The middle of a long queue is encoded in {@link CopyPage}s. Only
 * {@link Parking} changes a page, so it is rarely written to Kafka twice. Not thread-safe.
 */
final class CopyQueue {

    static final int PAGE_SIZE = 512;

    /**
     * The maximum number of copies in the front of the queue, where copies may keep their payloads. The number is large
     * enough to absorb a burst, and small enough that the front fits into the session's cursor record.
     */
    private static final int MAX_FRONT = 16 * PAGE_SIZE;

    /** The estimated memory of one {@link Copy} object without its payload, in bytes. */
    static final int COPY_BYTES = 160;

    // All queues share these two collections in place of their own empty parts. Nothing is ever added to them.
    private static final Deque<Copy> NO_COPIES = new ArrayDeque<>(0);
    private static final Queue<CopyPage> NO_PAGES = new ArrayDeque<>(0);

    private final String client;

    // The four parts of the queue, in order.
    private Deque<Copy> unpacked = NO_COPIES;
    private Queue<Copy> front = NO_COPIES;
    private Queue<CopyPage> pages = NO_PAGES;
    private Queue<Copy> back = NO_COPIES;

    private long firstPage;
    private long pageBytes;
    private int size;

    /** The index of the queue's head: incremented by {@link #remove}, and decremented by {@link #addFirst}. */
    long headIndex;

    CopyQueue(String client) {
        this.client = client;
    }

    /** Returns the copies at the head of the queue that are {@link Copy} objects. Only these can have payloads. */
    Queue<Copy> unpacked() {
        return unpacked;
    }

    /** Unpacks at most {@code limit} copies at the head of the queue. {@link #unpacked} must be empty. */
    void unpack(long limit) {
        refillFront();
        while (unpacked.size() < limit && !front.isEmpty()) {
            writableUnpacked().add(front.remove());
        }
    }

    /** Packs the {@link #unpacked} copies. No copy may have a payload, or be waiting for one. */
    void pack() {
        if (!unpacked.isEmpty() || front.isEmpty()) {
            front = packed(front());
        }
        unpacked = NO_COPIES;
    }

    private Deque<Copy> writableUnpacked() {
        if (unpacked.isEmpty()) {
            unpacked = new ArrayDeque<>(2);
        }
        return unpacked;
    }

    private Queue<Copy> packed(Collection<Copy> copies) {
        return copies.isEmpty() ? NO_COPIES : new PackedCopies(client, copies);
    }

    private Queue<Copy> appended(Queue<Copy> part, Copy copy) {
        if (part.isEmpty()) {
            return packed(List.of(copy));
        }
        part.add(copy);
        return part;
    }

    /** Fills an empty queue with stored copies. */
    void restore(List<Copy> first, long numberOfFirstPage, List<CopyPage> middle, List<Copy> last) {
        front = packed(first);
        firstPage = numberOfFirstPage;
        middle.forEach(this::add);
        back = packed(last);
        size = first.size() + middle.stream().mapToInt(CopyPage::size).sum() + last.size();
    }

    /** Returns whether the next added copy can join the front of the queue, where it may keep its payload. */
    boolean hasSpaceInFront() {
        return size == unpacked.size() && size < MAX_FRONT;
    }

    void add(Copy copy) {
        if (hasSpaceInFront() && (copy.message != null || (size > 0 && size < PAGE_SIZE))) {
            writableUnpacked().add(copy);
        } else if (pages.isEmpty() && back.isEmpty() && size < PAGE_SIZE) {
            front = appended(front, copy);
        } else {
            back = appended(back, copy);
        }
        size++;
        if (back.size() >= PAGE_SIZE) {
            add(CopyPage.of(back));
            back = NO_COPIES;
        }
    }

    private void add(CopyPage page) {
        if (pages.isEmpty()) {
            pages = new ArrayDeque<>(1);
        }
        pages.add(page);
        pageBytes += page.framed().length;
    }

    @Nullable
    Copy peek() {
        refillFront();
        return (unpacked.isEmpty() ? front : unpacked).peek();
    }

    private void refillFront() {
        while (unpacked.isEmpty() && front.isEmpty() && size > 0) {
            CopyPage page = pages.poll();
            if (page == null) {
                front = back;
                back = NO_COPIES;
            } else {
                firstPage++;
                pageBytes -= page.framed().length;
                front = packed(page.copies(client));
            }
        }
    }

    /** Removes the copy that {@link #peek} has returned. */
    Copy remove() {
        size--;
        headIndex++;
        return (unpacked.isEmpty() ? front : unpacked).remove();
    }

    /** Empties the queue, and returns all its copies in order, encoded as pages. The caller may modify the list. */
    List<CopyPage> removeAll() {
        List<CopyPage> removed = new ArrayList<>(pages);
        if (size > 0) {
            removed.add(0, CopyPage.of(front()));
            removed.add(CopyPage.of(back));
        }
        firstPage += pages.size();
        front = NO_COPIES;
        unpacked = NO_COPIES;
        pages = NO_PAGES;
        back = NO_COPIES;
        pageBytes = 0;
        size = 0;
        return removed;
    }

    /** Returns whether only one copy is left in the front, so that a page must be decoded after that copy. */
    boolean isAtEndOfPage() {
        return unpacked.size() + front.size() == 1 && !pages.isEmpty();
    }

    void addFirst(Copy copy) {
        size++;
        headIndex--;
        writableUnpacked().addFirst(copy);
    }

    /**
     * Lets the action change the {@link Copy#ref} of the copies. Pages keep their numbers. To bound the work, only the
     * selected pages are decoded, and none after a page that is still selected afterwards.
     */
    void redirect(Predicate<CopyPage> selected, Consumer<Copy> action) {
        unpacked.forEach(action);
        front = redirected(front, action);
        boolean continues = true;
        for (int left = pages.size(); left > 0; left--) {
            CopyPage page = pages.remove();
            pageBytes -= page.framed().length;
            if (continues && selected.test(page)) {
                List<Copy> copies = page.copies(client);
                copies.forEach(action);
                page = CopyPage.of(copies);
                continues = !selected.test(page);
            }
            add(page);
        }
        back = redirected(back, action);
    }

    private Queue<Copy> redirected(Queue<Copy> part, Consumer<Copy> action) {
        List<Copy> copies = new ArrayList<>(part);
        copies.forEach(action);
        return packed(copies);
    }

    Stream<CopyPage> toPages() {
        return Stream.of(List.of(CopyPage.of(front())), pages, List.of(CopyPage.of(back)))
                .flatMap(Collection::stream);
    }

    int size() {
        return size;
    }

    /** Estimates the memory of the queue in bytes, without payloads. */
    long bytes() {
        return pageBytes + bytes(unpacked) + bytes(front) + bytes(back);
    }

    private static long bytes(Queue<Copy> part) {
        return !part.isEmpty() && part instanceof PackedCopies packed
                ? packed.bytes()
                : (long) COPY_BYTES * part.size();
    }

    Collection<Copy> front() {
        List<Copy> copies = new ArrayList<>(unpacked);
        copies.addAll(front);
        return copies;
    }

    /** Returns the number of the first page. Pages are numbered consecutively, and no number is used twice. */
    long firstPage() {
        return firstPage;
    }

    Collection<CopyPage> pages() {
        return pages;
    }

    Collection<Copy> back() {
        return back;
    }
}
