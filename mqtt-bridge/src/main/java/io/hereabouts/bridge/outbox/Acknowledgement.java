package io.hereabouts.bridge.outbox;

/** A PUBACK, PUBREC or PUBCOMP with which a client answers a packet from its {@link Outbox}. */
public record Acknowledgement(Kind kind, int packetId) {

    /** The effect of an acknowledgement on the exchange of a QoS 1 or QoS 2 message. */
    public enum Kind {
        /** The exchange has ended and its packet id is free: a PUBACK, a PUBCOMP, or a PUBREC with an error. */
        COMPLETED,
        /** The client has received a QoS 2 message and expects a PUBREL: a PUBREC without an error. */
        RECEIVED
    }
}
