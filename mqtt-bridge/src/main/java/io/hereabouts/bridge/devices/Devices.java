package io.hereabouts.bridge.devices;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.device.DeviceRules;
import io.hereabouts.runtime.settings.WatchedFile;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/** Provides the devices file of an edge, and reloads the file when it changes. Thread-safe. */
public final class Devices implements AutoCloseable {

    private final Optional<WatchedFile<DeviceRules>> file;

    /**
     * Reads the devices file, if {@code devices.file} is set, and starts watching it for changes.
     *
     * @throws IllegalStateException if the file is invalid; the message lists all problems
     */
    public Devices(EdgeConfig config, EdgeMetrics metrics) {
        this.file = config.settings()
                .devices()
                .file()
                .map(path -> watch(
                        path, config.settings().security().reload(), config.descriptors(), metrics::devicesReload));
    }

    private static WatchedFile<DeviceRules> watch(
            Path file, Duration reload, DescriptorLimits limits, Consumer<String> counter) {
        return new WatchedFile<>(
                "devices.file",
                file,
                reload,
                bytes -> RuleSet.parse(new String(bytes, StandardCharsets.UTF_8), limits)
                        .devices(),
                counter);
    }

    /**
     * Checks that a devices file is valid.
     *
     * @throws IllegalStateException if the file is unreadable or invalid; the message lists all problems
     */
    public static void checkFile(Path file, Duration reload, DescriptorLimits limits) {
        watch(file, reload, limits, outcome -> {}).close();
    }

    /** Returns the contents of the last valid version of the file, or empty contents if no file is configured. */
    public DeviceRules current() {
        return file.isPresent() ? file.get().content() : DeviceRules.NONE;
    }

    /**
     * Adds a listener that is called after a changed file has taken effect. The listener does not run on the edge loop.
     */
    public void onChange(Runnable listener) {
        file.ifPresent(watched -> watched.onChange(listener));
    }

    @Override
    public void close() {
        file.ifPresent(WatchedFile::close);
    }
}
