package io.hereabouts.schemas.kafka;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.Arrays;
import java.util.Optional;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;

/**
 * The Kafka header {@code rerouted}, which marks a publication that an edge has returned to the router because it had
 * no member of a shared subscription group to deliver it to. A record in {@code publications} with this header goes to
 * one member of that group, and to no other subscriber. The router copies the header to the resulting delivery.
 *
 * @param origin the shared interest of the edge that has returned the publication
 * @param hops how often the publication has been rerouted, including this time; 1 to 127
 */
public record RerouteHeader(Interest origin, int hops) {

    public static final String HEADER = "rerouted";

    /** The maximum number of times that a publication is rerouted. */
    public static final int MAX_HOPS = 16;

    public RerouteHeader {
        if (!origin.isShared() || hops < 1 || hops > Byte.MAX_VALUE) {
            throw new IllegalArgumentException("Invalid reroute header: " + hops + " hops from " + origin);
        }
    }

    public static boolean isIn(Headers headers) {
        return headers.lastHeader(HEADER) != null;
    }

    /** Returns how often a record has been rerouted; 0 if the header is absent. */
    public static int hopsIn(Headers headers) {
        Header header = headers.lastHeader(HEADER);
        return header == null || header.value() == null || header.value().length == 0 ? 0 : header.value()[0];
    }

    /**
     * Reads this header from the headers of a record.
     *
     * @return empty if the header is absent
     * @throws UndecodableException if the header is malformed
     */
    public static Optional<RerouteHeader> of(Headers headers) throws UndecodableException {
        Header header = headers.lastHeader(HEADER);
        if (header == null) {
            return Optional.empty();
        }
        byte[] value = header.value();
        if (value == null || value.length < 2) {
            throw new UndecodableException("header " + HEADER + " has no value");
        }
        try {
            return Optional.of(
                    new RerouteHeader(Keys.parseInterest(Arrays.copyOfRange(value, 1, value.length)), value[0]));
        } catch (IllegalArgumentException e) {
            throw new UndecodableException("header " + HEADER + ": " + e.getMessage());
        }
    }

    /** Encodes the header's value: one byte for the hops, followed by the key of the interest in {@code interests}. */
    public byte[] bytes() {
        byte[] key = Keys.interest(origin);
        byte[] bytes = new byte[1 + key.length];
        bytes[0] = (byte) hops;
        System.arraycopy(key, 0, bytes, 1, key.length);
        return bytes;
    }
}
