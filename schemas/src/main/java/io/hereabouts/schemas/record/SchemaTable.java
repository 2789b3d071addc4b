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
 * A table of Avro schemas by id. Writers use only the <em>current</em> schemas. Readers also accept the
 * <em>retired</em> schemas of earlier releases and the <em>next</em> schemas of the following release, and convert such
 * records to the current schema of the same full name. The constructor checks that the schemas are compatible.
 * Immutable.
 */
final class SchemaTable {

    private static final int SLOTS = 1_000;

    /** The schemas, at index id - {@link SchemaIds#BASE}. A map would box the id of every record that is read. */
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
            // The next release must also be able to read the records that this release writes.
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
        // The leading fields must keep their positions, because routers read them without the schema.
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

    /** Returns the id of the current schema that has the same full name as the given schema. */
    int idOf(Schema schema) {
        Integer id = currentIds.get(schema.getFullName());
        if (id == null) {
            throw new IllegalArgumentException("no schema id for " + schema.getFullName());
        }
        return id;
    }

    /** Returns the schema with this id, whether it is current, retired or next. */
    Schema schemaOf(int id) throws UndecodableException {
        int slot = id - SchemaIds.BASE;
        if (slot < 0 || slot >= SLOTS) {
            throw new UndecodableException("unknown schema id " + id);
        }
        Schema schema = slots[slot];
        if (schema == null) {
            throw new UndecodableException("unknown schema id " + id
                    + "; a version of Hereabouts that is too old or too new wrote the record");
        }
        return schema;
    }

    /** Returns the current schema that has the same full name as the given writer schema. */
    Schema currentOf(Schema writer) {
        Schema current = slots[idOf(writer) - SchemaIds.BASE];
        return current == null ? writer : current;
    }

    /** Returns an unmodifiable map of all schemas by id. */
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

    /**
     * Returns an array that is true at index id - {@link SchemaIds#BASE} for each id whose schema has this full name.
     */
    boolean[] idsOf(String fullName) {
        boolean[] ids = new boolean[SLOTS];
        all().forEach((id, schema) ->
                ids[id - SchemaIds.BASE] = schema.getFullName().equals(fullName));
        return ids;
    }
}
