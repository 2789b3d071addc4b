package io.hereabouts.world.importing;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.table.Ids;
import io.hereabouts.world.importing.ImportRules.DuplicateIds;
import java.io.Closeable;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;

/**
 * A streaming reader that applies the import rules to the features of a file. It keeps no feature in memory. If the
 * file can contain duplicate ids, it keeps a hash of each id. Not thread-safe.
 */
public final class FeatureReader implements Closeable {

    private final RawFeature.Source source;
    private final ImportRules rules;
    private final IdHashSet seen = new IdHashSet();
    private final boolean idsAreUnique;
    private long count;

    public FeatureReader(RawFeature.Source source, ImportRules rules) {
        this.source = source;
        this.rules = rules;
        this.idsAreUnique =
                rules.ids().numbered() || (source.hasUniqueIds() && rules.ids().takesFeatureId());
    }

    /**
     * Returns the next feature, or empty at the end of the file.
     *
     * @throws IOException if the file is truncated, or so malformed that the rest cannot be read. The message names the
     *     file and the position. The features returned earlier remain valid.
     */
    public Optional<Feature> next() throws IOException {
        RawFeature raw = source.next();
        return raw == null ? Optional.empty() : Optional.of(toFeature(raw));
    }

    /** Returns the next feature without applying the import rules, or null at the end of the file. */
    public @Nullable RawFeature nextRaw() throws IOException {
        return source.next();
    }

    /** Returns whether the format or the rules guarantee that no id occurs twice in the file. */
    public boolean hasUniqueIds() {
        return idsAreUnique;
    }

    /** Applies the import rules to a feature. Call it once for each result of {@link #nextRaw}, in their order. */
    public Feature toFeature(RawFeature raw) {
        count++;
        RawFeature.Problem problem = raw.problem();
        // An unreadable part of the file may contain several features, so it does not get a numbered id either.
        boolean unreadable =
                problem != null && raw.id() == null && raw.properties().isEmpty();
        String id = unreadable ? null : rules.ids().apply(count, raw.id(), raw.properties());
        if (problem != null && problem.kind() == RawFeature.Kind.LEFT_OUT) {
            return new Feature.Skipped(raw.position(), id, problem.reason());
        }
        boolean moving = rules.moving() && problem != null && problem.kind() == RawFeature.Kind.NO_GEOMETRY;
        Geometry geometry = moving ? PhysicalEntity.NO_GEOMETRY : raw.geometry();
        if (geometry == null) {
            String reason = problem == null ? "no geometry" : problem.reason();
            boolean incomplete = problem != null && problem.kind() == RawFeature.Kind.INCOMPLETE;
            return new Feature.Bad(raw.position(), id, incomplete, reason);
        }
        if (id == null) {
            return bad(raw, null, "no id: " + rules.ids().whyNone(raw.properties()));
        }
        String column = rules.ids().property();
        if (column != null && Ids.isLostCell(raw.properties().getOrDefault(column, ""))) {
            return bad(
                    raw, null, "'" + raw.properties().get(column) + "' in '" + column + "' is a missing or rounded id");
        }
        try {
            return toFeature(raw, id, geometry);
        } catch (ValidatedGeometry.NotRepairedException e) {
            return new Feature.Bad(raw.position(), id, false, true, String.valueOf(e.getMessage()));
        } catch (IllegalArgumentException e) {
            return bad(raw, id, String.valueOf(e.getMessage()));
        }
    }

    private Feature toFeature(RawFeature raw, String id, Geometry geometry) {
        Set<Category> categories = rules.categories().apply(raw.properties(), Shape.of(geometry));
        if (categories.isEmpty()) {
            return new Feature.Skipped(raw.position(), id, "no category");
        }
        RawFeature.Problem repaired = raw.geometry() == null ? null : raw.problem();
        if (repaired != null && !rules.repair()) {
            return new Feature.Bad(raw.position(), id, false, true, repaired.reason());
        }
        ValidatedGeometry admitted = raw.geometry() == null
                ? new ValidatedGeometry(geometry, null)
                : rules.limitComplexity()
                        ? ValidatedGeometry.ofSent(geometry, rules.repair())
                        : ValidatedGeometry.of(geometry, rules.repair());
        PhysicalEntity entity = new PhysicalEntity(
                EntityId.of(id),
                admitted.geometry(),
                new TreeSet<>(categories),
                EntityProperties.withSpacesForControls(properties(raw)));
        boolean duplicate = !idsAreUnique && !seen.add(id);
        if (duplicate && rules.duplicateIds() == DuplicateIds.FIRST_WINS) {
            return new Feature.Skipped(raw.position(), id, "duplicate id");
        }
        if (duplicate && rules.duplicateIds() == DuplicateIds.REFUSE) {
            return bad(raw, id, "duplicate id");
        }
        return new Feature.Entity(
                raw.position(), entity, repaired == null ? admitted.repaired() : repaired.reason(), duplicate);
    }

    private Map<String, String> properties(RawFeature raw) {
        Map<String, String> properties = rules.ids().withoutId(raw.properties());
        String name = rules.nameProperty() == null ? null : raw.properties().get(rules.nameProperty());
        if (name == null || name.isEmpty()) {
            return properties;
        }
        Map<String, String> named = new HashMap<>(properties);
        String replaced = named.put("name", name);
        if (replaced != null && !replaced.isBlank() && !replaced.equals(name)) {
            named.putIfAbsent("original_name", replaced);
        }
        return named;
    }

    private static Feature.Bad bad(RawFeature raw, @Nullable String id, String reason) {
        return new Feature.Bad(raw.position(), id, false, reason);
    }

    @Override
    public void close() throws IOException {
        source.close();
    }
}
