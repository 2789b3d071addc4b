package io.hereabouts.bridge.devices;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.config.WatchedFile;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import java.util.Optional;

/** Provides the devices file of an edge, and reloads the file when it changes. Thread-safe. */
public final class Devices {

    private final Optional<WatchedFile<DevicesFile>> file;

    /** @throws IllegalStateException if the file is invalid; the message lists all problems */
    public Devices(EdgeRuntime runtime) {
        EdgeConfig.Mqtt mqtt = runtime.config().mqtt();
        this.file = mqtt.files()
                .devices()
                .map(settings -> runtime.own(new WatchedFile<>(
                        "devices.file",
                        settings.file(),
                        settings.reload(),
                        text -> DevicesFile.parse(text, mqtt.descriptors()),
                        runtime.metrics()::devicesReload)));
    }

    /** The contents of the last valid version of the file. */
    public DevicesFile current() {
        return file.isPresent() ? file.get().content() : DevicesFile.NONE;
    }

    /** Adds a listener that is called after a changed file has come into force. It does not run on the edge loop. */
    public void onChange(Runnable listener) {
        file.ifPresent(watched -> watched.onChange(listener));
    }
}
