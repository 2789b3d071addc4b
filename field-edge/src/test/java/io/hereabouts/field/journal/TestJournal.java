package io.hereabouts.field.journal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Fencing;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The real journal of the edge {@code bus}, with its thread. Open it again in the same directory to restart it. */
public final class TestJournal implements AutoCloseable {
    public final EdgeConfig config = EdgeConfig.builder(
                    EdgeId.of("bus"), KafkaConnection.to("unused:0"), TopicCatalogue.withPartitions(1))
            .build();
    public final EdgeMetrics metrics = new EdgeMetrics(config.edge(), new SimpleMeterRegistry());
    public final EdgeLoop loop = new EdgeLoop("edge", Clock.systemUTC(), new Fencing()::failOnLoop);
    public final JournalStore store;
    public final JournalThread thread;
    public final FieldJournal journal;

    public TestJournal(Path directory) {
        store = new JournalStore(directory.resolve("journal"));
        thread = new JournalThread(new Fencing(), config, loop.clock(), store);
        journal = new FieldJournal(store, new JournalSpace(store, directory, 1L << 30), config, loop, metrics);
    }

    /** Runs a task on the journal thread, and waits for the commit that follows it. */
    public void commit(Runnable task) {
        CompletableFuture<Void> synced = new CompletableFuture<>();
        thread.submit(() -> {
                    task.run();
                    thread.afterSync(() -> synced.complete(null));
                    return true;
                })
                .join();
        synced.orTimeout(1, TimeUnit.MINUTES).join();
    }

    /** Appends a publication of a local client. */
    public void publish(String payload) {
        journal.publish(
                "bus/7",
                RelayedRecords.publication(payload)
                        .setPublicationId("id" + store.end())
                        .build(),
                false);
    }

    /** Returns the payloads that subscribers would receive, in the order of the journal. */
    public List<String> payloads() {
        return store.read(0, Long.MAX_VALUE).stream()
                .flatMap(row -> ParsedRow.of(row, config.names()).stream())
                .map(parsed -> UTF_8.decode(parsed.publication().getPayload()).toString())
                .toList();
    }

    @Override
    public void close() {
        thread.close();
        loop.close();
    }
}
