package io.hereabouts.cluster.expansion;

import io.hereabouts.cluster.lease.EdgeRegistry.Lease;
import io.hereabouts.cluster.lease.EdgesLog;
import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;

/**
 * Moves a running system to a new generation of the Kafka topics {@code publications} and {@code filters} that has more
 * partitions.
 *
 * <p>No publication is lost or reordered, because the steps run in this order:
 *
 * <ol>
 *   <li>When all interests of all edges are active in the new generation, publishers switch to it.
 *   <li>The old Kafka topic {@code publications} is closed for writes.
 *   <li>When the old generation has been routed completely, routers start to route the new generation.
 * </ol>
 *
 * <p>The old {@code publications} is not deleted, so that the recorder can finish it, and a later history rule finds
 * its messages. A resolver deletes that Kafka topic when its retention has ended.
 *
 * <p>The progress is stored in the Kafka topic {@code generations}, so the same call resumes an expansion that was
 * killed. Not thread-safe, and only one expansion may run on a system at a time.
 */
public final class PartitionExpansion implements AutoCloseable {

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(10);

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final Duration edgeTimeout;
    private final Set<String> ignoredEdges;
    private final Duration timeout;
    private final Consumer<String> progress;
    private final GenerationAdmin admin;
    private final EdgesLog edges;

    /**
     * Connects to Kafka, without changing anything.
     *
     * @param edgeTimeout the time without a heartbeat after which an edge is reported as silent
     * @param ignoredEdges the ids of edges that the expansion does not wait for, because they will never write again
     * @param timeout the maximum duration of each step
     * @param progress receives a line for each completed step, and for each long wait
     */
    public PartitionExpansion(
            KafkaConnection kafka,
            TopicCatalogue topics,
            Duration edgeTimeout,
            Set<String> ignoredEdges,
            Duration timeout,
            Consumer<String> progress) {
        this.kafka = kafka;
        this.topics = topics;
        this.edgeTimeout = edgeTimeout;
        this.ignoredEdges = Set.copyOf(ignoredEdges);
        this.timeout = timeout;
        this.progress = progress;
        this.admin = new GenerationAdmin(kafka);
        this.edges = new EdgesLog(kafka, "hereabouts-expand-edges", topics);
    }

    /** Reads the current generation, and the state of any expansion in progress, from Kafka. */
    public Generations now() throws InterruptedException, TimeoutException {
        return GenerationsTopic.read(kafka, topics, READ_TIMEOUT);
    }

    /** Returns the edges that an expansion waits for: all that hold a lease and are not ignored. */
    public List<LeaseHolder> edges() {
        return LeaseHolder.all(edges, edgeTimeout).stream()
                .filter(holder -> !ignoredEdges.contains(holder.edge().value()))
                .toList();
    }

    /**
     * Starts or resumes an expansion, and returns when the system has this many partitions.
     *
     * @throws IllegalArgumentException if the system already has more partitions, or is expanding to a different number
     * @throws TimeoutException if a step exceeds the timeout; the progress is kept, so the call can be repeated
     */
    public void to(int partitions) throws ExecutionException, InterruptedException, TimeoutException {
        Generations now = now();
        validate(now, partitions);
        if (now.next().isEmpty() && partitions > now.current().partitions()) {
            // The previous expansion may have been killed before it had removed its old generation.
            removeObsolete(now);
            now = prepare(now, partitions);
        }
        if (now.next().isPresent() && !now.switching()) {
            now = switchOver(now);
        }
        if (now.switching()) {
            try {
                now = finish(now);
            } catch (TimeoutException e) {
                throw new TimeoutException(
                        e.getMessage() + "; new publications are not delivered until the expansion is finished");
            }
        }
        removeObsolete(now);
        progress.accept(
                "publications and filters have " + now.current().partitions() + " partitions: " + now.current());
    }

    /**
     * Aborts an expansion in which publishers have not switched yet, and removes the new generation's Kafka topics and
     * consumer groups. Also completes an abort that was killed.
     *
     * @throws IllegalArgumentException if there is no expansion to abort, or publishers have already switched
     */
    public void abort() throws ExecutionException, InterruptedException, TimeoutException {
        Generations now = now();
        Generation current = now.current();
        if (now.switching()) {
            Generation next = now.published();
            throw new IllegalArgumentException("publications go to " + next
                    + " already: the expansion can only be finished, with" + " --partitions " + next.partitions());
        }
        // The expansion must not remove a leftover older generation, because the trackers' state may not have been
        // copied from it.
        for (Generation older : obsolete(current, current.number())) {
            if (admin.existsAnyTopic(topicsToDelete(older, current))) {
                throw new IllegalArgumentException(current + " is already in use: the expansion can only be"
                        + " finished, with --partitions " + current.partitions());
            }
        }
        if (now.next().isPresent()) {
            GenerationsTopic.write(kafka, topics, now.aborted());
            progress.accept("aborted " + now.next().get());
        }
        // A killed expansion may have created the Kafka topics of a generation before it recorded that generation.
        List<Generation> left = obsolete(current, now.highest() + 1);
        if (left.isEmpty() && now.next().isEmpty()) {
            throw new IllegalArgumentException("no expansion is under way: there is only " + current);
        }
        for (Generation generation : left) {
            remove(generation, current);
        }
        progress.accept("there is only " + current);
    }

    private static void validate(Generations now, int partitions) {
        Generation current = now.current();
        if (now.next().isPresent() && now.next().get().partitions() != partitions) {
            throw new IllegalArgumentException(
                    "an expansion to " + now.next().get().partitions()
                            + " partitions is under way: finish it with --partitions "
                            + now.next().get().partitions() + (now.switching() ? "" : ", or abort it with --abort"));
        }
        if (partitions < current.partitions()) {
            throw new IllegalArgumentException("there are " + current.partitions()
                    + " partitions: the number can only be increased, expected more than " + current.partitions());
        }
    }

    private Generations prepare(Generations now, int partitions)
            throws ExecutionException, InterruptedException, TimeoutException {
        Generations preparing = now.preparing(partitions);
        TopicCatalogue next = topics.at(preparing.next().orElseThrow());
        TopicCatalogue current = topics.at(now.current());
        // Everything that Kafka could refuse is tried now, because deliveries pause if a later step fails.
        admin.requireClosable(current);
        List<TopicSpec> needed = new ArrayList<>(next.ofGeneration());
        if (admin.partitionsOf(current.trackerChangelog().name()).isPresent()) {
            needed.add(next.trackerChangelog());
        }
        try (TopicAdmin creator = new TopicAdmin(kafka, topics)) {
            List<String> created = creator.create(needed);
            List<String> problems = creator.check(needed.stream()
                    .filter(topic -> !created.contains(topic.name()))
                    .toList());
            if (!problems.isEmpty()) {
                throw new IllegalStateException(String.join("; ", problems)
                        + "; if these Kafka topics are left from an earlier expansion, remove them with --abort");
            }
        }
        GenerationsTopic.write(kafka, topics, preparing);
        progress.accept(
                "created " + next.publications() + " and " + next.filters() + " with " + partitions + " partitions");
        return preparing;
    }

    private Generations switchOver(Generations now) throws ExecutionException, InterruptedException, TimeoutException {
        Generation next = now.next().orElseThrow();
        await("a router of " + next, () -> admin.isStable(topics.at(next).routerGroup()));
        await("a resolver of " + next, () -> admin.isStable(topics.at(next).resolverGroup()));
        awaitEdges("whose interests are not all active in " + next, lease -> lease.ready() >= next.number());
        Generations switched = now.switched();
        GenerationsTopic.write(kafka, topics, switched);
        progress.accept("all interests are active in " + next
                + ": publications go there, and are delivered when it takes over");
        return switched;
    }

    private Generations finish(Generations now) throws ExecutionException, InterruptedException, TimeoutException {
        Generation next = now.next().orElseThrow();
        TopicCatalogue old = topics.at(now.current());
        awaitEdges("that still write to " + old.publications(), lease -> lease.generation() >= next.number());
        if (admin.partitionsOf(old.publications()).isPresent()) {
            awaitQuiescence(old);
            admin.closeForWrites(old);
            progress.accept(old.publications() + " is closed for writes");
            await("the routers to finish " + old.publications(), () -> admin.lag(old.routerGroup(), old) == 0);
        }
        Generations completed = now.completed();
        GenerationsTopic.write(kafka, topics, completed);
        progress.accept("all of " + now.current() + " is routed: " + next + " takes over");
        return completed;
    }

    /**
     * Waits until the old generation's end offsets stop growing, so that producers other than edges have time to
     * switch. Their publications are still routed in the meantime.
     */
    private void awaitQuiescence(TopicCatalogue old) throws ExecutionException, InterruptedException, TimeoutException {
        await(
                "producers other than edges to stop writing to " + old.publications() + " (" + topics.generations()
                        + " names the new generation)",
                () -> {
                    Map<TopicPartition, Long> before = admin.ends(old);
                    TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL.toMillis());
                    return before.equals(admin.ends(old));
                });
    }

    private void removeObsolete(Generations now) throws ExecutionException, InterruptedException, TimeoutException {
        for (Generation generation : obsolete(now.current(), now.highest())) {
            TopicCatalogue old = topics.at(generation);
            OptionalInt partitions = admin.partitionsOf(old.publications());
            // The deletion of filters starts the trackers on the new generation. A second copy of the old state would
            // then overwrite their changes.
            if (generation.number() < now.current().number()
                    && partitions.isPresent()
                    && admin.partitionsOf(old.filters()).isPresent()) {
                migrateTrackerState(new Generation(generation.number(), partitions.getAsInt()), now.current());
            }
            remove(generation, now.current());
        }
    }

    /**
     * Waits until the trackers have processed the old generation, and copies their state to the new generation. Routers
     * already deliver from the new generation, so a lagging tracker delays no delivery.
     */
    private void migrateTrackerState(Generation from, Generation to)
            throws ExecutionException, InterruptedException, TimeoutException {
        TopicCatalogue old = topics.at(from);
        await(
                "the trackers to finish " + old.publications(),
                () -> !admin.hasTrackerBacklog(old) && admin.isEmpty(old.trackerGroup()),
                () -> admin.isEmpty(old.trackerGroup())
                        ? "; none is running: start a tracker, or delete the consumer group " + old.trackerGroup()
                                + " to skip the rest"
                        : "");
        StateMigration.copy(
                kafka,
                old,
                topics.at(to),
                records -> progress.accept("copied " + records + " records of the trackers' state"));
    }

    /** Returns the Kafka topics of an obsolete generation, except the publications of one that has been in use. */
    private List<String> topicsToDelete(Generation generation, Generation current) {
        TopicCatalogue names = topics.at(generation);
        String changelog = names.trackerChangelog().name();
        return generation.number() < current.number()
                ? List.of(names.filters(), changelog)
                : List.of(names.filters(), names.publications(), changelog);
    }

    /** Deletes the Kafka topics and the consumer groups of a generation, after the groups' members have left. */
    private void remove(Generation generation, Generation current)
            throws ExecutionException, InterruptedException, TimeoutException {
        List<String> unused = topicsToDelete(generation, current);
        if (admin.existsAnyTopic(unused)) {
            for (String group : groups(generation)) {
                await("the members of consumer group " + group + " to leave", () -> admin.isEmpty(group));
            }
            for (String topic : unused) {
                admin.deleteTopic(topic);
            }
            TopicCatalogue gone = topics.at(generation);
            progress.accept("removed " + gone.filters()
                    + (unused.contains(gone.publications())
                            ? " and " + gone.publications()
                            : "; " + gone.publications() + " stays for the history until its retention ends"));
        }
        for (String group : groups(generation)) {
            // The deletion is retried, because a process that was just starting may have joined the group.
            await("the members of consumer group " + group + " to leave", () -> admin.deleteGroup(group));
        }
    }

    /**
     * Returns the generations up to number {@code highest}, other than the current one, that still have Kafka topics or
     * consumer groups to delete.
     */
    private List<Generation> obsolete(Generation current, int highest) throws ExecutionException, InterruptedException {
        List<Generation> left = new ArrayList<>();
        for (int number = 1; number <= highest; number++) {
            // The number of partitions is a placeholder. The names of a generation depend only on its number.
            Generation other = new Generation(number, current.partitions());
            if (!other.equals(current)
                    && (admin.existsAnyTopic(topicsToDelete(other, current)) || admin.existsAnyGroup(groups(other)))) {
                left.add(other);
            }
        }
        return left;
    }

    private List<String> groups(Generation generation) {
        TopicCatalogue names = topics.at(generation);
        return List.of(names.routerGroup(), names.resolverGroup(), names.trackerGroup());
    }

    private void awaitEdges(String who, Predicate<Lease> isDone)
            throws ExecutionException, InterruptedException, TimeoutException {
        await(
                "edges " + who,
                () -> waitingFor(isDone).isEmpty(),
                () -> ": " + LeaseHolder.describe(waitingFor(isDone)));
    }

    private List<LeaseHolder> waitingFor(Predicate<Lease> isDone) {
        return edges().stream().filter(holder -> !isDone.test(holder.lease())).toList();
    }

    private interface Condition {
        boolean holds() throws ExecutionException, InterruptedException;
    }

    private interface Detail {
        String text() throws ExecutionException, InterruptedException;
    }

    private void await(String what, Condition condition)
            throws ExecutionException, InterruptedException, TimeoutException {
        await(what, condition, () -> "");
    }

    private void await(String what, Condition condition, Detail detail)
            throws ExecutionException, InterruptedException, TimeoutException {
        long begin = System.nanoTime();
        long reportedAt = begin;
        while (!condition.holds()) {
            long now = System.nanoTime();
            if (now - begin > timeout.toNanos()) {
                throw new TimeoutException("waited " + timeout.toSeconds() + " s for " + what + detail.text());
            }
            if (now - reportedAt > PROGRESS_INTERVAL.toNanos()) {
                reportedAt = now;
                progress.accept("waiting for " + what + detail.text());
            }
            TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL.toMillis());
        }
    }

    @Override
    public void close() {
        edges.close();
        admin.close();
    }
}
