package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.delivery.Cause;
import io.hereabouts.bridge.delivery.CopyForm;
import io.hereabouts.bridge.delivery.PresumedCauses;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.bridge.event.Gone;
import io.hereabouts.model.interest.Group;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.schemas.avro.CopyKind;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.QueuePage;
import io.hereabouts.schemas.avro.QueuedCopy;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.SchemaIds;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.subscription.Constraint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.kafka.common.TopicPartition;

/**
 * A sequence of consecutive copies from one client's queue, encoded in about ten bytes each, without payloads. The same
 * bytes are kept in memory and stored in Kafka. Immutable.
 *
 * @param framed a {@link QueuePage} with its schema id; must not be modified
 * @param size the number of copies
 * @param unsharedQos1 the number of QoS 1 copies that belong to no shared subscription
 * @param unsharedQos2 the number of QoS 2 copies that belong to no shared subscription
 * @param lacksCauses whether a copy {@linkplain PresumedCauses#areNeeded needs causes} before it can be authorized
 * @param needs for each Kafka topic, the lowest offset that a copy refers to
 */
@SuppressWarnings("ArrayRecordComponent") // compared by identity
record CopyPage(
        byte[] framed, int size, int unsharedQos1, int unsharedQos2, boolean lacksCauses, Map<String, Long> needs) {

    private record Kind(TopicPartition log, Recipient recipient) {}

    /** The page without copies. Both ends of most stored queues are empty. */
    private static final CopyPage EMPTY =
            new CopyPage(Framing.encode(new QueuePage(List.of(), List.of(), List.of())), 0, 0, 0, false, Map.of());

    static CopyPage of(Collection<Copy> copies) {
        if (copies.isEmpty()) {
            return EMPTY;
        }
        Map<Kind, Integer> kinds = new LinkedHashMap<>();
        List<QueuedCopy> encoded = new ArrayList<>(copies.size());
        long offset = 0;
        long appendedAt = 0;
        for (Copy copy : copies) {
            RecordRef ref = copy.ref;
            encoded.add(new QueuedCopy(
                    kinds.computeIfAbsent(new Kind(ref.log(), copy.recipient), kind -> kinds.size()),
                    ref.offset() - offset,
                    ref.appendedAt() - appendedAt,
                    ref.expiresAt() == Long.MAX_VALUE ? null : ref.expiresAt() - ref.appendedAt(),
                    ref.size()));
            offset = ref.offset();
            appendedAt = ref.appendedAt();
        }
        Map<Cause, Integer> causes = new LinkedHashMap<>();
        List<CopyKind> encodedKinds =
                kinds.keySet().stream().map(kind -> encode(kind, causes)).toList();
        QueuePage page = new QueuePage(
                encodedKinds, causes.keySet().stream().map(Cause::toRecord).toList(), encoded);
        return summarize(Framing.encode(page), copies);
    }

    /**
     * Creates a page from its stored bytes.
     *
     * @throws UndecodableException if the bytes are not a valid page
     */
    static CopyPage of(String client, byte[] framed) throws UndecodableException {
        return summarize(framed, decode(client, ByteBuffer.wrap(framed)));
    }

    boolean hasSharedCopies() {
        return size > unsharedQos1 + unsharedQos2;
    }

    List<Copy> copies(String client) {
        try {
            return decode(client, ByteBuffer.wrap(framed));
        } catch (UndecodableException e) {
            throw new IllegalStateException("Cannot decode a queue page that was valid earlier", e);
        }
    }

    /**
     * Decodes a framed {@link QueuePage}. The copies are read field by field, because restoring a session decodes its
     * whole queue on the edge loop, and Avro's record reader would take about a second for each million.
     */
    static List<Copy> decode(String client, ByteBuffer framed) throws UndecodableException {
        byte[] stored = new byte[framed.remaining()];
        framed.duplicate().get(stored);
        if (Arrays.equals(stored, EMPTY.framed)) {
            return List.of();
        }
        byte[] bytes = Framing.convertTo(SchemaIds.QUEUE_PAGE, stored);
        try {
            BinaryDecoder in = DecoderFactory.get()
                    .binaryDecoder(bytes, Framing.HEADER_BYTES, bytes.length - Framing.HEADER_BYTES, null);
            List<Schema.Field> fields = QueuePage.getClassSchema().getFields();
            for (Schema.Field field : fields.subList(0, fields.size() - 1)) {
                GenericDatumReader.skip(field.schema(), in);
            }
            // Avro's record reader is used only for the fields before "copies". The bytes up to that last field,
            // followed by a zero byte (an empty array), form a valid page without copies.
            byte[] head = Arrays.copyOf(bytes, bytes.length - in.inputStream().available() + 1);
            head[head.length - 1] = 0;
            QueuePage page = Framing.decode(head, QueuePage.class);
            List<Cause> causes = page.getCauses().stream().map(Cause::of).toList();
            return readCopies(
                    in,
                    page.getKinds().stream()
                            .map(kind -> decode(client, kind, causes))
                            .toList());
        } catch (IOException | RuntimeException e) {
            throw new UndecodableException("queue page: " + e);
        }
    }

    private static List<Copy> readCopies(BinaryDecoder in, List<Kind> kinds) throws IOException {
        List<Copy> copies = new ArrayList<>();
        long offset = 0;
        long appendedAt = 0;
        for (long block = in.readArrayStart(); block > 0; block = in.arrayNext()) {
            for (long i = 0; i < block; i++) {
                Kind kind = kinds.get(in.readInt());
                offset += in.readLong();
                appendedAt += in.readLong();
                long expiresAt = in.readIndex() == 0 ? Long.MAX_VALUE : appendedAt + in.readLong();
                RecordRef ref = new RecordRef(kind.log(), offset, appendedAt, expiresAt, in.readInt());
                copies.add(new Copy(ref, kind.recipient(), Copy.RESTORED));
            }
        }
        return copies;
    }

    private static CopyPage summarize(byte[] framed, Collection<Copy> copies) {
        Map<String, Long> needs = new HashMap<>();
        int[] unsharedByQos = new int[3];
        boolean lacksCauses = false;
        for (Copy copy : copies) {
            lacksCauses |= PresumedCauses.areNeeded(copy.recipient);
            if (copy.ref.offset() < needs.getOrDefault(copy.ref.log().topic(), Long.MAX_VALUE)) {
                needs.put(copy.ref.log().topic(), copy.ref.offset());
            }
            if (copy.recipient.group() == null) {
                unsharedByQos[copy.recipient.qos()]++;
            }
        }
        return new CopyPage(framed, copies.size(), unsharedByQos[1], unsharedByQos[2], lacksCauses, Map.copyOf(needs));
    }

    private static CopyKind encode(Kind kind, Map<Cause, Integer> causes) {
        Recipient recipient = kind.recipient();
        Group group = recipient.group();
        Gone gone = recipient.form().gone();
        return new CopyKind(
                kind.log().topic(),
                kind.log().partition(),
                recipient.qos(),
                recipient.names(NameKind.NEIGHBORHOOD_ID),
                recipient.names(NameKind.GEOFENCE_ID),
                recipient.subscriptionIdentifiers(),
                recipient.retain(),
                group == null
                        ? List.of()
                        : List.of(group.neighborhood().value(), group.filter().text()),
                recipient.form().topicPrefix(),
                recipient.form().events().stream()
                        .map(CopyForm.NamedEvent::text)
                        .toList(),
                recipient.form().redacted(),
                recipient.causes().stream()
                        .map(cause -> causes.computeIfAbsent(cause, added -> causes.size()))
                        .toList(),
                gone == null ? "" : gone.entity(),
                gone == null ? "" : gone.topic());
    }

    private static Kind decode(String client, CopyKind kind, List<Cause> causes) {
        List<String> group = kind.getGroup();
        return new Kind(
                new TopicPartition(kind.getKafkaTopic(), kind.getPartition()),
                new Recipient(
                                client,
                                Objects.checkIndex(kind.getQos(), 3),
                                Stream.concat(
                                                kind.getNeighborhoodIds().stream()
                                                        .map(id -> new Constraint.Name(id, NameKind.NEIGHBORHOOD_ID)),
                                                kind.getGeofenceIds().stream()
                                                        .map(id -> new Constraint.Name(id, NameKind.GEOFENCE_ID)))
                                        .toList(),
                                List.copyOf(kind.getSubscriptionIdentifiers()),
                                kind.getRetain(),
                                group.isEmpty()
                                        ? null
                                        : new Group(
                                                NeighborhoodId.of(group.get(0)), SubscribedFilter.parse(group.get(1))))
                        .with(
                                kind.getTopicPrefix(),
                                kind.getEvents().stream()
                                        .map(CopyForm.NamedEvent::parse)
                                        .toList(),
                                kind.getRedacted())
                        .about(
                                kind.getGoneEntity().isEmpty()
                                        ? null
                                        : new Gone(kind.getGoneEntity(), kind.getGoneTopic()))
                        .causedBy(kind.getCauses().stream().map(causes::get).toList()));
    }
}
