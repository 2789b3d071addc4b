package io.hereabouts.bridge.hivemq.internal;

import com.hivemq.extension.sdk.api.client.parameter.ConnectionInformation;
import com.hivemq.extensions.executor.task.PluginInTask;
import com.hivemq.extensions.executor.task.PluginInTaskContext;
import com.hivemq.extensions.executor.task.PluginTaskExecution;
import com.hivemq.extensions.executor.task.PluginTaskExecutor;
import com.hivemq.extensions.executor.task.PluginTaskInput;
import com.hivemq.extensions.executor.task.PluginTaskOutput;
import com.hivemq.extensions.handler.ClientLifecycleEventHandler;
import io.hereabouts.bridge.runtime.LoopWatchdog;
import io.netty.channel.Channel;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Registers HiveMQ's event loops and the threads that run interceptors with the watchdog. HiveMQ exposes these threads
 * only through the channel of a connection. Thread-safe.
 */
public final class BrokerThreads {

    /** HiveMQ queues tasks by client id. No client can have this one. */
    private static final PluginInTaskContext CONTEXT = new PluginInTaskContext("\0watchdog") {};

    private final LoopWatchdog watchdog;
    private final AtomicBoolean registered = new AtomicBoolean();

    public BrokerThreads(LoopWatchdog watchdog) {
        this.watchdog = watchdog;
    }

    /** Registers all threads at the first call with a connection that is still open. Later calls do nothing. */
    public void discover(ConnectionInformation connection) {
        if (registered.get()) {
            return;
        }
        Channel channel = ClientPipeline.channelOf(connection);
        ClientLifecycleEventHandler handler = channel.pipeline().get(ClientLifecycleEventHandler.class);
        if (handler == null || registered.getAndSet(true)) {
            return;
        }
        channel.eventLoop().parent().forEach(loop -> watchdog.watch("an MQTT event loop", loop));
        for (var executor : (PluginTaskExecutor[]) Fields.get(handler, "pluginTaskExecutorService", "taskExecutors")) {
            watchdog.watch(
                    "an MQTT interceptor thread",
                    task -> executor.handlePluginTaskExecution(
                            new PluginTaskExecution<PluginTaskInput, PluginTaskOutput>(
                                    CONTEXT, () -> new PluginTaskInput() {}, null, new Task(task))));
        }
    }

    private record Task(Runnable action) implements PluginInTask<PluginTaskInput> {
        @Override
        public void accept(PluginTaskInput input) {
            action.run();
        }

        @Override
        public ClassLoader getPluginClassLoader() {
            return Task.class.getClassLoader();
        }
    }
}
