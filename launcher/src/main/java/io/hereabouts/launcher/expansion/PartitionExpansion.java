package io.hereabouts.launcher.expansion;

import io.hereabouts.launcher.Wiring;
import io.hereabouts.schemas.kafka.EdgeRegistry.Lease;
import io.hereabouts.schemas.kafka.EdgesLog;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.GenerationsTopic;
import io.hereabouts.schemas.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;

/**
 * Moves a running system to a generation of {@code publications} and {@code filters} with more partitions. The Kafka
 * topic {@code generations} holds what has been reached, so that after a kill the same call goes on from there. For one
 * thread; one at a time for a system.
 *
 * <p>No publication is lost or overtakes another. Publications go to the next generation when every interest of every
 * edge is active in it; the old topic then refuses writes; and the next one is routed when all of the old one is.
 */
public final class PartitionExpansion implements AutoCloseable {

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration LOOK = Duration.ofMillis(100);
    private static final Duration REMIND = Duration.ofSeconds(10);

    private final Wiring wiring;
    private final TopicCatalogue topics;
    private final Set<String> without;
    private final Duration patience;
    private final Consumer<String> progress;
    private final GenerationAdmin admin;
    private final EdgesLog edges;

    /**
     * Connects; changes nothing.
     *
     * @param without edges that are not waited for, because they will never write again
     * @param patience how long each step may take
     * @param progress told what is done and waited for, a line each
     */
    public PartitionExpansion(Wiring wiring, Set<String> without, Duration patience, Consumer<String> progress) {
        this.wiring = wiring;
        this.topics = wiring.topics();
        this.without = Set.copyOf(without);
        this.patience = patience;
        this.progress = progress;
        this.admin = new GenerationAdmin(wiring.kafka());
        this.edges = new EdgesLog(wiring.kafka(), "hereabouts-grow-edges", topics);
    }

    /** The generations there are. */
    public Generations now() throws InterruptedException, TimeoutException {
        return GenerationsTopic.read(wiring.kafka(), topics, READ_TIMEOUT);
    }

    /** The edges that have a lease: each is waited for. */
    public Set<String> edges() {
        edges.readToEnd();
        Set<String> names = new TreeSet<>();
        edges.registry().leases().keySet().forEach(edge -> names.add(edge.value()));
        return names;
    }

    /**
     * Begins, or goes on with what was begun; returns when the system has this many partitions.
     *
     * @throws IllegalArgumentException if it has more already, or is growing to another number
     * @throws TimeoutException if a step takes longer than it may; what was reached stays
     */
    public void to(int partitions) throws ExecutionException, InterruptedException, TimeoutException {
        Generations now = now();
        refuse(now, partitions);
        if (now.next().isEmpty() && partitions > now.current().partitions()) {
            // if the command before was killed at its end
            retire(now);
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
                        e.getMessage() + "; new publications are not delivered until the growth is finished");
            }
        }
        retire(now);
        progress.accept(
                "publications and filters have " + now.current().partitions() + " partitions: " + now.current());
    }

    /**
     * Takes a growth back that has not switched yet. Removes what is left of the next generation, also if a call that
     * was killed had taken it back already.
     *
     * @throws IllegalArgumentException if there is none, or it is too late
     */
    public void abort() throws ExecutionException, InterruptedException, TimeoutException {
        Generations now = now();
        Generation current = now.current();
        if (now.switching()) {
            Generation next = now.published();
            throw new IllegalArgumentException("publications go to " + next + " already: it can only be finished, with"
                    + " --partitions " + next.partitions());
        }
        if (now.next().isPresent()) {
            GenerationsTopic.write(wiring.kafka(), topics, now.aborted());
            progress.accept("took " + now.next().get() + " back");
        }
        // a growth that was killed may have made the topics of a generation that the record does not know of
        List<Generation> left = left(current, now.highest() + 1);
        if (left.isEmpty() && now.next().isEmpty()) {
            throw new IllegalArgumentException("nothing grows: there is only " + current);
        }
        for (Generation generation : left) {
            remove(generation);
        }
        progress.accept("there is only " + current);
    }

    private static void refuse(Generations now, int partitions) {
        Generation current = now.current();
        if (now.next().isPresent() && now.next().get().partitions() != partitions) {
            throw new IllegalArgumentException("a growth to " + now.next().get().partitions()
                    + " partitions is under way: finish it with --partitions "
                    + now.next().get().partitions() + (now.switching() ? "" : ", or take it back with --abort"));
        }
        if (partitions < current.partitions()) {
            throw new IllegalArgumentException("there are " + current.partitions()
                    + " partitions: they can only become more, expected more than " + current.partitions());
        }
    }

    private Generations prepare(Generations now, int partitions)
            throws ExecutionException, InterruptedException, TimeoutException {
        Generations preparing = now.preparing(partitions);
        TopicCatalogue next = topics.at(preparing.next().orElseThrow());
        try (TopicAdmin creator = new TopicAdmin(wiring.kafka(), topics)) {
            creator.create(next.ofGeneration());
            List<String> problems = creator.check(next.ofGeneration());
            if (!problems.isEmpty()) {
                throw new IllegalStateException(
                        String.join("; ", problems) + "; if an earlier growth has left them, remove them with --abort");
            }
        }
        GenerationsTopic.write(wiring.kafka(), topics, preparing);
        progress.accept(
                "made " + next.publications() + " and " + next.filters() + " with " + partitions + " partitions");
        return preparing;
    }

    private Generations switchOver(Generations now) throws ExecutionException, InterruptedException, TimeoutException {
        Generation next = now.next().orElseThrow();
        await(
                "a router of " + next,
                () -> admin.isStable(wiring.router().at(next).group()));
        await(
                "a resolver of " + next,
                () -> admin.isStable(wiring.resolver().at(next).group()));
        awaitEdges("whose interests are not all active in " + next, lease -> lease.ready() >= next.number());
        Generations switched = now.switched();
        GenerationsTopic.write(wiring.kafka(), topics, switched);
        progress.accept("all interests are active in " + next
                + ": publications go there, and are delivered when it takes over");
        return switched;
    }

    private Generations finish(Generations now) throws ExecutionException, InterruptedException, TimeoutException {
        Generation next = now.next().orElseThrow();
        TopicCatalogue old = topics.at(now.current());
        awaitEdges("that still write to " + old.publications(), lease -> lease.generation() >= next.number());
        if (admin.exists(old)) {
            awaitSilence(old);
            admin.closeForWrites(old);
            progress.accept(old.publications() + " takes no more writes");
            Map<TopicPartition, Long> ends = admin.ends(old);
            String group = wiring.router().at(now.current()).group();
            await("what is in " + old.publications() + " to be routed", () -> admin.behind(group, ends) == 0);
        }
        Generations grown = now.completed();
        GenerationsTopic.write(wiring.kafka(), topics, grown);
        progress.accept("all of " + now.current() + " is routed: " + next + " takes over");
        return grown;
    }

    /** Waits for writers other than edges to notice the next generation. Until then, what they write is routed. */
    private void awaitSilence(TopicCatalogue old) throws ExecutionException, InterruptedException, TimeoutException {
        await(
                "others than edges to stop writing to " + old.publications() + " (" + topics.generations()
                        + " says where to go)",
                () -> {
                    Map<TopicPartition, Long> before = admin.ends(old);
                    TimeUnit.MILLISECONDS.sleep(LOOK.toMillis());
                    return before.equals(admin.ends(old));
                });
    }

    private void retire(Generations now) throws ExecutionException, InterruptedException, TimeoutException {
        for (Generation generation : left(now.current(), now.highest())) {
            remove(generation);
        }
    }

    /** Removes the Kafka topics and groups of a generation. */
    private void remove(Generation generation) throws ExecutionException, InterruptedException, TimeoutException {
        TopicCatalogue gone = topics.at(generation);
        List<String> groups = groups(generation);
        if (admin.exists(gone)) {
            for (String group : groups) {
                await("group " + group + " to end", () -> admin.isEmpty(group));
            }
            admin.delete(gone);
            progress.accept("removed " + gone.publications() + " and " + gone.filters());
        }
        for (String group : groups) {
            // a process that was just starting may have joined it since
            await("group " + group + " to end", () -> admin.deleteGroup(group));
        }
    }

    /** The other generations up to this number that still have Kafka topics or groups. */
    private List<Generation> left(Generation current, int highest) throws ExecutionException, InterruptedException {
        List<Generation> left = new ArrayList<>();
        for (int number = 1; number <= highest; number++) {
            // its names are the same with any number of partitions
            Generation other = new Generation(number, current.partitions());
            if (!other.equals(current) && (admin.exists(topics.at(other)) || admin.existsAny(groups(other)))) {
                left.add(other);
            }
        }
        return left;
    }

    private List<String> groups(Generation generation) {
        return List.of(
                wiring.router().at(generation).group(),
                wiring.resolver().at(generation).group());
    }

    private void awaitEdges(String who, Predicate<Lease> isDone)
            throws ExecutionException, InterruptedException, TimeoutException {
        await("edges " + who, () -> waitingFor(isDone).isEmpty(), () -> ": " + String.join(", ", waitingFor(isDone)));
    }

    private Set<String> waitingFor(Predicate<Lease> isDone) {
        Set<String> waiting = new TreeSet<>();
        edges.readToEnd();
        edges.registry().leases().forEach((edge, lease) -> {
            if (!isDone.test(lease) && !without.contains(edge.value())) {
                waiting.add(edge + " on " + lease.host());
            }
        });
        return waiting;
    }

    private interface Condition {
        boolean holds() throws ExecutionException, InterruptedException;
    }

    private interface Detail {
        String text();
    }

    private void await(String what, Condition condition)
            throws ExecutionException, InterruptedException, TimeoutException {
        await(what, condition, () -> "");
    }

    private void await(String what, Condition condition, Detail detail)
            throws ExecutionException, InterruptedException, TimeoutException {
        long begin = System.nanoTime();
        long told = begin;
        while (!condition.holds()) {
            long now = System.nanoTime();
            if (now - begin > patience.toNanos()) {
                throw new TimeoutException("waited " + patience.toSeconds() + " s for " + what + detail.text());
            }
            if (now - told > REMIND.toNanos()) {
                told = now;
                progress.accept("waits for " + what + detail.text());
            }
            TimeUnit.MILLISECONDS.sleep(LOOK.toMillis());
        }
    }

    @Override
    public void close() {
        edges.close();
        admin.close();
    }
}
