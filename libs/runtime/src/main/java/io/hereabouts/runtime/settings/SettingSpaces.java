package io.hereabouts.runtime.settings;

import io.smallrye.config.ConfigSourceInterceptor;
import io.smallrye.config.ConfigSourceInterceptorContext;
import io.smallrye.config.ConfigValue;
import java.io.File;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Removes the invisible characters that editors and env files leave around the value of a setting. They are kept where
 * they can be meant: in a password, and in the name of a directory that already has stored data. An instance serves one
 * load of the settings, and is not thread-safe.
 */
public final class SettingSpaces implements ConfigSourceInterceptor {

    private static final Pattern SPACES = Pattern.compile("\\A[\\h\\v]++|(?<![\\h\\v])[\\h\\v]++\\z");
    private static final Pattern LINE_END = Pattern.compile("\\r?\\n\\z|\\r\\z");
    private static final Set<String> PASSWORDS = Set.of("field.password", "world.postgis.password");
    private static final Set<String> DIRECTORIES = Set.of("data", "webhooks.secrets-directory");

    private final Set<String> warnings = new TreeSet<>();
    private final Set<String> problems = new TreeSet<>();

    SettingSpaces() {}

    /** Returns a value without the spaces and line breaks around it, including no-break spaces. */
    public static String stripped(String value) {
        return SPACES.matcher(value).replaceAll("");
    }

    /** Returns a password without a line break at its end. Spaces stay, because they can be a part of it. */
    public static String withoutLineEnd(String password) {
        return LINE_END.matcher(password).replaceFirst("");
    }

    @Override
    public @Nullable ConfigValue getValue(ConfigSourceInterceptorContext context, String name) {
        ConfigValue setting = context.proceed(name);
        if (setting == null || setting.getValue() == null) {
            return setting;
        }
        String value = setting.getValue();
        String key = name.replaceFirst("^hereabouts\\.", "");
        if (DIRECTORIES.contains(key) && stripped(value).matches("([\"']).*\\1") && !new File(value).isDirectory()) {
            problems.add(
                    key + " in " + sourceOf(setting) + " is in quotes, which would become a part of the name of a new"
                            + " directory; remove the quotes");
        }
        if (value.equals(stripped(value))) {
            return setting;
        }
        String where = key + " in " + sourceOf(setting);
        if (PASSWORDS.contains(key)) {
            return setting.withValue(password(where, value));
        }
        return setting.withValue(DIRECTORIES.contains(key) ? directory(where, value) : stripped(value));
    }

    private static String sourceOf(ConfigValue setting) {
        return String.valueOf(setting.getSourceName())
                .replaceFirst("^EnvConfigSource.*", "the environment")
                .replaceFirst("^PropertiesConfigSource\\[source=(.*)]$", "$1");
    }

    private String password(String where, String value) {
        String password = withoutLineEnd(value);
        if (!password.equals(stripped(password))) {
            warnings.add(where + " begins or ends with a space, which counts as a part of the password");
        }
        return password;
    }

    /** Releases before 5.0.0 kept the spaces, and so may have stored data in a directory whose name has them. */
    private String directory(String where, String value) {
        String stripped = stripped(value);
        if (!new File(value).isDirectory()) {
            return stripped;
        }
        if (new File(stripped).exists()) {
            problems.add(where + " begins or ends with a space or a line break, and both directories exist, '"
                    + stripped + "' and '" + value.replace("\r", "\\r") + "'; remove that character to use the first,"
                    + " or rename the second and set its new name");
        }
        return value;
    }

    Set<String> warnings() {
        return warnings;
    }

    /** Returns the errors of the settings that have been read. */
    Set<String> problems() {
        return problems;
    }
}
