package io.hereabouts.cli.common;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.config.SaslConfigs;

/** Finds the classes that the settings of a Kafka client name, but that no jar has. */
final class MissingClasses {

    private MissingClasses() {}

    /** Returns the first missing class with the remedy. */
    static Optional<String> in(Map<String, String> settings) {
        for (var setting : new TreeMap<>(settings).entrySet()) {
            String key = setting.getKey();
            // A JAAS configuration begins with its login module. The rest can contain a password.
            String name = setting.getValue().strip().split("\\s", 2)[0];
            if ((key.endsWith(".class") || key.endsWith(SaslConfigs.SASL_JAAS_CONFIG))
                    && name.matches("[\\w.$]+")
                    && !exists(name)) {
                return Optional.of("the Kafka client setting " + key + " needs the class " + name
                        + "; correct the name, or put its jar into the directory plugins beside bin and lib, or into"
                        + " the directory that HEREABOUTS_PLUGINS names");
            }
        }
        return Optional.empty();
    }

    private static boolean exists(String name) {
        return MissingClasses.class.getClassLoader().getResource(name.replace('.', '/') + ".class") != null;
    }
}
