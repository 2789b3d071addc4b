package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.packet.SubscribePacket;
import io.hereabouts.bridge.packet.UnsubscribePacket;
import java.util.function.Consumer;

/**
 * Processes the SUBSCRIBE and UNSUBSCRIBE packets of one connection. Several packets may be unanswered, but only of one
 * of the two types. Called on the connection's event loop, so no method may block. Each method passes one answer to its
 * callback, on any thread, or else disconnects the client.
 */
public interface SubscribeIntake {

    void subscribe(SubscribePacket packet, Consumer<SubscribePacket.Answer> suback);

    void unsubscribe(UnsubscribePacket packet, Consumer<UnsubscribePacket.Answer> unsuback);
}
