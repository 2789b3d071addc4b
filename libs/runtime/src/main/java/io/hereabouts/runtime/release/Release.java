package io.hereabouts.runtime.release;

import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The number of a release of Hereabouts, such as 5.0.0. A snapshot has the number of its release. Immutable. */
public record Release(int major, int minor, int patch) implements Comparable<Release> {

    /** The release of this program. */
    public static final Release CURRENT = new Release(5, 0, 0);

    /**
     * The <i>stamp</i> that this program puts on stored data: the oldest release that can use what it writes. Raise it
     * only for a change that Avro cannot resolve, because it rules out a rolling upgrade and the way back.
     */
    public static final Release STAMP = new Release(5, 0, 0);

    private static final Pattern NUMBER = Pattern.compile("(\\d{1,9})\\.(\\d{1,9})\\.(\\d{1,9})");
    private static final Comparator<Release> ORDER = Comparator.comparingInt(Release::major)
            .thenComparingInt(Release::minor)
            .thenComparingInt(Release::patch);

    /** Returns the release in a text that consists of this prefix and a number, or empty for any other text. */
    public static Optional<Release> after(String prefix, String text) {
        Matcher number = NUMBER.matcher(text.startsWith(prefix) ? text.substring(prefix.length()) : "");
        return number.matches()
                ? Optional.of(new Release(
                        Integer.parseInt(number.group(1)),
                        Integer.parseInt(number.group(2)),
                        Integer.parseInt(number.group(3))))
                : Optional.empty();
    }

    /**
     * Checks that this program may use data that has this release as its stamp.
     *
     * @param place where the data is, such as a directory
     * @throws IllegalStateException if this program is older
     */
    public void requireFor(String place) {
        if (CURRENT.isOlderThan(this)) {
            throw new IllegalStateException("the data in " + place + " needs Hereabouts " + this
                    + " or newer, but this is " + CURRENT + ", so nothing has been changed; install that release, or"
                    + " restore a backup from before the upgrade");
        }
    }

    public boolean isOlderThan(Release other) {
        return compareTo(other) < 0;
    }

    @Override
    public int compareTo(Release other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        return major + "." + minor + "." + patch;
    }
}
