package io.hereabouts.bridge.delivery;

/** A client's answer to a packet of its {@link Outbox}, as the {@link Link} reports it. */
public record Acknowledgement(Kind kind, int packetId) {

    /** The effect of the answer on the QoS exchange. */
    public enum Kind {
        /** A PUBACK, a PUBCOMP, or a PUBREC with an error: the packet id is free. */
        COMPLETED,
        /** A PUBREC without an error. */
        RECEIVED
    }
}
