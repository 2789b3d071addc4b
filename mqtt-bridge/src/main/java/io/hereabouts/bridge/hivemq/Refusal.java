package io.hereabouts.bridge.hivemq;

import io.hereabouts.schemas.mqtt.ReasonCode;

/**
 * Why a PUBLISH is refused, for the place where its acknowledgement is held: some refusals are only possible by a
 * DISCONNECT.
 */
final class Refusal extends Exception {

    private static final long serialVersionUID = 1L;

    private final ReasonCode code;
    private final String text;

    Refusal(ReasonCode code, String text) {
        super(text, null, false, false);
        this.code = code;
        this.text = text;
    }

    ReasonCode code() {
        return code;
    }

    String text() {
        return text;
    }
}
