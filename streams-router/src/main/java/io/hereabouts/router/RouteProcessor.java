package io.hereabouts.router;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.index.Matches;
import io.hereabouts.runtime.kafka.DeadLetters;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.Receipt;
import io.hereabouts.schemas.kafka.RerouteHeader;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.record.DeliveryBytes;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.PublicationBytes;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.streams.processor.api.Processor;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.processor.api.RecordMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Matches each publication against the filters of its partition, and writes one delivery for each edge with a matching
 * interest. Only the key, the topic name and the location of a publication are decoded.
 *
 * <p>A publication in the wrong partition for its key becomes a dead letter. To save time, this is checked only if the
 * entity is unknown, if nothing matches, and for one in 1,024 other publications. A rerouted publication, which an edge
 * has returned, goes only to another edge of the same shared subscription group. Confined to one stream thread.
 */
final class RouteProcessor implements Processor<byte[], byte[], byte[], Object> {

    private static final byte[] FORGET = TrackerTopics.FORGET.getBytes(StandardCharsets.UTF_8);
    private static final byte[] ERASE = TrackerTopics.ERASE.getBytes(StandardCharsets.UTF_8);

    private static final int CHECKED_OFFSETS = 0x3ff;

    private final Generation generation;
    private final EdgeTopics edges;
    private final RouterMetrics metrics;
    private final Matches matches = new Matches();
    private @Nullable EdgeTopic[] topics = new EdgeTopic[8];
    private ProcessorContext<byte[], Object> context;
    private FilterStore store;

    @SuppressWarnings("NullAway.Init") // Kafka Streams calls init first
    RouteProcessor(Generation generation, EdgeTopics edges, RouterMetrics metrics) {
        this.generation = generation;
        this.edges = edges;
        this.metrics = metrics;
    }

    @Override
    public void init(ProcessorContext<byte[], Object> toContext) {
        context = toContext;
        store = toContext.getStateStore(RouterTopology.STORE);
        topics = new EdgeTopic[8];
    }

    @Override
    public void process(Record<byte[], byte[]> publication) {
        route(publication);
        Receipt.of(publication.headers()).ifPresent(receipt -> sendReceipt(receipt, publication.timestamp()));
    }

    private void sendReceipt(Receipt receipt, long timestamp) {
        EdgeTopic topic = edges.of(receipt.edge());
        if (topic.exists() || edges.checkExists(topic)) {
            context.forward(
                    new Record<>(
                            Keys.probe(),
                            new AddressedValue(topic.name(), null),
                            timestamp,
                            new RecordHeaders(List.of(receipt.toHeader()))),
                    RouterTopology.DELIVERIES);
        }
    }

    private void route(Record<byte[], byte[]> publication) {
        byte[] entity = publication.key();
        if (Keys.isProbe(entity)) {
            return;
        }
        metrics.publication();
        RecordMetadata source = context.recordMetadata().orElseThrow();
        // The deliveries get the original bytes, so that they keep the fields that only a later release knows.
        byte[] framed;
        long topic;
        try {
            framed = inCurrentSchema(entity, publication.value());
            topic = PublicationBytes.topicRange(framed);
        } catch (UndecodableException e) {
            deadLetter(publication, source, DeadLetters.UNDECODABLE, e.getMessage());
            return;
        }
        if (hasTopic(framed, topic, FORGET) || hasTopic(framed, topic, ERASE)) {
            routeForgetRequest(publication, source);
            return;
        }
        if (RerouteHeader.isIn(publication.headers())) {
            reroute(publication, source, PublicationBytes.isFenced(framed, topic));
            return;
        }
        lookup(entity, framed, topic, source);
        if (!matches.entityKnown() || matches.edges() == 0 || (source.offset() & CHECKED_OFFSETS) == 0) {
            int right = Partitions.partitionOf(entity, generation.partitions());
            if (right != source.partition()) {
                deadLetter(publication, source, DeadLetters.MISROUTED, "the entity belongs to partition " + right);
                return;
            }
        }
        if (matches.edges() == 0) {
            metrics.nothingMatched();
        }
        for (int i = 0; i < matches.edges(); i++) {
            deliver(i, publication, source, null);
        }
    }

    /**
     * Delivers a request to forget entities to the edges that may have to report their exits. Topic filters are not
     * matched, because the request must not reach the subscribers of {@code $hereabouts/#}.
     */
    private void routeForgetRequest(Record<byte[], byte[]> request, RecordMetadata source) {
        try {
            Record<byte[], byte[]> sent =
                    Keys.isForgetPrefix(request.key()) ? request.withValue(withPartitions(request.value())) : request;
            store.index().lookupDetectingEdges(TrackerTopics.FORGET_HANDLE, matches);
            for (int i = 0; i < matches.edges(); i++) {
                deliver(i, sent, source, null);
            }
        } catch (UndecodableException e) {
            deadLetter(request, source, DeadLetters.UNDECODABLE, e.getMessage());
        }
    }

    private byte[] withPartitions(byte[] framed) throws UndecodableException {
        var partitions = new UserProperty(TrackerTopics.PARTITIONS, String.valueOf(generation.partitions()));
        return Framing.encode(Publication.newBuilder(Framing.decode(framed, Publication.class))
                .setUserProperties(List.of(partitions))
                .build());
    }

    /**
     * Returns whether a publication has the given topic name.
     *
     * @param topic the position of the topic name in {@code framed}: its start in the high 32 bits, its length in the
     *     low 32 bits
     */
    private static boolean hasTopic(byte[] framed, long topic, byte[] name) {
        return (int) topic == name.length
                && Arrays.equals(
                        framed, (int) (topic >>> 32), (int) (topic >>> 32) + name.length, name, 0, name.length);
    }

    private void lookup(byte[] key, byte[] framed, long topic, RecordMetadata source) {
        // The hash of these bytes chooses the edge of a shared subscription group. A publication with a geofence always
        // uses its Kafka key, because after a reroute the router must rank the edges in the same order.
        byte[] entity =
                Keys.isEntity(key) || PublicationBytes.isFenced(framed, topic) ? key : substituteEntity(key, source);
        int from = (int) (topic >>> 32);
        store.index().lookup(entity, framed, from, (int) topic, matches);
        if (PublicationBytes.isLocated(framed, topic)) {
            double lon = PublicationBytes.lon(framed, topic);
            double lat = PublicationBytes.lat(framed, topic);
            store.index().lookupRegions(lon, lat, entity, framed, from, (int) topic, matches);
        }
    }

    /**
     * Sends a publication that an edge has returned to another edge of the same shared subscription group. The first
     * edge could not deliver it to a member of that group. No other subscription gets the publication again.
     *
     * @param hasGeofence whether the publication has a geofence; each edge of the group is then tried at most once
     */
    private void reroute(Record<byte[], byte[]> publication, RecordMetadata source, boolean hasGeofence) {
        try {
            RerouteHeader header = RerouteHeader.of(publication.headers()).orElseThrow();
            if (hasGeofence) {
                store.index().lookupNextEdge(publication.key(), header.origin(), matches);
            } else {
                store.index().lookupForReroute(publication.key(), header.origin(), header.hops(), matches);
            }
        } catch (UndecodableException e) {
            deadLetter(publication, source, DeadLetters.UNDECODABLE, e.getMessage());
            return;
        }
        if (matches.edges() == 0) {
            metrics.rerouteDropped(hasGeofence);
            return;
        }
        metrics.rerouted();
        // Only the reroute header is copied, because the other headers could be of any size.
        deliver(
                0,
                publication,
                source,
                new RecordHeaders(List.of(publication.headers().lastHeader(RerouteHeader.HEADER))));
    }

    /**
     * Returns a substitute entity id for a publication without an entity. It differs for each offset, so that such
     * publications are spread over the edges of a shared subscription group.
     */
    private static byte[] substituteEntity(byte[] key, RecordMetadata source) {
        return ByteBuffer.allocate(1 + Long.BYTES)
                .put(key[0])
                .putLong(source.offset())
                .array();
    }

    private static byte[] inCurrentSchema(byte @Nullable [] entity, byte @Nullable [] framed)
            throws UndecodableException {
        if (entity == null || entity.length == 0 || entity.length > EntityId.MAX_BYTES) {
            throw new UndecodableException(
                    "the key is not an entity id: " + (entity == null ? "null" : entity.length + " bytes"));
        }
        if (framed == null) {
            throw new UndecodableException("no value");
        }
        return PublicationBytes.current(framed);
    }

    /**
     * Writes the delivery of a publication to one of the matched edges. The delivery is dropped and counted if the edge
     * has no Kafka topic, or if the delivery is too large.
     *
     * @param index the index of the edge in {@code matches}
     * @param headers the headers of the delivery, or null for none
     */
    private void deliver(
            int index, Record<byte[], byte[]> publication, RecordMetadata source, @Nullable Headers headers) {
        EdgeTopic topic = topic(index);
        if (!topic.exists() && !edges.checkExists(topic)) {
            metrics.edgeGone();
            return;
        }
        byte[] value = DeliveryBytes.encode(
                generation.number(),
                source.partition(),
                store.owner(),
                LeaderEpochHeader.read(publication.headers()),
                source.offset(),
                matches.handles(index),
                matches.handleCount(index),
                publication.value());
        if (value.length > TopicCatalogue.MAX_DELIVERY_BYTES) {
            metrics.deliveryTooLarge();
            return;
        }
        context.forward(
                new Record<>(
                        publication.key(), new AddressedValue(topic.name(), value), publication.timestamp(), headers),
                RouterTopology.DELIVERIES);
        metrics.delivery();
    }

    private EdgeTopic topic(int index) {
        int code = matches.edgeCode(index);
        if (code >= topics.length) {
            topics = Arrays.copyOf(topics, code * 2);
        }
        EdgeTopic topic = topics[code];
        if (topic == null) {
            topic = edges.of(matches.edge(index));
            topics[code] = topic;
        }
        return topic;
    }

    private void deadLetter(
            Record<byte[], byte[]> record, RecordMetadata source, String reason, @Nullable String detail) {
        metrics.deadLetter(reason);
        Record<byte[], byte[]> dead = DeadLetter.of(record, source, reason, detail);
        context.forward(dead.withValue((Object) dead.value()), RouterTopology.DEAD_LETTERS);
    }
}
