package io.hereabouts.bridge.hivemq.internal;

import com.hivemq.mqtt.message.mqtt5.MqttUserProperty;
import com.hivemq.mqtt.message.subscribe.SUBSCRIBE;
import com.hivemq.mqtt.message.subscribe.Topic;
import com.hivemq.mqtt.message.unsubscribe.UNSUBSCRIBE;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.List;
import java.util.function.Consumer;

/**
 * Refuses a SUBSCRIBE or UNSUBSCRIBE that asks for too much work, before HiveMQ creates a task for each topic filter.
 * Every user property applies to every topic filter, so the work grows with the product of their numbers. Runs on the
 * connection's event loop.
 */
final class SubscribeSizeHandler extends ChannelInboundHandlerAdapter {

    private static final int MAX_TOPIC_FILTERS = 1_000;
    private static final long MAX_PAIRS = 20_000;
    private static final long MAX_CHARACTERS_OF_PAIRS = 8_000_000;

    private final Consumer<String> disconnect;

    /** @param disconnect ends the connection with this reason string */
    SubscribeSizeHandler(Consumer<String> disconnect) {
        this.disconnect = disconnect;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object packet) {
        boolean fits = true;
        if (packet instanceof SUBSCRIBE subscribe) {
            fits = fits(
                    subscribe.getTopics().stream().map(Topic::getTopic).toList(),
                    subscribe.getUserProperties().asList());
        } else if (packet instanceof UNSUBSCRIBE unsubscribe) {
            fits = fits(unsubscribe.getTopics(), unsubscribe.getUserProperties().asList());
        }
        if (fits) {
            ctx.fireChannelRead(packet);
        } else {
            disconnect.accept("a SUBSCRIBE or UNSUBSCRIBE may have " + MAX_TOPIC_FILTERS
                    + " topic filters, and fewer with many or long user properties; send several packets");
        }
    }

    private static boolean fits(List<String> filters, List<MqttUserProperty> properties) {
        long filterCharacters = filters.stream().mapToLong(String::length).sum();
        long valueCharacters =
                properties.stream().mapToLong(each -> each.getValue().length()).sum();
        return filters.size() <= MAX_TOPIC_FILTERS
                && (long) filters.size() * properties.size() <= MAX_PAIRS
                && filterCharacters * properties.size() + valueCharacters * filters.size() <= MAX_CHARACTERS_OF_PAIRS;
    }
}
