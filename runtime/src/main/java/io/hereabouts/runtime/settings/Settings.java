package io.hereabouts.runtime.settings;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.OpsAddress;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.smallrye.config.ConfigValidationException;
import io.smallrye.config.EnvConfigSource;
import io.smallrye.config.PropertiesConfigSource;
import io.smallrye.config.SmallRyeConfig;
import io.smallrye.config.SmallRyeConfigBuilder;
import java.io.IOException;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the settings. The command line wins over the environment ({@code HEREABOUTS_MQTT_PORT}), that over the file,
 * and that over the default. Everything that is wrong is reported together; unknown keys are refused.
 */
public final class Settings {

    private static final int COMMAND_DEFAULTS = 50;
    private static final int FILE = 100;
    private static final int ENVIRONMENT = 300;
    private static final int COMMAND_LINE = 400;

    private static final Pattern NOT_CONVERTED = Pattern.compile(
            "SRCFG00039: The config property hereabouts\\.(\\S+) with the config value \"(.*?)\" threw an Exception"
                    + " whilst being converted (?:\\S+Exception: )*(?:SRCFG\\d+: )?(.*)",
            Pattern.DOTALL);
    private static final Pattern UNKNOWN = Pattern.compile("SRCFG00050: hereabouts\\.(\\S+) in ");

    /** The settings of version 1.0 that no longer exist, each with what to do about it. */
    private static final Map<String, String> REMOVED = new TreeMap<>(Map.of(
            "bridge.topics", "delete it, because every message now reaches the subscribers of all edges",
            "mqtt.persistence", "delete it, because all sessions and retained messages are now stored in Kafka",
            "mqtt.allow-anonymous",
                    "delete it, and use security.file to say who may connect; without that file everybody may",
            "edge.max-payload", "set mqtt.max-packet instead, which limits all packets"));

    private Settings() {}

    /**
     * Reads the settings.
     *
     * @param file a properties file, if any
     * @param commandLine keys with or without the prefix {@code hereabouts.}
     * @param environment variables, those of the process as a rule
     * @throws InvalidSettingsException naming every key that is wrong
     */
    public static StackSettings load(
            Optional<Path> file, Map<String, String> commandLine, Map<String, String> environment)
            throws InvalidSettingsException {
        return load(Map.of(), file, commandLine, environment);
    }

    /** As {@link #load(Optional, Map, Map)}, for a command that has defaults of its own. */
    public static StackSettings load(
            Map<String, String> defaults,
            Optional<Path> file,
            Map<String, String> commandLine,
            Map<String, String> environment)
            throws InvalidSettingsException {
        SmallRyeConfigBuilder builder = new SmallRyeConfigBuilder()
                .withConverter(Duration.class, 500, new DurationConverter())
                .withSources(new PropertiesConfigSource(prefixed(defaults), "defaults", COMMAND_DEFAULTS))
                .withSources(new EnvConfigSource(environment, ENVIRONMENT))
                .withSources(new PropertiesConfigSource(prefixed(commandLine), "command line", COMMAND_LINE));
        if (file.isPresent()) {
            builder.withSources(
                    new PropertiesConfigSource(read(file.get()), file.get().toString(), FILE));
        }
        refuseRemoved(builder.build());
        try {
            return builder.withMapping(StackSettings.class).build().getConfigMapping(StackSettings.class);
        } catch (ConfigValidationException e) {
            List<String> problems = new ArrayList<>();
            for (int i = 0; i < e.getProblemCount(); i++) {
                problems.add(plain(String.valueOf(e.getProblem(i).getMessage())));
            }
            throw new InvalidSettingsException(problems);
        }
    }

    /** The mapping alone would not do, because it ignores unknown environment variables. */
    private static void refuseRemoved(SmallRyeConfig config) throws InvalidSettingsException {
        List<String> problems = new ArrayList<>();
        REMOVED.forEach((key, advice) -> {
            if (config.getConfigValue("hereabouts." + key).getValue() != null) {
                problems.add(key + " was removed in version 2.0: " + advice);
            }
        });
        if (!problems.isEmpty()) {
            throw new InvalidSettingsException(problems);
        }
    }

    /** Puts a message of the configuration library into our words: which key, which value, what is wrong. */
    private static String plain(String message) {
        Matcher notConverted = NOT_CONVERTED.matcher(message);
        if (notConverted.find()) {
            return notConverted.group(1) + " is '" + notConverted.group(2) + "': " + notConverted.group(3);
        }
        Matcher unknown = UNKNOWN.matcher(message);
        if (unknown.find()) {
            return unknown.group(1) + " is no setting, see docs/reference/configuration.md";
        }
        return message;
    }

    /**
     * The Kafka that the settings name, or else that of the embedded stack on this machine.
     *
     * @throws InvalidSettingsException if the servers are malformed, or the file with further settings cannot be read
     */
    public static KafkaConnection kafka(StackSettings settings) throws InvalidSettingsException {
        return kafka(
                settings,
                settings.kafka()
                        .bootstrapServers()
                        .orElse("127.0.0.1:" + settings.kafka().port()));
    }

    /** The same for the Kafka that runs at {@code bootstrapServers}, whatever servers the settings name. */
    public static KafkaConnection kafka(StackSettings settings, String bootstrapServers)
            throws InvalidSettingsException {
        Map<String, String> all = new HashMap<>(settings.kafka().settings());
        Optional<Path> file = settings.kafka().settingsFile();
        if (file.isPresent()) {
            for (Map.Entry<String, String> setting : properties(file.get()).entrySet()) {
                if (all.putIfAbsent(setting.getKey(), setting.getValue()) != null) {
                    throw new InvalidSettingsException(
                            List.of("kafka.settings." + setting.getKey() + " is set, and so is " + setting.getKey()
                                    + " in " + file.get() + ": expected one of them"));
                }
            }
        }
        try {
            return new KafkaConnection(bootstrapServers, all);
        } catch (IllegalArgumentException e) {
            throw new InvalidSettingsException(List.of(String.valueOf(e.getMessage())));
        }
    }

    /** The password of the database; see {@link #password(String, Optional, Optional)}. */
    public static String password(StackSettings.Postgis settings) throws InvalidSettingsException {
        return password("world.postgis.password", settings.password(), settings.passwordFile());
    }

    /**
     * The value of a setting, or the content of the file that the setting with the ending {@code -file} names; empty if
     * there is neither.
     *
     * @throws InvalidSettingsException if the file cannot be read, or there are both
     */
    public static String password(String key, Optional<String> value, Optional<Path> file)
            throws InvalidSettingsException {
        if (file.isEmpty()) {
            return value.orElse("");
        }
        if (value.isPresent()) {
            throw new InvalidSettingsException(
                    List.of(key + " is set, and so is " + key + "-file: expected one of them"));
        }
        try {
            return Files.readString(file.get()).strip();
        } catch (IOException e) {
            throw new InvalidSettingsException(List.of(key + "-file is '" + file.get() + "', which cannot be read"));
        }
    }

    /**
     * The Kafka topics that the settings describe.
     *
     * @throws InvalidSettingsException if there cannot be such topics
     */
    public static TopicCatalogue topics(StackSettings settings) throws InvalidSettingsException {
        StackSettings.Topics t = settings.topics();
        try {
            return new TopicCatalogue(t.prefix(), t.partitions(), t.replication(), t.retention());
        } catch (IllegalArgumentException e) {
            throw new InvalidSettingsException(List.of(String.valueOf(e.getMessage())));
        }
    }

    /**
     * Where the process serves metrics and health.
     *
     * @throws IllegalArgumentException naming the setting that is wrong
     */
    public static OpsAddress opsAddress(StackSettings settings) {
        return new OpsAddress(settings.http().host(), settings.http().port());
    }

    /**
     * How large a descriptor may be.
     *
     * @throws InvalidSettingsException if a limit is out of range
     */
    public static DescriptorLimits descriptorLimits(StackSettings settings) throws InvalidSettingsException {
        StackSettings.Neighborhood n = settings.neighborhood();
        try {
            return new DescriptorLimits(
                    n.maxBytes(), n.maxStages(), n.maxReferences(), n.maxCategories(), n.maxDepth());
        } catch (IllegalArgumentException e) {
            throw new InvalidSettingsException(List.of(String.valueOf(e.getMessage())));
        }
    }

    private static Map<String, String> prefixed(Map<String, String> settings) {
        Map<String, String> prefixed = new HashMap<>();
        settings.forEach(
                (key, value) -> prefixed.put(key.startsWith("hereabouts.") ? key : "hereabouts." + key, value));
        return prefixed;
    }

    private static Map<String, String> read(Path file) throws InvalidSettingsException {
        return prefixed(properties(file));
    }

    private static Map<String, String> properties(Path file) throws InvalidSettingsException {
        Properties properties = new Properties();
        try (Reader reader = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
            properties.load(reader);
        } catch (IOException | IllegalArgumentException e) {
            throw new InvalidSettingsException(List.of(file + ": cannot be read: " + e.getMessage()));
        }
        Map<String, String> settings = new HashMap<>();
        properties.stringPropertyNames().forEach(name -> settings.put(name, properties.getProperty(name)));
        return settings;
    }
}
