package io.hereabouts.bridge.hivemq.internal;

import com.hivemq.mqtt.event.PublishDroppedEvent;
import com.hivemq.mqtt.message.QoS;
import com.hivemq.mqtt.message.puback.PUBACK;
import com.hivemq.mqtt.message.pubrec.PUBREC;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Finishes the QoS 2 exchanges of its own messages that HiveMQ would leave half done (MQTT 5.0 §4.3.3). HiveMQ puts a
 * PUBREL into the client's queue for each PUBREC; if one stays there, the client gets nothing any more. One thread.
 */
final class Qos2Handler extends ChannelInboundHandlerAdapter {

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof PUBREC pubrec && pubrec.getReasonCode().isError()) {
            // no PUBREL is to follow
            ctx.fireChannelRead(new PUBACK(pubrec.getPacketIdentifier()));
        } else {
            ctx.fireChannelRead(message);
        }
    }

    /**
     * Releases a message that cannot be sent again, as to a client that has come back with a lower Maximum Packet Size.
     * The client may have it, and would take the next one with its packet id for a duplicate.
     */
    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof PublishDroppedEvent dropped
                && dropped.getMessage().getQoS() == QoS.EXACTLY_ONCE
                && dropped.getMessage().isDuplicateDelivery()) {
            PUBREC received = new PUBREC(dropped.getMessage().getPacketIdentifier());
            // not while HiveMQ is still encoding the message
            ctx.executor().execute(() -> ctx.fireChannelRead(received));
        } else {
            ctx.fireUserEventTriggered(event);
        }
    }
}
