package io.hereabouts.tracker.store;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.kafka.TransactionInspector;
import io.hereabouts.runtime.ops.Directories;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.tracker.time.TrackerGroups;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Discards the parts of Kafka Streams' state directory that no longer match Kafka after a log truncation or a
 * partition expansion: the stores, and the process id, from which Kafka Streams derives its transactional ids.
 *
 * <p>Kafka Streams notices neither case. A store would keep entities that its changelog has lost, and no commit would
 * succeed with a transactional id that Kafka can no longer complete. No public API replaces the process id, so {@code
 * DamagedStoreIT} checks the name of its file. Not thread-safe.
 */
public final class LocalState implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LocalState.class);
    private static final String PROCESS_FILE = "kafka-streams-process-metadata";
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

    /** The end of a partition of the changelog. Kafka Streams stores only the offset, which Kafka can use again. */
    private record End(int partition, long offset, int leaderEpoch) {}

    private final KafkaConnection kafka;
    private final Path stateDirectory;
    private final int threads;
    private final TrackerGroups groups;
    private final TransactionInspector transactions;

    public LocalState(
            KafkaConnection kafka, TopicCatalogue topics, Path stateDirectory, int threads, TrackerGroups groups) {
        this.kafka = kafka;
        this.stateDirectory = stateDirectory;
        this.threads = threads;
        this.groups = groups;
        this.transactions = new TransactionInspector(kafka, "hereabouts-tracker-transactions", topics);
    }

    /** Deletes the process id if Kafka can no longer complete its transactions, and returns whether it did. */
    public boolean discardUnusableProcessId(TopicCatalogue topics) throws InterruptedException {
        Path file = directory(topics).resolve(PROCESS_FILE);
        try {
            String process =
                    JsonMappers.PLAIN.readTree(file.toFile()).path("processId").asText();
            for (int thread = 1; thread <= threads; thread++) {
                if (transactions.isUnusable(topics.trackerGroup() + "-" + process + "-" + thread)) {
                    return Files.deleteIfExists(file);
                }
            }
        } catch (IOException | ExecutionException e) {
            LOG.debug("Cannot check the tracker's transactional ids", e);
        }
        return false;
    }

    /** Notes the ends of the changelog after a clean stop. After a crash, {@link DamagedStores} deletes all stores. */
    public void saveChangelogEnds(TopicCatalogue topics) {
        try {
            List<End> ends = new ArrayList<>();
            groups.changelogEnds(topics)
                    .get(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .forEach((partition, end) -> ends.add(new End(
                            partition.partition(),
                            end.offset(),
                            end.leaderEpoch().orElse(-1))));
            JsonMappers.PLAIN.writeValue(endsFile(topics).toFile(), ends);
        } catch (IOException | ExecutionException | TimeoutException e) {
            LOG.debug("Cannot save the end offsets of the changelog", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Deletes each store whose changelog has lost records since the last stop. Kafka Streams must not be running. */
    public void discardTruncatedStores(TopicCatalogue topics) throws InterruptedException {
        Path file = endsFile(topics);
        if (!Files.exists(file)) {
            return;
        }
        try (TopicReader reader = TopicReader.open(kafka.consumer("hereabouts-tracker-changelog"))) {
            Map<TopicPartition, ListOffsetsResultInfo> ends =
                    groups.changelogEnds(topics).get();
            reader.assign(ends.keySet());
            for (End saved : JsonMappers.PLAIN.readValue(file.toFile(), End[].class)) {
                TopicPartition partition =
                        new TopicPartition(topics.trackerChangelog().name(), saved.partition());
                ListOffsetsResultInfo end = ends.get(partition);
                var position = new OffsetAndMetadata(saved.offset(), Optional.of(saved.leaderEpoch()), "");
                if (end == null || reader.validate(partition, position, end) < saved.offset()) {
                    LOG.warn("Kafka has lost the end of {}, so the tracker rebuilds its state store", partition);
                    Directories.delete(directory(topics).resolve("0_" + saved.partition()));
                }
            }
            Files.delete(file);
        } catch (IOException e) {
            LOG.warn("Cannot compare the state stores with their changelog: {}", e.toString());
        } catch (ExecutionException e) {
            throw new KafkaException(e);
        }
    }

    /**
     * Deletes the directories of all other generations. A tracker that was stopped during a partition expansion still
     * has its old stores. Kafka Streams must not be running.
     */
    public void discardOtherGenerations(TopicCatalogue topics) {
        String first = topics.at(Generation.first(1)).trackerGroup();
        Pattern names = Pattern.compile(Pattern.quote(first) + "(\\.g\\d+)?");
        File[] others = stateDirectory
                .toFile()
                .listFiles((parent, name) -> names.matcher(name).matches() && !name.equals(topics.trackerGroup()));
        for (File other : others == null ? new File[0] : others) {
            try {
                Directories.delete(other.toPath());
            } catch (IOException e) {
                LOG.warn("Cannot delete the unused state stores in {}: {}", other, e.toString());
            }
        }
    }

    private Path directory(TopicCatalogue topics) {
        return stateDirectory.resolve(topics.trackerGroup());
    }

    private Path endsFile(TopicCatalogue topics) {
        return directory(topics).resolve("changelog-ends.json");
    }

    @Override
    public void close() {
        transactions.close();
    }
}
