package io.hereabouts.bridge.delivery;

/** What a {@link Link} reports about a packet id of its {@link Outbox}. */
public record Acknowledgement(Kind kind, int packetId) {

    /** What has happened. */
    public enum Kind {
        /** A PUBACK, a PUBCOMP, or a PUBREC with an error: the packet id is free. */
        COMPLETED,
        /** A PUBREC without an error. */
        RECEIVED
    }
}
