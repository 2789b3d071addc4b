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
import org.jspecify.annotations.Nullable;

/**
 * The keys of records in our Kafka topics, as UTF-8 text. The key of an interest has three parts, separated by {@code
 * |}: neighborhood, topic filter, edge. Only the topic filter may contain that character itself, so the first and the
 * last one are the separators. A shared topic filter is written as it travels, {@code $share/<share name>/<topic
 * filter>}.
 */
public final class Keys {

    private static final byte[] PROBE = utf8("!probe");
    private static final byte[] OWNER = utf8("O");
    private static final byte[] BARRIER = utf8("B");
    private static final char NO_ENTITY = 1;
    private static final char REPLACEMENT = '\uFFFD';

    private Keys() {}

    /** A tombstone under this key proves that a partition takes writes; all readers skip it. */
    public static byte[] probe() {
        return PROBE.clone();
    }

    /** True for the key of a probe; false for no key at all. */
    public static boolean isProbe(byte @Nullable [] key) {
        return key != null && Arrays.equals(key, PROBE);
    }

    /** Key of the record in each partition of {@code filters} that says which router task owns it. */
    public static byte[] owner() {
        return OWNER.clone();
    }

    /** True for {@link #owner()}. */
    public static boolean isOwner(byte[] key) {
        return Arrays.equals(key, OWNER);
    }

    /** The key of every barrier in {@code filters}. Compaction keeps only the last barrier of a partition. */
    public static byte[] barrier() {
        return BARRIER.clone();
    }

    /** True for {@link #barrier()}. */
    public static boolean isBarrier(byte[] key) {
        return Arrays.equals(key, BARRIER);
    }

    /** Key in the Kafka topic of interests. */
    public static byte[] interest(Interest interest) {
        return utf8(text(interest));
    }

    /** Key of an interest in {@code filters}. */
    public static byte[] filterInterest(Interest interest) {
        return utf8("I|" + text(interest));
    }

    /** Key of a slice in {@code filters}. */
    public static byte[] slice(NeighborhoodId neighborhood) {
        return utf8("S|" + neighborhood.value());
    }

    /** True for the key of a slice in {@code filters}. */
    public static boolean isSlice(byte[] key) {
        return key.length > 2 && key[0] == 'S' && key[1] == '|';
    }

    /** True for the key of an interest in {@code filters}. */
    public static boolean isFilterInterest(byte[] key) {
        return key.length > 2 && key[0] == 'I' && key[1] == '|';
    }

    /** The neighborhood of a slice's key. */
    public static NeighborhoodId parseSlice(byte[] key) throws UndecodableException {
        try {
            return NeighborhoodId.of(text(key, 2));
        } catch (IllegalArgumentException e) {
            throw new UndecodableException("slice key: " + e.getMessage());
        }
    }

    /** The interest of a key in {@code filters}. */
    public static Interest parseFilterInterest(byte[] key) throws UndecodableException {
        return parse(text(key, 2));
    }

    /** The interest of a key in {@code interests}. */
    public static Interest parseInterest(byte[] key) throws UndecodableException {
        return parse(text(key, 0));
    }

    /**
     * Stands for the entity in the {@link RetainedKey} of a message without entity: U+0001, which no entity id has, and
     * a hash of the topic name.
     */
    public static String withoutEntity(String topicName) {
        return NO_ENTITY + Long.toHexString(Rendezvous.hash(topicName));
    }

    /** The key in {@code publications} of all messages without entity that one client publishes. */
    public static String ofPublisher(String client) {
        return withoutEntity("\0" + client);
    }

    /** Whether a key in {@code publications}, which is not empty, stands for an entity. */
    public static boolean isEntity(String key) {
        return key.charAt(0) != NO_ENTITY;
    }

    /** As {@link #isEntity(String)}. */
    public static boolean isEntity(byte[] key) {
        return key[0] != NO_ENTITY;
    }

    /** Key of an edge's lease in {@code edges}. */
    public static byte[] lease(EdgeId edge) {
        return utf8(edge.value());
    }

    /** Key in {@code edges} of a ping, which an edge answers by renewing its lease at once. */
    public static byte[] leasePing(EdgeId edge) {
        return utf8("?|" + edge.value());
    }

    /** Key in {@code edges} of the phase of an edge's removal. */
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

    /** Decodes strictly: bytes that are not UTF-8 would otherwise become the key of something else. */
    private static String text(byte[] key, int from) throws UndecodableException {
        String text =
                new String(key, Math.min(from, key.length), Math.max(0, key.length - from), StandardCharsets.UTF_8);
        if (text.indexOf(REPLACEMENT) < 0) {
            return text;
        }
        // either the text has this character, or the bytes are not UTF-8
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
