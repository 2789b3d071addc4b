package io.hereabouts.resolver.kafka;

import io.hereabouts.resolver.world.feed.WholeTopic;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Follows a topic on a thread of its own, from where its reader stands. {@link #close} returns when no more records are
 * handed over.
 */
final class Tail implements AutoCloseable {

    private final WholeTopic topic;
    private volatile boolean closing;
    private final Object started = new Object();
    private Thread thread = new Thread();

    Tail(WholeTopic topic) {
        this.topic = topic;
    }

    /**
     * Starts to follow.
     *
     * @param failed called if the topic cannot be read or {@code each} fails; that ends the following
     */
    void follow(Consumer<ConsumerRecord<byte[], byte[]>> each, Consumer<Throwable> failed) {
        synchronized (started) {
            thread = new Thread(
                    () -> {
                        try {
                            while (!closing) {
                                topic.next().forEach(each);
                            }
                        } catch (RuntimeException | Error e) {
                            // from Kafka or from {@code each}: if the thread just ended, nobody would hear of it
                            failed.accept(e);
                        }
                    },
                    "hereabouts-resolver-tail");
            thread.setDaemon(true);
            thread.start();
        }
    }

    @Override
    public void close() {
        closing = true;
        synchronized (started) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        topic.close();
    }
}
