package io.hereabouts.world.writing;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.importing.Feature;
import io.hereabouts.world.importing.FeatureReader;
import io.hereabouts.world.importing.ImportScope;
import io.hereabouts.world.importing.ImportSummary;
import io.hereabouts.world.importing.SourceUnavailableException;
import io.hereabouts.world.importing.WorldFile;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Imports files of entities into the world model. An invalid feature is reported, counted and skipped, and the import
 * continues.
 */
public final class WorldImport {

    /** Receives the progress and the problems of an import, on the importing thread. */
    public interface Progress {
        /** Reports that {@code bytes} of the file's {@code of} bytes have been read. */
        void read(String file, long bytes, long of);

        /** Reports an entity whose geometry was invalid and has been repaired. */
        void repaired(String file, Feature.Entity feature);

        /** Reports an entity that replaces an earlier entity of the same file, because both have the same id. */
        void duplicate(String file, Feature.Entity feature);

        /** Reports a feature that is invalid and has been skipped. */
        void bad(String file, Feature.Bad feature);
    }

    private WorldImport() {}

    /**
     * Reads the files in order, and passes their entities to the target. The caller must then call
     * {@link WorldTarget#finish}, and may make further changes before that.
     *
     * @param scope if present, records what was read, so that {@link #missing} can be called afterwards
     * @throws IOException if a file cannot be read to its end; the entities before the error have been passed to the
     *     target
     */
    public static ImportSummary run(
            List<WorldFile> files, WorldTarget target, Optional<ImportScope> scope, Progress progress)
            throws IOException, WorldUnavailableException {
        ImportSummary.Counter counter = new ImportSummary.Counter();
        for (WorldFile file : files) {
            try (FeatureReader reader = file.open((bytes, of) -> progress.read(file.name(), bytes, of))) {
                for (Optional<Feature> next = reader.next(); next.isPresent(); next = reader.next()) {
                    Feature feature = next.get();
                    counter.add(feature, files.size() > 1 || !reader.hasUniqueIds());
                    scope.ifPresent(c -> c.add(file, feature));
                    if (feature instanceof Feature.Entity read) {
                        target.upsert(read.entity());
                        if (read.repaired() != null) {
                            progress.repaired(file.name(), read);
                        }
                        if (read.duplicate()) {
                            progress.duplicate(file.name(), read);
                        }
                    } else if (feature instanceof Feature.Bad wrong) {
                        progress.bad(file.name(), wrong);
                    }
                }
                scope.ifPresent(c -> c.add(file));
            } catch (SourceUnavailableException e) {
                throw e;
            } catch (IOException e) {
                throw named(file, e);
            }
        }
        return counter.summary();
    }

    /** Adds the file's name to the message of an exception, because the messages of libraries usually lack it. */
    private static IOException named(WorldFile file, IOException e) {
        String message = e.getMessage() == null ? "the file is truncated or damaged" : e.getMessage();
        return message.contains(file.name()) ? e : new IOException(file.name() + ": " + message, e);
    }

    /**
     * Returns the ids of the entities that are in the world model and within the scope of an import, but were not in
     * the imported files.
     *
     * @throws IllegalStateException if a refused feature has no id, because that feature may describe any entity
     */
    public static SortedSet<EntityId> missing(WorldModel world, ImportScope scope) throws WorldUnavailableException {
        if (scope.withoutId() > 0) {
            throw new IllegalStateException(scope.withoutId()
                    + " refused features have no id, so the missing entities are unknown; nothing is deleted");
        }
        SortedSet<EntityId> missing = new TreeSet<>();
        world.scan(entity -> {
            if (scope.isMissing(entity)) {
                missing.add(entity.id());
            }
        });
        return missing;
    }
}
