package io.hereabouts.console.upload;

import io.hereabouts.console.world.IndexedWorld;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.text.Excerpt;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.world.StoredEntities;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.importing.Feature.Bad;
import io.hereabouts.world.importing.Feature.Entity;
import io.hereabouts.world.importing.FeatureReader;
import io.hereabouts.world.importing.IdRule;
import io.hereabouts.world.importing.ImportSummary;
import io.hereabouts.world.importing.WorldFile;
import io.hereabouts.world.writing.ImportEffect;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;

/**
 * The entities that were read from an uploaded file. They are all held in memory, so that an import is one change set:
 * either all entities are written, or none.
 *
 * @param byId the entities in the order of the file
 * @param rejections the first rejected features; the summary counts all of them
 */
record UploadedEntities(Map<EntityId, PhysicalEntity> byId, ImportSummary summary, List<Rejection> rejections) {

    static final UploadedEntities NONE =
            new UploadedEntities(Map.of(), new ImportSummary.Counter().summary(), List.of());

    static final int MAX_ENTITIES = 250_000;

    private static final int MAX_REJECTIONS = 200;
    private static final int MAX_TEXT_LENGTH = 400;
    private static final int MAX_SHOWN_FEATURES = 5_000;
    private static final int MAX_SHOWN_VERTICES = 250_000;

    /**
     * A feature or row that cannot be imported.
     *
     * @param position its position in the file, such as {@code line 17}
     */
    record Rejection(String position, @Nullable String id, String reason) {}

    /** An entity as the map of the import preview shows it. */
    record Shown(String id, @Nullable String name, @Nullable Geometry geometry) {}

    /**
     * Reads all entities of a file, or of its layers, into memory.
     *
     * @param maxBytes the maximum estimated heap size of the entities
     * @throws HttpStatusException 413 if the entities exceed {@code maxBytes} or {@link #MAX_ENTITIES}, or if as many
     *     features are rejected
     */
    static UploadedEntities read(List<WorldFile> files, Upload.Reading reading, long maxBytes) throws IOException {
        Map<EntityId, PhysicalEntity> byId = new LinkedHashMap<>();
        List<Rejection> rejections = new ArrayList<>();
        var counter = new ImportSummary.Counter();
        long bytes = 0;
        int rejected = 0;
        for (WorldFile file : files) {
            try (FeatureReader reader = file.open(reading)) {
                for (var next = reader.next(); next.isPresent(); next = reader.next()) {
                    reading.featureEnded();
                    counter.add(next.get());
                    if (next.get() instanceof Entity read) {
                        byId.put(read.entity().id(), read.entity());
                        bytes += IndexedWorld.bytes(read.entity());
                    } else if (next.get() instanceof Bad bad && rejected++ < MAX_REJECTIONS) {
                        String id = bad.id();
                        rejections.add(new Rejection(bad.position(), id == null ? null : cut(id), cut(bad.reason())));
                    }
                    if (rejected > MAX_ENTITIES) {
                        Rejection first = rejections.get(0);
                        throw new HttpStatusException(
                                413,
                                "More than " + MAX_ENTITIES + " features of the file are rejected. The first is at "
                                        + first.position() + ": " + first.reason());
                    }
                    if (bytes > maxBytes || byId.size() > MAX_ENTITIES) {
                        throw new HttpStatusException(
                                413,
                                "The file has more entities than the console can import at once; it stopped after "
                                        + (byId.size() - 1) + ". " + Upload.USE_THE_COMMAND);
                    }
                }
            }
        }
        return new UploadedEntities(byId, counter.summary(), rejections);
    }

    /**
     * Gives an entity its stored id if the world model has it only with {@linkplain IdRule#respelled another spelling}
     * of its id, as the command does.
     */
    UploadedEntities withStoredSpellings(StoredEntities world, List<String> idPrefixes)
            throws WorldUnavailableException {
        Set<String> ids = byId.keySet().stream().map(EntityId::value).collect(Collectors.toSet());
        Map<EntityId, PhysicalEntity> renamed = new HashMap<>();
        Set<EntityId> storedAsSpelled = new HashSet<>();
        world.scan(stored -> {
            String respelled = IdRule.respelled(stored.id().value(), idPrefixes);
            if (byId.containsKey(stored.id())) {
                storedAsSpelled.add(stored.id());
            } else if (ids.contains(respelled)) {
                PhysicalEntity imported = Objects.requireNonNull(byId.get(EntityId.of(respelled)));
                IdRule.withIdOf(stored, imported).ifPresent(each -> renamed.putIfAbsent(imported.id(), each));
            }
        });
        renamed.keySet().removeAll(storedAsSpelled);
        Map<EntityId, PhysicalEntity> kept = new LinkedHashMap<>();
        byId.forEach((id, imported) -> {
            PhysicalEntity entity = renamed.getOrDefault(id, imported);
            kept.put(entity.id(), entity);
        });
        return new UploadedEntities(kept, summary, rejections);
    }

    /** Compares the entities with those that have their ids in a world model. */
    ImportEffect effectOn(WorldModel world) throws WorldUnavailableException {
        var counter = new ImportEffect.Counter(byId.size(), summary.byCategory().keySet());
        world.entities(
                List.copyOf(byId.keySet()),
                stored -> counter.add(stored, Objects.requireNonNull(byId.get(stored.id()))));
        return counter.effect();
    }

    /** Returns the bounding box as west, south, east and north in degrees, or null if no entity has a geometry. */
    @Nullable
    List<Double> bbox() {
        Envelope box = new Envelope();
        byId.values().forEach(entity -> box.expandToInclude(entity.geometry().getEnvelopeInternal()));
        return box.isNull() ? null : List.of(box.getMinX(), box.getMinY(), box.getMaxX(), box.getMaxY());
    }

    /**
     * Returns the entities for the preview map: every n-th entity of the file, with n chosen to bound features and
     * vertices.
     */
    List<Shown> sample() {
        List<PhysicalEntity> all = List.copyOf(byId.values());
        long vertices =
                all.stream().mapToLong(each -> each.geometry().getNumPoints()).sum();
        int step = 1 + (int) Math.max((all.size() - 1) / MAX_SHOWN_FEATURES, vertices / MAX_SHOWN_VERTICES);
        List<Shown> sample = new ArrayList<>();
        for (int i = 0, shown = 0; i < all.size() && shown < MAX_SHOWN_VERTICES; i += step) {
            PhysicalEntity entity = all.get(i);
            sample.add(new Shown(
                    entity.id().value(),
                    entity.properties().displayName().map(UploadedEntities::cut).orElse(null),
                    entity.hasGeometry() ? entity.geometry() : null));
            shown += entity.geometry().getNumPoints();
        }
        return sample;
    }

    private static String cut(String text) {
        return Excerpt.of(text, MAX_TEXT_LENGTH);
    }
}
