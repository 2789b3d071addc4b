package io.hereabouts.console.history;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.state.PayloadJson;
import io.hereabouts.history.FieldSearch;
import io.hereabouts.history.HistoryException;
import io.hereabouts.history.HistoryPage;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.HistoryQueries.Presence;
import io.hereabouts.history.MessageSelection;
import io.hereabouts.history.RecordedMessage;
import io.hereabouts.history.TimeRange;
import io.hereabouts.history.TrackPoint;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.http.Paging;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.expression.ContentFilter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Answers the requests that read recorded messages: tracks, messages as rows, and the entities in an area. Thread-safe. */
final class MessageEndpoints {

    private final Selections selections;
    private final Coverages coverages;
    private final DisplayNames displayNames;
    private final Misspellings misspellings;

    MessageEndpoints(Selections selections, Coverages coverages, Misspellings misspellings, DisplayNames displayNames) {
        this.selections = selections;
        this.coverages = coverages;
        this.misspellings = misspellings;
        this.displayNames = displayNames;
    }

    void track(Request request, HistoryQueries history, HistoryParameters parameters, HistoryAnswer answer)
            throws Exception {
        EntityId entity =
                Request.parsed("entity", () -> EntityId.of(request.http().pathParam("entity")));
        request.caller().requireHistoryOf(entity);
        TimeRange range = parameters.range();
        double tolerance = parameters.tolerance();
        answer.json().put("type", "FeatureCollection");
        answer.warnIfEmpty(() -> misspellings.ofEntity(request, "entity", entity));
        answer.warnIfEmpty(() -> otherDay(history, entity, range));
        answer.send(() -> coverages.ofPositions(history, entity, parameters), (after, limit) -> {
            HistoryPage<TrackPoint> page = history.track(entity, range, Pages.cursor(after), limit);
            List<TrackPoint> fixes = TrackSimplifier.simplify(page.items(), tolerance);
            return Pages.Items.of(page, fixes, MessageEndpoints::feature, TrackPoint::cursor);
        });
    }

    /** Points to a time that has data, because the default range misses a replay of an earlier day. */
    static Optional<String> otherDay(HistoryQueries history, EntityId entity, TimeRange range) throws HistoryException {
        return history.lastTime(entity)
                .filter(last -> last.isBefore(range.from()) || !last.isBefore(range.to()))
                .map(last -> "the latest recorded message of '" + entity + "' is from " + last + "; ask for that day");
    }

    static ObjectNode feature(TrackPoint fix) {
        ObjectNode feature = Request.JSON.createObjectNode().put("type", "Feature");
        feature.putObject("geometry")
                .put("type", "Point")
                .putArray("coordinates")
                .add(fix.location().lon())
                .add(fix.location().lat());
        ObjectNode properties = payloadOf(fix.topic(), fix.time(), bytesOf(fix.json(), fix.rawPayload()));
        feature.set("properties", properties.put("replayed", fix.replayed()));
        return feature;
    }

    private static @Nullable ByteBuffer bytesOf(@Nullable String json, @Nullable ByteBuffer raw) {
        return json == null ? raw : StandardCharsets.UTF_8.encode(json);
    }

    private static ObjectNode payloadOf(String topic, Instant time, @Nullable ByteBuffer payload) {
        return PayloadJson.of(new StatePayload(topic, time.toEpochMilli(), payload, 0L, 0L, List.of()));
    }

    void messages(Request request, HistoryQueries readable, HistoryParameters parameters, HistoryAnswer answer)
            throws Exception {
        TimeRange range = parameters.range();
        SelectedEntities selected = selections.of(request, readable, range);
        HistoryQueries history = selected.history();
        List<String> fields = HistoryParameters.fields(request);
        ContentFilter filter = parameters.filter();
        TopicFilter topic = parameters.topic();
        boolean needsFix = request.flag("located");
        EntityId only = parameters.id("entity");
        selected.warn(answer);
        if (only != null) {
            answer.warnIfEmpty(() -> misspellings.ofEntity(request, "entity", only));
            answer.warnIfEmpty(() -> otherDay(history, only, range));
        }
        if (!needsFix) {
            answer.needReadings();
        }
        fields.forEach(answer.json().putArray("fields")::add);
        PagesByEntity.Rows rows = (member, position, limit, budget) -> {
            MessageSelection messages = selected.messagesOf(List.of(member), topic);
            HistoryPage<RecordedMessage> page = history.messages(member.id(), range, Pages.cursor(position), limit);
            List<RecordedMessage> listed = page.items().stream()
                    .filter(each -> (!needsFix || each.fix() != null)
                            && messages.accepts(member.id(), each)
                            && (filter == null || passes(filter, member.id(), each)))
                    .toList();
            return Pages.Items.of(page, listed, each -> row(member.id(), each), RecordedMessage::cursor, budget);
        };
        Pages pages =
                displayNames.addedTo(new PagesByEntity(selected, range, /* rowsAtOnce= */ 1, rows), request, answer);
        answer.send(
                () -> needsFix
                        ? coverages.ofPositions(readable, only, parameters.ofCoverage())
                        : coverages.ofReadings(readable, only, parameters.ofCoverage()),
                (after, limit) -> {
                    Pages.Items page = pages.read(after, limit);
                    if (after == null && (page.next() != null || !page.list().isEmpty())) {
                        List<String> missing = Misspellings.missingOn(page, fields);
                        if (page.next() != null) {
                            missing = selected.missingFields(
                                    new FieldSearch(missing, /* needsNumber= */ false), topic, range);
                        }
                        Misspellings.ofFields(missing, page).forEach(answer::warn);
                    }
                    return page;
                });
    }

    private static boolean passes(ContentFilter filter, EntityId entity, RecordedMessage message) {
        ByteBuffer payload = bytesOf(message.json(), message.rawPayload());
        return payload != null
                && new ContentFilter.Input(message.topic(), entity.value(), List.of(), payload.duplicate()).test(filter)
                        == ContentFilter.Verdict.TRUE;
    }

    /** A stray fix has no coordinates, because a track omits it. Its readings stay, because a series counts them. */
    static ObjectNode row(EntityId entity, RecordedMessage message) {
        TrackPoint fix = message.fix();
        return PagesByEntity.rowOf(entity)
                .<ObjectNode>setAll(
                        payloadOf(message.topic(), message.time(), bytesOf(message.json(), message.rawPayload())))
                .put("lon", fix == null ? null : fix.location().lon())
                .put("lat", fix == null ? null : fix.location().lat())
                .put("replayed", message.replayed());
    }

    void entities(Request request, HistoryQueries readable, HistoryParameters parameters, HistoryAnswer answer)
            throws Exception {
        TimeRange range = parameters.range();
        SelectedEntities selected = selections.of(request, readable, range);
        HistoryQueries history = selected.history();
        Area area = Request.required("within", selected.area());
        selected.warnOfMistakes(answer);
        answer.send(() -> coverages.ofPositions(readable, null, parameters), (after, limit) -> {
            String last = after == null
                    ? null
                    : Pages.entityInCursor(Paging.Cursor.parse(after).key()).value();
            HistoryPage<Presence> page = history.entities(area, range, last, limit);
            List<Presence> found = selected.amongThoseInArea(page.items(), Presence::entity);
            Map<String, String> names = displayNames.of(found.stream().map(Presence::entity), request, answer);
            return Pages.Items.of(
                    page,
                    found,
                    each -> Request.JSON.<ObjectNode>valueToTree(each).put("entityName", names.get(each.entity())),
                    each -> new Paging.Cursor(each.entity(), 0));
        });
    }
}
