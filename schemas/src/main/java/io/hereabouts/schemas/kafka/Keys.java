package io.hereabouts.schemas.kafka;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.share.Rendezvous;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Builds and parses the record keys of the Kafka topics {@code publications}, {@code interests}, {@code filters} and
 * {@code edges}. All keys are UTF-8 text.
 *
 * <p>The key of an interest is {@code <neighborhood>|<topic filter>|<edge>}. Only the topic filter can contain
 * {@code |} itself, so the first and the last {@code |} are the separators. The topic filter includes any
 * {@code $share/<share name>/} prefix.
 */
public final class Keys {

    private static final byte[] PROBE = utf8("!probe");
    private static final byte[] POSSIBLE_LOSS = utf8("!possible-loss");
    private static final byte[] OWNER = utf8("O");
    private static final byte[] BARRIER = utf8("B");
    private static final char NO_ENTITY = 1;
    private static final byte[] FORGET_PREFIX = utf8(NO_ENTITY + "forget");
    private static final char REPLACEMENT = '\uFFFD';

    private Keys() {}

    /**
     * Returns the key of a probe: a record without a value that tests whether a partition accepts writes. A probe is
     * never data, so readers skip it.
     */
    public static byte[] probe() {
        return PROBE.clone();
    }

    /** Returns whether this is the key of a {@linkplain #probe probe}; false for null. */
    public static boolean isProbe(byte @Nullable [] key) {
        return key != null && Arrays.equals(key, PROBE);
    }

    /**
     * Returns the key of the record in an edge's deliveries that tells the edge that Kafka has lost records, so that
     * any session may lack messages. The record has no value.
     */
    public static byte[] possibleLoss() {
        return POSSIBLE_LOSS.clone();
    }

    /** Returns whether a record in an edge's deliveries reports a {@linkplain #possibleLoss possible loss}. */
    public static boolean isPossibleLoss(ConsumerRecord<byte[], byte[]> record) {
        return record.value() == null && Arrays.equals(record.key(), POSSIBLE_LOSS);
    }

    /** Returns the key of the owner record, with which a router task claims a partition of {@code filters}. */
    public static byte[] owner() {
        return OWNER.clone();
    }

    /** Returns whether this is the key of an {@linkplain #owner() owner record} in {@code filters}. */
    public static boolean isOwner(byte[] key) {
        return Arrays.equals(key, OWNER);
    }

    /**
     * Returns the key of every barrier in {@code filters}. Compaction therefore keeps only a partition's last barrier.
     */
    public static byte[] barrier() {
        return BARRIER.clone();
    }

    /** Returns whether this is the key of a {@linkplain #barrier() barrier} in {@code filters}. */
    public static boolean isBarrier(byte[] key) {
        return Arrays.equals(key, BARRIER);
    }

    /** Returns the key of an interest in the Kafka topic {@code interests}. */
    public static byte[] interest(Interest interest) {
        return utf8(text(interest));
    }

    /** Returns the key of an interest in the Kafka topic {@code filters}. */
    public static byte[] filterInterest(Interest interest) {
        return utf8("I|" + text(interest));
    }

    /** Returns the key of a neighborhood's slice in the Kafka topic {@code filters}. */
    public static byte[] slice(NeighborhoodId neighborhood) {
        return utf8("S|" + neighborhood.value());
    }

    /** Returns whether a key in {@code filters} is the key of a slice. */
    public static boolean isSlice(byte[] key) {
        return key.length > 2 && key[0] == 'S' && key[1] == '|';
    }

    /** Returns whether a key in {@code filters} is the key of an interest. */
    public static boolean isFilterInterest(byte[] key) {
        return key.length > 2 && key[0] == 'I' && key[1] == '|';
    }

    /** Parses the neighborhood id from a key for which {@link #isSlice} is true. */
    public static NeighborhoodId parseSlice(byte[] key) throws UndecodableException {
        try {
            return NeighborhoodId.of(text(key, 2));
        } catch (IllegalArgumentException e) {
            throw new UndecodableException("slice key: " + e.getMessage());
        }
    }

    /** Parses the interest from a key for which {@link #isFilterInterest} is true. */
    public static Interest parseFilterInterest(byte[] key) throws UndecodableException {
        return parse(text(key, 2));
    }

    /** Parses the interest from a key in the Kafka topic {@code interests}. */
    public static Interest parseInterest(byte[] key) throws UndecodableException {
        return parse(text(key, 0));
    }

    /**
     * Returns the substitute for the entity id in the {@link RetainedKey} of a message without an entity. The
     * substitute is U+0001, which no entity id contains, followed by a hash of the topic name.
     */
    public static String withoutEntity(String topicName) {
        return NO_ENTITY + Long.toHexString(Rendezvous.hash(topicName));
    }

    /**
     * Returns the key in {@code publications} for a client's messages without an entity. All these messages have the
     * same key, which preserves their order.
     */
    public static String ofPublisher(String client) {
        return withoutEntity("\0" + client);
    }

    /**
     * Returns whether a non-empty key in {@code publications} is an entity id, and not the substitute key of a message
     * without an entity.
     */
    public static boolean isEntity(String key) {
        return key.charAt(0) != NO_ENTITY;
    }

    /** Returns whether a non-empty key in {@code publications}, in UTF-8, is an entity id and not a substitute key. */
    public static boolean isEntity(byte[] key) {
        return key[0] != NO_ENTITY;
    }

    /**
     * Returns the key in {@code publications} of a request to forget all entities whose id begins with a prefix. It is
     * neither an entity id nor the key of any client's messages.
     */
    public static byte[] forgetPrefix() {
        return FORGET_PREFIX.clone();
    }

    public static boolean isForgetPrefix(byte[] key) {
        return Arrays.equals(key, FORGET_PREFIX);
    }

    /** Returns the key of an edge's lease in the Kafka topic {@code edges}. */
    public static byte[] lease(EdgeId edge) {
        return utf8(edge.value());
    }

    /** Returns the key of a ping in the Kafka topic {@code edges}. The edge answers by renewing its lease at once. */
    public static byte[] leasePing(EdgeId edge) {
        return utf8("?|" + edge.value());
    }

    /**
     * Returns the key in the Kafka topic {@code edges} under which a resolver records its progress in removing an edge.
     */
    public static byte[] edgeRemoval(EdgeId edge) {
        return utf8("x|" + edge.value());
    }

    private static Interest parse(String text) throws UndecodableException {
        int first = text.indexOf('|');
        int last = text.lastIndexOf('|');
        if (first < 0 || first == last) {
            throw new UndecodableException("interest key is not neighborhood|topic filter|edge: " + text);
        }
        try {
            SubscribedFilter filter = SubscribedFilter.parse(text.substring(first + 1, last));
            int levels = filter.topicFilter().levels();
            if (levels > TopicFilter.MAX_LEVELS) {
                throw new UndecodableException(
                        "interest key: topic filter has " + levels + " levels, the limit is " + TopicFilter.MAX_LEVELS);
            }
            return new Interest(
                    NeighborhoodId.of(text.substring(0, first)),
                    filter.topicFilter(),
                    filter.share(),
                    EdgeId.of(text.substring(last + 1)));
        } catch (IllegalArgumentException e) {
            throw new UndecodableException("interest key: " + e.getMessage());
        }
    }

    private static String text(Interest i) {
        return i.neighborhood().value() + "|" + i.filter().text() + "|"
                + i.edge().value();
    }

    /**
     * Decodes a key from index {@code from}, and rejects invalid UTF-8. Lenient decoding could turn an invalid key into
     * the key of another record.
     */
    private static String text(byte[] key, int from) throws UndecodableException {
        String text =
                new String(key, Math.min(from, key.length), Math.max(0, key.length - from), StandardCharsets.UTF_8);
        if (text.indexOf(REPLACEMENT) < 0) {
            return text;
        }
        // U+FFFD is either really in the key or replaces invalid bytes. Only a strict decoder can tell which.
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(key, Math.min(from, key.length), Math.max(0, key.length - from)))
                    .toString();
        } catch (CharacterCodingException e) {
            throw new UndecodableException("key of " + key.length + " bytes is not UTF-8");
        }
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
