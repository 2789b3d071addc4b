package io.hereabouts.resolver.importing.guess;

import java.util.Arrays;
import java.util.Locale;

/**
 * An option of an import that the command line and the HTTP API have in common. No option names a file, because the
 * API accepts all of them from its callers.
 */
public enum ImportOption {
    SEPARATOR,
    ENCODING,
    DECIMAL_COMMA,
    MULTILINE,
    LON,
    LAT,
    WKT,
    MOVING,
    ID,
    NUMBER_IDS,
    ID_PREFIX,
    DUPLICATE_IDS,
    NAME,
    CATEGORY,
    CATEGORY_PROPERTY,
    CATEGORY_UNDER,
    OSM,
    REPAIR;

    /**
     * Returns the option with this {@link #key}.
     *
     * @throws IllegalArgumentException if there is none
     */
    public static ImportOption of(String key) {
        return Arrays.stream(values())
                .filter(option -> option.key().equals(key))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("'" + key + "' is unknown, expected one of "
                        + Arrays.stream(values()).map(ImportOption::key).toList()));
    }

    /** The name that users write, such as {@code id-prefix}. */
    public String key() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** True if the option's value is {@code true} or {@code false}. */
    public boolean isFlag() {
        return switch (this) {
            case DECIMAL_COMMA, MULTILINE, MOVING, NUMBER_IDS, OSM, REPAIR -> true;
            default -> false;
        };
    }
}
