package io.hereabouts.world.importing.ids;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.ops.TemporaryFiles;
import io.hereabouts.table.KnownIds;
import io.hereabouts.world.StoredEntities;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.importing.RawFeature;
import io.hereabouts.world.importing.ReadProgress;
import io.hereabouts.world.importing.WorldFile;
import io.hereabouts.world.importing.guess.IdGuess;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;

/**
 * The fingerprints of the stored entities. The world model is read once, when it is first needed. The fingerprints are
 * kept in a temporary file, so that they need not fit into memory. Not thread-safe.
 */
final class StoredPlaces implements Closeable {

    private static final int BUFFER_BYTES = 1 << 16;
    private static final int FIELD_BYTES = Integer.BYTES + Place.BYTES + Long.BYTES;

    /** The number of features in which {@link #idsOf} looks for stored ids. */
    private static final int SAMPLED_FEATURES = 1_000;

    /** @param idProperty the hash of the property from which the id was taken, with its value; 0 if there is none */
    record Stored(String id, SortedSet<Category> categories, Place place, long idProperty) {

        static Stored of(PhysicalEntity entity) {
            String id = entity.id().value();
            String bareId = id.substring(id.lastIndexOf('/') + 1);
            String idColumn = null;
            for (Map.Entry<String, String> property :
                    entity.properties().values().entrySet()) {
                if (property.getValue().equals(bareId)
                        && (idColumn == null || property.getKey().compareTo(idColumn) < 0)) {
                    idColumn = property.getKey();
                }
            }
            long idProperty = idColumn == null ? 0 : cell(idColumn, bareId);
            return new Stored(id, entity.categories(), Place.of(entity), idProperty);
        }

        /** Returns the id up to its last slash, or an empty string if it has none. */
        String prefix() {
            return id.substring(0, id.lastIndexOf('/') + 1);
        }

        boolean isIn(Set<String> topCategories) {
            return categories.stream().anyMatch(category -> topCategories.contains(category.topLevel()));
        }
    }

    private final StoredEntities world;

    /** Each combination of categories that occurs, with its number in the file, in the order of the numbers. */
    private final Map<SortedSet<Category>, Integer> categoryNumbers = new LinkedHashMap<>();

    private @Nullable Path spool;
    private long size;

    StoredPlaces(StoredEntities world) {
        this.world = world;
    }

    boolean isEmpty() throws IOException, WorldUnavailableException {
        read();
        return size == 0;
    }

    void scan(Consumer<Stored> each) throws IOException, WorldUnavailableException {
        try (var in = new DataInputStream(new BufferedInputStream(Files.newInputStream(read()), BUFFER_BYTES))) {
            List<SortedSet<Category>> categories = List.copyOf(categoryNumbers.keySet());
            ByteBuffer fields = ByteBuffer.allocate(FIELD_BYTES);
            for (long i = 0; i < size; i++) {
                String id = in.readUTF();
                in.readFully(fields.clear().array());
                each.accept(new Stored(id, categories.get(fields.getInt()), Place.readFrom(fields), fields.getLong()));
            }
        }
    }

    /** Returns the cells at the beginning of a file from which an earlier import took the ids of the same places. */
    KnownIds idsOf(WorldFile file, ReadProgress progress) throws IOException, WorldUnavailableException {
        List<Place> places = new ArrayList<>();
        HashIndex rowsByCell = new HashIndex();
        for (RawFeature raw : IdGuess.sample(file, progress, SAMPLED_FEATURES)) {
            raw.properties().forEach((column, value) -> rowsByCell.put(cell(column, value), places.size()));
            Geometry geometry = Objects.requireNonNullElse(raw.geometry(), PhysicalEntity.NO_GEOMETRY);
            places.add(Place.of(geometry, new EntityProperties(raw.properties())));
        }
        HashIndex known = new HashIndex();
        scan(stored -> {
            int row = rowsByCell.get(stored.idProperty());
            if (row >= 0 && places.get(row).isSameAs(stored.place())) {
                known.put(stored.idProperty(), row);
            }
        });
        return (column, value) -> known.contains(cell(column, value));
    }

    private static long cell(String column, String value) {
        return HashIndex.combine(HashIndex.hash(column), HashIndex.hash(value));
    }

    /** Returns the temporary file, which the first call writes. */
    private Path read() throws IOException, WorldUnavailableException {
        if (spool != null) {
            return spool;
        }
        try {
            spool = TemporaryFiles.createFile(TemporaryFiles.DIRECTORY, "places");
            try (var out = new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(spool), BUFFER_BYTES))) {
                world.scan(entity -> write(Stored.of(entity), out));
            } catch (UncheckedIOException e) {
                throw e.getCause();
            }
            return spool;
        } catch (IOException e) {
            throw new IOException(TemporaryFiles.cannotKeep("the stored places", e), e);
        }
    }

    private void write(Stored stored, DataOutputStream out) {
        ByteBuffer fields = ByteBuffer.allocate(FIELD_BYTES);
        fields.putInt(categoryNumbers.computeIfAbsent(stored.categories(), _ -> categoryNumbers.size()));
        stored.place().writeTo(fields);
        try {
            out.writeUTF(stored.id());
            out.write(fields.putLong(stored.idProperty()).array());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        size++;
    }

    /** Deletes the temporary file. */
    @Override
    public void close() throws IOException {
        if (spool != null) {
            Files.deleteIfExists(spool);
        }
    }
}
