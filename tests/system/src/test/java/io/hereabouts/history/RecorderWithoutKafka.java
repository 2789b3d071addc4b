package io.hereabouts.history;

import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.history.HistoryRule;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/** Writes the records of one simulated partition of {@code publications}, and one of {@code events}, to the history. */
public final class RecorderWithoutKafka implements BatchWriter.Listener {

    private static final HistoryRule ALL_EVENTS = new HistoryRule("events", Recording.EVENTS, 1);

    private final BatchWriter publicationWriter;
    private final BatchWriter eventWriter;

    public RecorderWithoutKafka(HistoryDatabase database, RuleSet rules) throws HistoryException {
        database.write(sql -> Recording.replaceAll(sql, rules.history()));
        useCollections(database, rules);
        publicationWriter = writer(database, "publications", rules.history());
        eventWriter = writer(database, "events", List.of(ALL_EVENTS));
    }

    /** Lets queries find stray fixes by the speeds of these rules. */
    public static void useCollections(HistoryDatabase database, RuleSet rules) throws HistoryException {
        database.write(sql -> MaxSpeeds.replaceAll(sql, rules.collections()));
    }

    private BatchWriter writer(HistoryDatabase database, String topic, List<HistoryRule> rules)
            throws HistoryException {
        return new BatchWriter(
                database,
                new RecordedTopic(topic, topic, 1, "group", rules),
                Map.of(0, new BatchWriter.Available(0, 0, Map.of(), Instant.EPOCH)),
                new Changes(UserPropertyNames.DEFAULT),
                this);
    }

    /** Writes those records of the two partitions that have not been written yet. */
    public void catchUp(List<ConsumerRecord<byte[], byte[]>> publications, List<ConsumerRecord<byte[], byte[]>> events)
            throws Exception {
        catchUp(publicationWriter, publications);
        catchUp(eventWriter, events);
    }

    private static void catchUp(BatchWriter writer, List<ConsumerRecord<byte[], byte[]>> partition) throws Exception {
        var rest = partition.subList(writer.offsets().values().iterator().next().intValue(), partition.size());
        writer.write(rest, BatchWriter.progressAfter(rest));
    }

    @Override
    public void onStored(int rows) {}

    @Override
    public void onDeadLetter(ConsumerRecord<byte[], byte[]> record, String reason, @Nullable String detail) {
        throw new AssertionError("The history has refused a record: " + reason + ", " + detail);
    }
}
