package io.hereabouts.bridge.event;

import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.mqtt.FixSources;
import io.hereabouts.schemas.mqtt.ItemRemoval;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The entities that one request to forget selects, with their replayed trips. Immutable. */
public final class ForgottenEntities {

    /** Returns the ids of the entities, given the names of all moving things. */
    private final Function<Set<String>, Stream<String>> ids;

    /** The time of the newest fix that is forgotten. */
    private final long until;

    /** The item that a feed has removed; null if the entities are forgotten whoever has published about them. */
    private final @Nullable ItemRemoval item;

    private ForgottenEntities(Function<Set<String>, Stream<String>> ids, long until, @Nullable ItemRemoval item) {
        this.item = item;
        this.until = until;
        this.ids = ids;
    }

    public static ForgottenEntities only(String entity) {
        return expired(entity, Long.MAX_VALUE);
    }

    /**
     * Selects an entity unless it has a fix after its expiry. A tracker that lags can report an expiry after the entity
     * has returned.
     *
     * @param time the time of the expiry, in milliseconds since 1970
     */
    public static ForgottenEntities expired(String entity, long time) {
        return new ForgottenEntities(things -> Stream.of(entity), time, null);
    }

    /** Selects an entity where only the items of feeds have given its fixes, and this item was the last of them. */
    public static ForgottenEntities ofItem(String entity, ItemRemoval item) {
        return new ForgottenEntities(things -> Stream.of(entity), Long.MAX_VALUE, item);
    }

    /**
     * Selects the entities of one partition of {@code publications} whose ids have a prefix. Each partition has its own
     * copy of such a request, and only that copy is in order with the fixes of these entities.
     */
    public static ForgottenEntities withPrefix(String prefix, int partition, int partitions) {
        // The names of publishers begin with a control character.
        return new ForgottenEntities(
                things -> things.stream()
                        .map(thing ->
                                thing.startsWith(Events.REPLAYED) ? thing.substring(Events.REPLAYED.length()) : thing)
                        .filter(id -> id.startsWith(prefix) && !Character.isISOControl(id.charAt(0)))
                        .filter(id ->
                                Partitions.partitionOf(id.getBytes(StandardCharsets.UTF_8), partitions) == partition)
                        .sorted()
                        .distinct(),
                Long.MAX_VALUE,
                null);
    }

    /** Takes the forgotten sources of fixes out of one of the {@link #statesIn}, and returns whether it must end. */
    boolean removeSourcesFrom(ThingIndex.State state) {
        state.sources = item == null ? FixSources.NONE : FixSources.without(state.sources, item);
        return state.sources == FixSources.NONE && (item == null || item.last());
    }

    List<ThingIndex.State> statesIn(ThingIndex index) {
        return ids.apply(index.things())
                .flatMap(id -> Stream.of(id, Events.REPLAYED + id))
                .flatMap(thing -> index.statesOf(thing).stream())
                .filter(state -> state.last.time() <= until)
                .toList();
    }
}
