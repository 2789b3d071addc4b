package io.hereabouts.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * An archive of the files that one release has stored, named as in {@code 4.2.0.tar.xz} or {@code
 * 4.2.0-postgis.tar.xz}. {@link SampleWriter} lists its content. Immutable.
 */
record Sample(Path archive) {

    static final Path DIRECTORY = Path.of("src/test/samples").toAbsolutePath();

    /** The file with the time at which the release was stopped, in ISO 8601. */
    static final String STOPPED_AT = "stopped-at.txt";

    /** The file with a JSON object of the release's answers to HTTP requests, by path and query. */
    static final String ANSWERS = "answers.json";

    /** The file with the dump of the database, in a sample {@link #withPostgis}. */
    static final String DUMP = "postgis.sql";

    private static final String POSTGIS = "-postgis";
    private static final String EXTENSION = ".tar.xz";

    /** Returns the samples in the repository. */
    static List<Sample> all() throws IOException {
        try (Stream<Path> files = Files.list(DIRECTORY)) {
            return files.sorted().map(Sample::new).toList();
        }
    }

    static Sample in(Path directory, String version, boolean withPostgis) {
        return new Sample(directory.resolve(version + (withPostgis ? POSTGIS : "") + EXTENSION));
    }

    /** Tests whether the world model and the history are in PostGIS, and the system has a security file. */
    boolean withPostgis() {
        return toString().endsWith(POSTGIS);
    }

    /** Tests whether the release has this version, such as {@code 4.1.0}, or a later one. */
    boolean isSince(String version) {
        return Arrays.compare(numbers(toString()), numbers(version)) >= 0;
    }

    private static int[] numbers(String version) {
        return Stream.of(version.split("[.-]", -1))
                .limit(3)
                .mapToInt(Integer::parseInt)
                .toArray();
    }

    /** Writes the archive, with all files in the directory. */
    void pack(Path directory) throws IOException, InterruptedException {
        Files.createDirectories(archive.getParent());
        ShellCommand.run("tar -cJf \"$ARCHIVE\" *", directory, Map.of("ARCHIVE", archive.toString()));
    }

    void unpack(Path directory) throws IOException, InterruptedException {
        ShellCommand.run("tar -xJf \"$ARCHIVE\"", directory, Map.of("ARCHIVE", archive.toString()));
    }

    @Override
    public String toString() {
        return archive.getFileName().toString().replace(EXTENSION, "");
    }
}
