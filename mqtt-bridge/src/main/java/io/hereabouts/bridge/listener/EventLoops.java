package io.hereabouts.bridge.listener;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EventLoopBarrier;
import io.netty.channel.EventLoopGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/** The threads that read from the MQTT connections of an edge, and write to them. There is one for each core. */
public final class EventLoops {

    final EventLoopGroup group;
    private final List<Executor> threads = new ArrayList<>();
    private final EventLoopBarrier barrier;

    public EventLoops(EdgeLifecycle lifecycle, EdgeConfig config) {
        this.group = MqttServer.threads(Runtime.getRuntime().availableProcessors(), config.clientId("mqtt"));
        // The server stops these threads when it closes, but the edge may fail before it has a server.
        lifecycle.own(() -> MqttServer.stop(group));
        group.forEach(threads::add);
        threads.forEach(thread -> lifecycle.health().watchThread("an MQTT event loop", thread));
        this.barrier = new EventLoopBarrier(threads);
    }

    public List<Executor> threads() {
        return List.copyOf(threads);
    }

    public EventLoopBarrier barrier() {
        return barrier;
    }
}
