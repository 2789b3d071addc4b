package io.hereabouts.console.history;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.world.WorldIndex;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.security.Permission;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Looks up the names of the entities and geofences in an answer from the history. Thread-safe. */
final class DisplayNames {

    private final WorldModel world;

    /** Without this cache, each open page would query the world model for the same ids every second. */
    private final Cache<String, Optional<String>> cachedNames = Caffeine.newBuilder()
            .expireAfterWrite(Duration.ofSeconds(10))
            .maximumSize(20_000)
            .build();

    DisplayNames(WorldModel world) {
        this.world = world;
    }

    /** Returns the display names by id, or none if the caller may not read the world model. */
    Map<String, String> of(Stream<String> entities, Request request, HistoryAnswer answer) {
        if (!request.caller().may(Permission.READ_WORLD)) {
            return Map.of();
        }
        List<String> ids = entities.distinct().toList();
        Map<String, Optional<String>> known = new HashMap<>(cachedNames.getAllPresent(ids));
        Map<String, Optional<String>> missing = new HashMap<>();
        ids.stream().filter(id -> !known.containsKey(id)).forEach(id -> missing.put(id, Optional.empty()));
        try {
            if (!missing.isEmpty()) {
                world.entities(
                        missing.keySet().stream().map(EntityId::of).toList(),
                        entity -> missing.put(entity.id().value(), Optional.ofNullable(WorldIndex.name(entity))));
                cachedNames.putAll(missing);
                known.putAll(missing);
            }
        } catch (WorldUnavailableException e) {
            answer.warn("the names of entities are missing: " + e.getMessage());
        }
        Map<String, String> names = new HashMap<>();
        known.forEach((id, name) -> name.ifPresent(text -> names.put(id, text)));
        return names;
    }

    /** Returns the same pages, in whose rows {@code entityName} is the name of {@code entity}. */
    Pages addedTo(Pages pages, Request request, HistoryAnswer answer) {
        return (after, limit) -> {
            Pages.Items page = pages.read(after, limit);
            Map<String, String> names =
                    of(page.list().stream().map(row -> row.path("entity").asText()), request, answer);
            page.list()
                    .forEach(row ->
                            row.put("entityName", names.get(row.path("entity").asText())));
            return page;
        };
    }
}
