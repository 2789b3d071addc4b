package io.hereabouts.resolver.filters;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.FilterInterest;
import io.hereabouts.schemas.avro.Slice;
import io.hereabouts.schemas.kafka.EpochVersionHeaders;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * The codec for records of the Kafka topic {@code filters}. A tombstone has no value, so it carries its epoch version
 * in two headers. Stateless.
 */
final class FilterRecords {

    private FilterRecords() {}

    static ProducerRecord<byte[], byte[]> toRecord(String topic, Write write) {
        return switch (write) {
            case Write.PutSlice put -> {
                Slice value = new Slice(
                        put.epochVersion().epoch(),
                        put.epochVersion().version(),
                        put.filter().worldVersion(),
                        put.filter().total(),
                        put.slice().count(),
                        put.slice().ids().duplicate());
                yield record(topic, write, Keys.slice(put.neighborhood()), Framing.encode(value));
            }
            case Write.PutInterest put -> {
                FilterInterest value = new FilterInterest(
                        put.epochVersion().epoch(), put.epochVersion().version(), put.requestId());
                yield record(topic, write, Keys.filterInterest(put.interest()), Framing.encode(value));
            }
            case Write.DropSlice drop -> record(topic, write, Keys.slice(drop.neighborhood()), null);
            case Write.DropInterest drop -> record(topic, write, Keys.filterInterest(drop.interest()), null);
        };
    }

    /**
     * Decodes a record and calls the matching method of {@code listener}. Skips probes, owner records and barriers.
     *
     * @throws UndecodableException if the key or the value is malformed
     */
    static void read(ConsumerRecord<byte[], byte[]> record, FilterListener listener) throws UndecodableException {
        byte[] key = record.key();
        byte[] value = record.value();
        int partition = record.partition();
        if (key == null) {
            throw new UndecodableException("no key");
        }
        if (Keys.isProbe(key) || Keys.isOwner(key) || Keys.isBarrier(key)) {
            return;
        }
        if (Keys.isSlice(key)) {
            NeighborhoodId neighborhood = Keys.parseSlice(key);
            if (value == null) {
                listener.sliceDeleted(partition, neighborhood, epochVersionOf(record.headers()));
            } else {
                Slice s = Framing.decode(value, Slice.class);
                EpochVersion epochVersion = new EpochVersion(s.getOwnerEpoch(), s.getVersion());
                listener.slicePut(
                        partition, neighborhood, epochVersion, s.getCount(), s.getTotal(), s.getWorldVersion());
            }
        } else if (Keys.isFilterInterest(key)) {
            Interest interest = Keys.parseFilterInterest(key);
            if (value == null) {
                listener.interestDeleted(partition, interest, epochVersionOf(record.headers()));
            } else {
                FilterInterest i = Framing.decode(value, FilterInterest.class);
                listener.interestPut(partition, interest, new EpochVersion(i.getOwnerEpoch(), i.getVersion()));
            }
        } else {
            throw new UndecodableException("the key is not the key of a slice or an interest");
        }
    }

    private static ProducerRecord<byte[], byte[]> record(
            String topic, Write write, byte[] key, byte @Nullable [] value) {
        List<Header> headers = value != null
                ? List.of()
                : EpochVersionHeaders.headers(
                        write.epochVersion().epoch(), write.epochVersion().version());
        return new ProducerRecord<>(topic, write.partition(), key, value, headers);
    }

    /**
     * Returns the epoch version in the headers of a tombstone. A tombstone without these headers, such as one written
     * by hand, counts as older than all other records.
     */
    private static EpochVersion epochVersionOf(Headers headers) {
        return new EpochVersion(
                EpochVersionHeaders.epoch(headers).orElse(EpochVersion.NONE.epoch()),
                EpochVersionHeaders.version(headers).orElse(EpochVersion.NONE.version()));
    }
}
