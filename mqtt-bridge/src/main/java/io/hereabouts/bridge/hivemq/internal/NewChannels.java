package io.hereabouts.bridge.hivemq.internal;

import com.codahale.metrics.MetricRegistry;
import com.google.common.collect.ForwardingConcurrentMap;
import com.hivemq.metrics.HiveMQMetrics;
import io.netty.channel.Channel;
import io.netty.channel.ChannelId;
import java.util.Objects;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reports each connection of any listener before its first byte is read; the SDK reports none before its CONNECT.
 * HiveMQ adds each channel to one group when it becomes active, and a gauge leads to that group. This class takes the
 * place of the group's map. Thread-safe.
 */
final class NewChannels extends ForwardingConcurrentMap<ChannelId, Channel> {

    private static final String MAP = "nonServerChannels";

    private final ConcurrentMap<ChannelId, Channel> channels;
    private final Consumer<Channel> listener;

    private NewChannels(ConcurrentMap<ChannelId, Channel> channels, Consumer<Channel> listener) {
        this.channels = channels;
        this.listener = listener;
    }

    /**
     * Calls the listener on each new channel's event loop, until the result is closed.
     *
     * @param hivemq the broker's own metrics
     */
    static AutoCloseable watch(MetricRegistry hivemq, Consumer<Channel> listener) {
        Object gauge = Objects.requireNonNull(hivemq.getGauges().get(HiveMQMetrics.CONNECTIONS_OVERALL_CURRENT.name()));
        Object group = Fields.get(gauge, "allChannels");
        @SuppressWarnings("unchecked")
        var original = (ConcurrentMap<ChannelId, Channel>) Fields.get(group, MAP);
        Fields.set(group, MAP, new NewChannels(original, listener));
        return () -> Fields.set(group, MAP, original);
    }

    @Override
    protected ConcurrentMap<ChannelId, Channel> delegate() {
        return channels;
    }

    @Override
    public @Nullable Channel putIfAbsent(ChannelId id, Channel channel) {
        listener.accept(channel);
        return channels.putIfAbsent(id, channel);
    }
}
