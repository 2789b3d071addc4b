package io.hereabouts.connectors.replay;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Thrown when a line of a file, or a Kafka record, cannot be converted into a publication. */
public final class BadLineException extends Exception {

    private static final long serialVersionUID = 1L;

    private final Kind kind;

    BadLineException(Kind kind, String reason) {
        super(reason, null, false, false);
        this.kind = kind;
    }

    /** Returns the kind of error as a metric tag, such as {@code json} or {@code time}. */
    public String reason() {
        return kind.tag();
    }

    /** Returns all values that {@link #reason} can have. */
    public static List<String> reasons() {
        return Stream.of(Kind.values()).map(Kind::tag).toList();
    }

    Kind kind() {
        return kind;
    }

    /** The kinds of errors. Their names in lower case appear in reports and the reject file. */
    enum Kind {
        ENCODING,
        TOO_LONG,
        COLUMNS,
        JSON,
        TIME,
        /** The local time does not exist, because the change to daylight saving time skips it. */
        TIME_GAP,
        ENTITY,
        TOPIC,
        LOCATION,
        GEOFENCE,
        PAYLOAD;

        String tag() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
