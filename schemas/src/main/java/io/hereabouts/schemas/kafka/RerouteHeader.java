package io.hereabouts.schemas.kafka;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.Arrays;
import java.util.Optional;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;

/**
 * The header of a rerouted publication: it was routed to an edge for a shared subscription, but no member of the group
 * is connected there. A record of {@code publications} with this header goes to another member of that group and to
 * nobody else. The delivery that the router makes of it has the header, too.
 *
 * @param origin the group's interest of the edge that reroutes
 * @param hops how often it was rerouted, this time included, 1 to 127
 */
public record RerouteHeader(Interest origin, int hops) {

    /** Name of the header. */
    public static final String HEADER = "rerouted";

    /** How often a publication is rerouted at most. */
    public static final int MAX_HOPS = 16;

    public RerouteHeader {
        if (!origin.isShared() || hops < 1 || hops > Byte.MAX_VALUE) {
            throw new IllegalArgumentException("Invalid reroute header: " + hops + " hops from " + origin);
        }
    }

    /** True if the record has the header. */
    public static boolean isIn(Headers headers) {
        return headers.lastHeader(HEADER) != null;
    }

    /** How often the record was rerouted; 0 without the header. */
    public static int hopsIn(Headers headers) {
        Header header = headers.lastHeader(HEADER);
        return header == null || header.value() == null || header.value().length == 0 ? 0 : header.value()[0];
    }

    /**
     * Reads the header.
     *
     * @return empty if there is none
     * @throws UndecodableException if it is not one that {@link #bytes} makes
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

    /** The header's value: hops, 1 byte; then the interest as its key in {@code interests}. */
    public byte[] bytes() {
        byte[] key = Keys.interest(origin);
        byte[] bytes = new byte[1 + key.length];
        bytes[0] = (byte) hops;
        System.arraycopy(key, 0, bytes, 1, key.length);
        return bytes;
    }
}
