package io.hereabouts.replay;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** A line, or a Kafka record, that does not become a publication. */
public final class BadLineException extends Exception {

    private static final long serialVersionUID = 1L;

    private final Kind kind;

    BadLineException(Kind kind, String reason) {
        super(reason, null, false, false);
        this.kind = kind;
    }

    /** What is wrong, in one word such as {@code json} or {@code time}. */
    public String reason() {
        return kind.tag();
    }

    /** Every {@link #reason}. */
    public static List<String> reasons() {
        return Stream.of(Kind.values()).map(Kind::tag).toList();
    }

    Kind kind() {
        return kind;
    }

    /** What is wrong with it, as the tag of the metric. */
    enum Kind {
        ENCODING,
        TOO_LONG,
        COLUMNS,
        JSON,
        TIME,
        /** A local time that daylight saving leaves out. */
        TIME_GAP,
        ENTITY,
        TOPIC,
        LOCATION,
        PAYLOAD;

        String tag() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
