package io.hereabouts.bridge.delivery;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The FIFO queue of the QoS 1 and 2 copies that have yet to be sent to one client.
 *
 * <p>Only the front and the back of the queue consist of {@link Copy} objects. The middle of a long queue is encoded in
 * compact {@link Page}s. Only {@link Parking} changes a page, so it is rarely written to Kafka twice. Not thread-safe.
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

    private final String client;
    private final Deque<Copy> front = new ArrayDeque<>(2);
    private final Deque<Page> pages = new ArrayDeque<>(0);
    private final List<Copy> back = new ArrayList<>(0);
    private long firstPage;
    private long pageBytes;
    private int size;

    /** The index of the queue's head: incremented by {@link #remove}, and decremented by {@link #addFirst}. */
    long headIndex;

    CopyQueue(String client) {
        this.client = client;
    }

    /** Fills an empty queue with stored copies. */
    void restore(List<Copy> first, long numberOfFirstPage, List<Page> middle, List<Copy> last) {
        front.addAll(first);
        firstPage = numberOfFirstPage;
        middle.forEach(this::add);
        back.addAll(last);
        size = first.size() + middle.stream().mapToInt(Page::size).sum() + last.size();
    }

    /** Returns whether the next added copy can join the front of the queue, where it may keep its payload. */
    boolean hasSpaceInFront() {
        return pages.isEmpty() && back.isEmpty() && front.size() < MAX_FRONT;
    }

    void add(Copy copy) {
        size++;
        if (hasSpaceInFront() && (copy.message != null || front.size() < PAGE_SIZE)) {
            front.add(copy);
            return;
        }
        back.add(copy);
        if (back.size() >= PAGE_SIZE) {
            add(Page.of(back));
            back.clear();
        }
    }

    private void add(Page page) {
        pages.add(page);
        pageBytes += page.framed().length;
    }

    @Nullable
    Copy peek() {
        while (front.isEmpty() && size > 0) {
            Page page = pages.poll();
            if (page == null) {
                front.addAll(back);
                back.clear();
            } else {
                firstPage++;
                pageBytes -= page.framed().length;
                front.addAll(page.copies(client));
            }
        }
        return front.peek();
    }

    /** Removes the copy that {@link #peek} has returned. */
    Copy remove() {
        size--;
        headIndex++;
        return front.remove();
    }

    /** Empties the queue, and returns all its copies in order, encoded as pages. The caller may modify the list. */
    List<Page> removeAll() {
        List<Page> removed = new ArrayList<>(pages);
        if (size > 0) {
            removed.add(0, Page.of(front));
            removed.add(Page.of(back));
        }
        firstPage += pages.size();
        front.clear();
        pages.clear();
        back.clear();
        pageBytes = 0;
        size = 0;
        return removed;
    }

    /** Returns whether only one copy is left in the front, so that a page must be decoded after that copy. */
    boolean isAtEndOfPage() {
        return front.size() == 1 && !pages.isEmpty();
    }

    void addFirst(Copy copy) {
        size++;
        headIndex--;
        front.addFirst(copy);
    }

    /**
     * Lets the action change the {@link Copy#ref} of the copies. Pages keep their numbers. To bound the work, only the
     * selected pages are decoded, and none after a page that is still selected afterwards.
     */
    void redirect(Predicate<Page> selected, Consumer<Copy> action) {
        front.forEach(action);
        boolean continues = true;
        for (int left = pages.size(); left > 0; left--) {
            Page page = pages.remove();
            pageBytes -= page.framed().length;
            if (continues && selected.test(page)) {
                List<Copy> copies = page.copies(client);
                copies.forEach(action);
                page = Page.of(copies);
                continues = !selected.test(page);
            }
            add(page);
        }
        back.forEach(action);
    }

    Stream<Page> toPages() {
        return Stream.of(List.of(Page.of(front)), pages, List.of(Page.of(back))).flatMap(Collection::stream);
    }

    int size() {
        return size;
    }

    /** Estimates the memory of the queue in bytes, without payloads. */
    long bytes() {
        return pageBytes + (long) COPY_BYTES * (front.size() + back.size());
    }

    Collection<Copy> front() {
        return front;
    }

    /** Returns the number of the first page. Pages are numbered consecutively, and no number is used twice. */
    long firstPage() {
        return firstPage;
    }

    Collection<Page> pages() {
        return pages;
    }

    Collection<Copy> back() {
        return back;
    }
}
