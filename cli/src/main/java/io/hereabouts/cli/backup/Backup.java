package io.hereabouts.cli.backup;

import io.hereabouts.cli.damage.KafkaDirectory;
import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.history.HistoryFile;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.ops.TemporaryFiles;
import io.hereabouts.runtime.settings.StackSettings;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Copies a data directory by only reading it, so that neither a slow nor a killed backup can hold up a running system.
 *
 * <p>Each part is taken after the parts that refer to it. The history comes first, so its checkpoints are within the
 * {@link KafkaCut}, and a restored recorder reads each later record once. The secrets come last, because rules in Kafka
 * name them. The tracker's RocksDB is left out, because the tracker rebuilds it from Kafka. Immutable.
 */
final class Backup {

    private static final Path HISTORY = Path.of("history", "history.db");

    /** The other entries of a data directory that are copied. */
    private static final Pattern PLAIN = Pattern.compile("edge-id|secrets|needs-hereabouts-.+");

    /** The entries that are copied in their own way, or that a restored system does not need. */
    private static final Pattern HANDLED = Pattern.compile("kafka|history|tracker|\\.lock|lost\\+found");

    private final StackSettings settings;
    private final Path data;

    Backup(StackSettings settings) {
        this.settings = settings;
        this.data = settings.data().toAbsolutePath();
    }

    boolean hasKafka() {
        return !KafkaDirectory.isUnused(EmbeddedKafka.directoryIn(data));
    }

    boolean hasHistory() {
        return Files.exists(data.resolve(HISTORY));
    }

    /** Returns the bytes that {@link #write} needs in its temporary directory, at most. */
    long temporaryBytes() {
        return data.resolve(HISTORY).toFile().length();
    }

    /** Writes the archive, and closes the stream. */
    void write(OutputStream out, Path temporaryDirectory) throws IOException {
        try (Started open = new Started()) {
            List<Archive.Entry> entries = new ArrayList<>();
            if (hasHistory()) {
                Path copy = TemporaryFiles.createFile(temporaryDirectory, "history");
                copy.toFile().deleteOnExit();
                open.add(() -> Files.deleteIfExists(copy));
                HistoryFile.copy(data.resolve(HISTORY), copy);
                entries.add(new Archive.Entry(HISTORY, Files.size(copy), open.add(Files.newInputStream(copy))));
            }
            if (hasKafka()) {
                Path kafka = EmbeddedKafka.directoryIn(data);
                for (Archive.Entry each : open.add(KafkaCut.of(kafka)).entries()) {
                    entries.add(new Archive.Entry(
                            data.relativize(kafka).resolve(each.name()), each.size(), each.content()));
                }
            }
            for (Path file : plainFiles()) {
                byte[] content = Files.readAllBytes(file);
                entries.add(
                        new Archive.Entry(data.relativize(file), content.length, new ByteArrayInputStream(content)));
            }
            Archive.write(entries, out);
        }
    }

    private List<Path> plainFiles() throws IOException {
        List<Path> files = new ArrayList<>();
        for (String name : names()) {
            if (PLAIN.matcher(name).matches()) {
                try (Stream<Path> all = Files.walk(data.resolve(name), FileVisitOption.FOLLOW_LINKS)) {
                    all.filter(Files::isRegularFile).forEach(files::add);
                }
            }
        }
        return files;
    }

    /** Describes what the backup lacks. The files decide too, because the command may not have the settings of 'up'. */
    List<String> omissions() throws IOException {
        List<String> lines = new ArrayList<>();
        if (!hasKafka() || settings.kafka().bootstrapServers().isPresent()) {
            lines.add("your own Kafka, with the sessions, queues, retained messages, latest state, rules, and a world"
                    + " model in memory; save the last two with 'rules get' and 'world export'");
        }
        if (!hasHistory() || settings.world().kind() == StackSettings.Kind.POSTGIS) {
            lines.add("PostGIS, with the world model and the history; run pg_dump before each backup");
        }
        settings.webhooks()
                .secretsDirectory()
                .map(secrets -> secrets.toAbsolutePath().normalize())
                .filter(secrets -> !secrets.equals(data.resolve("secrets").normalize()))
                .ifPresent(secrets -> lines.add("the secrets of webhooks in " + secrets));
        List<String> others = names().stream()
                .filter(name ->
                        !PLAIN.matcher(name).matches() && !HANDLED.matcher(name).matches())
                .toList();
        if (!others.isEmpty()) {
            lines.add(String.join(", ", others) + " in " + data);
        }
        lines.add("your settings, security file and keys");
        return lines;
    }

    private List<String> names() throws IOException {
        try (Stream<Path> entries = Files.list(data)) {
            return entries.map(entry -> String.valueOf(entry.getFileName()))
                    .sorted()
                    .toList();
        }
    }
}
