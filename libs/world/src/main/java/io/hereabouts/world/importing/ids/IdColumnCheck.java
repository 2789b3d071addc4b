package io.hereabouts.world.importing.ids;

import io.hereabouts.table.Ids;
import io.hereabouts.world.importing.FeatureReader;
import io.hereabouts.world.importing.IdHashSet;
import io.hereabouts.world.importing.RawFeature;
import io.hereabouts.world.importing.ReadProgress;
import io.hereabouts.world.importing.WorldFile;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Checks that each feature with a geometry has a value of its own in a guessed id column. Not thread-safe. */
final class IdColumnCheck {

    private final String column;
    private final IdHashSet seen = new IdHashSet();
    private @Nullable String failure;

    IdColumnCheck(String column) {
        this.column = column;
    }

    /** Checks a file that is not read for another purpose, up to the first feature that fails. */
    void read(WorldFile file, ReadProgress progress) {
        int count = 0;
        try (FeatureReader reader = file.open(progress)) {
            for (RawFeature raw = reader.nextRaw(); raw != null && failure == null; raw = reader.nextRaw()) {
                progress.featureEnded();
                progress.featuresHeld(++count);
                add(raw);
            }
        } catch (IOException _) {
            // The import will run into the same error and report it, so only the features before the error matter.
        }
    }

    void add(RawFeature raw) {
        String id = Ids.canonical(raw.properties().getOrDefault(column, ""));
        if (failure == null && raw.geometry() != null && (id.isEmpty() || !seen.add(id))) {
            failure = "In the column '" + column + "', " + raw.position()
                    + (id.isEmpty() ? " has no value." : " repeats an earlier value.")
                    + " Each place without an id of its own gets a new id. To use the column as it is, give --id.";
        }
    }

    /** Returns a note for the user if a feature has failed the check. */
    Optional<String> failure() {
        return Optional.ofNullable(failure);
    }
}
