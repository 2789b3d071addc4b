package io.hereabouts.bridge.will;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Fencing;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.RetriableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes due wills as publications. A will of QoS 1 or 2 is retried until Kafka acknowledges it. Confined to the edge
 * loop.
 */
public final class WillWriter implements Wills.Publisher {

    private static final Logger LOG = LoggerFactory.getLogger(WillWriter.class);

    private final Fencing fencing;
    private final EdgeLoop loop;
    private final EdgeMetrics metrics;
    private final Publishing publishing;
    private final Predicate<ClientWill> authorized;
    private final Function<ClientWill, List<RetainedKey>> replacedBy;
    private final List<Runnable> retries = new ArrayList<>();

    /**
     * @param authorized tests whether the security file still allows a will at the moment when it is due
     * @param replacedBy returns the retained messages with another key that a will with RETAIN replaces or clears
     */
    public WillWriter(
            Fencing fencing,
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            Publishing publishing,
            Predicate<ClientWill> authorized,
            Function<ClientWill, List<RetainedKey>> replacedBy) {
        this.authorized = authorized;
        this.replacedBy = replacedBy;
        this.fencing = fencing;
        this.loop = loop;
        this.metrics = metrics;
        this.publishing = publishing;
        loop.every(config.tuning().retry(), this::retry);
    }

    @Override
    public CompletableFuture<Void> publish(ClientWill stored) {
        loop.assertInLoop();
        ClientWill will = located(stored);
        CompletableFuture<Void> done = new CompletableFuture<>();
        if (!authorized.test(will)) {
            metrics.will("revoked");
            loop.execute(() -> done.complete(null));
        } else if (!isDeliverable(will)) {
            metrics.will("dropped");
            loop.execute(() -> done.complete(null));
        } else {
            write(will, done);
        }
        return done;
    }

    /** Puts a will about a point of the world model where its entity is now, unless the will has a fix. */
    private ClientWill located(ClientWill will) {
        LonLat at = will.publication().getLocation();
        boolean hasFix = at != null && !Objects.equals(at.getTime(), ReportedLocation.NOT_MEASURED);
        ReportedLocation place = hasFix ? null : publishing.places().of(will.key(), /* isReplayed= */ false);
        return place == null ? will : will.movedTo(place);
    }

    /**
     * Returns whether the will is a valid message, and logs a warning if not. A will is invalid if it has an
     * {@code AROUND} geofence but no location, or if an earlier release with wider limits has stored it.
     */
    private static boolean isDeliverable(ClientWill will) {
        try {
            Message.of(will.key(), will.publication(), 0);
            return true;
        } catch (UndecodableException e) {
            LOG.warn("Dropping the will of client {}: {}", will.publication().getPublisher(), e.getMessage());
            return false;
        }
    }

    /**
     * Writes a will, and completes {@code done} when it is stored or dropped. A will of QoS 1 first uses the same
     * producer as the client's QoS 1 publications, so that it cannot overtake them. If that write fails, the will is
     * passed to the producer for QoS 2, which never times out.
     */
    private void write(ClientWill will, CompletableFuture<Void> done) {
        if (fencing.isFenced()) {
            // An edge that has lost its lease or has failed writes nothing. The will stays in the stored session, and
            // the edge that restores that session publishes it.
            return;
        }
        Publication publication = publishing.retainedIfItFits(
                will.user(),
                will.key(),
                Publication.newBuilder(will.publication())
                        .setEventTime(loop.now())
                        .build());
        int qos = publication.getQos();
        List<RetainedKey> replaced = publication.getRetain() ? replacedBy.apply(will) : List.of();
        CompletableFuture<Void> stored = publishing.writeWill(will.user(), qos, will.key(), publication);
        if (qos == 1) {
            stored = stored.exceptionallyCompose(
                    failure -> publishing.writeWill(will.user(), 2, will.key(), publication));
        }
        // A failure of these writes is only counted, because a retry would publish the will twice.
        var _ = publishing.clearing().clear(will.user(), replaced, publication, stored);
        EdgeLoop.watch(stored.handleAsync(
                (ok, failure) -> {
                    if (failure != null && qos > 0 && !isPermanent(failure)) {
                        retries.add(() -> write(will, done));
                        return null;
                    }
                    if (failure != null) {
                        LOG.warn(
                                "Failed to publish the will of client {}: {}",
                                publication.getPublisher(),
                                failure.toString());
                    }
                    publishing.count(qos, failure == null);
                    metrics.will(failure == null ? "published" : "dropped");
                    done.complete(null);
                    return null;
                },
                loop));
    }

    /** Returns whether Kafka has rejected the record permanently. A full buffer or a closed producer does not count. */
    private static boolean isPermanent(Throwable failure) {
        Throwable cause = failure.getCause();
        Throwable why = failure instanceof CompletionException && cause != null ? cause : failure;
        return why instanceof ApiException && !(why instanceof RetriableException);
    }

    private void retry() {
        List<Runnable> due = List.copyOf(retries);
        retries.clear();
        due.forEach(Runnable::run);
    }
}
