package io.hereabouts.security;

import com.google.common.util.concurrent.Uninterruptibles;
import io.hereabouts.runtime.settings.StrictObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Reads the section {@code password-files} of the security file. A password file can have a million lines, so it is
 * read again only when its attributes have changed, even if it is invalid. Only one thread at a time may use this
 * class.
 */
final class PasswordFiles {

    private static final Logger LOG = LoggerFactory.getLogger(PasswordFiles.class);

    /** How long a new version must stay unchanged before it counts as completely written. */
    private static final Duration QUIET_PERIOD = Duration.ofSeconds(1);

    /** During a reload, the edge and the console of {@code up} each have two versions of a file in the same heap. */
    private static final int HEAP_PER_FILE_BYTE = 6;

    /**
     * A version of a password file.
     *
     * @param users the users who may keep their sessions. These are the users of {@code passwords}, unless the file has
     *     no bytes. A failed export leaves such a file, so it revokes all passwords but keeps the previous users.
     * @param problem why this version is invalid
     */
    record Version(
            Map<String, Object> attributes, PasswordTable passwords, PasswordTable users, Optional<String> problem) {}

    /** An entry of {@code password-files}, with a valid version of its file. */
    record Entry(Path path, Set<String> roles, Version version) {

        boolean hasChanged() throws IOException {
            return !attributes(path).equals(version.attributes());
        }
    }

    private final Map<Path, Version> latest = new HashMap<>();
    private final Path directory;

    /** @param directory the directory against which relative paths are resolved */
    PasswordFiles(Path directory) {
        this.directory = directory;
    }

    /**
     * Reads all password files, and records their problems in the security file.
     *
     * @param roles the names under {@code roles}
     * @param users the names under {@code users}
     */
    List<Entry> read(StrictObject securityFile, Set<String> roles, Set<String> users) {
        List<Entry> entries = new ArrayList<>();
        List<Path> paths = new ArrayList<>();
        for (StrictObject written : securityFile.list("password-files")) {
            Set<String> granted = Set.copyOf(SecurityFile.roles(written, roles));
            written.require("path").parsed("path", directory::resolve).ifPresent(path -> {
                paths.add(path);
                try {
                    Version version = currentVersion(path);
                    version.problem()
                            .or(() -> findDuplicate(version.passwords(), users, entries))
                            .ifPresent(problem -> written.problem("path", path + " " + problem));
                    entries.add(new Entry(path, granted, version));
                } catch (IOException e) {
                    written.problem("path", path + " cannot be read: " + e);
                }
            });
            written.refuseUnknownKeys();
        }
        latest.keySet().retainAll(paths);
        return entries;
    }

    /**
     * Describes the first user who is also listed elsewhere. That is an error, because revoking one of two passwords
     * would leave the other valid.
     */
    private static Optional<String> findDuplicate(PasswordTable table, Set<String> users, List<Entry> others) {
        Optional<String> problem = findDuplicate(table, users.stream(), "'users'");
        for (Entry other : others) {
            problem = problem.or(() -> findDuplicate(
                    table, other.version().passwords().users(), other.path().toString()));
        }
        return problem;
    }

    private static Optional<String> findDuplicate(PasswordTable table, Stream<String> users, String source) {
        return users.filter(table::has)
                .findFirst()
                .map(user -> "has the user " + Audit.quoted(user) + ", who is also in " + source);
    }

    private Version currentVersion(Path path) throws IOException {
        Map<String, Object> attributes = attributes(path);
        Version previous = latest.get(path);
        if (previous != null && previous.attributes().equals(attributes)) {
            return previous;
        }
        PasswordTable previousUsers = previous == null ? PasswordTable.EMPTY : previous.users();
        Version version;
        try {
            PasswordTable table = readComplete(path, attributes);
            boolean isEmpty = Objects.equals(attributes.get("size"), 0L);
            LOG.atLevel(isEmpty || table.size() < previousUsers.size() ? Level.WARN : Level.INFO)
                    .log(
                            "Checking password file {} with {} users, previously {}",
                            path,
                            table.size(),
                            previousUsers.size());
            version = new Version(attributes, table, isEmpty ? previousUsers : table, Optional.empty());
        } catch (IllegalArgumentException e) {
            version = new Version(
                    attributes, PasswordTable.EMPTY, previousUsers, Optional.of(String.valueOf(e.getMessage())));
        }
        latest.put(path, version);
        return version;
    }

    /**
     * Reads a file, and refuses it if another program is still writing it, because missing users lose their sessions.
     */
    private static PasswordTable readComplete(Path path, Map<String, Object> before) throws IOException {
        long neededHeap = Files.size(path) * HEAP_PER_FILE_BYTE;
        if (neededHeap > Runtime.getRuntime().maxMemory()) {
            throw new IllegalArgumentException("needs a heap of more than " + (neededHeap >> 20) + " MiB; raise -Xmx");
        }
        long ageMillis =
                System.currentTimeMillis() - Files.getLastModifiedTime(path).toMillis();
        if (ageMillis < QUIET_PERIOD.toMillis()) {
            Uninterruptibles.sleepUninterruptibly(QUIET_PERIOD);
        }
        PasswordTable table = PasswordTable.read(path);
        Map<String, Object> after = attributes(path);
        if (!after.equals(before) && Objects.equals(after.get("fileKey"), before.get("fileKey"))) {
            throw new IllegalArgumentException("is being written; write another file, and move it into place");
        }
        return table;
    }

    private static Map<String, Object> attributes(Path path) throws IOException {
        // The attribute ctime changes even if a tool preserves the modification time.
        boolean isUnix = path.getFileSystem().supportedFileAttributeViews().contains("unix");
        return Files.readAttributes(path, (isUnix ? "unix:ctime," : "") + "lastModifiedTime,size,fileKey");
    }
}
