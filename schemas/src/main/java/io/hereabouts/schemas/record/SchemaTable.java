package io.hereabouts.schemas.record;

import io.hereabouts.schemas.avro.Publication;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.SchemaCompatibility.SchemaCompatibilityType;
import org.apache.avro.SchemaCompatibility.SchemaPairCompatibility;
import org.jspecify.annotations.Nullable;

/**
 * Schema ids and their schemas. Writers use only current schemas. Readers also know the retired and the next ones; a
 * record written with one of these is read as the current schema of the same full name. Immutable.
 */
final class SchemaTable {

    private static final int SLOTS = 1_000;

    /** At id - {@link SchemaIds#BASE}. A map would box the id of each record that is read. */
    private final @Nullable Schema[] slots = new Schema[SLOTS];

    private final Map<String, Integer> currentIds = new HashMap<>();

    SchemaTable(Map<Integer, Schema> current, Map<Integer, Schema> retired, Map<Integer, Schema> next) {
        current.forEach((id, schema) -> {
            add(id, schema, "current");
            if (currentIds.put(schema.getFullName(), id) != null) {
                throw new IllegalArgumentException("two current schemas of " + schema.getFullName());
            }
        });
        retired.forEach((id, schema) -> readOnly(id, schema, "retired"));
        next.forEach((id, schema) -> {
            readOnly(id, schema, "next");
            // the release that writes it has to read what this one writes
            requireReadable(id, "current", schema, currentOf(schema));
        });
    }

    private void add(int id, Schema schema, String kind) {
        int slot = id - SchemaIds.BASE;
        if (slot < 1 || slot >= SLOTS) {
            throw new IllegalArgumentException("schema id " + id + ", expected BASE + 1 to BASE + " + (SLOTS - 1));
        }
        if (slots[slot] != null) {
            throw new IllegalArgumentException("schema id " + id + " is " + kind + " and something else");
        }
        slots[slot] = schema;
    }

    private void readOnly(int id, Schema schema, String kind) {
        add(id, schema, kind);
        Schema current = currentOf(schema);
        requireReadable(id, kind, current, schema);
        // routers read these without the schema
        int fixed = current.equals(Publication.getClassSchema()) ? 3 : 1;
        for (int i = 0; i < fixed; i++) {
            if (!current.getFields()
                    .get(i)
                    .name()
                    .equals(schema.getFields().get(i).name())) {
                throw new IllegalArgumentException("schema id " + id + " (" + kind + ") begins with '"
                        + schema.getFields().get(i).name() + "', expected '"
                        + current.getFields().get(i).name() + "' as in the current " + current.getName());
            }
        }
    }

    private static void requireReadable(int id, String kind, Schema reader, Schema writer) {
        SchemaPairCompatibility found = SchemaCompatibility.checkReaderWriterCompatibility(reader, writer);
        if (found.getType() != SchemaCompatibilityType.COMPATIBLE) {
            throw new IllegalArgumentException("schema id " + id + ": what the " + kind + " " + writer.getName()
                    + " writes cannot be read, expected a default for each field that only the reader has: "
                    + found.getResult().getIncompatibilities());
        }
    }

    /** The id that a record of this name is written with. */
    int idOf(Schema schema) {
        Integer id = currentIds.get(schema.getFullName());
        if (id == null) {
            throw new IllegalArgumentException("no schema id for " + schema.getFullName());
        }
        return id;
    }

    /** The schema that a record with this id was written with. */
    Schema schemaOf(int id) throws UndecodableException {
        int slot = id - SchemaIds.BASE;
        Schema schema = slot >= 0 && slot < SLOTS ? slots[slot] : null;
        if (schema == null) {
            throw new UndecodableException("unknown schema id " + id);
        }
        return schema;
    }

    /** The current schema of the writer's name. */
    Schema currentOf(Schema writer) {
        Schema current = slots[idOf(writer) - SchemaIds.BASE];
        return current == null ? writer : current;
    }

    /** Every schema by its id. Unmodifiable. */
    SortedMap<Integer, Schema> all() {
        SortedMap<Integer, Schema> all = new TreeMap<>();
        for (int slot = 0; slot < SLOTS; slot++) {
            Schema schema = slots[slot];
            if (schema != null) {
                all.put(SchemaIds.BASE + slot, schema);
            }
        }
        return Collections.unmodifiableSortedMap(all);
    }

    /** An array that is true at id - {@link SchemaIds#BASE} for each id, current or not, of this full name. */
    boolean[] idsOf(String fullName) {
        boolean[] ids = new boolean[SLOTS];
        all().forEach((id, schema) ->
                ids[id - SchemaIds.BASE] = schema.getFullName().equals(fullName));
        return ids;
    }
}
