package io.hereabouts.cli.backup;

import static java.util.Objects.requireNonNull;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.cli.common.Terminal;
import io.hereabouts.cli.launcher.DataDirectoryLock;
import io.hereabouts.runtime.kafka.KafkaDisks;
import io.hereabouts.runtime.ops.Directories;
import io.hereabouts.runtime.ops.TemporaryFiles;
import io.hereabouts.runtime.release.DirectoryStamp;
import io.hereabouts.runtime.settings.StackSettings;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.file.FileStore;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.commons.io.output.ProxyOutputStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "backup",
        description = {
            "Saves the data of 'up' in one file, also while it runs.",
            "The backup has everything that was acknowledged before it began, and pauses no client. Run it on the"
                    + " machine of 'up', with the same user and settings. It lists what it cannot cover, such as your"
                    + " own Kafka or PostGIS."
        },
        footer = {
            "hereabouts backup backup.tar.zst",
            "# Replace the previous backup, once the new one is complete.",
            "hereabouts backup /mnt/nightly.tar.zst --force --set data=/var/lib/hereabouts"
        })
public final class BackupCommand implements Callable<Integer> {

    @Parameters(paramLabel = "FILE", description = "the file to write, or - for standard output")
    private Path file = Path.of("-");

    @Option(names = "--force", description = "replace the file if it exists")
    private boolean isForced;

    @Mixin
    private SettingsOptions options;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws Exception {
        StackSettings settings = options.load();
        Path data = settings.data().toAbsolutePath();
        Backup backup = new Backup(settings);
        PrintWriter err = spec.commandLine().getErr();
        try {
            if (!Files.exists(data)) {
                throw new InputException(data + " does not exist, or this user may not see it; set 'data' as for 'up'");
            }
            DataDirectoryLock.requireRestored(data);
            List<String> omissions = backup.omissions();
            DirectoryStamp.check(data);
            if (!backup.hasKafka() && !backup.hasHistory()) {
                throw new InputException(data + " has neither Kafka's data nor a history. Set 'data' as for 'up', or"
                        + " see 'Backup' in the operations guide for your own Kafka and PostGIS");
            }
            if (file.toString().equals("-")) {
                writeToStandardOutput(backup, data);
            } else {
                writeToFile(backup, data, Files.isRegularFile(file) ? file.toRealPath() : file.toAbsolutePath());
                spec.commandLine()
                        .getOut()
                        .println("saved " + data + " in " + file + " (" + Files.size(file) + " bytes)");
            }
            omissions.forEach(line -> err.println("not in the backup: " + line));
            return 0;
        } catch (IOException e) {
            throw new FailedException("no backup was made: " + (e instanceof FileSystemException ? e : e.getMessage()));
        }
    }

    private static void writeToStandardOutput(Backup backup, Path data) throws IOException, InputException {
        if (Terminal.find().isPresent()) {
            throw new InputException("a backup cannot go to a terminal; redirect it, and give docker no option -t");
        }
        Reserve.of(data, TemporaryFiles.DIRECTORY).require(backup.temporaryBytes());
        backup.write(new FileOutputStream(FileDescriptor.out), TemporaryFiles.DIRECTORY);
    }

    /** Gives the file its name only when it is complete and on disk. */
    private void writeToFile(Backup backup, Path data, Path target) throws IOException, InputException {
        if (Files.exists(target) && !(isForced && Files.isRegularFile(target))) {
            throw new InputException(target + " exists; choose another name"
                    + (Files.isRegularFile(target) ? ", or add --force" : ", or - for standard output"));
        }
        Path directory = requireNonNull(target.getParent());
        Path partial;
        try {
            partial = TemporaryFiles.createFile(directory, "partial");
        } catch (IOException e) {
            throw InputException.unwritable(target, e);
        }
        partial.toFile().deleteOnExit();
        try (OutputStream out = Files.newOutputStream(partial)) {
            Reserve reserve = Reserve.of(data, directory);
            reserve.require(backup.temporaryBytes());
            backup.write(reserve.guard(out), directory);
            Directories.sync(partial);
            Files.move(partial, target, StandardCopyOption.ATOMIC_MOVE);
            Directories.sync(directory);
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    /** The space that a backup must leave on a disk, so that publishers are not refused if Kafka shares that disk. */
    private record Reserve(Path directory, FileStore disk, long bytes) {

        static Reserve of(Path data, Path directory) throws IOException {
            FileStore disk = Files.getFileStore(directory);
            // A volume and the file system of its container are different stores on one disk, with the same size.
            long total = disk.getTotalSpace();
            boolean isShared = total > 0 && total == Files.getFileStore(data).getTotalSpace();
            return new Reserve(directory, disk, isShared ? KafkaDisks.reserve(total) * 5 / 4 : 0);
        }

        void require(long more) throws IOException {
            if (bytes > 0 && disk.getUsableSpace() - more < bytes) {
                throw new IOException("the disk of " + directory + " must keep " + (bytes >> 20)
                        + " MiB free for 'up'; free some space, or write the backup to another disk");
            }
        }

        OutputStream guard(OutputStream out) {
            return new ProxyOutputStream(out) {
                @Override
                protected void beforeWrite(int length) throws IOException {
                    require(length);
                }
            };
        }
    }
}
