package io.hereabouts.bridge.listener;

import io.hereabouts.schemas.mqtt.ReasonCode;
import io.netty.handler.codec.DecoderException;

/** A fault in a client's input that ends the connection (MQTT 5.0 §4.13). The message becomes the Reason String. */
final class InvalidPacketException extends DecoderException {

    private static final long serialVersionUID = 1L;

    private final ReasonCode code;

    InvalidPacketException(ReasonCode code, String reason) {
        super(reason);
        this.code = code;
    }

    /** Reports a packet that cannot be parsed. */
    static InvalidPacketException malformed(String reason) {
        return new InvalidPacketException(ReasonCode.MALFORMED_PACKET, reason);
    }

    /** Reports a packet that can be parsed, but that MQTT does not allow. */
    static InvalidPacketException protocolError(String reason) {
        return new InvalidPacketException(ReasonCode.PROTOCOL_ERROR, reason);
    }

    ReasonCode code() {
        return code;
    }
}
