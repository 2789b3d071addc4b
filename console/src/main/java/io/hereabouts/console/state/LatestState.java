package io.hereabouts.console.state;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.cluster.publish.KafkaPublicationSink;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.cluster.publish.PublicationSink.SinkFailedException;
import io.hereabouts.cluster.state.StateFollower;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.CorrectionRequest;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.status.TrackerStatus;
import io.hereabouts.security.HttpAuthenticator.Caller;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The console's in-memory copy of the latest state of all entities. It can also ask the tracker to delete the
 * state of entities. Thread-safe.
 *
 * <p>The state is loaded from Kafka in the background. An answer would omit entities before loading is complete, so a
 * query waits for up to five seconds, and then fails with an {@link HttpStatusException} with status 503.
 *
 * <p>A method that takes a caller answers as if only the entities existed that this caller may read.
 */
public final class LatestState implements AutoCloseable {

    private static final Duration LOAD_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration FORGET_TIMEOUT = Duration.ofSeconds(10);

    /** The uncommitted publications that busy trackers can have although they keep up. */
    private static final long MAX_NORMAL_LAG = 100_000;

    private static final String NO_TRACKER =
            "no tracker is running, so the state is not updated; start one with 'hereabouts tracker'";
    private static final String FAR_BEHIND = "the trackers are over " + MAX_NORMAL_LAG + " publications behind";

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final StateTable table;
    private final WorldJoin join;
    private final Started started = new Started();
    private final StateFollower follower;
    private final TrackerLag trackers;

    private LatestState(
            KafkaConnection kafka, TopicCatalogue topics, WorldModel world, long maxBytes, MeterRegistry metrics) {
        this.kafka = kafka;
        this.topics = topics;
        this.table = new StateTable(maxBytes);
        this.join = new WorldJoin(world, table);
        try {
            this.follower = started.add(new StateFollower(
                    kafka,
                    topics,
                    "hereabouts-console-state",
                    table,
                    metrics.counter("hereabouts.console.state.bad.records")));
            this.trackers = started.add(new TrackerLag(kafka, topics));
        } catch (RuntimeException e) {
            started.close();
            throw e;
        }
        Gauge.builder("hereabouts.console.state.entities", () -> table.byId().size())
                .register(metrics);
        Gauge.builder("hereabouts.console.state.lag", follower::lag).register(metrics);
        Gauge.builder("hereabouts.console.state.bytes", table::bytes).register(metrics);
        Gauge.builder("hereabouts.console.state.payloads.evicted", table::evicted)
                .register(metrics);
    }

    /**
     * Starts reading the Kafka topic {@code state} in the background, and returns without waiting for Kafka.
     *
     * @param world the world model, which the caller must close after the returned object
     * @param maxBytes the heap for the state
     */
    public static LatestState follow(
            KafkaConnection kafka, TopicCatalogue topics, WorldModel world, long maxBytes, MeterRegistry metrics) {
        LatestState state = new LatestState(kafka, topics, world, maxBytes, metrics);
        state.follower.start();
        return state;
    }

    /** Returns the present state for one request, with warnings if that state may be outdated. */
    StateView view(Caller caller) throws InterruptedException {
        awaitLoaded();
        List<String> warnings = new ArrayList<>();
        if (rows(caller).isIncomplete()) {
            warnings.add("the state omits entities of the users who have the most" + StateView.NO_MEMORY
                    + ", and restart it");
        }
        ObjectNode members = JsonNodeFactory.instance.objectNode();
        members.set("behind", behind(caller, warnings));
        return new StateView(caller, rows(caller), join, members, warnings);
    }

    /** Returns the rows that are loaded so far. */
    VisibleStates rows(Caller caller) {
        return table.visibleIn(caller.state());
    }

    /**
     * Returns the last live fix of an entity; empty if it has none, or if the fix is older than {@code maxAge}.
     *
     * @throws UnresolvableException with the reason {@code UNAVAILABLE} if the state is not loaded in five seconds
     */
    public Optional<Location> position(EntityId id, Duration maxAge) throws UnresolvableException {
        try {
            if (follower.awaitLoaded(LOAD_TIMEOUT)) {
                return table.position(id, Instant.now().minus(maxAge));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw UnresolvableException.positionsUnavailable();
    }

    /** Returns whether an entity has no state. False until the state is loaded, and if the caller may not read it. */
    public boolean isAbsent(Caller caller, EntityId id) {
        return follower.isLoaded()
                && caller.state().contains(id.value())
                && !table.byId().containsKey(id.value());
    }

    /** Returns the last payload of an entity on each topic name, as far as the console knows them. Does not wait. */
    public List<StatePayload> lastPayloads(EntityId id) {
        StateRow entity = table.byId().get(id.value());
        return entity == null ? List.of() : entity.payloads().read().orElse(List.of());
    }

    private void awaitLoaded() throws InterruptedException {
        if (!follower.awaitLoaded(LOAD_TIMEOUT)) {
            throw new HttpStatusException(
                    503,
                    follower.notReady().stream()
                            .findFirst()
                            .orElseGet(() -> "the console is still loading Kafka topic " + topics.state()
                                    + "; try again later"));
        }
    }

    /** Returns a warning if the trackers are stopped or far behind, so that recent events do not exist yet. */
    public Optional<String> missingEvents() throws InterruptedException {
        return trackers.status()
                .filter(status -> !status.areRunning() || status.lag() > MAX_NORMAL_LAG)
                .map(status -> "recent events and visits may be missing, because "
                        + (status.areRunning() ? FAR_BEHIND : "no tracker is running"));
    }

    /**
     * Returns the member {@code behind} of a response: whether a tracker is running, and the number of records that the
     * state does not reflect yet.
     */
    private ObjectNode behind(Caller caller, List<String> warnings) throws InterruptedException {
        ObjectNode behind = JsonNodeFactory.instance.objectNode();
        Optional<ConsumerGroups.Trackers> status = trackers.status();
        Optional<String> outage = follower.notReady().stream().findFirst();
        if (status.isEmpty() || outage.isPresent()) {
            warnings.add("the state may be outdated: "
                    + outage.orElse("Kafka does not answer a request for the consumer group of the trackers"));
            return behind.put("tracker", "unknown").putNull("records");
        }
        if (!status.get().areRunning()) {
            warnings.add(NO_TRACKER);
        } else if (caller.state().isAll()) {
            TrackerStatus.anyFull(status.get().statuses()).ifPresent(warnings::add);
        } else if (status.get().lag() > MAX_NORMAL_LAG) {
            warnings.add("the state may be outdated: " + FAR_BEHIND);
        }
        // The number counts the records of all entities, so a limited caller could watch the others with it.
        return behind.put("tracker", status.get().areRunning() ? "running" : "stopped")
                .put(
                        "records",
                        caller.state().isAll() ? Long.valueOf(status.get().lag() + follower.lag()) : null);
    }

    /** Returns a view of the state that reflects later changes. Reading its entities waits like a query. */
    public EntityStates states(EntityScope scope) {
        VisibleStates rows = table.visibleIn(scope);
        return new EntityStates() {
            @Override
            public int size() {
                return rows.size();
            }

            @Override
            public Stream<StatePage.Match> from(String id) throws WorldUnavailableException, InterruptedException {
                awaitLoaded();
                join.update();
                return rows.from(id);
            }
        };
    }

    /**
     * Asks the tracker to delete the state of entities, and returns when Kafka has acknowledged the requests. A request
     * is written to the same partition as the entity's publications. It therefore removes the state from earlier
     * publications, and does not affect later publications.
     *
     * @param erasesHistory whether the recorder also deletes the history of these entities
     * @throws HttpStatusException 503 if Kafka does not acknowledge all requests; some may have been written
     */
    public void forget(Collection<EntityId> ids, boolean erasesHistory) throws InterruptedException {
        try (PublicationSink sink = openSink()) {
            for (EntityId id : ids) {
                sink.send(id, forgetRequest("", erasesHistory));
            }
            sink.flush();
        } catch (SinkFailedException e) {
            throw new HttpStatusException(503, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Asks the trackers to delete the state of all entities whose id begins with a prefix, like {@link #forget}. The
     * trackers select the entities, so this also works while the console's copy of the state lags or is not loaded.
     *
     * @return the number of these entities that the console has listed, as {@code forgotten}, and {@code warnings}
     */
    public ObjectNode forgetPrefix(String prefix, boolean erasesHistory) throws InterruptedException {
        List<String> warnings = new ArrayList<>();
        if (!follower.isLoaded()) {
            warnings.add("the console is still loading the state, so it has not counted all forgotten entities");
        }
        long listed = 0;
        for (String id : table.byId().tailMap(prefix, true).keySet()) {
            if (!id.startsWith(prefix)) {
                break;
            }
            listed++;
        }
        try (KafkaPublicationSink sink = openSink()) {
            sink.sendToAllPartitions(Keys.forgetPrefix(), forgetRequest(prefix, erasesHistory));
            sink.flush();
        } catch (SinkFailedException e) {
            throw new HttpStatusException(503, String.valueOf(e.getMessage()));
        }
        if (trackers.status().filter(status -> !status.areRunning()).isPresent()) {
            warnings.add(NO_TRACKER);
        }
        ObjectNode answer = JsonNodeFactory.instance.objectNode().put("forgotten", listed);
        warnings.forEach(answer.putArray("warnings")::add);
        return answer;
    }

    /**
     * Writes requests to undo a replay or to erase history to every partition, behind the publications so far.
     *
     * @throws HttpStatusException 503 if Kafka does not acknowledge all requests; some may have been written
     */
    public void correct(List<CorrectionRequest> requests) throws InterruptedException {
        try (KafkaPublicationSink sink = openSink()) {
            for (CorrectionRequest request : requests) {
                sink.sendToAllPartitions(
                        Keys.forgetPrefix(),
                        Publication.newBuilder(forgetRequest(CorrectionRequest.NO_ENTITY, /* erasesHistory= */ true))
                                .setCorrelationData(request.encode())
                                .build());
            }
            sink.flush();
        } catch (SinkFailedException e) {
            throw new HttpStatusException(503, String.valueOf(e.getMessage()));
        }
    }

    /** Opens a sink for one request. Such requests are rare, and a sink cannot be used again after a failure. */
    private KafkaPublicationSink openSink() throws SinkFailedException, InterruptedException {
        return KafkaPublicationSink.open(kafka, topics, KafkaPublicationSink.DEFAULT_IN_FLIGHT, FORGET_TIMEOUT);
    }

    private static Publication forgetRequest(String prefix, boolean erasesHistory) {
        String topic = erasesHistory ? TrackerTopics.ERASE : TrackerTopics.FORGET;
        return PublicationSink.command("hereabouts-console", topic, prefix).build();
    }

    /**
     * Returns the reason if the reader of the state has failed permanently, so that the state is never updated again.
     */
    public Optional<String> dead() {
        return follower.dead();
    }

    /** Returns a message if the thread that reads the latest state is stuck. */
    public Optional<String> stalled() {
        return follower.stalled();
    }

    @Override
    public void close() {
        started.close();
    }
}
