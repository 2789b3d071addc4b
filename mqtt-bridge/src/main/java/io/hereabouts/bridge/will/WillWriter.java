package io.hereabouts.bridge.will;

import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.runtime.CompactedTopicWriter;
import io.hereabouts.bridge.runtime.EdgeProducer;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.Will;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.WillBytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps wills in Kafka and publishes them. A will is removed when Kafka has acknowledged its publication: an edge that
 * is killed leaves nothing unpublished. Owned by the edge's thread.
 */
final class WillWriter implements Wills.Output {

    private static final Logger LOG = LoggerFactory.getLogger(WillWriter.class);

    private final EdgeRuntime runtime;
    private final CompactedTopicWriter wills;
    private final Publishing publishing;
    private final List<ClientWill> unwritten = new ArrayList<>();
    private int inFlight;
    private boolean abandoned;

    WillWriter(EdgeRuntime runtime, EdgeProducer producer, Publishing publishing) {
        this.runtime = runtime;
        this.wills =
                new CompactedTopicWriter(producer, runtime.config().topics().wills(), runtime.loop());
        this.publishing = publishing;
    }

    @Override
    public void store(ClientWill will, Runnable onStored) {
        Will record = new Will(
                will.entity().map(EntityId::value).orElse(WillBytes.NO_ENTITY),
                will.delaySeconds(),
                ByteBuffer.wrap(Framing.encode(will.publication())));
        wills.put(0, key(will), Framing.encode(record), onStored);
    }

    @Override
    public void forget(ClientWill will, Wills.End why) {
        runtime.metrics().will(why.name().toLowerCase(Locale.ROOT));
        remove(will);
    }

    /**
     * Publishes a will. At QoS 1 it first goes the way of the client's other publications, so that it stays behind
     * them; if that does not bring it to Kafka in time, it is sent until Kafka acknowledges it.
     */
    @Override
    public void publish(ClientWill will) {
        inFlight++;
        Publication publication = Publication.newBuilder(will.publication())
                .setEventTime(runtime.now())
                .build();

        CompletableFuture<Void> stored = publishing.write(publication.getQos(), will.entity(), publication);
        if (publication.getQos() == 1) {
            stored = stored.exceptionallyCompose(failure -> publishing.write(2, will.entity(), publication));
        }
        var unused = stored.handle((ok, failure) -> {
            runtime.loop().execute(() -> written(will, failure));
            return failure == null;
        });
    }

    private void written(ClientWill will, @Nullable Throwable failure) {
        inFlight--;
        int qos = will.publication().getQos();
        if (failure == null) {
            publishing.count(qos, will.entity(), true);
            runtime.metrics().will("published");
            remove(will);
        } else if (qos == 0 || isFinal(failure)) {
            LOG.warn("Failed to publish the will of client {}: {}", will.client(), failure.toString());
            publishing.count(qos, will.entity(), false);
            runtime.metrics().will("dropped");
            remove(will);
        } else {
            unwritten.add(will);
        }
    }

    /** Whether Kafka will never take it. A full buffer or a closed producer does not mean that. */
    private static boolean isFinal(Throwable failure) {
        Throwable cause = failure.getCause();
        Throwable why = failure instanceof CompletionException && cause != null ? cause : failure;
        return why instanceof ApiException && !(why instanceof RetriableException);
    }

    private void remove(ClientWill will) {
        if (!abandoned) {
            wills.put(0, key(will), null, () -> {});
        }
    }

    /** Retries the writes that failed. */
    public void retry() {
        if (abandoned) {
            return;
        }
        wills.retry();
        List<ClientWill> retries = List.copyOf(unwritten);
        unwritten.clear();
        retries.forEach(this::publish);
    }

    /** Another process has these wills now: nothing more is written about them. */
    public void abandon() {
        abandoned = true;
    }

    /** How many wills have yet to be stored in Kafka, published or removed. */
    public int unsettled() {
        return abandoned ? 0 : wills.unacknowledged() + unwritten.size() + inFlight;
    }

    private byte[] key(ClientWill will) {
        return Keys.will(runtime.config().edge(), will.client(), runtime.runId(), will.connection());
    }
}
