package io.hereabouts.runtime.settings;

import io.hereabouts.model.text.Spelling;
import io.smallrye.config.ConfigMappings;
import io.smallrye.config.ConfigMappings.ConfigClass;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AdminClientConfig;

/** Explains an unknown key or environment variable, and suggests the setting that it was meant to be. Stateless. */
final class SettingNames {

    private static final String KEY_PREFIX = "hereabouts.";
    private static final String VARIABLE_PREFIX = "HEREABOUTS_";
    private static final String CLIENT_PREFIX = "kafka.settings.";

    /** The keys of all settings, without the prefix {@code hereabouts.} and without Kafka's client settings. */
    private static final List<String> KEYS =
            ConfigMappings.getProperties(ConfigClass.configClass(StackSettings.class)).keySet().stream()
                    .map(key -> key.substring(KEY_PREFIX.length()).replace("[*]", ""))
                    .filter(key -> !key.contains("*"))
                    .distinct()
                    .sorted()
                    .toList();

    private SettingNames() {}

    static String describeUnknown(String key) {

        return key + " is not a setting" + Spelling.didYouMean(suggest(key)) + "; see docs/reference/configuration.md";
    }

    /** Returns the setting that an unknown key resembles, such as {@code mqtt.port} for {@code mqtt.prot}. */
    static Optional<String> suggest(String key) {
        return suggest(key, UnaryOperator.identity());
    }

    /**
     * Returns a warning for each environment variable that is not a setting, but resembles one. Other
     * variables with the prefix {@code HEREABOUTS_} are normal: Kubernetes, for example, defines them for a service of
     * that name.
     */
    static List<String> warnings(Set<String> variables) {
        return variables.stream()
                .filter(variable -> variable.startsWith(VARIABLE_PREFIX))
                .map(variable -> variable.substring(VARIABLE_PREFIX.length()))
                .filter(name -> !name.startsWith(asVariable(CLIENT_PREFIX)))
                .filter(name -> KEYS.stream().noneMatch(key -> asVariable(key).equalsIgnoreCase(name)))
                .sorted()
                .flatMap(name -> warning(name).stream())
                .toList();
    }

    private static Optional<String> warning(String name) {
        String ignored = "The environment variable " + VARIABLE_PREFIX + name + " is not a setting and is ignored";

        return suggest(name, SettingNames::asVariable)
                .map(meant -> ignored + Spelling.didYouMean(Optional.of(VARIABLE_PREFIX + meant)));
    }

    /**
     * Finds a setting that is misspelled, a Kafka client setting that lacks {@code kafka.settings.}, or a setting that
     * lacks its section.
     *
     * @param form converts a key to the form in which the name is written
     */
    private static Optional<String> suggest(String name, UnaryOperator<String> form) {
        List<String> keys = KEYS.stream().map(form).toList();
        return Spelling.nearest(name, keys)
                .or(() -> only(keys.stream().filter(key -> key.endsWith(form.apply(".") + name))))
                .or(() -> only(AdminClientConfig.configNames().stream()
                        .filter(client -> name.equals(form.apply(client)) || name.equals(form.apply("kafka." + client)))
                        .map(client -> form.apply(
                                client.equals(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG)
                                        ? "kafka.bootstrap-servers"
                                        : CLIENT_PREFIX + client))));
    }

    private static Optional<String> only(Stream<String> candidates) {
        List<String> all = candidates.toList();
        return all.size() == 1 ? Optional.of(all.get(0)) : Optional.empty();
    }

    private static String asVariable(String key) {
        return key.replace('.', '_').replace('-', '_').toUpperCase(Locale.ROOT);
    }
}
