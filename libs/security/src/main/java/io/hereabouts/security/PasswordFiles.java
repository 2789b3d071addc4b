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
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Reads the section {@code password-files} of the security file. A password file can have a million lines, so it is
 * read again only when its attributes have changed, even if it is invalid.
 *
 * <p>Each file is reloaded on its own, so that no mistake keeps a revoked password valid. An invalid version of a file
 * revokes the passwords that it no longer has, but adds no password and removes no user. Only one thread at a time may
 * use this class.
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
     * @param attributes empty if the file cannot be read
     * @param passwords the passwords that are valid
     * @param users the users who may keep their sessions, which are those of the last valid version that had any bytes.
     *     A failed export leaves a file without bytes, so such a file revokes all passwords but removes no user.
     * @param problem why this version is invalid
     */
    record Version(
            Map<String, Object> attributes, PasswordTable passwords, PasswordTable users, Optional<String> problem) {}

    /**
     * An entry of {@code password-files}.
     *
     * @param problem why the version is invalid, or which of its users is also listed elsewhere
     */
    record Entry(Path path, Set<String> roles, Version version, Optional<String> problem) {}

    private static final Version NONE =
            new Version(Map.of(), PasswordTable.EMPTY, PasswordTable.EMPTY, Optional.empty());

    private final Map<Path, Version> latest = new HashMap<>();
    private final Path directory;

    /** The password files of the security file that is in effect. */
    private Set<Path> accepted = Set.of();

    /** @param directory the directory against which relative paths are resolved */
    PasswordFiles(Path directory) {
        this.directory = directory;
    }

    /**
     * Reads all password files. The problem of a file that is not in effect yet makes the security file invalid,
     * because a misspelled path would otherwise remove all users of the right file.
     *
     * @param roles the names under {@code roles}
     * @param users the names under {@code users}
     */
    List<Entry> read(StrictObject securityFile, Set<String> roles, Set<String> users) {
        List<Entry> entries = new ArrayList<>();
        for (StrictObject written : securityFile.list("password-files")) {
            Set<String> granted = Set.copyOf(SecurityFile.roles(written, roles));
            written.require("path").parsed("path", directory::resolve).ifPresent(path -> {
                Entry entry = entry(path, granted, users, entries);
                whyRefused(entry, entries).ifPresent(problem -> written.problem("path", problem));
                entries.add(entry);
            });
            written.refuseUnknownKeys();
        }
        return entries;
    }

    private Optional<String> whyRefused(Entry entry, List<Entry> earlier) {
        if (earlier.stream().anyMatch(other -> other.path().equals(entry.path()))) {
            return Optional.of(entry.path() + " is listed twice; give one entry all its roles");
        }
        if (!accepted.contains(entry.path())) {
            return entry.problem();
        }
        List<Entry> added = earlier.stream()
                .filter(other -> !accepted.contains(other.path()))
                .toList();
        return findDuplicate(entry.version().passwords(), Set.of(), added).map(text -> entry.path() + " " + text);
    }

    /** Records that these entries have taken effect, logs their problems, and forgets all other files. */
    void accept(List<Entry> entries) {
        accepted = entries.stream().map(Entry::path).collect(Collectors.toSet());
        latest.keySet().retainAll(accepted);
        entries.stream()
                .flatMap(entry -> entry.problem().stream())
                .forEach(problem -> LOG.error("The password file {}; a restart would fail", problem));
    }

    /**
     * Returns the entries that are in effect with the current versions of their files; empty if no file has changed.
     *
     * @param users the names under {@code users}
     */
    Optional<List<Entry>> update(List<Entry> before, Set<String> users) {
        if (before.stream()
                .allMatch(
                        entry -> attributes(entry.path()).equals(entry.version().attributes()))) {
            return Optional.empty();
        }
        List<Entry> entries = new ArrayList<>();
        before.forEach(entry -> entries.add(entry(entry.path(), entry.roles(), users, entries)));
        if (entries.equals(before)) {
            // A file that has failed while it was read is tried again each time.
            return Optional.empty();
        }
        accept(entries);
        return Optional.of(entries);
    }

    private Entry entry(Path path, Set<String> roles, Set<String> users, List<Entry> others) {
        Version version = currentVersion(path);
        Optional<String> problem = version.problem().or(() -> findDuplicate(version.passwords(), users, others));
        return new Entry(path, roles, version, problem.map(text -> path + " " + text));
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

    private Version currentVersion(Path path) {
        Map<String, Object> attributes = attributes(path);
        Version previous = latest.getOrDefault(path, NONE);
        if (!attributes.isEmpty() && attributes.equals(previous.attributes())) {
            return previous;
        }
        Version version;
        try {
            version = readVersion(path, attributes, previous);
        } catch (IOException e) {
            version = new Version(Map.of(), PasswordTable.EMPTY, previous.users(), Optional.of("cannot be read: " + e));
        }
        latest.put(path, version);
        return version;
    }

    private static Version readVersion(Path path, Map<String, Object> attributes, Version previous) throws IOException {
        long ageMillis =
                System.currentTimeMillis() - Files.getLastModifiedTime(path).toMillis();
        if (ageMillis < QUIET_PERIOD.toMillis()) {
            Uninterruptibles.sleepUninterruptibly(QUIET_PERIOD);
        }
        Version version = parse(path, attributes, previous.users());
        Map<String, Object> after = attributes(path);
        if (!after.equals(attributes) && Objects.equals(after.get("fileKey"), attributes.get("fileKey"))) {
            // The lines that are missing have not been revoked. The next reload reads the file again.
            String problem = "is being written; write another file, and move it into place";
            return new Version(attributes, previous.passwords(), previous.users(), Optional.of(problem));
        }
        return version;
    }

    private static Version parse(Path path, Map<String, Object> attributes, PasswordTable previousUsers)
            throws IOException {
        try {
            requireHeap(path);
            PasswordTable table = PasswordTable.read(path);
            boolean isEmpty = Objects.equals(attributes.get("size"), 0L);
            LOG.atLevel(isEmpty || table.size() < previousUsers.size() ? Level.WARN : Level.INFO)
                    .log(
                            "Checking password file {} with {} users, previously {}",
                            path,
                            table.size(),
                            previousUsers.size());
            return new Version(attributes, table, isEmpty ? previousUsers : table, Optional.empty());
        } catch (IllegalArgumentException e) {
            return new Version(
                    attributes,
                    previousUsers.unchangedIn(path),
                    previousUsers,
                    Optional.of(String.valueOf(e.getMessage())));
        }
    }

    private static void requireHeap(Path path) throws IOException {
        long neededHeap = Files.size(path) * HEAP_PER_FILE_BYTE;
        if (neededHeap > Runtime.getRuntime().maxMemory()) {
            throw new IllegalArgumentException("needs a heap of more than " + (neededHeap >> 20) + " MiB; raise -Xmx");
        }
    }

    /** Returns the attributes that change with the content of a file; none if the file cannot be read. */
    private static Map<String, Object> attributes(Path path) {
        // The attribute ctime changes even if a tool preserves the modification time.
        boolean isUnix = path.getFileSystem().supportedFileAttributeViews().contains("unix");
        try {
            return Files.isReadable(path)
                    ? Files.readAttributes(path, (isUnix ? "unix:ctime," : "") + "lastModifiedTime,size,fileKey")
                    : Map.of();
        } catch (IOException e) {
            // Reading the file fails too, and reports the cause.
            return Map.of();
        }
    }
}
