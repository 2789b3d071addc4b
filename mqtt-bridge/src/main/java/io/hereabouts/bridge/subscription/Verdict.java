package io.hereabouts.bridge.subscription;

import io.hereabouts.schemas.mqtt.ReasonCode;

/** The reason code and the reason string for one topic filter of a SUBSCRIBE. */
public record Verdict(ReasonCode code, String reason) {

    public static final Verdict GRANTED = new Verdict(ReasonCode.SUCCESS, "");
}
