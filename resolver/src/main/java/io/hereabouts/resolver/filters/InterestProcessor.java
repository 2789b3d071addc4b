package io.hereabouts.resolver.filters;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.resolver.ownership.InputOffset;
import io.hereabouts.resolver.ownership.OwnershipEpoch;
import io.hereabouts.resolver.world.MissingEntities;
import io.hereabouts.resolver.world.WorldChange;
import io.hereabouts.schemas.avro.InterestRequest;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.UserHeader;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Feeds the {@link FilterRegistry} of one {@link OwnershipEpoch} and carries out its decisions one after the other, so
 * that they reach Kafka in the order in which they were made. It decides nothing once the epoch is fenced; a failed
 * write fails the epoch. Direct interests bypass the registry: see {@link DirectBatch}.
 *
 * <p>Thread-safe: requests come from the consumer's thread, resolutions from workers, late records of zombies from the
 * follower of {@code filters}.
 */
public final class InterestProcessor implements FilterListener {

    private static final Logger LOG = LoggerFactory.getLogger(InterestProcessor.class);

    /** Stands for the resolver itself, and for all clients of edges without a security file. */
    private static final String NO_USER = "\0";

    /** The longest wait for a barrier. The consumer's thread also has to renew the lease while Kafka is slow. */
    private static final long BARRIER_WAIT_MILLIS = 100;

    private final FilterRegistry registry;
    private final RestoredInterests restored;
    private final OwnershipEpoch epoch;
    private final FilterWriter writer;
    private final ResolutionExecutor resolutions;
    private final FilterMetrics metrics;
    private volatile boolean checked;

    InterestProcessor(
            FilterRegistry registry,
            RestoredInterests restored,
            OwnershipEpoch epoch,
            FilterWriter writer,
            ResolutionExecutor resolutions,
            FilterMetrics metrics) {
        this.registry = registry;
        this.restored = restored;
        this.epoch = epoch;
        this.writer = writer;
        this.resolutions = resolutions;
        this.metrics = metrics;
    }

    /**
     * Reconciles {@code filters} with the interests that edges hold. To be called before anything else; {@link #check}
     * follows.
     *
     * @param worldVersion that the world had a moment ago, 0 if it cannot be asked
     */
    void reconcile(long worldVersion) {
        decide(() -> registry.reconcile(restored.takeDescriptors(), worldVersion, now()));
    }

    /** The references that the world has to be asked about; none once {@link #check} has the answer. */
    synchronized Set<EntityId> references() {
        return registry.references();
    }

    /** Takes the world's answer: which of the {@link #references} it does not have. */
    void check(MissingEntities missing) {
        decide(() -> registry.checked(missing));
        checked = true;
    }

    /** True if it is known whether the references of the restored neighborhoods are in the world. */
    boolean isChecked() {
        return checked;
    }

    /** The version of the world up to which changes have been applied. */
    synchronized long appliedVersion() {
        return registry.appliedVersion();
    }

    /** The world has a new version, later than {@link #appliedVersion}. */
    synchronized void changed(WorldChange change) {
        decide(() -> {
            long begin = System.nanoTime();
            ChangeImpact impact = registry.changed(change, now());
            metrics.change(impact, Duration.ofNanos(System.nanoTime() - begin));
            return impact.decision();
        });
        notifyAll();
    }

    /** Waits until the changes of the world up to this version have been applied; false if it takes longer. */
    public synchronized boolean awaitApplied(long worldVersion, Duration atMost) throws InterruptedException {
        long deadline = System.nanoTime() + atMost.toNanos();
        while (registry.appliedVersion() < worldVersion && deadline - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
        }
        return registry.appliedVersion() >= worldVersion;
    }

    /** Whether a record of {@code interests} may ask for a neighborhood, so that its answer depends on the world. */
    public static boolean needsWorld(ConsumerRecord<byte[], byte[]> record) {
        try {
            return record.key() != null
                    && record.value() != null
                    && Keys.parseInterest(record.key()).neighborhood().hasMembers();
        } catch (UndecodableException e) {
            return false;
        }
    }

    /**
     * Processes the records of one poll of {@code interests}. If they need a barrier, it waits up to 100 ms for
     * Kafka's acknowledgement. The requests that arrive meanwhile then share the next barrier, as in a group commit.
     */
    public void process(Iterable<ConsumerRecord<byte[], byte[]>> records) throws InterruptedException {
        DirectBatch direct = new DirectBatch();
        records.forEach(record -> process(record, direct));
        if (!direct.isEmpty() && epoch.mayWrite()) {
            var unused = writer.perform(direct, epoch.offsets(), epoch::fail)
                    .await(BARRIER_WAIT_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void process(ConsumerRecord<byte[], byte[]> record, DirectBatch direct) {
        InputOffset input = new InputOffset(record.partition(), record.offset());
        epoch.offsets().started(input);
        if (record.key() != null && Keys.isProbe(record.key())) {
            epoch.offsets().finished(input);
            return;
        }
        try {
            if (record.key() == null) {
                throw new UndecodableException("no key");
            }
            Interest interest = Keys.parseInterest(record.key());
            if (epoch.assignment().partitionOf(interest.neighborhood()) != record.partition()) {
                deadLetter(record, input, "misrouted", "the neighborhood belongs to another partition");
            } else if (record.value() == null) {
                leave(interest, input, direct);
            } else if (interest.isDirect()) {
                InterestRequest request = Framing.decode(record.value(), InterestRequest.class);
                direct.request(interest, request.getRequestId(), input);
                metrics.request(Reply.Outcome.EVERYWHERE);
            } else {
                InterestRequest request = Framing.decode(record.value(), InterestRequest.class);
                join(
                        new Request(interest, request.getRequestId(), input),
                        request.getDescriptor(),
                        Objects.requireNonNullElse(UserHeader.read(record.headers()), NO_USER));
            }
        } catch (UndecodableException e) {
            deadLetter(record, input, "undecodable", String.valueOf(e.getMessage()));
        }
    }

    /** Runs the timers; to be called periodically. */
    public void tick() {
        decide(() -> registry.due(now()));
        metrics.neighborhoods(neighborhoods(), waitingRefreshes());
    }

    /** Ends the epoch. No decision is made once this has returned; those already made are still carried out. */
    synchronized void end() {
        epoch.end();
    }

    @Override
    public void slicePut(
            int partition, NeighborhoodId id, EpochVersion epochVersion, int count, int total, long worldVersion) {
        observed(id, () -> registry.observed(partition, id, epochVersion));
    }

    @Override
    public void sliceDeleted(int partition, NeighborhoodId id, EpochVersion epochVersion) {
        observed(id, () -> registry.observed(partition, id, epochVersion));
    }

    @Override
    public void interestPut(int partition, Interest interest, EpochVersion epochVersion) {
        observed(interest.neighborhood(), () -> registry.observed(partition, interest, epochVersion));
    }

    @Override
    public void interestDeleted(int partition, Interest interest, EpochVersion epochVersion) {
        observed(interest.neighborhood(), () -> registry.observed(partition, interest, epochVersion));
    }

    private void observed(NeighborhoodId id, Supplier<Decision> step) {
        if (epoch.assignment().owns(id)) {
            decide(step);
        }
    }

    private void join(Request request, String descriptor, String user) {
        NeighborhoodId id = request.interest().neighborhood();
        if (id.hasMembers() && !NeighborhoodId.ofCanonical(descriptor).equals(id)) {
            decide(() -> Decision.refused(
                    request,
                    new Refusal(
                            ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR,
                            "$: descriptor is not the canonical form of neighborhood " + id)));
            return;
        }
        decide(user, () -> registry.join(request, descriptor));
    }

    private void leave(Interest interest, InputOffset input, DirectBatch direct) {
        metrics.request("leave");
        if (interest.isDirect()) {
            direct.withdraw(input);
        } else if (restored.isSuperseded(interest, input.offset())) {
            epoch.offsets().finished(input);
        } else {
            decide(() -> registry.leave(interest, input, now()));
        }
    }

    private void deadLetter(ConsumerRecord<byte[], byte[]> record, InputOffset input, String reason, String detail) {
        LOG.warn(
                "Dead-lettering offset {} of partition {} of {} as {}: {}",
                record.offset(),
                record.partition(),
                record.topic(),
                reason,
                detail);
        metrics.dropped(reason);
        writer.deadLetter(record, reason, detail, () -> epoch.offsets().finished(input), epoch::fail);
    }

    private void decide(Supplier<Decision> step) {
        decide(NO_USER, step);
    }

    /** @param user whose share of the threads the resulting resolutions take */
    private synchronized void decide(String user, Supplier<Decision> step) {
        if (!epoch.mayWrite()) {
            return;
        }
        Decision decision = step.get();
        if (decision.isEmpty()) {
            return;
        }
        writer.perform(decision, epoch.offsets(), epoch::fail);
        for (Decision.Resolve resolve : decision.resolutions()) {
            try {
                resolutions.execute(user, () -> resolve(resolve));
            } catch (RejectedExecutionException e) {
                epoch.fail(e);
            }
        }
        for (Reply reply : decision.replies()) {
            metrics.request(reply.outcome());
        }
    }

    private void resolve(Decision.Resolve resolve) {
        if (!epoch.isOpen()) {
            return;
        }
        NeighborhoodId id = resolve.neighborhood();
        try {
            resolutions.resolve(
                    resolve,
                    filter -> decide(() -> registry.resolved(id, filter, now())),
                    refusal -> decide(() -> registry.refused(id, refusal, now())));
        } catch (RuntimeException | Error e) {
            // nobody else would notice, and whoever waits for the neighborhood would wait for ever
            LOG.error("Failed to apply the resolution of neighborhood {}", id, e);
            epoch.fail(e);
        }
    }

    /** How many neighborhoods it knows. */
    synchronized int neighborhoods() {
        return registry.size();
    }

    private synchronized int waitingRefreshes() {
        return registry.waitingRefreshes();
    }

    private static long now() {
        return System.nanoTime() / 1_000_000;
    }
}
