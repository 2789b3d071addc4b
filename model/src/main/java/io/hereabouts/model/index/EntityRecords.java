package io.hereabouts.model.index;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Holds one record for each entity, with its id and its neighborhoods side by side, in pages of bytes:
 *
 * <pre>{@code
 *   id length − 1 (1) · code (4) · width of a neighborhood − 1 (5 bits), count (27 bits) · id · neighborhoods · slack
 * }</pre>
 *
 * Each neighborhood takes as many bits as the entity's largest one needs. The count decides the capacity,
 * see {@link #capacity}, so a record's size can be computed from the record alone. A record that outgrows its capacity, or
 * leaves too much of it empty, is rewritten at the end. Each page counts the bytes that are left behind in it. When
 * a sixth of all bytes are such waste, pages that are at least a quarter waste are emptied. A record is named by its
 * page and its first byte there; the name is void once the record was dropped. Not thread-safe.
 */
final class EntityRecords {

    static final int NONE = -1;

    private static final int PAGE_BITS = 16;
    private static final int PAGE = 1 << PAGE_BITS;
    private static final int MAX_PAGES = 1 << (32 - PAGE_BITS);
    /** A larger record has a page to itself. */
    private static final int LARGE = PAGE / 8;

    private static final int CODE = 1;
    private static final int COUNT = 5;
    private static final int ID = 9;
    private static final int WIDTH_BITS = 5;

    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final byte[] NO_PAGE = {};

    private byte[][] pages = new byte[4][];
    private int[] ends = new int[4];
    private int[] waste = new int[4];
    private int pageEnd;
    private final IntStack freePages = new IntStack();
    private int open = NONE;
    private long pageBytes;
    private long wasted;

    /** Creates a record without neighborhoods; the next thing to do with it is to {@link #add} one. */
    int create(int code, byte[] id) {
        int record = allocate(size(id.length, 1, 1));
        byte[] page = page(record);
        int at = at(record);
        page[at] = (byte) (id.length - 1);
        INT.set(page, at + CODE, code);
        setCount(record, 0, 1);
        System.arraycopy(id, 0, page, at + ID, id.length);
        return record;
    }

    /**
     * Creates a record with the id and code of a record of {@code other}, and with these neighborhoods: ascending, at
     * least one.
     */
    int create(EntityRecords other, int record, int[] neighborhoods, int begin, int end) {
        byte[] from = other.page(record);
        int length = idLength(from, at(record));
        int width = widthOf(neighborhoods[end - 1]);
        int to = allocate(size(length, end - begin, width));
        System.arraycopy(from, at(record), page(to), at(to), ID + length);
        setCount(to, end - begin, width);
        for (int i = begin; i < end; i++) {
            set(to, i - begin, neighborhoods[i], width);
        }
        return to;
    }

    boolean is(int record, byte[] id) {
        byte[] page = page(record);
        int from = at(record) + ID;
        return idLength(page, at(record)) == id.length && Arrays.equals(page, from, from + id.length, id, 0, id.length);
    }

    int hash(int record) {
        byte[] page = page(record);
        int at = at(record);
        return EntityTable.hash(page, at + ID, idLength(page, at));
    }

    int code(int record) {
        return (int) INT.get(page(record), at(record) + CODE);
    }

    int count(int record) {
        return count(page(record), at(record));
    }

    /** Fills {@code out} with the neighborhoods and returns how many there are. */
    int neighborhoods(int record, IntStack out) {
        byte[] page = page(record);
        int at = at(record);
        int count = count(page, at);
        int width = width(page, at);
        int[] into = out.resized(count);
        long bit = firstBit(page, at);
        for (int i = 0; i < count; i++) {
            into[i] = bits(page, bit, width);
            bit += width;
        }
        return count;
    }

    /**
     * Adds a neighborhood that is not there and returns where the record is now. If it moved, the caller has to drop
     * the old one.
     */
    int add(int record, int neighborhood) {
        int count = count(record);
        int wider = Math.max(width(page(record), at(record)), widthOf(neighborhood));
        int to = resized(record, count + 1, count, wider);
        set(to, count, neighborhood, wider);
        setCount(to, count + 1, wider);
        return to;
    }

    /**
     * Removes a neighborhood that is there and is not the only one. Returns where the record is now, as {@link #add}
     * does.
     */
    int remove(int record, int neighborhood) {
        int count = count(record);
        int width = width(page(record), at(record));
        int index = 0;
        while (get(record, index, width) != neighborhood) {
            index++;
        }
        set(record, index, get(record, count - 1, width), width);
        int to = resized(record, count - 1, count - 1, width);
        setCount(to, count - 1, width);
        return to;
    }

    /** Copies the record to the end and returns where the copy is. */
    int copy(int record) {
        byte[] page = page(record);
        int size = size(page, at(record));
        int to = allocate(size);
        System.arraycopy(page, at(record), page(to), at(to), size);
        return to;
    }

    /** Gives up a record that is no longer needed. */
    void drop(int record) {
        int page = record >>> PAGE_BITS;
        int size = size(pages[page], at(record));
        waste[page] += size;
        wasted += size;
        if (size > LARGE) {
            release(page);
        }
    }

    /**
     * Finds a page that is worth emptying: the caller copies what it needs, from {@link #first} by {@link #next}, and
     * then calls {@link #release}. {@link #NONE} if there is no such page.
     */
    int wasteful() {
        if (wasted < 2 * PAGE || wasted < pageBytes / 6) {
            return NONE;
        }
        int worst = NONE;
        for (int page = 0; page < pageEnd; page++) {
            if (page != open && waste[page] >= PAGE / 4 && (worst == NONE || waste[page] > waste[worst])) {
                worst = page;
            }
        }
        return worst;
    }

    int first(int page) {
        return ends[page] == 0 ? NONE : page << PAGE_BITS;
    }

    /** The record that follows, dropped or not. */
    int next(int record) {
        int page = record >>> PAGE_BITS;
        int at = at(record) + size(pages[page], at(record));
        return at >= ends[page] ? NONE : page << PAGE_BITS | at;
    }

    /** Frees a page of which nothing is needed any more. */
    void release(int page) {
        wasted -= waste[page];
        pageBytes -= pages[page].length;
        pages[page] = NO_PAGE;
        ends[page] = 0;
        waste[page] = 0;
        freePages.push(page);
    }

    long heapBytes() {
        return pageBytes + 16L * (pageEnd - freePages.size()) + 3 * 16 + 12L * pages.length + freePages.heapBytes();
    }

    /**
     * For how many neighborhoods a record with {@code count} of them has room: 1, then steps of 4, then of an eighth.
     */
    private static int capacity(int count) {
        if (count <= 1) {
            return 1;
        }
        int step = Math.max(4, Integer.highestOneBit(count) >> 3);
        return (count + step - 1) / step * step;
    }

    private static int size(int idLength, int count, int width) {
        // room for one neighborhood of any width, so that a new record does not move for its first
        long bits = Math.max(Integer.SIZE, (long) capacity(count) * width);
        return Math.toIntExact(ID + idLength + (bits + 7) / 8);
    }

    private static int size(byte[] page, int at) {
        return size(idLength(page, at), count(page, at), width(page, at));
    }

    private static int widthOf(int neighborhood) {
        return Integer.SIZE - Integer.numberOfLeadingZeros(neighborhood | 1);
    }

    /**
     * The record, moved if need be, with room for {@code count} neighborhoods of this width; its first {@code kept} are
     * kept.
     */
    private int resized(int record, int count, int kept, int width) {
        byte[] page = page(record);
        int at = at(record);
        int length = idLength(page, at);
        int size = size(length, count, width);
        int oldWidth = width(page, at);
        if (size == size(page, at) && (kept == 0 || width == oldWidth)) {
            return record;
        }
        int to = allocate(size);
        System.arraycopy(page, at, page(to), at(to), ID + length);
        for (int i = 0; i < kept; i++) {
            set(to, i, get(record, i, oldWidth), width);
        }
        return to;
    }

    private int get(int record, int index, int width) {
        byte[] page = page(record);
        return bits(page, firstBit(page, at(record)) + (long) index * width, width);
    }

    /** Overwrites nothing of the record but this neighborhood. */
    private void set(int record, int index, int neighborhood, int width) {
        byte[] page = page(record);
        long bit = firstBit(page, at(record)) + (long) index * width;
        int at = (int) (bit >>> 3);
        long others = (long) LONG.get(page, at) & ~(((1L << width) - 1) << (bit & 7));
        LONG.set(page, at, others | (long) neighborhood << (bit & 7));
    }

    private void setCount(int record, int count, int width) {
        INT.set(page(record), at(record) + COUNT, count << WIDTH_BITS | (width - 1));
    }

    private static int count(byte[] page, int at) {
        return (int) INT.get(page, at + COUNT) >>> WIDTH_BITS;
    }

    private static int width(byte[] page, int at) {
        return (page[at + COUNT] & ((1 << WIDTH_BITS) - 1)) + 1;
    }

    /** Where the neighborhoods begin, in bits from the start of the page. */
    private static long firstBit(byte[] page, int at) {
        return 8L * (at + ID + idLength(page, at));
    }

    private static int bits(byte[] page, long bit, int width) {
        return (int) ((long) LONG.get(page, (int) (bit >>> 3)) >>> (bit & 7)) & (-1 >>> (Integer.SIZE - width));
    }

    private int allocate(int size) {
        if (size > LARGE) {
            int page = newPage(size);
            ends[page] = size;
            return page << PAGE_BITS;
        }
        if (open == NONE || ends[open] + size > PAGE) {
            if (open != NONE) {
                wasted += PAGE - ends[open];
                waste[open] += PAGE - ends[open];
            }
            open = newPage(PAGE);
        }
        int at = ends[open];
        ends[open] = at + size;
        return open << PAGE_BITS | at;
    }

    private int newPage(int size) {
        int page = freePages.isEmpty() ? pageEnd++ : freePages.pop();
        if (page == MAX_PAGES) {
            throw new IllegalStateException("more than " + MAX_PAGES + " pages of entities in one partition");
        }
        if (page == pages.length) {
            int larger = page + Math.max(4, page >> 2);
            pages = Arrays.copyOf(pages, larger);
            ends = Arrays.copyOf(ends, larger);
            waste = Arrays.copyOf(waste, larger);
        }
        // a neighborhood is read as a whole long, also the last one of a page
        pages[page] = new byte[size + Long.BYTES];
        pageBytes += pages[page].length;
        return page;
    }

    private static int idLength(byte[] page, int at) {
        return (page[at] & 0xff) + 1;
    }

    private byte[] page(int record) {
        return pages[record >>> PAGE_BITS];
    }

    private static int at(int record) {
        return record & (PAGE - 1);
    }
}
