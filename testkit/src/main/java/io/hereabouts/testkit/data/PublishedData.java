package io.hereabouts.testkit.data;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Published data sets. They are not part of this repository; the system property {@code hereabouts.data} names their
 * directory. No state.
 */
public final class PublishedData {

    /** System property with the directory of the data. */
    public static final String PROPERTY = "hereabouts.data";

    private PublishedData() {}

    /**
     * The directory of all data if it holds the sub-directory {@code part}; else a line {@code NOT RUN: what (reason)} is
     * printed.
     */
    public static Optional<Path> with(String part, String what) {
        String directory = System.getProperty(PROPERTY, "");
        if (!directory.isEmpty() && Files.isDirectory(Path.of(directory, part))) {
            return Optional.of(Path.of(directory));
        }
        System.out.println("NOT RUN: " + what + " ("
                + (directory.isEmpty() ? "no system property " + PROPERTY : "no " + part + " in " + directory) + ")");
        return Optional.empty();
    }
}
