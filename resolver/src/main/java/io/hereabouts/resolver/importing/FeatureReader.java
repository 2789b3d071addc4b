package io.hereabouts.resolver.importing;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.resolver.importing.ImportRules.DuplicateIds;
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
 * Reads a file feature by feature and keeps none of them. Only their ids are noted, if there can be duplicates. For one
 * thread.
 */
public final class FeatureReader implements Closeable {

    private final RawFeature.Source source;
    private final ImportRules rules;
    private final IdHashSet seen = new IdHashSet();
    private final boolean idsAreUnique;
    private long count;

    /** Reads what the source gives, by these rules. */
    public FeatureReader(RawFeature.Source source, ImportRules rules) {
        this.source = source;
        this.rules = rules;
        this.idsAreUnique =
                rules.ids().numbered() || (source.hasUniqueIds() && rules.ids().takesFeatureId());
    }

    /**
     * The next feature, or empty after the last one.
     *
     * @throws IOException if the file breaks off, or is malformed so that what follows cannot be read; the message
     *     names file and position. What was read before is complete
     */
    public Optional<Feature> next() throws IOException {
        RawFeature raw = source.next();
        return raw == null ? Optional.empty() : Optional.of(toFeature(raw));
    }

    /** As {@link #next}, but returns the feature before any rule is applied, and null after the last one. */
    public @Nullable RawFeature nextRaw() throws IOException {
        return source.next();
    }

    private Feature toFeature(RawFeature raw) {
        count++;
        RawFeature.Problem problem = raw.problem();
        // what cannot be read may be several features, so it has no number either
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
            return bad(raw, null, "no id: " + rules.ids().whyNone());
        }
        try {
            return toFeature(raw, id, geometry);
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
            return bad(raw, id, repaired.reason());
        }
        ValidatedGeometry admitted = raw.geometry() == null
                ? new ValidatedGeometry(geometry, null)
                : rules.limitComplexity()
                        ? ValidatedGeometry.ofSent(geometry, rules.repair())
                        : ValidatedGeometry.of(geometry, rules.repair());
        PhysicalEntity entity = new PhysicalEntity(
                EntityId.of(id), admitted.geometry(), new TreeSet<>(categories), new EntityProperties(properties(raw)));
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
        Map<String, String> properties = rules.ids().others(raw.properties());
        String name = rules.nameProperty() == null ? null : raw.properties().get(rules.nameProperty());
        if (name == null || name.isEmpty()) {
            return properties;
        }
        Map<String, String> named = new HashMap<>(properties);
        named.put("name", name);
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
