package io.hereabouts.bridge.connection;

import com.google.common.base.Utf8;
import io.hereabouts.bridge.devices.RuleProblems;
import io.hereabouts.bridge.packet.ApplicationMessage;
import io.hereabouts.bridge.packet.UserProperties;
import io.hereabouts.bridge.publish.Backpressure;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.SharedBudget;
import io.hereabouts.rules.device.Derivation;
import io.hereabouts.rules.device.Derivation.Derived;
import io.hereabouts.rules.device.Metadata;
import io.hereabouts.rules.device.PublishRule;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes what a rule with {@code to} derives from a message. The derived publications wait for the user's rate
 * limit and for {@link Backpressure} like the messages of a connection. A list or a large payload is read on a pool
 * of threads, so that it does not delay the other clients of an event loop. The work goes on if the connection
 * closes, because a client may leave right after a message of QoS 0. Thread-safe; no method blocks.
 */
final class DerivedPublications {

    private static final Logger LOG = LoggerFactory.getLogger(DerivedPublications.class);

    /** The memory limit for all messages that are being worked on, and for their derived publications. */
    private static final long MAX_BYTES = 64L << 20;

    /** The estimated memory of a waiting message, in addition to its content. */
    private static final int WAITING_BYTES = 512;

    /** The estimated memory of a user property, in addition to its text. */
    private static final int PROPERTY_BYTES = 16;

    /**
     * The progress of writing a PUBLISH and its derived publications.
     *
     * @param sent completes when the next PUBLISH can no longer overtake them; never fails
     * @param stored completes when the PUBLISH may be acknowledged; see {@link PublishIntake#received}
     */
    record Progress(CompletableFuture<Void> sent, CompletableFuture<Void> stored) {

        Progress after(CompletableFuture<Void> original) {
            return new Progress(sent, original.thenCompose(done -> stored));
        }
    }

    /** Authorizes a derived message and writes it, as if the client had published it. */
    interface Writer {
        CompletableFuture<Void> write(ApplicationMessage message, Metadata metadata) throws RefusedException;
    }

    private final SharedBudget memory = new SharedBudget(MAX_BYTES);
    private final Executor pool;
    private final Optional<Authenticator> authenticator;
    private final UserPropertyNames names;
    private final RuleProblems problems;
    private final Refusals refusals;
    private final EdgeMetrics metrics;

    DerivedPublications(
            Executor pool,
            Optional<Authenticator> authenticator,
            UserPropertyNames names,
            RuleProblems problems,
            Refusals refusals,
            EdgeMetrics metrics) {
        this.pool = pool;
        this.authenticator = authenticator;
        this.names = names;
        this.problems = problems;
        this.refusals = refusals;
        this.metrics = metrics;
    }

    /**
     * Starts to derive and write the publications of a message. The caller must not use the quota, the publisher and
     * the writer until {@link Progress#sent} has completed.
     */
    Progress publish(
            Client client,
            ClientTransport transport,
            ApplicationMessage message,
            PublishRule.Match rule,
            PublishQuota quota,
            Backpressure.Publisher publisher,
            Writer writer) {
        Job job = new Job(client, transport, message, rule, quota, publisher, writer);
        if (job.reserveMemory(WAITING_BYTES + message.payload().remaining() + job.propertyBytes)) {
            job.runOn(
                    rule.splits() || message.payload().remaining() > RuleReadAhead.MAX_INLINE_BYTES
                            ? pool
                            : Runnable::run,
                    job::derive);
        }
        return new Progress(job.sent, job.stored);
    }

    /** Charges bytes that the edge adds to a message to the rate limit, so that the user's next PUBLISH waits. */
    void chargeRate(Client client, int bytes) {
        RateQuotas.Quota rate = rateOf(client);
        if (rate != null) {
            rate.delayConnectsUntil(rate.reserve(bytes));
        }
    }

    private RateQuotas.@Nullable Quota rateOf(Client client) {
        return authenticator.map(present -> present.rateQuotaOf(client)).orElse(null);
    }

    /** The work on one message. Its steps run one after the other, on changing threads. */
    private final class Job {
        private final Client client;
        private final ClientTransport transport;
        private final ApplicationMessage original;
        private final PublishRule.Match rule;
        private final PublishQuota quota;
        private final Writer writer;
        private final int qos;
        private final int propertyBytes;
        private final Backpressure.Publisher publisher;
        private final CompletableFuture<Void> sent = new CompletableFuture<>();
        private final CompletableFuture<Void> stored = new CompletableFuture<>();
        private final List<CompletableFuture<Void>> writes = new ArrayList<>();
        private List<Derived> publications = List.of();
        private int next;

        /** The index of the last publication that has been charged to the rate limit. */
        private int charged = -1;

        private boolean hadRateLimit;
        private long reservedBytes;

        Job(
                Client client,
                ClientTransport transport,
                ApplicationMessage original,
                PublishRule.Match rule,
                PublishQuota quota,
                Backpressure.Publisher publisher,
                Writer writer) {
            this.client = client;
            this.transport = transport;
            this.original = original;
            this.rule = rule;
            this.quota = quota;
            this.writer = writer;
            this.qos = Math.min(1, original.qos());
            this.propertyBytes = original.properties().all().stream()
                    .mapToInt(one ->
                            PROPERTY_BYTES + Utf8.encodedLength(one.getName()) + Utf8.encodedLength(one.getValue()))
                    .sum();
            this.publisher = publisher;
        }

        void runOn(Executor executor, Runnable step) {
            executor.execute(() -> {
                try {
                    step.run();
                } catch (RuntimeException | LinkageError e) {
                    LOG.error("Failed to apply {} to a PUBLISH from client {}", rule.rule(), client.id(), e);
                    giveUp("internal error");
                }
            });
        }

        boolean reserveMemory(long bytes) {
            if (!memory.tryAdd(client.chargedUser(), bytes)) {
                giveUp("too many derived publications are waiting");
                return false;
            }
            reservedBytes += bytes;
            return true;
        }

        void derive() {
            Derivation derivation;
            try {
                boolean clears = original.retain() && !original.payload().hasRemaining();
                derivation = quota.applyRule(original, () -> clears ? rule.clear() : rule.derive(propertyBytes));
            } catch (RefusedException e) {
                giveUp(e.getMessage());
                return;
            }
            publications = derivation.publications();
            long bytes = publications.stream().mapToLong(this::bytesOf).sum();
            if (!reserveMemory(bytes + (long) WAITING_BYTES * publications.size())) {
                return;
            }
            derivation.problems().forEach(one -> leaveOut(one.index(), one.items(), one.key() + ": " + one.reason()));
            write();
        }

        private int bytesOf(Derived publication) {
            return publication.topic().value().length() + publication.payload().remaining() + propertyBytes;
        }

        private void write() {
            for (; next < publications.size(); next++) {
                Derived publication = publications.get(next);
                long delay = chargeRate(publication);
                if (delay > 0) {
                    publisher.release();
                    runOn(CompletableFuture.delayedExecutor(delay, TimeUnit.NANOSECONDS, pool), this::write);
                    return;
                }
                if (!publisher.tryAcquire(bytesOf(publication))) {
                    publisher.awaitTurn(bytesOf(publication), () -> runOn(pool, this::write));
                    return;
                }
                if (hadRateLimit) {
                    // A rate limit can delay a list by hours, in which the client may leave and lose its grants.
                    authenticator.orElseThrow().updateAcl(client);
                }
                try {
                    writes.add(writer.write(toMessage(publication), publication.metadata()));
                } catch (RefusedException e) {
                    refusals.count(
                            client, "publish", e.reason().tag(), e.reason().code(), e.getMessage());
                    if (e.reason().isRetriable()) {
                        giveUp(e.getMessage());
                        return;
                    }
                    leaveOut(publication.index(), 1, e.getMessage());
                }
            }
            var unused = CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new))
                    .whenComplete((done, failure) -> {
                        if (failure == null) {
                            stored.complete(null);
                        } else {
                            stored.completeExceptionally(failure);
                        }
                    });
            finish();
        }

        /** Charges the next publication to the rate limit, once. Returns the nanoseconds that it has to wait. */
        private long chargeRate(Derived publication) {
            RateQuotas.Quota rate = charged == next ? null : rateOf(client);
            charged = next;
            if (rate == null) {
                return 0;
            }
            hadRateLimit = true;
            long due = rate.reserve(bytesOf(publication));
            rate.delayConnectsUntil(due);
            return rate.nanosUntil(due);
        }

        /** Copies the user properties of the original, except those that would override what the rule has read. */
        private ApplicationMessage toMessage(Derived publication) {
            Metadata read = publication.metadata();
            boolean ruleHasLocation = read.location() != null || read.missing().containsKey("location");
            var properties = new UserProperties(original.properties().all().stream()
                    .filter(one -> read.entity() == null || !one.getName().equals(names.entity()))
                    .filter(one -> !ruleHasLocation || !one.getName().equals(names.location()))
                    .filter(one -> read.time().isEmpty() || !one.getName().equals(names.eventTime()))
                    .toList());
            return new ApplicationMessage(
                    publication.topic().value(),
                    qos,
                    original.retain(),
                    publication.payload(),
                    original.expirySeconds(),
                    /* payloadFormat= */ 1,
                    "application/json",
                    /* responseTopic= */ null,
                    /* correlationData= */ null,
                    properties);
        }

        private void leaveOut(@Nullable Integer index, int items, String reason) {
            metrics.itemsLeftOut(items);
            problems.add(rule.pattern(), original.topic(), client.id(), index, items, reason);
        }

        /** Ends the work without an acknowledgement, and disconnects the client so that it sends the message again. */
        private void giveUp(String reason) {
            if (qos == 0) {
                metrics.dropped(DropReason.REFUSED, 0);
                problems.add(rule.pattern(), original.topic(), client.id(), null, 1, reason);
            }
            transport.disconnect(ReasonCode.QUOTA_EXCEEDED, reason);
            stored.cancel(false);
            finish();
        }

        private void finish() {
            publisher.release();
            memory.add(client.chargedUser(), -reservedBytes);
            reservedBytes = 0;
            publications = List.of();
            sent.complete(null);
        }
    }
}
