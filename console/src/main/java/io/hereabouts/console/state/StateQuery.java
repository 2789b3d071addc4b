package io.hereabouts.console.state;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.google.common.collect.Streams;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.state.StatePage.Cursor;
import io.hereabouts.console.state.StatePage.Match;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.runtime.http.AnswerBudget;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A query for one page of entities in a {@link StateTable}, sorted by id or by distance from an origin. Not
 * thread-safe.
 */
public final class StateQuery {

    /**
     * The maximum number of candidates from the spatial index or from a neighborhood that are sorted for each page.
     * With more candidates, it is cheaper to scan all entities in the order of their ids.
     */
    private static final int MAX_SORTED = 20_000;

    private final StateConditions selection;
    private final @Nullable Location origin;
    private final Cursor after;
    private final int limit;

    /**
     * Creates a query for one page of up to {@code limit} entities.
     *
     * @param origin the location by whose distance the entities are sorted; null to sort them by id
     * @param after the position in the result at which the previous page ended
     */
    StateQuery(StateConditions selection, @Nullable Location origin, Cursor after, int limit) {
        this.selection = selection;
        this.origin = origin;
        this.after = after;
        this.limit = limit;
    }

    StateConditions selection() {
        return selection;
    }

    /**
     * Runs the query. If the budget is exceeded, the page ends early, and the next page continues the search at that
     * position.
     *
     * @throws TooComplexException if the budget is exceeded before the search has made any progress
     */
    StatePage run(VisibleStates states, WorkBudget budget) {
        return run(states, budget, match -> true);
    }

    /**
     * Runs the query like {@link #run(VisibleStates, WorkBudget)}, and adds a Feature for each match to an array. The
     * page also ends when these Features have reached {@link AnswerBudget#PAGE_BYTES}.
     */
    StatePage run(VisibleStates states, WorkBudget budget, ArrayNode features, boolean hasNames) {
        AnswerBudget bytes = AnswerBudget.ofPage(Request.JSON);
        return run(states, budget, match -> {
            boolean fits = !bytes.isSpent();
            if (fits) {
                features.add(bytes.charge(match.feature(hasNames)));
            }
            return fits;
        });
    }

    private StatePage run(VisibleStates states, WorkBudget budget, Predicate<Match> accepts) {
        PageBuilder page = new PageBuilder(accepts);
        try {
            if (origin == null) {
                findById(states, budget, page);
            } else {
                findNearest(states, origin, budget, page);
            }
        } catch (TooComplexException e) {
            if (page.reached.equals(after)) {
                throw e;
            }
            page.hasMore = true;
        }
        return new StatePage(page.matches, page.hasMore ? page.reached : null);
    }

    private void findNearest(VisibleStates states, Location from, WorkBudget budget, PageBuilder page) {
        states.nearest(
                from,
                selection::mayMatchInside,
                entity -> selection.contains(entity, budget),
                budget,
                (entity, metres) -> !after.isBefore(new Cursor(metres, entity.id()))
                        || page.add(entity, OptionalDouble.of(metres)));
    }

    private void findById(VisibleStates states, WorkBudget budget, PageBuilder page) {
        for (StateRow entity : candidatesAfterCursor(states)) {
            if (!selection.contains(entity, budget)) {
                page.reached = new Cursor(0, entity.id());
            } else if (!page.add(entity, OptionalDouble.empty())) {
                return;
            }
        }
    }

    /** Returns the entities after the end of the previous page that could match the selection, sorted by id. */
    private Iterable<StateRow> candidatesAfterCursor(VisibleStates states) {
        List<EntityId> members = selection.entities().members();
        Optional<List<StateRow>> few = Optional.empty();
        if (members != null && members.size() <= MAX_SORTED) {
            few = Optional.of(members.stream()
                    .flatMap(id -> states.get(id.value()).stream())
                    .toList());
        } else if (!selection.entities().areas().isEmpty()) {
            few = states.candidates(selection::mayMatchInside, MAX_SORTED);
        }
        if (few.isPresent()) {
            return few.get().stream()
                    .filter(entity -> entity.id().compareTo(after.id()) > 0)
                    .sorted(Comparator.comparing(StateRow::id))
                    .toList();
        }
        String prefix = selection.entities().prefix();
        String first = after.id().compareTo(prefix) < 0 ? prefix : after.id();
        return () -> Streams.stream(states.rowsFrom(first).iterator())
                .filter(entity -> !entity.id().equals(after.id()))
                .takeWhile(entity -> entity.id().startsWith(prefix))
                .iterator();
    }

    private final class PageBuilder {

        private final List<Match> matches = new ArrayList<>();
        private final Predicate<Match> accepts;
        private Cursor reached = after;
        private boolean hasMore;

        PageBuilder(Predicate<Match> accepts) {
            this.accepts = accepts;
        }

        /** Adds a match, or returns false if the page is full. */
        boolean add(StateRow entity, OptionalDouble metres) {
            Match match = new Match(entity, metres);
            if (matches.size() == limit || !accepts.test(match)) {
                hasMore = true;
                return false;
            }
            matches.add(match);
            reached = new Cursor(metres.orElse(0), entity.id());
            return true;
        }
    }
}
