package io.hereabouts.bridge.hivemq.host;

import com.hivemq.embedded.EmbeddedExtension;
import com.hivemq.embedded.EmbeddedHiveMQ;
import com.hivemq.embedded.EmbeddedHiveMQBuilder;
import com.hivemq.extension.sdk.api.ExtensionMain;
import com.hivemq.extension.sdk.api.parameter.ExtensionStartInput;
import com.hivemq.extension.sdk.api.parameter.ExtensionStartOutput;
import com.hivemq.extension.sdk.api.parameter.ExtensionStopInput;
import com.hivemq.extension.sdk.api.parameter.ExtensionStopOutput;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.config.Listeners;
import io.hereabouts.bridge.hivemq.Interceptors;
import io.hereabouts.bridge.hivemq.internal.HiveMqInternals;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.runtime.Futures;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * HiveMQ CE in this JVM. Its configuration is written on each start: without one HiveMQ would
 * listen on all addresses at port 1883, and accept 10 messages at a time from a client.
 */
public final class EmbeddedBroker implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedBroker.class);

    /**
     * The part of HiveMQ's configuration that can be chosen.
     *
     * @param directory where HiveMQ's files go; made if it is missing
     * @param temporary whether everything is in memory, and the directory is deleted when the broker stops
     * @param maxPacket that a client may send, in bytes
     * @param queueLimit messages that may wait for a client
     * @param discardsOldest what is dropped when more wait: true for the oldest message, false for the new one
     */
    public record Settings(
            Path directory,
            boolean temporary,
            Listeners listeners,
            int maxPacket,
            int queueLimit,
            boolean discardsOldest) {

        /** What follows from an edge's configuration; creates a temporary directory if sessions are in memory. */
        public static Settings of(EdgeConfig config) {
            try {
                return new Settings(
                        config.isBrokerPersistent()
                                ? config.mqtt().sessions().orElseThrow()
                                : Files.createTempDirectory("hereabouts-edge-"),
                        !config.isBrokerPersistent(),
                        config.mqtt().listeners(),
                        config.mqtt().maxPacket(),
                        config.queues().messages(),
                        config.queues().discardsOldest());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private final Settings settings;
    private final EmbeddedHiveMQ hivemq;

    private EmbeddedBroker(Settings settings, EmbeddedHiveMQ hivemq) {
        this.settings = settings;
        this.hivemq = hivemq;
    }

    /**
     * Starts the broker of an edge, and waits until it listens. It is closed with the edge.
     *
     * @throws IllegalStateException if it does not start, or the interceptors cannot be registered
     */
    public static void launch(EdgeRuntime runtime, Interceptors interceptors) throws InterruptedException {
        // HiveMQ only logs what an extension throws, and goes on without it
        FutureTask<Void> registration =
                new FutureTask<>(() -> interceptors.register(Interceptors.Admitting.OTHERS), null);
        ExtensionMain main = new ExtensionMain() {
            @Override
            public void extensionStart(ExtensionStartInput input, ExtensionStartOutput output) {
                registration.run();
            }

            @Override
            public void extensionStop(ExtensionStopInput input, ExtensionStopOutput output) {}
        };
        runtime.own(start(
                Settings.of(runtime.config()),
                Optional.of(EmbeddedExtension.builder()
                        .withId("hereabouts")
                        .withName("Hereabouts")
                        .withVersion("1")
                        .withExtensionMain(main)
                        .build())));
        // it has run by now, unless HiveMQ has not started the extension
        Futures.await(registration, Duration.ZERO, "register the interceptors with HiveMQ");
    }

    /** Starts a broker and waits until it listens. */
    public static EmbeddedBroker start(Settings settings, Optional<EmbeddedExtension> extension)
            throws InterruptedException {
        HiveMqInternals.configurePersistence(settings.temporary());
        EmbeddedHiveMQBuilder builder = EmbeddedHiveMQ.builder()
                .withConfigurationFolder(directory(settings, "conf"))
                .withDataFolder(directory(settings, "data"))
                .withExtensionsFolder(directory(settings, "extensions"))
                .withoutLoggingBootstrap();
        EmbeddedBroker broker = new EmbeddedBroker(
                settings,
                extension.map(builder::withEmbeddedExtension).orElse(builder).build());
        BrokerXml config = new BrokerXml(settings);
        boolean started = false;
        try {
            config.secrets().forEach(System::setProperty);
            writeConfig(settings, config);
            broker.hivemq.start().get();
            started = true;
            return broker;
        } catch (ExecutionException e) {
            throw new IllegalStateException(
                    "HiveMQ did not start on " + settings.listeners().addresses() + ": " + e.getCause(), e);
        } finally {
            config.secrets().keySet().forEach(System::clearProperty);
            if (!started) {
                broker.cleanUp();
            }
        }
    }

    private static Path directory(Settings settings, String name) {
        try {
            return Files.createDirectories(settings.directory().resolve(name));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void writeConfig(Settings settings, BrokerXml config) {
        try {
            Files.writeString(directory(settings, "conf").resolve("config.xml"), config.text());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        try {
            hivemq.stop().get();
        } catch (ExecutionException e) {
            LOG.warn("HiveMQ did not stop cleanly: {}", String.valueOf(e.getCause()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        cleanUp();
    }

    private void cleanUp() {
        try {
            hivemq.close();
        } catch (ExecutionException e) {
            LOG.warn("HiveMQ did not close cleanly: {}", String.valueOf(e.getCause()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (settings.temporary()) {
            delete(settings.directory());
        }
    }

    private static void delete(Path directory) {
        try {
            Utils.delete(directory.toFile());
        } catch (IOException e) {
            LOG.warn("Failed to delete directory {}: {}", directory, e.toString());
        }
    }
}
