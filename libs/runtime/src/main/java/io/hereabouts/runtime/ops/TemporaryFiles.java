package io.hereabouts.runtime.ops;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates temporary files and directories that do not accumulate if processes are killed. Each name contains the
 * process id, and each creation deletes what the same user's ended processes have left beside it. Thread-safe.
 */
public final class TemporaryFiles {

    public static final Path DIRECTORY = Path.of(System.getProperty("java.io.tmpdir"));

    private static final Logger LOG = LoggerFactory.getLogger(TemporaryFiles.class);
    private static final long PID = ProcessHandle.current().pid();

    /** Distinguishes this process from earlier ones with the same id, as after each restart of a container. */
    private static final String RUN =
            Long.toHexString(ThreadLocalRandom.current().nextLong());

    private static final Pattern NAME = Pattern.compile("hereabouts-[a-z]+-(\\d{1,18})-(\\p{XDigit}+)-\\d+");

    private TemporaryFiles() {}

    /** Creates an empty file, which the caller must delete. The purpose is one lowercase word for the file's name. */
    public static Path createFile(Path parent, String purpose) throws IOException {
        return deleteAbandonedBeside(Files.createTempFile(parent, prefix(purpose), ""));
    }

    /** Returns the message for a failure of a file in {@link #DIRECTORY}, which was to hold {@code what}. */
    public static String cannotKeep(String what, IOException cause) {
        return "cannot keep " + what + " in a temporary file in " + DIRECTORY + ": " + cause.getMessage()
                + "; choose another directory with -Djava.io.tmpdir=DIRECTORY in HEREABOUTS_JAVA_OPTS";
    }

    /** Creates an empty directory in {@link #DIRECTORY}, in the same way as {@link #createFile} creates a file. */
    public static Path createDirectory(String purpose) throws IOException {
        return deleteAbandonedBeside(Files.createTempDirectory(DIRECTORY, prefix(purpose)));
    }

    private static String prefix(String purpose) {
        return "hereabouts-" + purpose + "-" + PID + "-" + RUN + "-";
    }

    private static Path deleteAbandonedBeside(Path created) {
        try (DirectoryStream<Path> paths = Files.newDirectoryStream(created.resolveSibling("."), "hereabouts-*")) {
            UserPrincipal user = Files.getOwner(created);
            paths.forEach(path -> deleteIfAbandoned(path, user));
        } catch (IOException | DirectoryIteratorException e) {
            LOG.warn("Failed to look for abandoned temporary files beside {}: {}", created, e.toString());
        }
        return created;
    }

    private static void deleteIfAbandoned(Path path, UserPrincipal user) {
        Matcher name = NAME.matcher(String.valueOf(path.getFileName()));
        try {
            if (name.matches()
                    && hasEnded(Long.parseLong(name.group(1)), name.group(2))
                    && Files.getOwner(path, LinkOption.NOFOLLOW_LINKS).equals(user)) {
                Directories.delete(path);
            }
        } catch (IOException e) {
            // Another process can be deleting the same files.
            LOG.debug("Failed to delete the abandoned temporary file {}", path, e);
        }
    }

    private static boolean hasEnded(long pid, String run) {
        return pid == PID ? !run.equals(RUN) : ProcessHandle.of(pid).isEmpty();
    }
}
