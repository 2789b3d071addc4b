package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;

/** A retained message that an edge has read from its deliveries, and not yet from {@code retained}. Immutable. */
final class DeliveredRetained extends RetainedMessage {
    private final Routed routed;

    DeliveredRetained(Routed routed) {
        super(keyOf(routed.message()), routed.message());
        this.routed = routed;
    }

    static RetainedKey keyOf(Message message) {
        return new RetainedKey(message.publication().getTopic(), message.key());
    }

    @Override
    public SourcePosition position() {
        return routed.position();
    }

    @Override
    protected RecordRef ref() {
        return routed.ref();
    }

    @Override
    protected Message message() {
        return routed.message();
    }
}
