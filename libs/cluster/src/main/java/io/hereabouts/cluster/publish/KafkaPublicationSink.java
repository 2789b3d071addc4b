package io.hereabouts.cluster.publish;

import io.hereabouts.cluster.publish.PublicationSink.SinkFailedException;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.KafkaDisks;
import io.hereabouts.runtime.kafka.OrderedProducer;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;

/**
 * Writes publications directly to the current generation of the Kafka topic {@code publications}. The key is the entity
 * id, and the partition is given by {@link Partitions#partitionOf(EntityId, int)}.
 *
 * <p>The producer is idempotent and preserves the order within a partition. The number of unacknowledged publications
 * is limited. After the first failure, all further calls of {@link #send} and {@link #flush} fail. Not thread-safe.
 */
public final class KafkaPublicationSink implements PublicationSink {

    /** The default limit on unacknowledged publications. */
    public static final int DEFAULT_IN_FLIGHT = 10_000;

    private static final long BUFFER_BYTES = 64L << 20;
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

    /** A publication that Kafka has stored. */
    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
    private record Written(byte[] key, Publication publication, SourcePosition at) {}

    /** The publications with RETAIN that the next {@link #flush} must retain. */
    private final Queue<Written> toRetain = new ConcurrentLinkedQueue<>();

    private final Started started;
    private final Producer<byte[], byte[]> producer;
    private final GenerationsTopic generations;
    private final ReplayThrottle throttle;
    private final @Nullable LazyPlaces places;
    private final @Nullable LiveRetainedTimes live;
    private final @Nullable OldPlaces oldPlaces;
    private final int inFlight;
    private final Semaphore permits;
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicReference<Exception> failure = new AtomicReference<>();

    private final Supplier<Optional<String>> fullDisk;
    private TopicCatalogue topics;

    private KafkaPublicationSink(
            Started started,
            Producer<byte[], byte[]> producer,
            GenerationsTopic generations,
            ReplayThrottle throttle,
            TopicCatalogue topics,
            @Nullable LazyPlaces places,
            @Nullable LiveRetainedTimes live,
            @Nullable OldPlaces oldPlaces,
            Supplier<Optional<String>> fullDisk,
            int inFlight) {
        this.fullDisk = fullDisk;
        this.started = started;
        this.places = places;
        this.live = live;
        this.oldPlaces = oldPlaces;
        this.producer = producer;
        this.generations = generations;
        this.throttle = throttle;
        this.topics = topics;
        this.inFlight = inFlight;
        this.permits = new Semaphore(inFlight);
    }

    /**
     * Connects to Kafka.
     *
     * @param inFlight the limit on unacknowledged publications, at least 1
     * @param deliveryTimeout the time after which an unacknowledged publication has failed, at least 1 s
     * @throws SinkFailedException if Kafka is unreachable, or the Kafka topic {@code publications} does not exist
     */
    public static KafkaPublicationSink open(
            KafkaConnection kafka, TopicCatalogue topics, int inFlight, Duration deliveryTimeout)
            throws SinkFailedException, InterruptedException {
        return open(
                kafka,
                topics,
                /* names= */ null,
                /* tellsOldPlaces= */ false,
                /* live= */ null,
                inFlight,
                deliveryTimeout);
    }

    /** @param names null unless the sink {@linkplain #openLikeEdge works like an edge} */
    private static KafkaPublicationSink open(
            KafkaConnection kafka,
            TopicCatalogue topics,
            @Nullable UserPropertyNames names,
            boolean tellsOldPlaces,
            @Nullable LiveRetainedTimes live,
            int inFlight,
            Duration deliveryTimeout)
            throws SinkFailedException, InterruptedException {
        if (inFlight < 1 || deliveryTimeout.compareTo(Duration.ofSeconds(1)) < 0) {
            throw new IllegalArgumentException(
                    "expected an in-flight limit of at least 1 and a timeout of at least 1 s, found " + inFlight
                            + " and " + deliveryTimeout);
        }
        TopicCatalogue now = currentCatalogue(kafka, topics);
        Map<String, Object> settings = kafka.producer("hereabouts-replay");
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 5);
        settings.put(ProducerConfig.BUFFER_MEMORY_CONFIG, BUFFER_BYTES);
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, (int) deliveryTimeout.toMillis());
        settings.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, (int) deliveryTimeout.toMillis() / 2);
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, deliveryTimeout.toMillis());
        Started started = new Started();
        try {
            LazyPlaces places = names == null ? null : started.add(new LazyPlaces(kafka, topics, names));
            GenerationsTopic generations = started.add(GenerationsTopic.follow(
                    kafka, "hereabouts-replay-generations", now, deliveryTimeout, change -> {}));
            ReplayThrottle throttle = started.add(ReplayThrottle.start(
                    kafka,
                    "hereabouts-replay-lag",
                    () -> topics.at(generations.now().published())));
            Supplier<Optional<String>> fullDisk = names != null
                    ? started.add(KafkaDisks.watch(kafka, "hereabouts-replay-disks", topics, line -> {}))::full
                    : Optional::empty;
            OldPlaces oldPlaces = names != null && tellsOldPlaces
                    ? started.add(new OldPlaces(kafka, topics.retained(), names))
                    : null;
            return new KafkaPublicationSink(
                    started,
                    new OrderedProducer(settings),
                    generations,
                    throttle,
                    now,
                    places,
                    live,
                    oldPlaces,
                    fullDisk,
                    inFlight);
        } catch (TimeoutException | KafkaException e) {
            started.close();
            throw new SinkFailedException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Connects to Kafka, with {@link #DEFAULT_IN_FLIGHT} and a delivery timeout of 30 s. */
    public static KafkaPublicationSink open(KafkaConnection kafka, TopicCatalogue topics)
            throws SinkFailedException, InterruptedException {
        return open(kafka, topics, DEFAULT_IN_FLIGHT, Duration.ofSeconds(30));
    }

    /**
     * Connects to Kafka with the default limits. Like an edge, this sink {@linkplain EntityPlaces locates} the
     * publications about points of the world model, tells the {@link OldPlaces} of retained messages, and refuses publications while
     * {@linkplain KafkaDisks a disk of Kafka is almost full}.
     */
    public static KafkaPublicationSink openLikeEdge(
            KafkaConnection kafka, TopicCatalogue topics, UserPropertyNames names)
            throws SinkFailedException, InterruptedException {
        return open(
                kafka,
                topics,
                names,
                /* tellsOldPlaces= */ true,
                /* live= */ null,
                DEFAULT_IN_FLIGHT,
                Duration.ofSeconds(30));
    }

    /**
     * Connects like {@link #openLikeEdge} for one replay, which leaves newer live retained messages alone. The sink reads
     * their {@linkplain LiveRetainedTimes times} only once, so it must not be long-lived.
     */
    public static KafkaPublicationSink openForReplay(
            KafkaConnection kafka, TopicCatalogue topics, UserPropertyNames names)
            throws SinkFailedException, InterruptedException {
        var live = new LiveRetainedTimes(kafka, topics.retained(), names);
        return open(kafka, topics, names, /* tellsOldPlaces= */ true, live, DEFAULT_IN_FLIGHT, Duration.ofSeconds(30));
    }

    /** Connects like {@link #openLikeEdge} for a feed, which knows the old places of its items itself. */
    public static KafkaPublicationSink openForFeed(
            KafkaConnection kafka, TopicCatalogue topics, UserPropertyNames names)
            throws SinkFailedException, InterruptedException {
        return open(
                kafka,
                topics,
                names,
                /* tellsOldPlaces= */ false,
                /* live= */ null,
                DEFAULT_IN_FLIGHT,
                Duration.ofSeconds(30));
    }

    private static TopicCatalogue currentCatalogue(KafkaConnection kafka, TopicCatalogue topics)
            throws SinkFailedException, InterruptedException {
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            TopicCatalogue grown = admin.currentCatalogue();
            Optional<Integer> found = admin.partitionsOf(grown.publications());
            if (found.isEmpty()) {
                String problem =
                        "Kafka topic " + grown.publications() + " is missing; create it with 'hereabouts topics init'";
                throw new SinkFailedException(problem, new IllegalStateException(problem));
            }
            return grown.at(new Generation(grown.generation().number(), found.get()));
        } catch (ExecutionException | TimeoutException e) {
            throw new SinkFailedException(
                    "Kafka at " + kafka.bootstrapServers() + " does not answer: " + e.getCause(), e);
        }
    }

    /** Waits while routers or trackers lag; see {@link ReplayThrottle}. */
    @Override
    public void awaitCapacity(Consumer<String> onWait) throws InterruptedException {
        CompletableFuture<Void> permit = throttle.acquire();
        if (!permit.isDone()) {
            onWait.accept(throttle.cause());
            try {
                permit.get();
            } catch (ExecutionException e) {
                throw new IllegalStateException("A permit cannot fail", e);
            }
        }
    }

    @Override
    public void send(EntityId entity, Publication publication) throws SinkFailedException, InterruptedException {
        throwIfFailed();
        Publication located = publication;
        Optional<Publication> forOldPlace = Optional.empty();
        try {
            located = places == null ? publication : places.locate(entity.value(), publication);
            if (live != null && live.isOutdated(entity.value(), located)) {
                if (!located.getPayload().hasRemaining()) {
                    // Subscribers would take the empty message for the clearing of the newer message.
                    acknowledged.incrementAndGet();
                    return;
                }
                located = Publication.newBuilder(located).setRetain(false).build();
            }
            forOldPlace = oldPlaces == null ? forOldPlace : oldPlaces.leftBy(entity.value(), located);
        } catch (InterruptException e) {
            throw interrupted(e);
        } catch (KafkaException | IllegalStateException e) {
            failure.compareAndSet(null, e);
            throwIfFailed();
        }
        if (forOldPlace.isPresent()) {
            write(entity, forOldPlace.get());
        }
        write(entity, located);
    }

    /** Writes a command for the consumers of {@code publications} to every partition, under the given key. */
    public void sendToAllPartitions(byte[] key, Publication command) throws SinkFailedException, InterruptedException {
        followGeneration();
        for (int partition = 0; partition < topics.partitions(); partition++) {
            write(partition, key, command);
        }
    }

    private void write(EntityId entity, Publication publication) throws SinkFailedException, InterruptedException {
        followGeneration();
        byte[] key = entity.bytes();
        write(Partitions.partitionOf(key, topics.partitions()), key, publication);
    }

    private void write(int partition, byte[] key, Publication publication)
            throws SinkFailedException, InterruptedException {
        fullDisk.get().ifPresent(problem -> failure.compareAndSet(null, new IOException(problem)));
        permits.acquire();
        boolean sent = false;
        int generation = topics.generation().number();
        try {
            throwIfFailed();
            // The callback records a failure, and the next call of send or flush throws it.
            var _ = producer.send(
                    new ProducerRecord<>(topics.publications(), partition, key, Framing.encode(publication)),
                    (metadata, e) -> {
                        if (e == null && publication.getRetain()) {
                            toRetain.add(new Written(
                                    key, publication, new SourcePosition(generation, partition, metadata.offset())));
                        }
                        completed(e);
                    });
            sent = true;
        } catch (InterruptException e) {
            throw interrupted(e);
        } catch (KafkaException | IllegalStateException e) {
            failure.compareAndSet(null, e);
            throwIfFailed();
        } finally {
            if (!sent) {
                permits.release();
            }
        }
    }

    /**
     * Switches to the next generation during a partition expansion. Flushes first, so that the publications keep their
     * order.
     */
    private void followGeneration() throws SinkFailedException, InterruptedException {
        Generation published = generations.now().published();
        if (published.number() != topics.generation().number()) {
            flush();
            topics = topics.at(published);
        }
    }

    private void completed(@Nullable Exception e) {
        if (e == null) {
            acknowledged.incrementAndGet();
        } else {
            failure.compareAndSet(null, e);
        }
        permits.release();
    }

    @Override
    public Optional<String> outage() {
        return fullDisk.get();
    }

    @Override
    public void flush() throws SinkFailedException, InterruptedException {
        try {
            producer.flush();
        } catch (InterruptException e) {
            throw interrupted(e);
        } catch (KafkaException e) {
            failure.compareAndSet(null, e);
        }
        permits.acquire(inFlight);
        permits.release(inFlight);
        if (!toRetain.isEmpty()) {
            retain();
            Optional.ofNullable(oldPlaces).ifPresent(OldPlaces::flushed);
        }
        throwIfFailed();
    }

    /** Writes the stored publications with RETAIN to the Kafka topic {@code retained}, as an edge does. */
    private void retain() throws InterruptedException {
        try {
            int partitions = producer.partitionsFor(topics.retained()).size();
            for (Written each = toRetain.poll(); each != null; each = toRetain.poll()) {
                Publication message = each.publication;
                byte[] key = new RetainedKey(message.getTopic(), new String(each.key, StandardCharsets.UTF_8)).bytes();
                byte[] value = message.getPayload().hasRemaining() ? Framing.encode(message) : null;
                var _ = producer.send(
                        new ProducerRecord<>(
                                topics.retained(),
                                Partitions.partitionOf(key, partitions),
                                key,
                                value,
                                each.at.headers()),
                        (metadata, e) -> failure.compareAndSet(null, e));
            }
            producer.flush();
        } catch (InterruptException e) {
            throw interrupted(e);
        } catch (KafkaException | IllegalStateException e) {
            failure.compareAndSet(null, e);
        }
    }

    /**
     * Converts Kafka's unchecked {@link InterruptException} to an {@link InterruptedException}. Clears the thread's
     * interrupt flag, which Kafka's exception has set.
     */
    private static InterruptedException interrupted(InterruptException e) {
        Thread.interrupted();
        InterruptedException checked = new InterruptedException(e.getMessage());
        checked.initCause(e);
        return checked;
    }

    @Override
    public long acknowledged() {
        return acknowledged.get();
    }

    private void throwIfFailed() throws SinkFailedException {
        Exception e = failure.get();
        if (e != null) {
            throw new SinkFailedException("Failed to write a publication to Kafka: " + e, e);
        }
    }

    @Override
    public void close() {
        started.close();
        producer.close(CLOSE_TIMEOUT);
    }
}
