package io.hereabouts.bridge.hivemq.internal;

import com.hivemq.HiveMQServer;
import com.hivemq.configuration.service.InternalConfigurations;
import com.hivemq.extension.sdk.api.services.Services;
import com.hivemq.persistence.clientqueue.ClientQueuePersistenceSerializer;
import org.jspecify.annotations.Nullable;

/** The version of HiveMQ CE whose internals this package relies on, and the static internals that the edge sets. */
public final class HiveMqInternals {

    private static final String SUPPORTED_VERSION = "2025.5";

    /** HiveMQ's first number for a PUBLISH; lower ones are for PUBRELs that it cannot assign. */
    private static final long FIRST_NUMBER = Long.MAX_VALUE / 2;

    /** 2^20 numbers for each millisecond last until the year 2109. */
    private static final int PER_MILLISECOND_BITS = 20;

    /** How long HiveMQ waits for pending writes when it stops; it waits that long even if there are none. */
    private static final int GRACE_MILLIS = 1_000;

    private static final int GRACE_MILLIS_IN_MEMORY = 50;

    private static final int BUCKETS_IN_MEMORY = 64;

    private HiveMqInternals() {}

    /**
     * Checks the HiveMQ of this JVM; to be called before anything else in this package.
     *
     * @throws IllegalStateException if it is not the version that the edge is tested with
     */
    public static void requireSupportedVersion() {
        // not the version that HiveMQ reports: unless its jar is named hivemq.jar, it takes that from any manifest
        requireSupported(HiveMQServer.class.getPackage().getImplementationVersion());
    }

    static void requireSupported(@Nullable String version) {
        if (!SUPPORTED_VERSION.equals(version)) {
            throw new IllegalStateException("Unsupported HiveMQ version "
                    + (version == null ? "(its jar names none)" : version) + "; supported: " + SUPPORTED_VERSION);
        }
    }

    /** Configures the persistence of the next embedded HiveMQ that starts in this JVM. */
    public static void configurePersistence(boolean inMemory) {
        InternalConfigurations.PERSISTENCE_SHUTDOWN_GRACE_PERIOD_MSEC.set(
                inMemory ? GRACE_MILLIS_IN_MEMORY : GRACE_MILLIS);
        if (inMemory) {
            InternalConfigurations.PERSISTENCE_BUCKET_COUNT.set(BUCKETS_IN_MEMORY);
            InternalConfigurations.PAYLOAD_PERSISTENCE_BUCKET_COUNT.set(BUCKETS_IN_MEMORY);
        } else {
            StorageLayout.apply();
        }
    }

    /**
     * Makes all listeners require a PROXY header of each new connection, until the result is closed; to be called in an
     * {@code extensionStart} only.
     *
     * @param onRefusal runs for each connection that is closed because it begins otherwise; must not block
     */
    public static AutoCloseable requireProxyHeader(Runnable onRefusal) {
        return NewChannels.watch(Services.metricRegistry(), channel -> ProxyHeaderHandler.install(channel, onRefusal));
    }

    /**
     * Keeps the order of HiveMQ's client queues across restarts. HiveMQ numbers the messages in them, and begins each
     * start above the highest number of a PUBLISH that it finds on disk. It overlooks PUBRELs. If the last message of a
     * client that was offline was one, the next got a lower number: it was read first, and then the PUBREL in its
     * place, at which HiveMQ fails each time that it reads the queue. The client got nothing any more.
     *
     * <p>So each start begins at a number that stands for the time: a billion messages a second would have to be queued
     * for an earlier run to have come that far. To be called when HiveMQ has read its queues, and before it listens.
     */
    public static void advanceQueueNumbers(long now) {
        ClientQueuePersistenceSerializer.NEXT_PUBLISH_NUMBER.accumulateAndGet(
                FIRST_NUMBER + (now << PER_MILLISECOND_BITS), Math::max);
    }
}
