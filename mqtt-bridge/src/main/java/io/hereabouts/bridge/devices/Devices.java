package io.hereabouts.bridge.devices;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.config.WatchedFile;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import java.util.Optional;

/** The devices file of an edge, as it changes. Thread-safe. */
public final class Devices {

    private final Optional<WatchedFile<DevicesFile>> file;

    /** @throws IllegalStateException with everything that is wrong with the file */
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

    /** The last good file. */
    public DevicesFile current() {
        return file.isPresent() ? file.get().content() : DevicesFile.NONE;
    }

    /** Adds a listener, which is called after a changed file has come into force; not on the edge's thread. */
    public void onChange(Runnable listener) {
        file.ifPresent(watched -> watched.onChange(listener));
    }
}
