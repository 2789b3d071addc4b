package io.hereabouts.bridge.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.DeliveryLog;
import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.delivery.ParkedRecords;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.location.ClientLocations;
import io.hereabouts.bridge.outbox.DeliveryDispatcher;
import io.hereabouts.bridge.outbox.Gaps;
import io.hereabouts.bridge.outbox.Outboxes;
import io.hereabouts.bridge.publish.PublicationLookup;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.runtime.RunId;
import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.bridge.shared.SharedSubscriptions;
import io.hereabouts.bridge.shared.WithoutRerouting;
import io.hereabouts.bridge.subscription.Activations;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.schemas.avro.SessionCursor;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * One run of an edge, with the real code for sessions, subscriptions and outboxes on simulated threads. Each thread is
 * a queue of tasks, and a step runs some tasks of a queue. A crash can therefore occur between any two records, and any
 * thread can fall behind.
 */
final class SimulatedEdge implements SessionStore, DeliveryLog, Interests.Requests {

    /** The time for which an offline session keeps a forbidden subscription. */
    static final Duration GRACE = Duration.ofSeconds(6);

    final EdgeId id;
    final ClientTable table = new ClientTable(new ClientLocations(Optional.empty()));
    final Sessions sessions;
    final Interests interests;
    final Subscriptions subscriptions;
    final Activations activations;
    final Optional<SimulatedSecurityFile> securityFile;
    final Optional<SessionAuthorizer> authorizer;
    final Deque<Runnable> loop = new ArrayDeque<>();

    /** The wills that this run has begun to publish. A real edge authorizes each will at that moment. */
    final List<ClientWill> dueWills = new ArrayList<>();

    boolean dead;
    boolean readsStall;
    long pausedUntil;

    /** The time until which only the writes to {@code sessions} reach Kafka. */
    long otherWritesStallUntil;

    private final SimulatedKafka kafka;
    private final Random random;
    private final DeliveryDispatcher dispatcher;
    private final Peers peers;
    private final RunId run;
    private final Deque<Runnable> sessionWrites = new ArrayDeque<>();
    private final Deque<Runnable> otherWrites = new ArrayDeque<>();
    private final Deque<Runnable> reads = new ArrayDeque<>();
    private final List<BooleanSupplier> cuts = new ArrayList<>();
    private final Set<Interest> requested = new HashSet<>();
    private final List<Consumer<ConsumerRecord<byte[], byte[]>>> followers = new ArrayList<>();
    private int sessionsRead;
    private long tickAt;
    private long roundAt;
    private boolean draining;
    private @Nullable CompletableFuture<Void> stopped;

    SimulatedEdge(
            EdgeId id,
            SimulatedKafka kafka,
            Random random,
            EdgeMetrics metrics,
            Optional<SimulatedSecurityFile> securityFile) {
        this.id = id;
        this.securityFile = securityFile;
        this.kafka = kafka;
        this.random = random;
        EdgeConfig.Builder settings = EdgeConfig.builder(
                        id, KafkaConnection.to("unused:0"), TopicCatalogue.withPartitions(1))
                .adoptAfter(Duration.ofSeconds(8))
                .cleanUp(kafka.cleanUp)
                .set("security.reload", GRACE.dividedBy(60));
        securityFile.ifPresent(file -> settings.set("security.file", file.path));
        EdgeConfig config = settings.build();
        peers = new Peers(id, new StoredSessions());
        (random.nextBoolean() ? kafka.sessions : kafka.compactedSessions()).forEach(peers.registry()::apply);
        sessionsRead = kafka.sessions.size();
        interests = new Interests(id, this, List.of(1), 2_000, random.nextLong() >>> 2);
        subscriptions = new Subscriptions(interests, table);
        activations = new Activations(interests, subscriptions, table);
        SharedSubscriptions shared =
                WithoutRerouting.of(peers, subscriptions, interests.groups(), table, this, metrics);
        long end = kafka.log(id.value()).records.size();
        LogPosition start = checkpoint().orElseGet(() -> new LogPosition(id, end, new Watermarks()));
        var fanOut = new FanOut(subscriptions.table(), table, metrics, new CpuQuotas(), UserPropertyNames.DEFAULT);
        var outboxes = new Outboxes(config, metrics, kafka, this, table, fanOut, shared);
        dispatcher = new DeliveryDispatcher(
                table,
                subscriptions,
                activations,
                interests.routers(),
                fanOut,
                outboxes,
                metrics,
                this,
                List.of(),
                new DeliveryDispatcher.Start(
                        start,
                        start.offset() > end ? 0 : end,
                        kafka.log(id.value()).validate(start)));

        run = new RunId(Long.toHexString(random.nextLong()));
        PublicationLookup lookup = (user, key, publicationId, notBefore) -> isStored(publicationId);
        authorizer = securityFile.map(
                file -> new SessionAuthorizer(config, kafka, metrics, file.security, table, subscriptions));
        List<SessionListener> listeners = new ArrayList<>(List.of(activations));
        authorizer.ifPresent(listeners::add);
        sessions = new Sessions(
                config,
                loop::add,
                kafka,
                kafka,
                metrics,
                this,
                table,
                subscriptions,
                dispatcher,
                outboxes,
                fanOut.events(),
                shared,
                this::publish,
                lookup,
                listeners);
        sessions.reader.recover(Runnable::run);
        follow(sessions.reader::read);
        kafka.interests.stream()
                .filter(left -> left.edge().equals(id) && !requested.contains(left))
                .forEach(this::withdraw);
    }

    boolean isRunning() {
        return !dead && kafka.now >= pausedUntil;
    }

    void step() {
        switch (random.nextInt(6)) {
            case 0 -> runSome(sessionWrites);
            case 1 -> {
                if (kafka.now >= otherWritesStallUntil) {
                    runSome(otherWrites);
                }
            }
            case 2 -> {
                if (!readsStall) {
                    runSome(reads);
                }
                cuts.removeIf(BooleanSupplier::getAsBoolean);
            }
            case 3 -> {
                for (int i = random.nextInt(30); i > 0 && sessionsRead < kafka.sessions.size(); i--) {
                    var record = kafka.sessions.get(sessionsRead++);
                    followers.forEach(each -> loop.add(() -> each.accept(record)));
                }
            }
            case 4 -> loop.add(this::consume);
            default -> loop.add(this::runTimers);
        }
        runSome(loop);
    }

    private void runSome(Deque<Runnable> tasks) {
        for (int i = random.nextInt(12); i > 0 && !tasks.isEmpty(); i--) {
            tasks.remove().run();
        }
    }

    private void runTimers() {
        if (kafka.now >= tickAt) {
            tickAt = kafka.now + EdgeLoop.TICK.toMillis();
            interests.tick(kafka.now);
            activations.tick(kafka.now);
            sessions.tick();
            authorizer.ifPresent(each -> each.tick(sessions));
            if (draining) {
                sessions.coordinator.connections().stream().findFirst().ifPresent(ClientConnection::drain);
            }
        }
        if (kafka.now >= roundAt) {
            roundAt = kafka.now + Peers.ROUND.toMillis();
            sessions.rounds.end();
        }
        if (draining && stopped == null && sessions.coordinator.isDrained()) {
            stopped = sessions.writer.stop().thenRun(() -> dead = true);
        }
    }

    /** Begins an orderly shutdown, which sheds one client in each tick. */
    void drain() {
        loop.add(() -> {
            draining = true;
            sessions.coordinator.refuseNewConnections();
        });
    }

    /** Reloads the security file. A dead edge starts with these grants at its next run. */
    void reload(Map<String, Set<String>> grants) {
        securityFile.orElseThrow().reload(grants);
    }

    boolean hasReadAllDeliveries() {
        return dispatcher.position().offset() == kafka.log(id.value()).records.size();
    }

    private void consume() {
        if (stopped != null) {
            return;
        }
        SimulatedKafka.Log log = kafka.log(id.value());
        long valid = log.validate(dispatcher.position());
        if (valid < dispatcher.position().offset()) {
            Gaps.continueAt(dispatcher, valid);
            return;
        }
        Batch batch = batch(of(id), dispatcher.position().offset());
        assertThat(batch.from())
                .as("where the consumer reads")
                .isEqualTo(dispatcher.position().offset());
        try {
            for (var record : batch.records()) {
                if (ParkedRecords.isParked(record)) {
                    continue;
                }
                var value = Framing.decode(record.value());
                if (value instanceof Delivery delivery) {
                    dispatcher.dispatch(Routed.of(of(id), record, delivery), kafka.now);
                } else {
                    interests.resolved(((Resolved) value).getRequestId(), 1, ReasonCode.SUCCESS, "", Map.of());
                }
            }
        } catch (UndecodableException e) {
            throw new AssertionError(e);
        }
        int leaderEpoch =
                batch.records().isEmpty() ? dispatcher.position().leaderEpoch() : log.leaderEpochAt(batch.next() - 1);
        Gaps.dispatchedUpTo(dispatcher, batch.next(), leaderEpoch);
        sessions.coordinator.interestsChanged();
    }

    private Batch batch(TopicPartition of, long offset) {
        SimulatedKafka.Log log = kafka.log(of.topic());
        if (offset < log.first || offset > log.records.size()) {
            return new Batch(log.first, log.first, List.of());
        }
        int next = (int) Math.min(log.records.size(), offset + 1 + random.nextInt(100));
        log.recordsRead += next - offset;
        return new Batch(offset, next, List.copyOf(log.records.subList((int) offset, next)));
    }

    /** Writes a publication to the simulated Kafka. The future completes in a later task on the edge loop. */
    CompletableFuture<Void> write(String topic, int qos, String publicationId, String payload) {
        CompletableFuture<Void> written = new CompletableFuture<>();
        otherWrites.add(() -> {
            kafka.publish(0, topic, qos, publicationId, payload);
            loop.add(() -> written.complete(null));
        });
        return written;
    }

    private CompletableFuture<Void> publish(ClientWill will) {
        dueWills.add(will);
        var publication = will.publication();
        return write(publication.getTopic(), 1, publication.getPublicationId(), publication.getPublisher());
    }

    private CompletableFuture<Boolean> isStored(String publicationId) {
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        reads.add(() -> result.complete(kafka.publications.get(0).stream()
                .anyMatch(each -> each.getPublicationId().equals(publicationId))));
        return result;
    }

    @Override
    public Peers peers() {
        return peers;
    }

    @Override
    public RunId run() {
        return run;
    }

    @Override
    public boolean isDown() {
        return false;
    }

    @Override
    public void follow(Consumer<ConsumerRecord<byte[], byte[]>> each) {
        followers.add(each);
    }

    @Override
    public SessionLog openWriter() {
        return entries -> {
            assertReleasedCursorsComeLast(entries);
            entries.forEach(entry -> sessionWrites.add(() -> kafka.append(entry)));
        };
    }

    /**
     * The next owner restores a session as soon as it reads a released cursor, so it would miss any later record. That
     * does not matter if the next owner has already deleted the claim, or is a field edge, which has its own store.
     */
    private void assertReleasedCursorsComeLast(List<SessionLog.Entry> commit) {
        Set<SessionKey> released = new HashSet<>();
        for (SessionLog.Entry entry : commit) {
            SessionKey key = entry.key();
            var cursor = new SessionKey(key.client(), key.claim(), SessionKey.CURSOR);
            assertThat(released).as("released before %s", key).doesNotContain(cursor);
            boolean isEvicted =
                    peers.registry().find(key.client(), SessionTransfer.TAKEN).isPresent();
            if (key.equals(cursor) && isReleased(entry.value()) && hasClaim(key) && !isEvicted) {
                released.add(cursor);
            }
        }
    }

    private static boolean isReleased(byte @Nullable [] cursor) {
        return cursor != null
                && assertDoesNotThrow(() -> Framing.decode(cursor, SessionCursor.class))
                        .getReleased();
    }

    private boolean hasClaim(SessionKey key) {
        return peers.registry()
                .find(key.client(), key.claim())
                .filter(stored -> !stored.isOrphan())
                .isPresent();
    }

    @Override
    public TopicPartition of(EdgeId edge) {
        return new TopicPartition(edge.value(), 0);
    }

    @Override
    public CompletableFuture<Batch> read(TopicPartition log, long offset) {
        CompletableFuture<Batch> result = new CompletableFuture<>();
        reads.add(() -> {
            Batch batch = batch(log, offset);
            loop.add(() -> result.complete(batch));
        });
        return result;
    }

    @Override
    public CompletableFuture<Long> validate(LogPosition position) {
        CompletableFuture<Long> result = new CompletableFuture<>();
        reads.add(() -> {
            long valid = kafka.log(position.edge().value()).validate(position);
            loop.add(() -> result.complete(valid));
        });
        return result;
    }

    @Override
    public CompletableFuture<Long> cut(EdgeId edge) {
        int[] ends = kafka.ends();
        CompletableFuture<Long> cut = new CompletableFuture<>();
        cuts.add(() -> {
            long end = kafka.log(edge.value()).records.size();
            return kafka.hasCommitted(ends) && loop.add(() -> cut.complete(end));
        });
        return cut;
    }

    @Override
    public Optional<Appender> appender() {
        return Optional.of(record -> {
            CompletableFuture<Long> result = new CompletableFuture<>();
            otherWrites.add(() -> {
                long offset = kafka.park(record);
                loop.add(() -> result.complete(offset));
            });
            return result;
        });
    }

    @Override
    public void deleteBefore(EdgeId edge, long offset) {
        SimulatedKafka.Log log = kafka.log(edge.value());
        log.first = Math.max(log.first, offset);
    }

    @Override
    public void request(Interest interest, String descriptor, long requestId, @Nullable String user) {
        requested.add(interest);
        otherWrites.add(() -> kafka.request(interest, requestId));
    }

    @Override
    public void withdraw(Interest interest) {
        otherWrites.add(() -> kafka.withdraw(interest));
    }
}
