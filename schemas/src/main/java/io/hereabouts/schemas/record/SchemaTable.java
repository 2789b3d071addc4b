package io.hereabouts.schemas.record;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.SchemaCompatibility.Incompatibility;
import org.jspecify.annotations.Nullable;

/**
 * A table of Avro schemas by id. Writers use only the <em>current</em> schemas. Readers also accept the
 * <em>retired</em> schemas of earlier releases and the <em>learned</em> schemas of later releases, and convert such
 * records to the current schema of the same full name by Avro's rules of schema resolution. Thread-safe.
 */
final class SchemaTable {

    private static final int SLOTS = 1_000;

    /** Are asked for an id that the table lacks. */
    final List<SchemaSource> sources = new CopyOnWriteArrayList<>();

    /** The schemas, at index id - {@link SchemaIds#BASE}. A map would box the id of every record that is read. */
    private final AtomicReferenceArray<@Nullable Schema> slots = new AtomicReferenceArray<>(SLOTS);

    private final Map<String, Integer> currentIds = new HashMap<>();

    /** For each id whose schema was offered to {@link #learn} in vain, the reason. */
    private final Map<Integer, String> unresolvable = new ConcurrentHashMap<>();

    /** @throws IllegalArgumentException if an id is used twice, or a retired schema cannot be resolved */
    SchemaTable(Map<Integer, Schema> current, Map<Integer, Schema> retired) {
        current.forEach((id, schema) -> {
            add(id, schema);
            if (currentIds.put(schema.getFullName(), id) != null) {
                throw new IllegalArgumentException("two current schemas of " + schema.getFullName());
            }
        });
        retired.forEach((id, schema) -> add(id, resolvable(schema)));
    }

    private void add(int id, Schema schema) {
        if (!isInRange(id)) {
            throw new IllegalArgumentException("schema id " + id + ", expected BASE + 1 to BASE + " + (SLOTS - 1));
        }
        if (!slots.compareAndSet(id - SchemaIds.BASE, null, schema)) {
            throw new IllegalArgumentException("schema id " + id + " is used twice");
        }
    }

    private static boolean isInRange(int id) {
        return id > SchemaIds.BASE && id < SchemaIds.BASE + SLOTS;
    }

    private Schema resolvable(Schema writer) {
        List<Incompatibility> found = SchemaCompatibility.checkReaderWriterCompatibility(currentOf(writer), writer)
                .getResult()
                .getIncompatibilities();
        if (!found.isEmpty()) {
            throw new IllegalArgumentException(writer.getName() + ": "
                    + found.getFirst().getType() + " " + found.getFirst().getMessage());
        }
        return writer;
    }

    /** Adds the schema of a later release, unless the id is taken, or Avro cannot resolve the schema. */
    void learn(int id, String json) {
        if (!isInRange(id) || slots.get(id - SchemaIds.BASE) != null) {
            return;
        }
        try {
            Schema schema = new Schema.Parser().setValidateDefaults(false).parse(json);
            slots.compareAndSet(id - SchemaIds.BASE, null, resolvable(schema));
        } catch (RuntimeException e) {
            // Avro reports a malformed schema with many different runtime exceptions.
            unresolvable.put(id, String.valueOf(e.getMessage()));
        }
    }

    /** Returns the id of the current schema that has the same full name as the given schema. */
    int idOf(Schema schema) {
        Integer id = currentIds.get(schema.getFullName());
        if (id == null) {
            throw new IllegalArgumentException("no schema id for " + schema.getFullName());
        }
        return id;
    }

    /** Returns the schema with this id, and asks the {@link #sources} for it if necessary. */
    Schema schemaOf(int id) throws UndecodableException {
        if (!isInRange(id)) {
            throw new UndecodableException("unknown schema id " + id);
        }
        Schema schema = slots.get(id - SchemaIds.BASE);
        if (schema == null) {
            sources.forEach(source -> source.lookUp(id));
            schema = slots.get(id - SchemaIds.BASE);
        }
        if (schema == null) {
            String reason = unresolvable.get(id);
            throw new UnknownSchemaException(
                    id, reason == null ? "is not stored" : "this release cannot resolve (" + reason + ")");
        }
        return schema;
    }

    /** Returns the current schema that has the same full name as the given writer schema. */
    Schema currentOf(Schema writer) {
        Schema current = slots.get(idOf(writer) - SchemaIds.BASE);
        return current == null ? writer : current;
    }

    /** Returns an unmodifiable snapshot of all schemas by id. */
    SortedMap<Integer, Schema> all() {
        SortedMap<Integer, Schema> all = new TreeMap<>();
        for (int slot = 0; slot < SLOTS; slot++) {
            Schema schema = slots.get(slot);
            if (schema != null) {
                all.put(SchemaIds.BASE + slot, schema);
            }
        }
        return Collections.unmodifiableSortedMap(all);
    }
}
