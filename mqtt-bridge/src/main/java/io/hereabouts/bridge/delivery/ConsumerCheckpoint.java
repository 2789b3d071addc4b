package io.hereabouts.bridge.delivery;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * An edge's checkpoint in its Kafka topic. All records before {@code offset} are processed; those before {@code read}
 * are processed for all clients except the few that lag. After a restart the edge resumes at {@code offset}, and only
 * the clients that lagged get anything from before {@code read} again. Immutable.
 *
 * @param offset at which consumption resumes
 * @param read at least {@code offset}
 * @param watermarks the deduplication watermarks at {@code offset}, as {@link DeliveryDeduplicator#watermarks} encodes
 *     them
 * @param lagging for each lagging client, the offset before which it has everything. The key is the hash of the client
 *     id: two clients with the same hash both get again what one of them lacks
 */
record ConsumerCheckpoint(long offset, long read, String watermarks, Map<Integer, Long> lagging) {

    /** The longest metadata that is committed with an offset; by default Kafka accepts little more. */
    static final int MAX_CHARS = 4_000;

    private static final int RADIX = Character.MAX_RADIX;
    private static final String LAGGING_SEPARATOR = ";";

    /** A point at which no client is behind. */
    public ConsumerCheckpoint(long offset, String watermarks) {
        this(offset, offset, watermarks, Map.of());
    }

    public ConsumerCheckpoint {
        lagging = Map.copyOf(lagging);
    }

    /**
     * The same point with the clients that are behind. If they do not all fit into the text, those that are furthest
     * behind are kept, and {@code read} becomes the offset of the next one.
     *
     * @param clients for each client id, the offset before which the client has everything
     */
    public ConsumerCheckpoint with(long readUpTo, Map<String, Long> clients) {
        Map<Integer, Long> byHash = new HashMap<>();
        clients.forEach((client, at) -> byHash.merge(client.hashCode(), at, Math::min));
        List<Map.Entry<Integer, Long>> furthestFirst =
                byHash.entrySet().stream().sorted(Map.Entry.comparingByValue()).toList();
        Map<Integer, Long> recorded = new HashMap<>();
        long upTo = Math.max(offset, readUpTo);
        int chars =
                watermarks.length() + LAGGING_SEPARATOR.length() + delta(upTo).length();
        for (Map.Entry<Integer, Long> next : furthestFirst) {
            chars += entry(next.getKey(), next.getValue()).length() + 1;
            if (chars > MAX_CHARS) {
                upTo = Math.max(offset, next.getValue());
                break;
            }
            recorded.put(next.getKey(), next.getValue());
        }
        return new ConsumerCheckpoint(offset, upTo, watermarks, recorded);
    }

    /** Whether the client has already got what the record at this offset has for it. */
    public boolean hasProcessed(String client, long at) {
        return at < lagging.getOrDefault(client.hashCode(), read);
    }

    /** The point as text for {@link #parse}, without the offset. */
    public String text() {
        if (read == offset) {
            return watermarks;
        }
        Stream<String> entries = lagging.entrySet().stream()
                .map(each -> entry(each.getKey(), each.getValue()))
                .sorted();
        return watermarks
                + LAGGING_SEPARATOR
                + String.join(
                        " ", Stream.concat(Stream.of(delta(read)), entries).toList());
    }

    private String entry(int hash, long at) {
        return Integer.toString(hash, RADIX) + "." + delta(at);
    }

    private String delta(long at) {
        return Long.toString(Math.max(0, at - offset), RADIX);
    }

    /**
     * The point that was written.
     *
     * @throws IllegalArgumentException if that is not what {@link #text} wrote
     */
    public static ConsumerCheckpoint parse(long offset, String text) {
        int end = text.indexOf(LAGGING_SEPARATOR);
        if (end < 0) {
            return new ConsumerCheckpoint(offset, text);
        }
        String[] parts = text.substring(end + 1).split(" ", -1);
        Map<Integer, Long> lagging = new HashMap<>();
        for (String part : List.of(parts).subList(1, parts.length)) {
            String[] entry = part.split("\\.", -1);
            if (entry.length != 2) {
                throw new IllegalArgumentException("'" + part + "' is not client.offset");
            }
            lagging.put(Integer.parseInt(entry[0], RADIX), offset + Long.parseLong(entry[1], RADIX));
        }
        return new ConsumerCheckpoint(
                offset, offset + Long.parseLong(parts[0], RADIX), text.substring(0, end), lagging);
    }

    /** The same point if the Kafka topic ends at {@code end}: nobody has had anything that comes after that. */
    public ConsumerCheckpoint before(long end) {
        return read <= end ? this : new ConsumerCheckpoint(offset, Math.max(offset, end), watermarks, lagging);
    }
}
