package io.hereabouts.runtime.http;

import com.fasterxml.jackson.core.util.ByteArrayBuilder;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Bounds an HTTP answer by the bytes of its JSON. A limit on the number of items is not enough, because users choose
 * the topic names, payloads and properties in these items.
 *
 * <p>An instance counts the items of one list, which ends with the item that spends the budget. A list therefore has at
 * least one item, so that a reader of pages always advances. {@link #write} bounds the whole answer. Not thread-safe.
 */
public final class AnswerBudget {

    public static final int PAGE_BYTES = 4 << 20;

    /** The maximum size of any answer. It is enough for a geometry with a million positions. */
    static final int MAX_BYTES = 32 << 20;

    private final ObjectMapper json;
    private long left;

    public AnswerBudget(ObjectMapper json, long bytes) {
        this.json = json;
        this.left = bytes;
    }

    public static AnswerBudget ofPage(ObjectMapper json) {
        return new AnswerBudget(json, PAGE_BYTES);
    }

    public boolean isSpent() {
        return left <= 0;
    }

    /**
     * Charges the size of an item's JSON, and returns the item.
     *
     * @throws HttpStatusException 422 if the item alone is too large for an answer
     */
    public <T> T charge(T item) {
        left -= write(json, item, OutputStream.nullOutputStream());
        return item;
    }

    /** Charges and returns the first items of a stream, until the budget is spent. */
    public <T> List<T> take(Stream<T> items) {
        List<T> taken = new ArrayList<>();
        for (Iterator<T> rest = items.iterator(); !isSpent() && rest.hasNext(); ) {
            taken.add(charge(rest.next()));
        }
        return taken;
    }

    /**
     * Returns a whole answer as JSON in UTF-8.
     *
     * @throws HttpStatusException 422 as soon as the JSON exceeds 32 MiB
     */
    public static byte[] write(ObjectMapper json, Object answer) {
        ByteArrayBuilder bytes = new ByteArrayBuilder();
        write(json, answer, bytes);
        return bytes.toByteArray();
    }

    private static long write(ObjectMapper json, Object value, OutputStream out) {
        Limited limited = new Limited(out);
        try {
            json.writeValue(limited, value);
            return limited.written;
        } catch (IOException e) {
            if (limited.written > MAX_BYTES) {
                throw new HttpStatusException(
                        ErrorCode.ANSWER_TOO_LARGE,
                        "the answer would be larger than " + (MAX_BYTES >> 20) + " MiB; ask for less");
            }
            throw new UncheckedIOException(e);
        }
    }

    private static final class Limited extends OutputStream {

        private final OutputStream out;
        private long written;

        Limited(OutputStream out) {
            this.out = out;
        }

        @Override
        public void write(int oneByte) throws IOException {
            write(new byte[] {(byte) oneByte}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            written += length;
            if (written > MAX_BYTES) {
                throw new IOException("too large");
            }
            out.write(bytes, offset, length);
        }
    }
}
