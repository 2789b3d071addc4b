package io.hereabouts.runtime.settings;

import java.util.ArrayList;
import java.util.List;

/** Collects what is wrong with several settings, so that all is reported together. For one thread. */
public final class Problems {
    private final List<String> lines = new ArrayList<>();

    /** Makes something of the settings; it may also throw {@link IllegalArgumentException}. */
    public interface Part<T> {
        T get() throws InvalidSettingsException;
    }

    /** The value, or null after noting why there is none: {@link #throwIfAny} then stops before it is used. */
    @SuppressWarnings("NullAway")
    public <T> T collect(Part<T> value) {
        try {
            return value.get();
        } catch (IllegalArgumentException | InvalidSettingsException e) {
            lines.add(String.valueOf(e.getMessage()));
            return null;
        }
    }

    public void throwIfAny() throws InvalidSettingsException {
        if (!lines.isEmpty()) {
            throw new InvalidSettingsException(lines);
        }
    }
}
