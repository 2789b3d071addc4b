package io.hereabouts.console.history;

import io.hereabouts.console.history.FixSearches.Place;
import io.hereabouts.console.state.EntitySelection;
import io.hereabouts.console.state.SelectionParser;
import io.hereabouts.history.FieldSearch;
import io.hereabouts.history.HistoryException;
import io.hereabouts.history.HistoryPage;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.MessageSelection;
import io.hereabouts.history.TimeRange;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.world.WorldUnavailableException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The entities of the history that one request selects, among those that its caller may read. The history supplies the
 * ids in batches, and the world model their categories and fixed places, so a selection can have any size. Not
 * thread-safe.
 */
final class SelectedEntities {

    private static final int BATCH_SIZE = 200;
    private static final int MAX_AT_ONCE = 250_000;

    /** @param standsInArea whether the world model places the entity in the area, and it has no fix in the range */
    record Member(EntityId id, boolean standsInArea) {}

    /** @param last the id after which the next batch begins; null if there is none */
    record Batch(List<Member> members, @Nullable String last) {}

    private final SelectionParser parser;
    private final EntitySelection selection;
    private final @Nullable EntityId entity;
    private final HistoryQueries history;
    private final TimeRange range;
    private final @Nullable Area area;
    private final FixSearches.Results searches;

    /**
     * @param entity the only entity that can be selected, if the request names one
     * @param history queries that are limited to the caller, the prefix and that entity
     */
    SelectedEntities(
            SelectionParser parser,
            EntitySelection selection,
            @Nullable EntityId entity,
            HistoryQueries history,
            TimeRange range,
            FixSearches.Results searches) {
        this.searches = searches;
        this.parser = parser;
        this.selection = selection;
        this.entity = entity;
        this.history = history;
        this.range = range;
        this.area = selection.area();
    }

    /** Returns queries that apply the id and the prefix, but neither the category, the neighborhood nor the area. */
    HistoryQueries history() {
        return history;
    }

    @Nullable
    Area area() {
        return area;
    }

    /** Returns whether the request has no condition. */
    boolean isEverything() {
        return entity == null && selection.isAll();
    }

    /** Adds the warnings about probable mistakes in the selection, and about what it cannot select. */
    void warn(HistoryAnswer answer) throws WorldUnavailableException {
        warnOfMistakes(answer);
        if (selection.testsFixedPlaces() && !parser.seesWorld()) {
            answer.warn("the area selects no fixed sensor, because their places need the permission read-world");
        }
    }

    void warnOfMistakes(HistoryAnswer answer) throws WorldUnavailableException {
        parser.warnings(selection, /* isEmpty= */ false).forEach(answer::warn);
        answer.warnIfEmpty(
                () -> parser.warnings(selection, /* isEmpty= */ true).stream().findFirst());
        if (entity == null && !selection.prefix().isEmpty()) {
            answer.warnIfEmpty(() -> history.ids(TimeRange.ALL, "", 1).items().isEmpty()
                    ? Optional.of("prefix: no recorded entity has an id that begins with '" + selection.prefix() + "'")
                    : Optional.empty());
        }
    }

    /** Returns whether the request has a neighborhood without members. */
    boolean hasEmptyNeighborhood() {
        return selection.members() != null && selection.members().isEmpty();
    }

    /**
     * Returns the next entities that meet all conditions except the area.
     *
     * @param after an id of an earlier batch, or an empty string
     * @param reach entities without a row in this range may be omitted
     */
    Batch after(String after, TimeRange reach) throws HistoryException, WorldUnavailableException {
        List<EntityId> known = entity == null ? selection.members() : List.of(entity);
        HistoryPage<EntityId> page;
        if (known == null) {
            page = history.ids(reach, after, BATCH_SIZE);
        } else {
            int found = after.isEmpty() ? -1 : Collections.binarySearch(known, EntityId.of(after));
            // A cursor must not show the id of a member that the caller may not read.
            List<EntityId> ids = known.subList(found < 0 ? -found - 1 : found + 1, known.size()).stream()
                    .filter(history::isAbout)
                    .limit(BATCH_SIZE + 1)
                    .toList();
            page = new HistoryPage<>(ids.subList(0, Math.min(BATCH_SIZE, ids.size())), ids.size() > BATCH_SIZE);
        }
        return new Batch(
                membersAmong(page.items()),
                page.hasMore() ? page.items().getLast().value() : null);
    }

    /** Returns those of some entities that meet all conditions except the area. */
    List<Member> membersAmong(List<EntityId> ids) throws HistoryException, WorldUnavailableException {
        Map<EntityId, PhysicalEntity> physical =
                selection.category() == null && !selection.testsFixedPlaces() ? Map.of() : parser.lookUp(ids);
        List<Member> members = new ArrayList<>();
        for (EntityId id : ids) {
            PhysicalEntity each = physical.get(id);
            if (history.isAbout(id) && selection.accepts(id.value(), each)) {
                boolean standsInArea = selection.testsFixedPlaces()
                        && each != null
                        && selection.placesInArea(each)
                        && !searches.hasFix(
                                id,
                                Place.ANYWHERE,
                                () -> !history.track(id, range, null, 1).items().isEmpty());
                members.add(new Member(id, standsInArea));
            }
        }
        return members;
    }

    /** Returns whether an entity stands in the area, or had a fix there during the range. True without an area. */
    boolean wasInArea(Member member) throws HistoryException {
        return area == null
                || member.standsInArea()
                || searches.hasFix(
                        member.id(),
                        Place.IN_AREA,
                        () -> !history.about(new EntityPattern(member.id().value(), /* prefix= */ false))
                                .entities(area, range, null, 1)
                                .items()
                                .isEmpty());
    }

    /** Returns the rows whose entities are selected. */
    <T> List<T> among(List<T> rows, Function<T, String> entityOf) throws HistoryException, WorldUnavailableException {
        Set<String> ids = new HashSet<>();
        for (Member member : membersAmong(idsOf(rows, entityOf))) {
            if (wasInArea(member)) {
                ids.add(member.id().value());
            }
        }
        return rows.stream().filter(row -> ids.contains(entityOf.apply(row))).toList();
    }

    /** Like {@link #among}, for rows whose entities are known to have been in the area. */
    <T> List<T> amongThoseInArea(List<T> rows, Function<T, String> entityOf)
            throws HistoryException, WorldUnavailableException {
        Set<String> ids = membersAmong(idsOf(rows, entityOf)).stream()
                .map(member -> member.id().value())
                .collect(Collectors.toSet());
        return rows.stream().filter(row -> ids.contains(entityOf.apply(row))).toList();
    }

    private static <T> List<EntityId> idsOf(List<T> rows, Function<T, String> entityOf) {
        return rows.stream().map(entityOf).distinct().map(EntityId::of).toList();
    }

    /**
     * Returns the ids of all selected entities that may have rows in the range.
     *
     * @throws TooComplexException if more than 250,000 entities would have to be tested for the area, or are selected
     */
    List<EntityId> all() throws HistoryException, WorldUnavailableException {
        List<EntityId> ids = new ArrayList<>();
        for (Member member : members(range, _ -> true)) {
            if (wasInArea(member)) {
                ids.add(member.id());
            }
        }
        return ids;
    }

    /** Returns the messages of all selected entities together; see {@link #after} for {@code reach}. */
    MessageSelection messages(@Nullable TopicFilter topic, TimeRange reach)
            throws HistoryException, WorldUnavailableException {
        if (entity != null || selection.members() != null || selection.category() != null) {
            return messagesOf(members(reach, _ -> true), topic);
        }
        Set<String> standing =
                !selection.testsFixedPlaces() ? Set.of() : standing(members(reach, Member::standsInArea));
        return new MessageSelection(range, null, area, standing, topic);
    }

    /**
     * Returns the fields that no message of the selected entities has during {@code reach}. Returns no field if that
     * cannot be decided by one query, because the result is only for a warning.
     */
    List<String> missingFields(FieldSearch search, @Nullable TopicFilter topic, TimeRange reach)
            throws HistoryException, WorldUnavailableException {
        try {
            return search.fields().isEmpty()
                    ? List.of()
                    : history.missingFields(messages(topic, reach).during(reach), search);
        } catch (TooComplexException e) {
            return List.of();
        } catch (HistoryException e) {
            if (e.reason() != HistoryException.Reason.TIMED_OUT) {
                throw e;
            }
            return List.of();
        }
    }

    /** Returns those messages of some members that are in the area. */
    MessageSelection messagesOf(List<Member> members, @Nullable TopicFilter topic) {
        return new MessageSelection(range, members.stream().map(Member::id).toList(), area, standing(members), topic);
    }

    private static Set<String> standing(List<Member> members) {
        return members.stream()
                .filter(Member::standsInArea)
                .map(member -> member.id().value())
                .collect(Collectors.toSet());
    }

    private List<Member> members(TimeRange reach, Predicate<Member> test)
            throws HistoryException, WorldUnavailableException {
        List<Member> members = new ArrayList<>();
        for (String after = ""; after != null; ) {
            Batch batch = after(after, reach);
            batch.members().stream().filter(test).forEach(members::add);
            if (members.size() > MAX_AT_ONCE && selection.members() == null) {
                throw new TooComplexException("the selection has more than " + MAX_AT_ONCE
                        + " entities; divide it into several requests, each with a longer prefix or a smaller area");
            }
            after = batch.last();
        }
        return members;
    }
}
