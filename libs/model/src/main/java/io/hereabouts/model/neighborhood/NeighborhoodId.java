package io.hereabouts.model.neighborhood;

import io.hereabouts.model.text.Sha256;
import java.util.HexFormat;

/**
 * The id of a neighborhood. Immutable. There are three kinds of id:
 *
 * <ul>
 *   <li>An ordinary neighborhood has the first 16 bytes of the SHA-256 of its canonical descriptor.
 *   <li>The pseudo-neighborhood of plain subscriptions, which contains every entity, has the id {@code *}.
 *   <li>A region, which selects publications by their location, has an id that ends in 16 zeros.
 * </ul>
 *
 * @param value 32 lowercase hex digits, or {@code *}
 */
public record NeighborhoodId(String value) implements Comparable<NeighborhoodId> {

    private static final int DIGITS = 32;
    private static final String REGION_TAIL = "0".repeat(DIGITS / 2);
    /** The ASCII bit that is set in digits and lowercase letters, but not in uppercase letters. */
    private static final int LOWER_CASE = 0x20;

    /** The pseudo-neighborhood {@code *} of plain subscriptions. It contains every entity, even an unknown entity. */
    public static final NeighborhoodId EVERYWHERE = new NeighborhoodId("*");

    public NeighborhoodId {
        if (!value.equals("*") && !isHash(value)) {
            throw new IllegalArgumentException("neighborhood '" + value + "' is neither '*' nor 32 hex digits");
        }
    }

    /**
     * Checks for 32 lowercase hex digits. A regular expression would be too slow: a starting router creates millions of
     * ids.
     */
    private static boolean isHash(String value) {
        if (value.length() != DIGITS) {
            return false;
        }
        for (int i = 0; i < DIGITS; i++) {
            char c = value.charAt(i);
            // The bit test avoids a branch on digit or letter, which the processor could not predict.
            if (!HexFormat.isHexDigit(c) || (c & LOWER_CASE) == 0) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns the neighborhood id with this text.
     *
     * @throws IllegalArgumentException if the text is neither {@code *} nor 32 lowercase hex digits
     */
    public static NeighborhoodId of(String value) {
        return value.equals("*") ? EVERYWHERE : new NeighborhoodId(value);
    }

    /**
     * Computes the id of the neighborhood with this {@linkplain NeighborhoodDescriptor#canonicalText() canonical text}.
     */
    public static NeighborhoodId ofCanonical(String canonicalText) {
        return new NeighborhoodId(Sha256.hex(canonicalText).substring(0, DIGITS));
    }

    public static NeighborhoodId ofRegion(long handle) {
        return new NeighborhoodId(HexFormat.of().toHexDigits(handle) + REGION_TAIL);
    }

    /** Returns whether this is the id of a region, which selects publications by their location. */
    public boolean isRegion() {
        return value.endsWith(REGION_TAIL);
    }

    /**
     * Returns whether this is an ordinary neighborhood, which is resolved from a descriptor and has slices. Returns
     * false for {@link #EVERYWHERE} and for regions.
     */
    public boolean hasMembers() {
        return !isEverywhere() && !isRegion();
    }

    public boolean isEverywhere() {
        return value.equals("*");
    }

    /**
     * Returns the first 8 bytes of the id, which identify the neighborhood in deliveries; 0 for {@link #EVERYWHERE}.
     * Two neighborhoods with the same handle cannot be served at the same time, so the second one is rejected when it
     * is registered.
     */
    public long handle() {
        return isEverywhere() ? 0 : HexFormat.fromHexDigitsToLong(value, 0, 16);
    }

    /** Returns the last 8 bytes of the id, which follow the {@link #handle}; 0 for {@link #EVERYWHERE} and regions. */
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
