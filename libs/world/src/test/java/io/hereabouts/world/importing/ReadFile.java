package io.hereabouts.world.importing;

import io.hereabouts.model.entity.PhysicalEntity;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** The result of reading a file to import: its entities, and its invalid and skipped features. */
public final class ReadFile {

    private final List<Feature> features = new ArrayList<>();
    private final SortedMap<String, PhysicalEntity> entities = new TreeMap<>();
    private final ImportSummary summary;

    private ReadFile(WorldFile file) throws IOException {
        ImportSummary.Counter counter = new ImportSummary.Counter();
        try (FeatureReader reader = file.open()) {
            for (Optional<Feature> next = reader.next(); next.isPresent(); next = reader.next()) {
                features.add(next.get());
                counter.add(next.get());
                if (next.get() instanceof Feature.Entity found) {
                    entities.put(found.entity().id().value(), found.entity());
                }
            }
        }
        summary = counter.summary();
    }

    public static ReadFile of(WorldFile file) throws IOException {
        return new ReadFile(file);
    }

    public ImportSummary summary() {
        return summary;
    }

    public Map<String, PhysicalEntity> entities() {
        return entities;
    }

    public Set<String> ids() {
        return entities.keySet();
    }

    /** Returns the entity with this id, which must exist. */
    public PhysicalEntity entity(String id) {
        return Objects.requireNonNull(entities.get(id), id);
    }

    /** Returns the categories and the geometry of an entity as one string. */
    public String text(String id) {
        return entity(id).categories() + " " + entity(id).geometry();
    }

    /** Returns the invalid features, in file order. */
    public List<Feature.Bad> bad() {
        return features.stream()
                .filter(f -> f instanceof Feature.Bad)
                .map(f -> (Feature.Bad) f)
                .toList();
    }

    /** Returns {@code id: reason} for each invalid feature, in file order. */
    public List<String> problems() {
        return bad().stream().map(b -> b.id() + ": " + b.reason()).toList();
    }

    /** Returns the skipped features, in file order. */
    public List<Feature.Skipped> skipped() {
        return features.stream()
                .filter(f -> f instanceof Feature.Skipped)
                .map(f -> (Feature.Skipped) f)
                .toList();
    }
}
