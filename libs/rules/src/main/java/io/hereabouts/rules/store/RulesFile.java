package io.hereabouts.rules.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.RulesText;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.runtime.settings.WatchedFile;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.KafkaException;

/**
 * The file in the setting {@code rules.file}, which owns the rules of {@code hereabouts up} or of a field edge. Both
 * ways to watch the file throw an {@link IllegalStateException} with all problems if it is unreadable or invalid at
 * first. Immutable.
 *
 * @param reload the interval at which the file is checked for changes
 */
public record RulesFile(Path path, Duration reload, DescriptorLimits limits) {

    /** The name of the setting, which is also the user of the versions that come from the file. */
    public static final String SETTING = "rules.file";

    /** Returns the file that the settings name, without reading it. */
    public static Optional<RulesFile> of(StackSettings settings, DescriptorLimits limits) {
        return settings.rules()
                .file()
                .map(path -> new RulesFile(path, settings.security().reload(), limits));
    }

    /**
     * Starts watching the file.
     *
     * @param counter is called with {@code applied} or {@code refused} after each change of the file
     */
    public WatchedFile<RuleSet> watch(Consumer<String> counter) {
        return new WatchedFile<>(SETTING, path, reload, this::parse, counter);
    }

    /**
     * Stores the file in Kafka, now and after each valid change. A change that Kafka does not accept counts as refused,
     * so that it is tried again at the next check. The file is also refused if it would remove rules that a user has
     * stored, or delete recorded messages, because nobody can be asked.
     */
    public WatchedFile<RuleSet> copyTo(KafkaConnection kafka, TopicCatalogue topics, Consumer<String> counter) {
        WatchedFile.Format<RuleSet> storing = content -> {
            RuleSet rules = parse(content);
            try (RulesStore store = new RulesStore(kafka, topics)) {
                String text = new String(content, UTF_8);
                requireRulesOfUsers(store.newest(), text);
                requireRecordedMessages(store.versions(), text);
                store.set(text, SETTING);
            } catch (KafkaException e) {
                throw new InvalidDocumentException(
                        "cannot be stored in Kafka topic " + topics.rules() + ": " + e.getMessage());
            }
            return rules;
        };
        return new WatchedFile<>(SETTING, path, reload, storing, counter);
    }

    private static void requireRulesOfUsers(RulesVersion newest, String text) throws InvalidDocumentException {
        if (newest.user().equals(SETTING) || newest.json().isEmpty()) {
            return;
        }
        List<String> removed = RulesText.of(newest.text()).missingFrom(RulesText.of(text));
        if (!removed.isEmpty()) {
            throw new InvalidDocumentException("would remove the stored rules " + String.join(", ", removed)
                    + "; start without " + SETTING + ", and either copy them into the file from 'hereabouts rules get',"
                    + " or remove them with 'hereabouts rules apply --replace FILE'");
        }
    }

    private static void requireRecordedMessages(List<RulesVersion> versions, String text)
            throws InvalidDocumentException {
        var losses = DiscardedData.ofHistory(
                versions.stream().map(RulesVersion::text).toList(), text);
        if (!losses.isEmpty()) {
            throw new InvalidDocumentException(
                    InvalidDocumentException.describe(losses) + "; to confirm that, start once" + " without " + SETTING
                            + ", and run 'hereabouts rules apply --replace --yes FILE'");
        }
    }

    private RuleSet parse(byte[] content) throws InvalidDocumentException {
        return RuleSet.parse(new String(content, UTF_8), limits);
    }
}
