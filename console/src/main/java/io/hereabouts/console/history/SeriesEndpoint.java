package io.hereabouts.console.history;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Lists;
import io.hereabouts.console.http.Request;
import io.hereabouts.history.FieldSearch;
import io.hereabouts.history.HistoryException;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.Measure;
import io.hereabouts.history.MessageSelection;
import io.hereabouts.history.SeriesKind;
import io.hereabouts.history.Steps;
import io.hereabouts.history.TimeRange;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.world.WorldUnavailableException;
import java.util.List;
import java.util.Optional;

/** Answers the requests for a series: of one or several fields, and of each entity or of all together. Thread-safe. */
record SeriesEndpoint(Selections selections, Coverages coverages, Misspellings misspellings, DisplayNames names) {

    /** The most steps of a series that has pages, which bounds the queries for an entity without any message. */
    private static final int MAX_STEPS_IN_PAGES = 10_000_000;

    /** The most steps of all fields in one window, which keeps a page far below the limit of an answer. */
    private static final int MAX_CELLS = 2 * HistoryParameters.MAX_STEPS;

    /** Finds some of the selected entities, whose latest payloads can suggest a field. */
    private interface Examples {
        List<EntityId> find() throws HistoryException, WorldUnavailableException;
    }

    void answer(Request request, HistoryQueries readable, HistoryParameters parameters, HistoryAnswer answer)
            throws Exception {
        TimeRange range = parameters.range();
        SelectedEntities selected = selections.of(request, readable, range);
        boolean isByEntity = parameters.read("by", SeriesEndpoint::isEntity).orElse(false);
        if (selected.isEverything() && !isByEntity) {
            throw new HttpStatusException(
                    400, "entity: is required, unless prefix, category, within, bbox or by=entity is given");
        }
        HistoryQueries history = selected.history();
        List<Measure> measures = parameters.measures(HistoryParameters.fields(request));
        Measure first = measures.getFirst();
        // A program that asks for a plain series does not expect further pages.
        boolean hasPages = isByEntity
                || measures.size() > 1
                || answer.isWholeFile()
                || parameters.has("limit")
                || parameters.has("after");
        Steps steps = parameters.steps(hasPages ? MAX_STEPS_IN_PAGES : HistoryParameters.MAX_STEPS);
        TopicFilter topic = parameters.topic();
        TimeRange reach = first.reach(range);
        SeriesTable table = new SeriesTable(history, measures, steps, isByEntity, parameters.now());
        StepWindows windows = new StepWindows(range, steps, Math.min(answer.limit(), MAX_CELLS / measures.size()));

        Pages pages;
        List<EntityId> listed;
        if (isByEntity) {
            listed = null;
            PagesByEntity.Rows rows = (member, position, _, budget) -> windows.read(position, window -> {
                MessageSelection messages =
                        selected.messagesOf(List.of(member), topic).during(window);
                List<ObjectNode> found = table.rows(messages, () -> PagesByEntity.rowOf(member.id()));
                found.forEach(budget::charge);
                return found;
            });
            pages = names.addedTo(new PagesByEntity(selected, reach, windows.size(), rows), request, answer);
        } else {
            MessageSelection messages = selected.messages(topic, reach);
            listed = messages.entities();
            StepWindows.Query query = window -> table.rows(messages.during(window), Request.JSON::createObjectNode);
            pages = (after, _) -> hasPages ? windows.read(after, query) : new Pages.Items(query.rowsIn(range), null);
        }

        EntityId entity = parameters.id("entity");
        selected.warn(answer);
        if (first.kind() != SeriesKind.DISTANCE) {
            answer.needReadings();
        }
        Examples examples = () -> listed != null
                ? listed
                : Lists.transform(selected.after("", reach).members(), SelectedEntities.Member::id);
        answer.warnIfEmpty(() -> {
            Optional<String> reason = selected.hasEmptyNeighborhood()
                    ? Optional.of("the neighborhood has no entities")
                    : table.whyEmpty(first).or(() -> misspellings.ofEntity(request, "entity", entity));
            return reason.isPresent() ? reason : Optional.of(whyEmpty(request, first, examples.find()));
        });
        answer.warnIfEmpty(() -> entity == null || table.whyEmpty(first).isPresent()
                ? Optional.empty()
                : MessageEndpoints.otherDay(history, entity, range));
        answer.send(
                () -> first.kind() == SeriesKind.DISTANCE
                        ? coverages.ofPositions(readable, entity, parameters.ofCoverage())
                        : coverages.ofReadings(readable, entity, parameters.ofCoverage()),
                (after, limit) -> {
                    Pages.Items page = pages.read(after, limit);
                    boolean isWhole = after == null && page.next() == null;
                    table.describe(
                            answer, first.kind() == null && (isByEntity || !isWhole) && history.hasResults(reach));
                    if (isWhole && !page.list().isEmpty()) {
                        for (Measure measure : table.withoutValues()) {
                            Optional<String> reason = table.whyEmpty(measure);
                            answer.warn(
                                    reason.isPresent() ? reason.get() : whyEmpty(request, measure, examples.find()));
                        }
                    } else if (after == null && !isWhole) {
                        // The warnings of a file are sent before its other pages are read.
                        for (String field : selected.missingFields(searchOfUnseenFields(table), topic, reach)) {
                            answer.warn(misspellings.ofField(request, field, examples.find()));
                        }
                    }
                    return page;
                });
    }

    private static FieldSearch searchOfUnseenFields(SeriesTable table) {
        List<String> fields = table.withoutValues().stream()
                .filter(measure -> measure.kind() != SeriesKind.DISTANCE)
                .map(Measure::field)
                .toList();
        return new FieldSearch(fields, /* needsNumber= */ true);
    }

    private static boolean isEntity(String by) {
        if (!by.equals("entity")) {
            throw new IllegalArgumentException("is '" + by + "', expected entity");
        }
        return true;
    }

    private String whyEmpty(Request request, Measure measure, List<EntityId> entities) {
        return measure.kind() == SeriesKind.DISTANCE
                ? "kind: no recorded message in this range has a location"
                : misspellings.ofField(request, measure.field(), entities);
    }
}
