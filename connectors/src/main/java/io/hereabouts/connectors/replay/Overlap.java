package io.hereabouts.connectors.replay;

/**
 * The rule for a local time without offset that occurs twice, because the clocks are set back at the end of daylight
 * saving time.
 */
enum Overlap {
    /** Uses the first occurrence, before the clocks are set back. */
    EARLIER,
    /** Uses the second occurrence, after the clocks are set back. */
    LATER,
    /** Decides by the order of the entity's rows in their file; see {@link OverlapOrder}. */
    ORDER
}
