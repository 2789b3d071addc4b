package io.hereabouts.bridge.packet;

import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.List;
import java.util.Map;

/** A SUBSCRIBE packet (MQTT 5.0 §3.8). Its user properties apply to each of its topic filters. */
public record SubscribePacket(List<Filter> filters, UserProperties properties) {

    /** A topic filter as the client sent it, not validated yet, with its subscription options. */
    public record Filter(String text, Subscription.Options options) {}

    /**
     * The content of a SUBACK.
     *
     * @param codes the reason code for each topic filter; {@code SUCCESS} grants the QoS that the client asked for
     * @param reason the Reason String; empty if there is none
     * @param properties the user properties of the SUBACK
     */
    public record Answer(List<ReasonCode> codes, String reason, Map<String, String> properties) {}

    public List<String> topicFilters() {
        return filters.stream().map(Filter::text).toList();
    }
}
