package io.hereabouts.resolver.filters;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.resolver.ownership.InputOffset;
import io.hereabouts.resolver.ownership.OwnershipEpoch;
import io.hereabouts.schemas.avro.InterestRequest;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.UserHeader;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.world.MissingEntities;
import io.hereabouts.world.WorldChange;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The adapter between Kafka and the {@link FilterRegistry} of one {@link OwnershipEpoch}. It passes events to the
 * registry and carries out the decisions one at a time, so that they reach Kafka in the order in which they were made.
 * A failed write fails the epoch, and no decision is made after the epoch has ended or is fenced. While it is
 * uncertain whether the epoch still owns its partitions, all threads but the consumer's wait. Direct interests
 * bypass the registry; see {@link DirectBatch}.
 *
 * <p>Thread-safe. Requests arrive on the consumer's thread, results of resolutions on worker threads, and the late
 * records of zombies on the thread that follows {@code filters}.
 */
public final class InterestProcessor implements FilterListener {

    private static final Logger LOG = LoggerFactory.getLogger(InterestProcessor.class);

    /**
     * The user name under which resolutions are scheduled if the resolver starts them itself, or if the request comes
     * from an edge without a security file.
     */
    private static final String NO_USER = "\0";

    /**
     * The longest wait for the acknowledgment of a barrier. The wait is short because the consumer's thread must keep
     * renewing the lease while Kafka is slow.
     */
    private static final long BARRIER_WAIT_MILLIS = 100;

    /** The pause between two attempts to send the status updates that have failed. */
    private static final long RESEND_MILLIS = 1_000;

    /** The interval at which a waiting thread checks whether the epoch may write again. */
    private static final long OWNERSHIP_POLL_MILLIS = 20;

    private final FilterRegistry registry;
    private final RestoredInterests restored;
    private final OwnershipEpoch epoch;
    private final FilterWriter writer;
    private final ResolutionExecutor resolutions;
    private final FilterMetrics metrics;
    private final Set<StatusUpdate.Recipient> unsent = ConcurrentHashMap.newKeySet();
    private volatile boolean checked;
    private long resentAt = now() - RESEND_MILLIS;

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
     * Reconciles the Kafka topic {@code filters} with the current interests of the edges. Must be called before any
     * record is processed, and must be followed by {@link #check}.
     *
     * @param worldVersion a recently read world version, or 0 if the world model is unavailable
     */
    void reconcile(long worldVersion) {
        decide(() -> registry.reconcile(restored.takeDescriptors(), worldVersion, now()));
    }

    /**
     * Returns the entities that restored neighborhoods name as references, and that must be looked up in the world
     * model. Returns an empty set after {@link #check} has been called.
     */
    synchronized Set<EntityId> references() {
        return registry.references();
    }

    /** Passes the result of looking up the {@link #references} in the world model to the registry. */
    void check(MissingEntities missing) {
        decide(() -> registry.checked(missing));
        checked = true;
    }

    /** Returns true once the references of the restored neighborhoods have been looked up in the world model. */
    boolean isChecked() {
        return checked;
    }

    /** Returns the world version up to which changes have been applied to the neighborhoods. */
    synchronized long appliedVersion() {
        return registry.appliedVersion();
    }

    /** Applies a change of the world model, which must be newer than {@link #appliedVersion}, to the neighborhoods. */
    synchronized void changed(WorldChange change) {
        decide(() -> {
            long begin = System.nanoTime();
            ChangeImpact impact = registry.changed(change, now());
            metrics.change(impact, Duration.ofNanos(System.nanoTime() - begin));
            return impact.decision();
        });
        notifyAll();
    }

    /**
     * Waits until the changes up to the given world version have been applied to the neighborhoods.
     *
     * @return false if the timeout elapsed first
     */
    public synchronized boolean awaitApplied(long worldVersion, Duration atMost) throws InterruptedException {
        long deadline = System.nanoTime() + atMost.toNanos();
        while (registry.appliedVersion() < worldVersion && deadline - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
        }
        return registry.appliedVersion() >= worldVersion;
    }

    /**
     * Returns true if a record of {@code interests} requests a neighborhood that is resolved against the world model.
     * Returns false for withdrawals, plain subscriptions, regions and records with an undecodable key.
     */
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
     * Processes the records of one poll of {@code interests}. If they include direct interests, this method writes a
     * barrier and waits up to 100 ms for Kafka's acknowledgment. Requests that arrive during the wait share the next
     * barrier, as in a group commit.
     */
    public void process(Iterable<ConsumerRecord<byte[], byte[]>> records) throws InterruptedException {
        DirectBatch direct = new DirectBatch();
        records.forEach(record -> process(record, direct));
        if (!direct.isEmpty() && epoch.mayWrite()) {
            var _ = writer.perform(direct, epoch.offsets(), epoch::fail)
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
                        new ActivationRequest(interest, request.getRequestId(), input),
                        request.getDescriptor(),
                        Objects.requireNonNullElse(UserHeader.read(record.headers()), NO_USER));
            }
        } catch (UndecodableException e) {
            deadLetter(record, input, "undecodable", String.valueOf(e.getMessage()));
        }
    }

    /**
     * Deletes slices whose linger time has elapsed, retries failed resolutions and status updates, and follows moving
     * entities. Must be called several times a second, by the consumer's thread.
     */
    public void tick() {
        decide(() -> registry.runTimers(now()));
        // During a backlog, intermediate positions are skipped instead of queued.
        if (!writer.hasBacklog()) {
            decide(() -> registry.followPositions(resolutions.positions()::ifLoaded, now()));
            resendStatuses();
        }
    }

    private void resendStatuses() {
        if (!unsent.isEmpty() && now() - resentAt >= RESEND_MILLIS) {
            resentAt = now();
            for (StatusUpdate.Recipient recipient : List.copyOf(unsent)) {
                unsent.remove(recipient);
                decide(() -> registry.unsent(recipient));
            }
        }
    }

    /** Makes no decision after this method returns, until {@link #resume} is called. */
    synchronized void suspend() {
        epoch.suspend();
    }

    /** Continues with these partitions of the epoch, and forgets the neighborhoods of the others. */
    synchronized void resume(Set<TopicPartition> kept) {
        epoch.resume(kept);
        registry.retain(epoch.assignment()::owns);
        notifyAll();
    }

    /** Ends the epoch. No decision is made after this method returns, but earlier decisions are still carried out. */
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
            // A rebalance can take the neighborhood away while this thread waits.
            decide(() -> epoch.assignment().owns(id) ? step.get() : Decision.NOTHING);
        }
    }

    private void join(ActivationRequest request, String descriptor, String user) {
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

    /**
     * Runs one step of the registry and carries out its decision. Does nothing if the epoch may no longer write.
     *
     * @param user the user whose share of the worker threads runs the resulting resolutions
     */
    private synchronized void decide(String user, Supplier<Decision> step) {
        if (!awaitOwnership()) {
            return;
        }
        Decision decision = step.get();
        if (decision.isEmpty()) {
            return;
        }
        writer.perform(decision, epoch.offsets(), epoch::fail, unsent::add);
        for (Decision.Resolve resolve : decision.resolutions()) {
            try {
                resolutions.execute(user, resolve, () -> resolve(resolve));
            } catch (RejectedExecutionException e) {
                epoch.fail(e);
            }
        }
        for (Reply reply : decision.replies()) {
            metrics.request(reply.outcome());
        }
    }

    /** Waits until the epoch may write, and returns false if it ends first. Other threads can decide meanwhile. */
    private synchronized boolean awaitOwnership() {
        while (!epoch.mayWrite()) {
            if (!epoch.isOpen()) {
                return false;
            }
            try {
                wait(OWNERSHIP_POLL_MILLIS);
            } catch (InterruptedException e) {
                // The resolver is stopping. No later decision may be made without this one.
                Thread.currentThread().interrupt();
                epoch.end();
            }
        }
        return true;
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
            // Failing the ownership epoch makes the resolver restore its state from Kafka. Otherwise the edges that
            // wait for this resolution would never get a reply.
            LOG.error("Failed to apply the resolution of neighborhood {}", id, e);
            epoch.fail(e);
        }
    }

    synchronized int neighborhoods() {
        return registry.size();
    }

    synchronized int waitingRefreshes() {
        return registry.waitingRefreshes();
    }

    private static long now() {
        return System.nanoTime() / 1_000_000;
    }
}
