package io.hereabouts.console.history;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.state.LatestState;
import io.hereabouts.console.state.PayloadJson;
import io.hereabouts.console.state.QueryParser;
import io.hereabouts.history.Coverage;
import io.hereabouts.history.HistoryException;
import io.hereabouts.history.HistoryPage;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.HistoryQueries.Presence;
import io.hereabouts.history.Measure;
import io.hereabouts.history.MessageSelection;
import io.hereabouts.history.Series;
import io.hereabouts.history.SeriesKind;
import io.hereabouts.history.Steps;
import io.hereabouts.history.TimeRange;
import io.hereabouts.history.TrackPoint;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.StageArea;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Paging;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.security.Permission;
import io.hereabouts.world.CategoryWarning;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.UnknownReferences;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Answers the requests that read recorded messages: tracks, the entities in an area, and series. Thread-safe. */
final class MessageEndpoints {

    /** An area around the current position of a vehicle would give a misleading answer about the past. */
    private static final PositionSource.None NO_POSITIONS =
            new PositionSource.None("; a query of the history cannot follow a moving entity");

    private final LatestState state;
    private final WorldModel world;
    private final DisplayNames displayNames;
    private final DescriptorLimits limits;
    private final Misspellings misspellings;

    MessageEndpoints(LatestState state, WorldModel world, DescriptorLimits limits, DisplayNames displayNames) {
        this.displayNames = displayNames;
        this.state = state;
        this.world = world;
        this.limits = limits;
        this.misspellings = new Misspellings(state, world);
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
        answer.send(() -> positionCoverage(history, entity, parameters), (after, limit) -> {
            HistoryPage<TrackPoint> page = history.track(entity, range, Pages.cursor(after), limit);
            List<TrackPoint> fixes = TrackSimplifier.simplify(page.items(), tolerance);
            return Pages.Items.of(fixes, page.hasMore(), MessageEndpoints::feature, TrackPoint::cursor);
        });
    }

    /** Points to a time that has data, because the default range misses a replay of an earlier day. */
    private static Optional<String> otherDay(HistoryQueries history, EntityId entity, TimeRange range)
            throws HistoryException {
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
        ByteBuffer payload = fix.json() == null ? fix.rawPayload() : StandardCharsets.UTF_8.encode(fix.json());
        ObjectNode properties =
                PayloadJson.of(new StatePayload(fix.topic(), fix.time().toEpochMilli(), payload, 0L, 0L, List.of()));
        feature.set("properties", properties.put("replayed", fix.replayed()));
        return feature;
    }

    void entities(Request request, HistoryQueries history, HistoryParameters parameters, HistoryAnswer answer)
            throws Exception {
        TimeRange range = parameters.range();
        Area area = area(
                request,
                Request.required(
                        "within",
                        parameters.read("within", GeofenceCodec::readSent).orElse(null)));
        answer.send(() -> positionCoverage(history, null, parameters), (after, limit) -> {
            String last = after == null ? null : Paging.Cursor.parse(after).key();
            HistoryPage<Presence> page = history.entities(area, range, last, limit);
            Map<String, String> names = displayNames.of(page.items().stream().map(Presence::entity), request, answer);
            return Pages.Items.of(
                    page.items(),
                    page.hasMore(),
                    each -> Request.JSON.<ObjectNode>valueToTree(each).put("entityName", names.get(each.entity())),
                    each -> new Paging.Cursor(each.entity(), 0));
        });
    }

    private Area area(Request request, Geofence within) throws WorldUnavailableException {
        if (within instanceof Area area) {
            return area;
        }
        if (!(within instanceof Geofence.Resolved named)) {
            throw new HttpStatusException(400, "within: AROUND (meters) has no center; use CIRCLE (lon lat, meters)");
        }
        request.caller().require(Permission.READ_WORLD);
        PhysicalEntity entity = world.entity(named.entity())
                .filter(PhysicalEntity::hasGeometry)
                .orElseThrow(() -> new HttpStatusException(
                        400,
                        "within: entity '" + named.entity() + "' is unknown or has no geometry"
                                + NO_POSITIONS.advice()));
        return named instanceof Geofence.AroundEntity around
                ? around.at(entity.geometry())
                : QueryParser.areaOf(entity);
    }

    void seriesOfEntity(Request request, HistoryQueries history, HistoryParameters parameters, HistoryAnswer answer)
            throws Exception {
        EntityId entity = Request.required("entity", parameters.id("entity"));
        request.caller().requireHistoryOf(entity);
        Measure measure = parameters.measure();
        Steps steps = parameters.steps();
        MessageSelection messages = new MessageSelection(parameters.range(), List.of(entity), null, topic(parameters));
        Coverage.Query coverage = () -> seriesCoverage(history, entity, measure, parameters);
        Coverage before = coverage.read();
        Series series = history.series(messages, measure, steps, parameters.now());
        answer.warnIfEmpty(() -> series.warning()
                .or(() -> misspellings.ofEntity(request, "entity", entity))
                .or(() -> Optional.of(whyEmpty(request, measure, List.of(entity)))));
        answer.warnIfEmpty(
                () -> series.warning().isPresent() ? Optional.empty() : otherDay(history, entity, parameters.range()));
        answer.send(before, coverage, pageOf(series, steps, answer));
    }

    void seriesOfNeighborhood(
            Request request, HistoryQueries history, HistoryParameters parameters, HistoryAnswer answer)
            throws Exception {
        request.caller().require(Permission.READ_WORLD);
        NeighborhoodDescriptor descriptor =
                new DescriptorParser(limits).parse(Request.text(request.http(), Request.MAX_BODY_BYTES));
        Measure measure = parameters.measure();
        Steps steps = parameters.steps();
        Resolution resolution = world.resolve(descriptor, UnknownReferences.REFUSE, NO_POSITIONS);
        List<CategoryWarning> warnings = CategoryWarning.in(descriptor, resolution, world);
        if (!warnings.isEmpty()) {
            answer.warn(CategoryWarning.line(warnings));
        }
        List<EntityId> members = descriptor.takesAnyEntity() ? null : resolution.selected();
        Area area = descriptor
                .movingStage()
                .map(stage -> new StageArea(stage.where(), stage.match(), resolution.movingReferences()))
                .orElse(null);
        MessageSelection messages = new MessageSelection(parameters.range(), members, area, topic(parameters));
        Coverage.Query coverage = () -> seriesCoverage(history, null, measure, parameters);
        Coverage before = coverage.read();
        Series series = history.series(messages, measure, steps, parameters.now());
        answer.warnIfEmpty(() -> members != null && members.isEmpty()
                ? Optional.of("the neighborhood has no entities")
                : series.warning().or(() -> Optional.of(whyEmpty(request, measure, resolution.selected()))));
        answer.send(before, coverage, pageOf(series, steps, answer));
    }

    private String whyEmpty(Request request, Measure measure, List<EntityId> entities) {
        return measure.kind() == SeriesKind.DISTANCE
                ? "kind: no recorded message in this range has a location"
                : misspellings.ofField(request, measure.field(), entities);
    }

    private static Pages pageOf(Series series, Steps steps, HistoryAnswer answer) {
        series.warning().ifPresent(answer::warn);
        if (series.kind() != SeriesKind.DISTANCE) {
            answer.needReadings();
        }
        answer.json()
                .put("kind", series.kind().toString())
                .put("step", steps.length().toSeconds());
        return (after, limit) -> new Pages.Items(
                series.steps().stream()
                        .<ObjectNode>map(Request.JSON::valueToTree)
                        .toList(),
                null);
    }

    private static @Nullable TopicFilter topic(HistoryParameters parameters) {
        return parameters.read("topic", TopicFilter::parse).orElse(null);
    }

    private Coverage positionCoverage(HistoryQueries history, @Nullable EntityId entity, HistoryParameters parameters)
            throws HistoryException {
        return history.positionCoverage(entity, topicNames(entity, parameters), parameters.range(), parameters.now());
    }

    private Coverage seriesCoverage(
            HistoryQueries history, @Nullable EntityId entity, Measure measure, HistoryParameters parameters)
            throws HistoryException {
        return measure.kind() == SeriesKind.DISTANCE
                ? positionCoverage(history, entity, parameters)
                : history.messageCoverage(entity, topicNames(entity, parameters), parameters.range(), parameters.now());
    }

    /** Returns the topic names that a request concerns, or none if they are unknown. */
    private List<String> topicNames(@Nullable EntityId entity, HistoryParameters parameters) {
        TopicFilter topic = topic(parameters);
        List<String> topics = List.of();
        if (topic != null && topic.value().matches("[^+#]*")) {
            topics = List.of(topic.value());
        } else if (entity != null) {
            topics = state.lastPayloads(entity).stream()
                    .map(StatePayload::getTopic)
                    .filter(name -> topic == null || topic.matches(name))
                    .toList();
        }
        return topics;
    }
}
