package io.hereabouts.console.state;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Scheduler;
import com.google.common.collect.Iterables;
import com.google.common.collect.Streams;
import com.google.common.primitives.Ints;
import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.history.Coverage;
import io.hereabouts.history.HistoryException;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.RecordingStatus;
import io.hereabouts.history.SnapshotCoverage;
import io.hereabouts.history.SnapshotSelection;
import io.hereabouts.history.TimeRange;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.event.MessageTime;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.security.HttpAuthenticator.Caller;
import io.hereabouts.security.Permission;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.WorldModel;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The state of entities at past times, for the parameter {@code at}. A snapshot of the history is loaded into a
 * {@link StateTable}, so that the same queries run on the past as on the present. A snapshot is kept for a few seconds,
 * because the next page and the next view of the map need it again. Thread-safe.
 */
public final class PastStates {

    private static final Duration KEEP = Duration.ofSeconds(3);

    private static final String SELECT_FEWER =
            "; select fewer entities, as with 'hereabouts state --at TIME --prefix TEXT'";

    /** The size of the present states whose topic names are compared with the history rules; about 5,000 entities. */
    private static final int MAX_COMPARED_BYTES = 2 << 20;

    private record Key(EntityScope scope, SnapshotSelection selection) {}

    private record Loaded(StateTable table, WorldJoin join, SnapshotCoverage coverage) {}

    private final HistoryQueries history;
    private final LatestState present;
    private final WorldModel world;
    private final Duration positionMaxAge;
    private final long maxBytes;
    private final Cache<Key, Loaded> recent;

    /**
     * Limits concurrent requests, each of which can take a database connection and {@link #maxBytes} of heap. They have
     * permits of their own, so that they never delay a request for the present.
     */
    private final Shares requests = new Shares("requests for a past state", 2, Duration.ofSeconds(15));

    public PastStates(HistoryQueries history, LatestState present, WorldModel world, ConsoleConfig config) {
        this.history = history;
        this.present = present;
        this.world = world;
        this.positionMaxAge = config.positionMaxAge();
        this.maxBytes = config.stateBytes() / 8;
        this.recent = Caffeine.newBuilder()
                .expireAfterWrite(KEEP)
                .scheduler(Scheduler.systemScheduler())
                .maximumWeight(maxBytes)
                .<Key, Loaded>weigher((key, loaded) -> Ints.saturatedCast(loaded.table.bytes()))
                .build();
    }

    /** Limits an endpoint like {@link Routes#limited}, with the given permits only if it is asked for the present. */
    Routes.Endpoint limited(Shares forPresent, Routes.Endpoint endpoint) {
        return request ->
                Routes.limited(permitsFor(request, forPresent), endpoint).answer(request);
    }

    Shares permitsFor(Request request, Shares forPresent) {
        return request.query("at").isEmpty() ? forPresent : requests;
    }

    /**
     * Returns the parameter {@code at} of a request, or empty if the request asks for the present.
     *
     * @throws HttpStatusException 400 if the time is invalid or in the future; 401 or 403 without {@code read-history}
     */
    static Optional<Instant> timeOf(Request request) {
        if (!request.parameters().containsKey("at")) {
            return Optional.empty();
        }
        request.caller().require(Permission.READ_HISTORY);
        Instant at = Request.parsed("at", () -> QueryParser.time(request.query("at")));
        if (MessageTime.isAhead(at.toEpochMilli(), System.currentTimeMillis())) {
            throw new HttpStatusException(400, "at: is " + at + ", which is in the future");
        }
        return Optional.of(at);
    }

    /** Returns the state of the entities that match a pattern. */
    StateView view(Caller caller, Instant at, EntityPattern entities) {
        return view(caller, new SnapshotSelection(at, /* maxAge= */ null, entities, /* inside= */ null));
    }

    /**
     * Returns the state of those selected entities of which the caller may read both the state and the history.
     *
     * @throws HttpStatusException 422 if the snapshot exceeds a limit, or 503 if the database is unavailable
     */
    StateView view(Caller caller, SnapshotSelection selection) {
        return view(caller, selection, /* warnsBeforeStart= */ true);
    }

    /**
     * Returns the state of all entities for the map. If {@code at} lies within the history, the state has no warning
     * for the time before the history, because a new system would show that warning for its whole first day.
     */
    StateView viewForMap(Caller caller, Instant at) {
        EntityPattern all = new EntityPattern("", /* prefix= */ true);
        SnapshotSelection selection = new SnapshotSelection(at, /* maxAge= */ null, all, /* inside= */ null);
        return view(caller, selection, /* warnsBeforeStart= */ false);
    }

    private StateView view(Caller caller, SnapshotSelection selection, boolean warnsBeforeStart) {
        Loaded loaded = load(caller, selection);
        VisibleStates rows = loaded.table.visibleIn(caller.state());
        Instant since = selection.range().from();
        RecordingStatus recording = RecordingStatus.of(loaded.coverage.periods(), Instant.now());
        List<TimeRange> gaps = gapsIn(loaded.coverage.periods(), selection.at(), warnsBeforeStart);
        RecordingStatus warned = new RecordingStatus(
                recording.until(), recording.lagSeconds(), recording.rules(), recording.positions(), gaps);
        List<String> warnings = new ArrayList<>(warned.warnings(/* needsRule= */ !recording.positions()));
        List<TimeRange> withoutReadings = gapsIn(loaded.coverage.readings(), selection.at(), warnsBeforeStart);
        if (gaps.isEmpty() && !withoutReadings.isEmpty()) {
            TimeRange first = withoutReadings.getFirst();
            warnings.add("only positions were recorded from " + first.from() + " to " + first.to());
        }
        if (warnings.isEmpty() && Iterables.isEmpty(rows.rowsFrom(""))) {
            warnings.add("no message was recorded from " + since + " to " + selection.at()
                    + (selection.maxAge() == null ? "; a higher max-age looks further back" : " within max-age"));
        }
        if (!recording.rules().isEmpty() || recording.positions()) {
            unrecordedTopic(present.rows(caller), selection.entities(), loaded.coverage.topics(), recording.positions())
                    .ifPresent(topic -> warnings.add("no history rule records topic names such as '" + topic + "'"));
        }
        if (loaded.coverage.incomplete() > 0) {
            warnings.add(
                    "older values or alarms may be missing for " + loaded.coverage.incomplete() + " of the entities,"
                            + " because they have too many topic names, fields or alarms, or because version 4.0.0 recorded them");
        }
        ObjectNode members = JsonNodeFactory.instance
                .objectNode()
                .put("at", Timestamps.format(selection.at().toEpochMilli()))
                .put("since", Timestamps.format(since.toEpochMilli()))
                .putPOJO("recording", recording);
        return new StateView(caller, rows, loaded.join, members, warnings);
    }

    private static List<TimeRange> gapsIn(Coverage coverage, Instant at, boolean warnsBeforeStart) {
        Instant start = coverage.since();
        return coverage.notRecorded().stream()
                .filter(gap -> warnsBeforeStart
                        || start == null
                        || gap.to().isAfter(start)
                        || gap.to().isAfter(at))
                .toList();
    }

    /** Returns the positions at a past time, for queries that follow an entity. */
    PositionSource positions(Caller caller, Instant at) {
        return entity -> {
            caller.requireHistoryOf(entity);
            EntityPattern only = new EntityPattern(entity.value(), /* prefix= */ false);
            return load(caller, new SnapshotSelection(at, positionMaxAge, only, /* inside= */ null))
                    .table
                    .visibleIn(caller.state())
                    .get(entity.value())
                    .filter(StateRow::hasFix)
                    .map(StateRow::point);
        };
    }

    /**
     * Returns a topic name that the latest state has, but that the history lacks.
     *
     * @param hasPositions whether the history has the messages that report a position, whatever their topic name is
     */
    static Optional<String> unrecordedTopic(
            VisibleStates rows, EntityPattern entities, List<TopicFilter> recorded, boolean hasPositions) {
        AtomicLong bytes = new AtomicLong();
        return Streams.stream(rows.rowsFrom(entities.text()).iterator())
                .takeWhile(row -> entities.matches(row.id()) && bytes.getAndAdd(row.heapBytes()) < MAX_COMPARED_BYTES)
                .flatMap(row -> row.payloads().read().orElse(List.of()).stream()
                        .filter(payload -> !(hasPositions && row.hasFix() && payload.getTime() == row.eventTime())))
                .map(StatePayload::getTopic)
                .filter(topic -> recorded.stream().noneMatch(filter -> filter.matches(topic)))
                .findFirst();
    }

    private Loaded load(Caller caller, SnapshotSelection selection) {
        Key key = new Key(caller.history(), selection);
        Loaded loaded = recent.getIfPresent(key);
        if (loaded == null) {
            loaded = read(key);
            recent.put(key, loaded);
        }
        return loaded;
    }

    private Loaded read(Key key) {
        StateTable table = new StateTable(Long.MAX_VALUE);
        try {
            SnapshotCoverage coverage = history.limitedTo(key.scope)
                    .snapshot(key.selection, Instant.now(), (id, state) -> {
                        table.put(id, state);
                        if (table.bytes() > maxBytes) {
                            throw new TooComplexException(
                                    "the past state needs more than an eighth of console.state-bytes");
                        }
                    });
            return new Loaded(table, new WorldJoin(world, table), coverage);
        } catch (TooComplexException e) {
            throw new HttpStatusException(422, e.getMessage() + SELECT_FEWER);
        } catch (HistoryException e) {
            throw e.reason() == HistoryException.Reason.TIMED_OUT
                    ? new HttpStatusException(422, "Timed out reading the past state" + SELECT_FEWER)
                    : new HttpStatusException(503, String.valueOf(e.getMessage()));
        }
    }
}
