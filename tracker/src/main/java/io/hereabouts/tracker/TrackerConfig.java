package io.hereabouts.tracker;

import io.hereabouts.rules.RuleSet;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.runtime.settings.WatchedFile;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The validated settings of a tracker. Immutable.
 *
 * @param topics the Kafka topics as configured in the settings; the tracker finds the current generation itself
 * @param stateDirectory the directory of the state store. Deleting it loses nothing, because Kafka has the changelog.
 * @param file the file with geofence collections and silence rules
 * @param reload the interval at which that file is checked for changes
 * @param retention the time for which the state of an entity is kept after its last publication
 * @param maxEntities the maximum number of entities that all trackers together keep
 */
public record TrackerConfig(
        KafkaConnection kafka,
        TopicCatalogue topics,
        Path stateDirectory,
        Optional<Path> file,
        Duration reload,
        DescriptorLimits descriptors,
        UserPropertyNames names,
        Duration retention,
        int maxEntities,
        int threads) {

    /**
     * Extracts the tracker's configuration from the settings, and validates it.
     *
     * @throws InvalidSettingsException with a line for each setting that is out of range
     */
    public static TrackerConfig of(StackSettings settings, KafkaConnection kafka) throws InvalidSettingsException {
        StackSettings.Tracker tracker = settings.tracker();
        List<String> problems = new ArrayList<>();
        if (tracker.retention().toSeconds() < 1) {
            problems.add("tracker.retention is " + tracker.retention().toMillis() + " ms, expected at least 1 s");
        }
        if (tracker.maxEntities() < 1) {
            problems.add("tracker.max-entities is " + tracker.maxEntities() + ", expected at least 1");
        }
        if (tracker.threads() < 1) {
            problems.add("tracker.threads is " + tracker.threads() + ", expected at least 1");
        }
        if (!problems.isEmpty()) {
            throw new InvalidSettingsException(problems);
        }
        return new TrackerConfig(
                kafka,
                Settings.topics(settings),
                settings.data().resolve("tracker"),
                tracker.file(),
                settings.security().reload(),
                Settings.descriptorLimits(settings),
                new UserPropertyNames(settings.mqtt().propertyPrefix().orElse("")),
                tracker.retention(),
                tracker.maxEntities(),
                tracker.threads());
    }

    /**
     * Reads the tracker file once, so that a process can refuse a bad file before it starts anything.
     *
     * @throws InvalidSettingsException with the line and the reason of each error in the file
     */
    public void checkFile() throws InvalidSettingsException {
        try {
            watchFile(outcome -> {}).ifPresent(WatchedFile::close);
        } catch (IllegalStateException e) {
            throw new InvalidSettingsException(List.of(String.valueOf(e.getMessage())));
        }
    }

    /**
     * Reads the tracker file, and starts watching it for changes. Returns empty if no tracker file is configured.
     *
     * @param reloads is called with {@code applied} or {@code refused} after each change of the file
     * @throws IllegalStateException if the file is unreadable or invalid
     */
    Optional<WatchedFile<RuleSet>> watchFile(Consumer<String> reloads) {
        return file.map(path -> new WatchedFile<>(
                "tracker.file",
                path,
                reload,
                bytes -> RuleSet.parse(new String(bytes, StandardCharsets.UTF_8), descriptors),
                reloads));
    }
}
