package io.hereabouts.model.index;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * The compact storage behind {@link EntityTable}: one record for each entity, in pages of bytes. A record contains the
 * entity's id, its code, and the codes of its neighborhoods. Not thread-safe.
 *
 * <pre>{@code
 * id length − 1 (1 byte) · code (4 bytes) · width − 1 (5 bits), count (27 bits) · id · neighborhoods · unused
 * }</pre>
 *
 * <p>Each neighborhood code takes {@code width} bits, enough for the entity's largest code. The count determines the
 * {@link #capacity}, so the size of a record can be computed from the record alone.
 *
 * <p>A record that outgrows its capacity, or leaves too much of it unused, is rewritten at the end, and its old bytes
 * become waste. When a sixth of all bytes are waste, the pages that are at least a quarter waste are emptied.
 *
 * <p>A record's <em>address</em> is an {@code int} that combines its page and its offset in that page. The address is
 * invalid after the record has been dropped.
 */
final class EntityPages {

    static final int NONE = -1;

    private static final int PAGE_BITS = 16;
    private static final int PAGE = 1 << PAGE_BITS;
    private static final int MAX_PAGES = 1 << (32 - PAGE_BITS);
    /** The size in bytes above which a record gets a page of its own. */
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

    /**
     * Creates a record without neighborhoods, and returns its address. The caller must {@link #add} a neighborhood
     * next.
     */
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
     * Creates a record with the id and the code of a record in {@code other}, and returns its address.
     *
     * @param neighborhoods contains the record's neighborhood codes from {@code begin} to {@code end}, exclusive. There
     *     must be at least one, and they must be ascending.
     */
    int create(EntityPages other, int record, int[] neighborhoods, int begin, int end) {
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

    /** Fills {@code out} with the neighborhood codes of a record, and returns their number. */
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
     * Adds a neighborhood that the record does not contain yet, and returns the record's address. If the address has
     * changed, the caller must {@link #drop} the old record.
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
     * Removes a neighborhood that the record contains, but not its only one, and returns the record's address. If the
     * address has changed, the caller must {@link #drop} the old record.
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

    /** Copies a record to the end of the storage, and returns the address of the copy. */
    int copy(int record) {
        byte[] page = page(record);
        int size = size(page, at(record));
        int to = allocate(size);
        System.arraycopy(page, at(record), page(to), at(to), size);
        return to;
    }

    /** Marks the bytes of a record as waste. The record's address must not be used afterward. */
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
     * Returns a page that has enough waste to be worth emptying, or {@link #NONE}. The caller iterates over the page
     * with {@link #first} and {@link #next}, copies the live records, and then calls {@link #release}.
     */
    int pageToCompact() {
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

    /** Returns the address of the next record in the same page, even if it has been dropped, or {@link #NONE}. */
    int next(int record) {
        int page = record >>> PAGE_BITS;
        int at = at(record) + size(pages[page], at(record));
        return at >= ends[page] ? NONE : page << PAGE_BITS | at;
    }

    /** Frees a page that contains no live record. */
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
     * Returns the number of neighborhoods for which a record with {@code count} neighborhoods has space. The capacity
     * starts at 1, then grows in steps of 4, and from 32 on in steps of up to an eighth.
     */
    private static int capacity(int count) {
        if (count <= 1) {
            return 1;
        }
        int step = Math.max(4, Integer.highestOneBit(count) >> 3);
        return Math.ceilDiv(count, step) * step;
    }

    private static int size(int idLength, int count, int width) {
        // There is always space for one code of any width, so that a new record does not move for its first code.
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
     * Returns the address of a record that has space for {@code count} neighborhood codes of this width. If the given
     * record does not fit exactly, a new record is allocated, and the first {@code kept} codes are copied to it.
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

    /** Writes the neighborhood code at an index of a record, and preserves all surrounding bits. */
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

    /** Returns the position of a record's first neighborhood code, in bits from the start of the page. */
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
        // The page has 8 spare bytes, because even its last neighborhood code is read as a whole long.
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
