package io.hereabouts.runtime.settings;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.SessionTimeout;
import io.hereabouts.runtime.ops.OpsAddress;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.table.Texts;
import io.smallrye.config.ConfigValidationException;
import io.smallrye.config.EnvConfigSource;
import io.smallrye.config.PropertiesConfigSource;
import io.smallrye.config.SmallRyeConfigBuilder;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.CommonClientConfigs;
import org.slf4j.LoggerFactory;

/**
 * Loads and validates the settings. The sources are, in order of precedence: the command line, environment variables
 * (such as {@code HEREABOUTS_MQTT_PORT}), a properties file, and the defaults. Unknown keys are rejected, and all
 * errors are reported together.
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
    private static final Pattern EMPTY = Pattern.compile("SRCFG00040: The config property hereabouts\\.(\\S+) ");
    private static final Pattern UNKNOWN = Pattern.compile("SRCFG00050: hereabouts\\.(\\S+) in ");

    private Settings() {}

    /**
     * Loads the settings from all sources.
     *
     * @param file a properties file, if any
     * @param commandLine the settings from the command line, whose keys may omit the prefix {@code hereabouts.}
     * @param environment the environment variables, usually {@link System#getenv()}
     * @throws InvalidSettingsException if any setting is invalid; the message names each of them
     */
    public static StackSettings load(
            Optional<Path> file, Map<String, String> commandLine, Map<String, String> environment)
            throws InvalidSettingsException {
        return load(Map.of(), file, commandLine, environment);
    }

    /**
     * Loads the settings like {@link #load(Optional, Map, Map)}, for a command that overrides some defaults. Every
     * other source takes precedence over {@code defaults}.
     */
    public static StackSettings load(
            Map<String, String> defaults,
            Optional<Path> file,
            Map<String, String> commandLine,
            Map<String, String> environment)
            throws InvalidSettingsException {
        SettingSpaces spaces = new SettingSpaces();
        SmallRyeConfigBuilder builder = new SmallRyeConfigBuilder()
                .withInterceptors(spaces)
                .withConverter(Duration.class, 500, new DurationConverter())
                .withConverter(Boolean.class, 500, Settings::parseBoolean)
                .withSources(new PropertiesConfigSource(prefixed(defaults), "defaults", COMMAND_DEFAULTS))
                .withSources(new EnvConfigSource(environment, ENVIRONMENT))
                .withSources(new PropertiesConfigSource(prefixed(commandLine), "the command line", COMMAND_LINE));
        if (file.isPresent()) {
            builder.withSources(new PropertiesConfigSource(
                    prefixed(properties(file.get(), PropertiesFile::read)),
                    file.get().toString(),
                    FILE));
        }

        SettingNames.warnings(environment.keySet()).forEach(Settings::warn);
        try {
            StackSettings settings =
                    builder.withMapping(StackSettings.class).build().getConfigMapping(StackSettings.class);
            spaces.warnings().forEach(Settings::warn);
            if (!spaces.problems().isEmpty()) {
                throw new InvalidSettingsException(List.copyOf(spaces.problems()));
            }
            return settings;
        } catch (ConfigValidationException e) {
            List<String> problems = new ArrayList<>(spaces.problems());
            for (int i = 0; i < e.getProblemCount(); i++) {
                problems.add(plain(String.valueOf(e.getProblem(i).getMessage())));
            }
            throw new InvalidSettingsException(problems);
        }
    }

    private static void warn(String warning) {
        // The logger is not a constant, because starting the logging system would slow down every short command.
        LoggerFactory.getLogger(Settings.class).warn(warning);
    }

    /** Replaces the library's converter, which reads every misspelled value as false. */
    private static boolean parseBoolean(String text) {
        return switch (text.strip().toLowerCase(Locale.ROOT)) {
            case "true", "yes", "y", "on", "1" -> true;
            case "false", "no", "n", "off", "0" -> false;
            default -> throw new IllegalArgumentException("expected true or false");
        };
    }

    /** Rewrites an error message of the configuration library so that it names the key, the value and the problem. */
    private static String plain(String message) {
        Matcher notConverted = NOT_CONVERTED.matcher(message);
        if (notConverted.find()) {
            String problem =
                    notConverted.group(3).replaceFirst("^Cannot convert .* allowed values:", "expected one of");
            return notConverted.group(1) + " is '" + notConverted.group(2) + "': " + problem;
        }
        Matcher empty = EMPTY.matcher(message);
        if (empty.find()) {
            return empty.group(1) + " is empty; give it a value, or leave it out to use the default";
        }
        Matcher unknown = UNKNOWN.matcher(message);
        if (unknown.find()) {
            return SettingNames.describeUnknown(unknown.group(1));
        }
        return message;
    }

    /**
     * Returns the connection to the Kafka cluster in {@code kafka.bootstrap-servers}. If that setting is absent, the
     * connection is to the embedded broker at 127.0.0.1 and {@code kafka.port}.
     *
     * @throws InvalidSettingsException if the servers are malformed, or {@code kafka.settings-file} cannot be read
     */
    public static KafkaConnection kafka(StackSettings settings) throws InvalidSettingsException {
        return kafka(
                settings,
                settings.kafka()
                        .bootstrapServers()
                        .orElse("127.0.0.1:" + settings.kafka().port()));
    }

    /**
     * Returns the connection to the Kafka cluster at {@code bootstrapServers}, with the client settings from
     * {@code kafka.settings} and {@code kafka.settings-file}. The setting {@code kafka.bootstrap-servers} only says
     * whether the broker is the embedded one.
     */
    public static KafkaConnection kafka(StackSettings settings, String bootstrapServers)
            throws InvalidSettingsException {
        Map<String, String> all = new HashMap<>(settings.kafka().settings());
        Optional<Path> file = settings.kafka().settingsFile();
        if (file.isPresent()) {
            for (Map.Entry<String, String> setting :
                    properties(file.get(), PropertiesFile::ofKafkaClient).entrySet()) {
                if (all.putIfAbsent(setting.getKey(), setting.getValue()) != null) {
                    throw new InvalidSettingsException(
                            List.of("kafka.settings." + setting.getKey() + " is set, and so is " + setting.getKey()
                                    + " in " + file.get() + "; set only one of them"));
                }
            }
        }
        if (settings.kafka().bootstrapServers().isEmpty()) {
            // Dozens of clients connect to the embedded broker, and each starts faster without JMX and telemetry.
            all.putIfAbsent(CommonClientConfigs.METRIC_REPORTER_CLASSES_CONFIG, "");
            all.putIfAbsent(CommonClientConfigs.ENABLE_METRICS_PUSH_CONFIG, "false");
        }
        try {
            KafkaConnection kafka = new KafkaConnection(bootstrapServers, all);
            var _ = SessionTimeout.of(kafka);
            return kafka;
        } catch (IllegalArgumentException e) {
            throw new InvalidSettingsException(List.of(String.valueOf(e.getMessage())));
        }
    }

    /**
     * Returns the password of the PostGIS database, from {@code world.postgis.password} or from the file in
     * {@code world.postgis.password-file}. Returns an empty string if neither is set.
     */
    public static String password(StackSettings.Postgis settings) throws InvalidSettingsException {
        return password("world.postgis.password", settings.password(), settings.passwordFile());
    }

    /**
     * Returns a password that is configured either directly by the setting {@code key}, or as the content of the file
     * in the setting {@code key-file}. Returns an empty string if neither is set.
     *
     * @throws InvalidSettingsException if the file cannot be read, or if both settings are set
     */
    public static String password(String key, Optional<String> value, Optional<Path> file)
            throws InvalidSettingsException {
        if (file.isEmpty()) {
            return value.orElse("");
        }
        if (value.isPresent()) {
            throw new InvalidSettingsException(
                    List.of(key + " is set, and so is " + key + "-file; set only one of them"));
        }
        try {
            return Texts.decodeUnicode(Files.readAllBytes(file.get())).strip();
        } catch (IOException e) {
            throw new InvalidSettingsException(
                    List.of(key + "-file is '" + file.get() + "', which cannot be read: " + whyUnreadable(e)));
        }
    }

    /**
     * Returns the names and specifications of the Kafka topics, according to the settings {@code topics.*} alone. The
     * partitions, replicas and retention of existing Kafka topics can differ, so a command reads these from Kafka.
     *
     * @throws InvalidSettingsException if one of these settings is invalid
     */
    public static TopicCatalogue topics(StackSettings settings) throws InvalidSettingsException {
        StackSettings.Topics t = settings.topics();
        try {
            return new TopicCatalogue(
                            t.prefix(),
                            t.partitions().orElse(12),
                            t.replication().orElse((short) 1),
                            t.retention().orElse(Duration.ofDays(1)))
                    .withSync(t.sync());
        } catch (IllegalArgumentException e) {
            throw new InvalidSettingsException(List.of(String.valueOf(e.getMessage())));
        }
    }

    /**
     * Returns the address on which the process serves metrics and health checks.
     *
     * @throws IllegalArgumentException if {@code http.host} or {@code http.port} is invalid; the message names the
     *     setting
     */
    public static OpsAddress opsAddress(StackSettings settings) {
        return new OpsAddress(settings.http().host(), settings.http().port());
    }

    /**
     * Returns the size limits for neighborhood descriptors, according to the settings {@code neighborhood.max-*}.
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

    /**
     * Returns the setting {@code positions.max-age}.
     *
     * @throws InvalidSettingsException if it is out of range
     */
    public static Duration positionMaxAge(StackSettings settings) throws InvalidSettingsException {
        Duration maxAge = settings.positions().maxAge();
        if (maxAge.toSeconds() < 1) {
            throw new InvalidSettingsException(
                    List.of("positions.max-age is " + maxAge.toMillis() + " ms, expected at least 1 s"));
        }
        return maxAge;
    }

    private static Map<String, String> prefixed(Map<String, String> settings) {
        Map<String, String> prefixed = new HashMap<>();
        settings.forEach(
                (key, value) -> prefixed.put(key.startsWith("hereabouts.") ? key : "hereabouts." + key, value));
        return prefixed;
    }

    private interface PropertiesReader {
        Map<String, String> read(Path file) throws IOException;
    }

    private static Map<String, String> properties(Path file, PropertiesReader reader) throws InvalidSettingsException {
        try {
            return reader.read(file);
        } catch (IOException | IllegalArgumentException e) {
            throw new InvalidSettingsException(List.of(file + ": cannot be read: " + whyUnreadable(e)));
        }
    }

    /** Returns the cause of a failure to read a file. The JDK's message for the two usual causes is only the path. */
    public static String whyUnreadable(Exception failure) {
        return switch (failure) {
            case NoSuchFileException _ -> "no such file";
            case AccessDeniedException _ -> "permission denied";
            default -> String.valueOf(failure.getMessage());
        };
    }
}
