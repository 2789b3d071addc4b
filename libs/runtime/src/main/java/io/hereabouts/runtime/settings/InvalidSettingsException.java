package io.hereabouts.runtime.settings;

import java.util.List;

/** Thrown if settings are invalid. The message contains one line for each problem. */
public final class InvalidSettingsException extends Exception {

    private static final long serialVersionUID = 1L;

    public InvalidSettingsException(List<String> problems) {
        super(String.join(System.lineSeparator(), problems));
    }
}
