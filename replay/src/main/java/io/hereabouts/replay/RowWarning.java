package io.hereabouts.replay;

import java.util.Locale;

/** A warning about a row that becomes a publication all the same. */
public enum RowWarning {
    OVERLAP_EARLIER("its local time comes twice, the earlier is taken"),
    OVERLAP_LATER("its local time comes twice, the later is taken"),
    GAP_SHIFTED("its local time does not exist, it is shifted by the gap"),
    NO_FIX("its location is 0,0, which means no fix; it is sent without a location"),
    OUT_OF_ORDER("is earlier than a row before it, it is sent at once");

    private final String text;

    RowWarning(String text) {
        this.text = text;
    }

    /** The name in metrics and reports. */
    public String tag() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The message, which follows file and line. */
    public String text() {
        return text;
    }
}
