package io.hereabouts.cli.backup;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.cli.damage.KafkaDirectory;
import io.hereabouts.cli.launcher.DataDirectoryLock;
import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.runtime.ops.Directories;
import io.hereabouts.runtime.ops.PrivateFiles;
import io.hereabouts.runtime.release.DirectoryStamp;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "restore",
        description = {
            "Fills an empty data directory from a backup.",
            "Verifies the whole backup, and leaves the directory empty if it is damaged. Afterwards, start 'up' with"
                    + " your usual settings. The directory may have another path, or be on another machine."
        },
        footer = {
            "hereabouts restore backup.tar.zst --set data=restored",
            "hereabouts restore /mnt/nightly.tar.zst --config hereabouts.properties"
        })
public final class RestoreCommand implements Callable<Integer> {

    /** The entries with which a data directory still counts as empty. */
    private static final Set<String> IGNORED = Set.of(".lock", "lost+found", DataDirectoryLock.RESTORING);

    @Parameters(paramLabel = "FILE", description = "the backup, or - for standard input")
    private Path file = Path.of("-");

    @Mixin
    private SettingsOptions options;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws Exception {
        Path data = options.load().data().toAbsolutePath();
        try (InputStream in = open()) {
            requireEmpty(data);
            try (DataDirectoryLock _ = DataDirectoryLock.acquire(data)) {
                requireEmpty(data);
                restore(in, data);
            }
        } catch (Archive.DamagedException e) {
            throw new InputException((file.toString().equals("-") ? "the input" : file)
                    + " is damaged, cut off, or not from 'hereabouts backup', so nothing was restored: "
                    + e.getMessage());
        } catch (IOException e) {
            throw new FailedException(
                    "cannot restore " + data + ": " + (e instanceof FileSystemException ? e : e.getMessage()));
        }
        spec.commandLine().getOut().println("restored " + data + "; start 'up' on it with your usual settings");
        return 0;
    }

    private InputStream open() throws InputException {
        try {
            return file.toString().equals("-") ? System.in : Files.newInputStream(file);
        } catch (IOException e) {
            throw InputException.unreadable(file, e);
        }
    }

    private static void requireEmpty(Path data) throws IOException, InputException {
        if (Files.isDirectory(data)
                && !entriesOf(data).stream().allMatch(entry -> IGNORED.contains(String.valueOf(entry.getFileName())))) {
            throw new InputException(data + " is not empty; stop 'up' and move the directory away, or set 'data' to"
                    + " another directory");
        }
    }

    /** Unpacks inside the data directory, because that may be a mount point, which cannot be renamed. */
    private static void restore(InputStream in, Path data) throws IOException {
        Path staging = data.resolve(DataDirectoryLock.RESTORING);
        Directories.delete(staging);
        PrivateFiles.createDirectory(staging);
        Directories.sync(data);
        try {
            Archive.unpack(in, staging);
            DirectoryStamp.check(staging);
            KafkaDirectory.markAsRestored(EmbeddedKafka.directoryIn(staging));
        } catch (IOException | RuntimeException e) {
            Directories.delete(staging);
            throw e;
        }
        for (Path entry : entriesOf(staging)) {
            Files.move(entry, data.resolve(staging.relativize(entry)));
        }
        Directories.sync(data);
        Files.delete(staging);
        Directories.sync(data);
    }

    private static List<Path> entriesOf(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.toList();
        }
    }
}
