package io.hereabouts.cli.console;

import io.hereabouts.cli.common.InputException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the descriptors and geofences that options name, to send them to the console unparsed. */
final class InputText {

    private InputText() {}

    /** Returns the text of a file, or of standard input if the name is {@code -}. */
    static String read(String option, Path file) throws InputException {
        try {
            return file.toString().equals("-")
                    ? new String(System.in.readAllBytes(), StandardCharsets.UTF_8)
                    : Files.readString(file);
        } catch (IOException e) {
            throw InputException.unreadable(option + " " + file, e);
        }
    }

    /** Returns the value of an option if it is a geofence, and otherwise the text of the file that it names. */
    static String geofence(String option, String value) throws InputException {
        // A geofence in WKT contains '(', and one in GeoJSON contains '{'.
        return value.contains("(") || value.contains("{") ? value : read(option, Path.of(value));
    }
}
