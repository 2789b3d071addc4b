package io.hereabouts.bridge.subscription;

import io.hereabouts.schemas.mqtt.ReasonCode;

/** The reason code and the reason string for one topic filter of a SUBSCRIBE. */
public record SubscribeResult(ReasonCode code, String reason) {

    public static final SubscribeResult GRANTED = new SubscribeResult(ReasonCode.SUCCESS, "");
}
