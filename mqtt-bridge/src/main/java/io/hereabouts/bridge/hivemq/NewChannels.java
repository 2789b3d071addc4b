package io.hereabouts.bridge.hivemq;

import com.codahale.metrics.Gauge;
import com.codahale.metrics.MetricRegistry;
import com.codahale.metrics.MetricRegistryListener;
import com.google.common.collect.ForwardingConcurrentMap;
import com.hivemq.metrics.HiveMQMetrics;
import io.netty.channel.Channel;
import io.netty.channel.ChannelId;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reports each connection of any listener before its first byte is read, for which HiveMQ has no hook.
 * HiveMQ adds each channel to one group when it becomes active, and a gauge leads to that group. This class takes the
 * place of the group's map. Thread-safe.
 */
final class NewChannels extends ForwardingConcurrentMap<ChannelId, Channel> {

    private static final String MAP = "nonServerChannels";

    private final ConcurrentMap<ChannelId, Channel> channels = new ConcurrentHashMap<>();
    private final Consumer<Channel> listener;

    private NewChannels(Consumer<Channel> listener) {
        this.listener = listener;
    }

    /**
     * Calls the listener on the event loop of each new channel. If the listener throws, HiveMQ closes that channel.
     *
     * @param hivemq the metrics of a HiveMQ that has not started yet; it registers the gauge before it listens
     */
    static void watch(MetricRegistry hivemq, Consumer<Channel> listener) {
        hivemq.addListener(new MetricRegistryListener.Base() {
            @Override
            public void onGaugeAdded(String name, Gauge<?> gauge) {
                if (name.equals(HiveMQMetrics.CONNECTIONS_OVERALL_CURRENT.name())) {
                    Fields.set(Fields.get(gauge, "allChannels"), MAP, new NewChannels(listener));
                }
            }
        });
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
