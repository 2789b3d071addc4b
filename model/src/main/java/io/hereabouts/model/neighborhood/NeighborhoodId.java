package io.hereabouts.model.neighborhood;

import io.hereabouts.model.text.Sha256;
import java.util.HexFormat;

/**
 * The identity of a neighborhood: the first 16 bytes of the SHA-256 of its canonical descriptor as 32 lower-case hex
 * digits, or {@code *} for the pseudo-neighborhood of plain subscriptions, which every entity is in. The id of a
 * region of locations ends in 16 zeros. Immutable.
 *
 * @param value 32 hex digits or {@code *}
 */
public record NeighborhoodId(String value) implements Comparable<NeighborhoodId> {

    private static final int DIGITS = 32;
    private static final String REGION_TAIL = "0".repeat(DIGITS / 2);
    /** The bit that digits and lower-case letters have in ASCII. */
    private static final int LOWER_CASE = 0x20;

    /** Every entity, known to the world or not: what a plain topic filter is interested in. */
    public static final NeighborhoodId EVERYWHERE = new NeighborhoodId("*");

    public NeighborhoodId {
        if (!value.equals("*") && !isHash(value)) {
            throw new IllegalArgumentException("neighborhood '" + value + "' is neither '*' nor 32 hex digits");
        }
    }

    /** No regular expression, because a router that starts makes millions of them. */
    private static boolean isHash(String value) {
        if (value.length() != DIGITS) {
            return false;
        }
        for (int i = 0; i < DIGITS; i++) {
            char c = value.charAt(i);
            // no branch on digit or letter, which the processor could not predict
            if (!HexFormat.isHexDigit(c) || (c & LOWER_CASE) == 0) {
                return false;
            }
        }
        return true;
    }

    /** @throws IllegalArgumentException if the text is neither {@code *} nor 32 lower-case hex digits */
    public static NeighborhoodId of(String value) {
        return value.equals("*") ? EVERYWHERE : new NeighborhoodId(value);
    }

    /** The id of the neighborhood with this canonical text, see {@link NeighborhoodDescriptor#canonicalText()}. */
    public static NeighborhoodId ofCanonical(String canonicalText) {
        return new NeighborhoodId(Sha256.hex(canonicalText).substring(0, DIGITS));
    }

    /** The id of the region with this handle. */
    public static NeighborhoodId ofRegion(long handle) {
        return new NeighborhoodId(HexFormat.of().toHexDigits(handle) + REGION_TAIL);
    }

    /** Whether publications are in it by their location. */
    public boolean isRegion() {
        return value.endsWith(REGION_TAIL);
    }

    /** Whether it is resolved from a descriptor, and has slices: neither {@link #EVERYWHERE} nor a region is. */
    public boolean hasMembers() {
        return !isEverywhere() && !isRegion();
    }

    /** True for {@link #EVERYWHERE}. */
    public boolean isEverywhere() {
        return value.equals("*");
    }

    /**
     * The first 8 bytes, which stand for the neighborhood in deliveries; 0 for {@link #EVERYWHERE}. Two neighborhoods
     * with the same handle cannot be served together: the second is refused when it is registered.
     */
    public long handle() {
        return isEverywhere() ? 0 : HexFormat.fromHexDigitsToLong(value, 0, 16);
    }

    /** The last 8 bytes; 0 for {@link #EVERYWHERE}. Together with the {@link #handle} they are the whole id. */
    public long tail() {
        return isEverywhere() ? 0 : HexFormat.fromHexDigitsToLong(value, DIGITS / 2, DIGITS);
    }

    @Override
    public int compareTo(NeighborhoodId other) {
        return value.compareTo(other.value);
    }

    @Override
    public String toString() {
        return value;
    }
}
