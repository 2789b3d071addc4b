package io.hereabouts.testkit.data;

import java.nio.file.Files;
import java.nio.file.Path;
import org.opentest4j.TestAbortedException;

/**
 * Finds the public data sets that some tests read. The data sets are not part of this repository. The system property
 * {@code hereabouts.data} names their directory, and CONTRIBUTING.md lists their sources.
 */
public final class PublishedData {

    private static final String PROPERTY = "hereabouts.data";

    private PublishedData() {}

    /**
     * Returns the directory of all data sets, or skips the calling test if a data set is missing.
     *
     * @param dataSet the subdirectory that the test reads, such as {@code tracks/austin}
     * @throws TestAbortedException if that subdirectory does not exist, so that JUnit reports the test as skipped
     */
    public static Path require(String dataSet) {
        String directory = System.getProperty(PROPERTY, "");
        if (directory.isEmpty() || !Files.isDirectory(Path.of(directory, dataSet))) {
            throw new TestAbortedException(
                    "the data set " + dataSet + " is missing; see \"Data sets\" in CONTRIBUTING.md");
        }
        return Path.of(directory);
    }
}
