package io.hereabouts.connectors.replay;

import java.util.Locale;

/** A remark about a row that is no error. */
public enum RowWarning {
    OVERLAP_EARLIER("its local time occurs twice (daylight saving time); using the earlier instant"),
    OVERLAP_LATER("its local time occurs twice (daylight saving time); using the later instant"),
    GAP_SHIFTED("its local time does not exist (daylight saving time); shifting it forward by the gap"),
    NO_FIX("it has no fix, because its location is 0,0 or 'when' is false; it is sent without a location"),
    OUT_OF_ORDER("its time is earlier than that of a previous row; sending it at once"),
    NO_DATA("it has units, a note or a total, and no data; leaving it out"),
    ENDED("its time in 'expires' has passed; leaving it out");

    private final String text;

    RowWarning(String text) {
        this.text = text;
    }

    /** Returns the name of this warning in reports, such as {@code no_fix}. */
    public String tag() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the message for the user, which is printed after the file name and the line number. */
    public String text() {
        return text;
    }
}
