package io.hereabouts.bridge.outbox;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import com.google.common.collect.Iterators;
import io.hereabouts.bridge.delivery.CopyForm;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.RecordRef;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.AbstractQueue;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import org.apache.avro.io.BinaryData;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * A FIFO queue of waiting copies without payloads, in about 20 bytes each. Unlike a {@link CopyPage}, it adds and
 * removes a copy in amortized constant time. Each read returns a new {@link Copy} of the round {@link Copy#RESTORED},
 * so a change to that object does not change the queue. Not thread-safe.
 */
final class PackedCopies extends AbstractQueue<Copy> {
    /**
     * The properties that many copies have in common. The recipient has no client id, so that sessions share a kind.
     */
    private record Kind(TopicPartition log, Recipient recipient) {
        boolean isPlain() {
            return recipient.group() == null
                    && recipient.causes().isEmpty()
                    && recipient.subscriptionIdentifiers().isEmpty()
                    && recipient.form().equals(UNCHANGED);
        }
    }

    private static final CopyForm UNCHANGED = new CopyForm("", List.of(), List.of(), false);
    private static final Interner<Kind> KINDS = Interners.newWeakInterner();
    private static final int OVERHEAD_BYTES = 80;
    private static final int REFERENCE_BYTES = 4;
    private static final int MAX_ENCODED_BYTES = 40;

    private final String client;
    private Kind[] kinds = {};

    /** The four numbers of each {@link RecordRef}, as Avro's variable-length integers. */
    private byte[] refs = {};

    private int firstKind;
    private int firstByte;
    private int size;
    private int length;

    /** The number of runs of copies with the same kind, if that kind may belong to this queue alone. */
    private int ownKinds;

    PackedCopies(String client, Collection<Copy> copies) {
        this.client = client;
        addAll(copies);
    }

    @Override
    public boolean offer(Copy copy) {
        byte[] ref = encode(copy.ref);
        if (firstKind + size == kinds.length || firstByte + length + ref.length > refs.length) {
            resize(ref.length);
        }
        Kind kind = KINDS.intern(new Kind(copy.ref.log(), copy.recipient.withClient("")));
        if (!kind.isPlain() && (size == 0 || !kind.equals(kinds[firstKind + size - 1]))) {
            ownKinds++;
        }
        kinds[firstKind + size++] = kind;
        System.arraycopy(ref, 0, refs, firstByte + length, ref.length);
        length += ref.length;
        return true;
    }

    /** Discards the removed copies, and leaves space for one more copy and an eighth of the present ones. */
    private void resize(int moreBytes) {
        kinds = Arrays.copyOfRange(kinds, firstKind, firstKind + size + size / 8 + 1);
        refs = Arrays.copyOfRange(refs, firstByte, firstByte + length + length / 8 + moreBytes);
        firstKind = 0;
        firstByte = 0;
    }

    @Override
    public @Nullable Copy peek() {
        return size == 0 ? null : iterator().next();
    }

    @Override
    public @Nullable Copy poll() {
        Copy head = peek();
        if (head != null) {
            int bytes = encode(head.ref).length;
            firstByte += bytes;
            length -= bytes;
            size--;
            Kind kind = kinds[firstKind++];
            if (!kind.isPlain() && (size == 0 || !kind.equals(kinds[firstKind]))) {
                ownKinds--;
            }
            if (firstKind > size / 8) {
                resize(0);
            }
        }
        return head;
    }

    @Override
    public Iterator<Copy> iterator() {
        BinaryDecoder in = DecoderFactory.get().binaryDecoder(refs, firstByte, length, null);
        return Iterators.transform(
                Arrays.asList(kinds).subList(firstKind, firstKind + size).iterator(), kind -> decode(kind, in));
    }

    @Override
    public int size() {
        return size;
    }

    /** Estimates the memory of this queue, in bytes. */
    long bytes() {
        return OVERHEAD_BYTES + length + (long) REFERENCE_BYTES * size + (long) CopyQueue.COPY_BYTES * ownKinds;
    }

    private static byte[] encode(RecordRef ref) {
        byte[] out = new byte[MAX_ENCODED_BYTES];
        int end = BinaryData.encodeLong(ref.offset(), out, 0);
        end += BinaryData.encodeLong(ref.appendedAt(), out, end);
        // The usual expiry, which is never, thus takes one byte.
        end += BinaryData.encodeLong(Long.MAX_VALUE - ref.expiresAt(), out, end);
        end += BinaryData.encodeInt(ref.size(), out, end);
        return Arrays.copyOf(out, end);
    }

    private Copy decode(Kind kind, BinaryDecoder in) {
        try {
            var ref = new RecordRef(
                    kind.log(), in.readLong(), in.readLong(), Long.MAX_VALUE - in.readLong(), in.readInt());
            return new Copy(ref, kind.recipient().withClient(client), Copy.RESTORED);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
