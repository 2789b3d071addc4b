package io.hereabouts.field.journal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.schemas.record.SchemaIds;
import io.hereabouts.schemas.record.SchemaSource;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps the schemas of the records in a journal as replicated state. An earlier release can then read the journal after
 * a downgrade, and so can the peers that replicate it. Confined to the journal thread, unless a method says otherwise.
 */
public final class JournalSchemas implements SchemaSource, AutoCloseable {

    private static final String PREFIX = "schema/";

    private final Set<Integer> missed = ConcurrentHashMap.newKeySet();

    private JournalSchemas() {}

    /** Learns the present and future schemas in the journal, and adds those that this release writes. */
    public static JournalSchemas follow(FieldJournal journal) {
        journal.followState(PREFIX, (id, text) -> SchemaIds.learn(Integer.parseInt(id), new String(text, UTF_8)));
        SchemaIds.written().forEach((id, text) -> {
            // Every release that can learn a schema has the ids up to this one built in.
            if (id > SchemaIds.SCHEMA_TEXT) {
                store(journal, id, text);
            }
        });
        JournalSchemas schemas = new JournalSchemas();
        SchemaIds.addSource(schemas);
        return schemas;
    }

    /** Runs a task for each schema that enters a journal which is already {@linkplain #follow followed}. */
    public static void afterLearning(FieldJournal journal, Runnable task) {
        journal.followState(PREFIX, (_, _) -> task.run());
    }

    /** Stores a schema unless the journal has it. A journal that is {@linkplain #follow followed} also learns it. */
    public static void store(FieldJournal journal, int id, String text) {
        if (journal.state(PREFIX + id) == null) {
            journal.put(PREFIX + id, text.getBytes(UTF_8));
        }
    }

    /** Only notes the id, because each schema is learned as soon as it enters the journal. Thread-safe. */
    @Override
    public void lookUp(int id) {
        missed.add(id);
    }

    /** Returns the schema ids that this edge has met in records and cannot read, in ascending order. Thread-safe. */
    public List<Integer> unknown() {
        missed.removeAll(SchemaIds.all().keySet());
        return missed.stream().sorted().toList();
    }

    @Override
    public void close() {
        SchemaIds.removeSource(this);
    }
}
