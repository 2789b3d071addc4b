package io.hereabouts.system;

import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.FaultProxy;
import io.hereabouts.testkit.process.Jvm;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * A Kafka broker in a child process that keeps its ports and data across restarts. Each of its proxies is the
 * advertised address of one more listener, so a client that bootstraps through a proxy stays behind it.
 */
final class RestartableKafka implements AutoCloseable {

    private final List<FaultProxy> proxies = new ArrayList<>();
    private final Supplier<List<String>> wrapper;
    private final int port = Ports.free();
    private final Jvm jvm;
    private ChildProcess process;

    /** Starts the broker, and waits until it is ready. */
    RestartableKafka(Path data, int proxyCount) throws IOException, InterruptedException {
        this(data, proxyCount, List::of);
    }

    /**
     * Starts the broker, and waits until it is ready.
     *
     * @param wrapper supplies the command prefix at each start; see {@link Jvm#wrapper}
     */
    RestartableKafka(Path data, int proxyCount, Supplier<List<String>> wrapper)
            throws IOException, InterruptedException {
        this.wrapper = wrapper;
        this.jvm = Jvm.of("kafka", KafkaMain.class).small(512).arguments(data, port);
        for (int i = 0; i < proxyCount; i++) {
            int listener = Ports.free();
            FaultProxy proxy = FaultProxy.to("127.0.0.1", listener);
            proxies.add(proxy);
            jvm.arguments(listener, proxy.port());
        }
        this.process = start();
    }

    String bootstrapServers() {
        return "127.0.0.1:" + port;
    }

    List<FaultProxy> proxies() {
        return List.copyOf(proxies);
    }

    /** Returns the broker's most recently started process. */
    ChildProcess process() {
        return process;
    }

    /** Starts the broker again after its process has ended, and waits until it is ready. */
    void restart() throws InterruptedException {
        process = start();
    }

    private ChildProcess start() throws InterruptedException {
        return jvm.wrapper(wrapper.get()).start().awaitReady();
    }

    @Override
    public void close() throws IOException {
        process.close();
        for (FaultProxy proxy : proxies) {
            proxy.close();
        }
    }
}
