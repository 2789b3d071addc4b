package io.hereabouts.bridge.hivemq.internal;

import com.hivemq.mqtt.event.PublishDroppedEvent;
import com.hivemq.mqtt.handler.publish.PublishStatus;
import com.hivemq.mqtt.message.publish.PublishWithFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Keeps HiveMQ from stalling when a message of its own has expired between its queue and the client. HiveMQ drops such
 * a message without notifying its QoS handling: it waits for the message to be acknowledged, and the client receives
 * nothing more, even after a reconnect. Stateless.
 */
final class ExpiredHandler extends ChannelInboundHandlerAdapter {

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof PublishDroppedEvent dropped && dropped.getMessage() instanceof PublishWithFuture expired) {
            // HiveMQ then removes it from its queue
            expired.getFuture().set(PublishStatus.DELIVERED);
        }
        ctx.fireUserEventTriggered(event);
    }
}
