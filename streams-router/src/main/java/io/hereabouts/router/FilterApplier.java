package io.hereabouts.router;

import io.hereabouts.model.index.FilterIndex;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.FilterInterest;
import io.hereabouts.schemas.avro.Slice;
import io.hereabouts.schemas.kafka.EpochVersionHeaders;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.record.FilterBytes;
import io.hereabouts.schemas.record.SliceIds;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * Decodes records of the Kafka topic {@code filters}, and applies them to an index. The same code handles the records
 * of the initial load and the records that arrive later.
 */
final class FilterApplier {

    private FilterApplier() {}

    /** An interest that a record has made active, with the id of the edge's request for it. */
    record ActiveInterest(Interest interest, long requestId) {}

    /**
     * Applies a record that writes or deletes a slice or an interest. The caller must have filtered out probes, Owner
     * records and barriers.
     *
     * @return the interest if the record writes an interest that is now active, otherwise null
     * @throws UndecodableException if the record is not valid in {@code filters}; the index is then unchanged
     */
    static @Nullable ActiveInterest apply(FilterIndex index, byte[] key, byte @Nullable [] value, Headers headers)
            throws UndecodableException {
        if (Keys.isSlice(key)) {
            applySlice(index, Keys.parseSlice(key), value, headers);
            return null;
        }
        if (Keys.isFilterInterest(key)) {
            return applyInterest(index, Keys.parseFilterInterest(key), value, headers);
        }
        throw new UndecodableException(
                "the key of " + key.length + " bytes is not the key of a slice, an interest or an owner");
    }

    private static void applySlice(
            FilterIndex index, NeighborhoodId neighborhood, byte @Nullable [] value, Headers headers)
            throws UndecodableException {
        if (!neighborhood.hasMembers()) {
            throw new UndecodableException("slice of the neighborhood " + neighborhood + ", which cannot have slices");
        }
        if (value == null) {
            index.removeSlice(neighborhood, epoch(headers), version(headers));
        } else {
            Slice slice = FilterBytes.slice(value);
            index.applySlice(neighborhood, slice.getOwnerEpoch(), slice.getVersion(), ids(slice));
        }
    }

    private static @Nullable ActiveInterest applyInterest(
            FilterIndex index, Interest interest, byte @Nullable [] value, Headers headers)
            throws UndecodableException {
        if (interest.isDirect()) {
            // Version 1.0.0 wrote direct interests to filters too. Routers read them from interests.
            return null;
        }
        if (value == null) {
            index.removeInterest(interest, epoch(headers), version(headers));
            return null;
        }
        FilterInterest written = FilterBytes.interest(value);
        return index.applyInterest(interest, written.getOwnerEpoch(), written.getVersion())
                ? new ActiveInterest(interest, written.getRequestId())
                : null;
    }

    private static List<byte[]> ids(Slice slice) throws UndecodableException {
        ByteBuffer packed = slice.getIds();
        byte[] bytes = new byte[packed.remaining()];
        packed.duplicate().get(bytes);
        List<byte[]> ids = new ArrayList<>();
        SliceIds.decode(bytes, slice.getCount(), ids::add);
        return ids;
    }

    private static long epoch(Headers headers) throws UndecodableException {
        return EpochVersionHeaders.epoch(headers).orElseThrow(() -> missingHeader(EpochVersionHeaders.EPOCH));
    }

    private static long version(Headers headers) throws UndecodableException {
        return EpochVersionHeaders.version(headers).orElseThrow(() -> missingHeader(EpochVersionHeaders.VERSION));
    }

    /**
     * Returns the exception for a tombstone without its epoch or version header. Such a tombstone is not applied,
     * because it might remove a newer record.
     */
    private static UndecodableException missingHeader(String header) {
        return new UndecodableException("tombstone without a header '" + header + "' of 8 bytes");
    }
}
