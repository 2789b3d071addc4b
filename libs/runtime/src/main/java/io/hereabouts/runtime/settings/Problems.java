package io.hereabouts.runtime.settings;

import java.util.ArrayList;
import java.util.List;

/** Collects the errors from validating several settings, so that the user sees all of them at once. Not thread-safe. */
public final class Problems {
    private final List<String> lines = new ArrayList<>();

    /**
     * Computes a value from the settings. It reports invalid settings by throwing an {@link InvalidSettingsException}
     * or an {@link IllegalArgumentException}.
     */
    public interface Part<T> {
        T get() throws InvalidSettingsException;
    }

    /**
     * Computes and returns a value. If the settings for it are invalid, records the error and returns null. The caller
     * must therefore call {@link #throwIfAny} before using any returned value.
     */
    @SuppressWarnings("NullAway")
    public <T> T collect(Part<T> value) {
        try {
            return value.get();
        } catch (IllegalArgumentException | InvalidSettingsException e) {
            lines.add(String.valueOf(e.getMessage()));
            return null;
        }
    }

    /** Throws an exception with all errors that {@link #collect} has recorded, if there are any. */
    public void throwIfAny() throws InvalidSettingsException {
        if (!lines.isEmpty()) {
            throw new InvalidSettingsException(lines);
        }
    }
}
