package io.hereabouts.router;

import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;

/** A framed value and the Kafka topic it goes to: the sink reads the destination from it. */
final class AddressedValue {

    private final String topic;
    private final byte @Nullable [] value;

    AddressedValue(String topic, byte @Nullable [] value) {
        this.topic = topic;
        this.value = value;
    }

    String topic() {
        return topic;
    }

    /** The value as it is. */
    static Serializer<AddressedValue> serializer() {
        return (topic, outgoing) -> outgoing.value;
    }
}
