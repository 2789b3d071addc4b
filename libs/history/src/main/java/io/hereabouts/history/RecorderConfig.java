package io.hereabouts.history;

import io.hereabouts.rules.history.HistoryRule;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The validated settings of a {@link Recorder}. Immutable.
 *
 * @param topics the Kafka topics as configured in the settings; the recorder finds the current generation itself
 * @param keepPositionsDays the days for which the positions that no rule selects are kept; 0 if they are not recorded
 * @param keepEventsDays the days for which events and visits are kept after their arrival
 * @param maxBytes the size at which the oldest history is deleted; empty for the default of the database
 */
public record RecorderConfig(
        KafkaConnection kafka,
        TopicCatalogue topics,
        DescriptorLimits descriptors,
        UserPropertyNames names,
        int keepPositionsDays,
        int keepEventsDays,
        Optional<Long> maxBytes) {

    private static final long MIN_BYTES = 1 << 20;

    /**
     * Extracts the recorder's configuration from the settings.
     *
     * @throws InvalidSettingsException if a setting is out of range
     */
    public static RecorderConfig of(StackSettings settings, KafkaConnection kafka, TopicCatalogue topics)
            throws InvalidSettingsException {
        Optional<Long> maxBytes = settings.history().maxBytes();
        if (maxBytes.isPresent() && maxBytes.get() < MIN_BYTES) {
            throw new InvalidSettingsException(
                    List.of("history.max-bytes is " + maxBytes.get() + ", expected at least " + MIN_BYTES));
        }
        return new RecorderConfig(
                kafka,
                topics,
                Settings.descriptorLimits(settings),
                new UserPropertyNames(settings.mqtt().propertyPrefix().orElse("")),
                days("history.keep-positions", settings.history().keepPositions(), 0),
                days("history.keep-events", settings.history().keepEvents(), 1),
                maxBytes);
    }

    private static int days(String setting, Duration keep, int least) throws InvalidSettingsException {
        long days = keep.toDays();
        if (days < least || days > HistoryRule.MAX_KEEP_DAYS || !keep.equals(Duration.ofDays(days))) {
            throw new InvalidSettingsException(List.of(setting + " is " + keep.toHours()
                    + " h, expected whole days from " + least + "d to " + HistoryRule.MAX_KEEP_DAYS + "d"));
        }
        return (int) days;
    }
}
