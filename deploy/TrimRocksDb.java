import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/**
 * Removes all native libraries but those for macOS from RocksDB's jar, for the release archive and the image. Both have
 * the libraries for Linux in their directory {@code native}, and support no other platform.
 *
 * <p>Usage: {@code java TrimRocksDb.java DIRECTORY [SBOM]}. The file {@code rocksdbjni-VERSION.jar} in the directory is
 * replaced by {@code rocksdbjni-VERSION-trimmed.jar}, and its checksums in the SBOM by those of the new file.
 */
public final class TrimRocksDb {

    private static final List<String> CHECKSUMS =
            List.of("MD5", "SHA-1", "SHA-256", "SHA-384", "SHA-512", "SHA3-256", "SHA3-384", "SHA3-512");

    public static void main(String[] args) throws Exception {
        Path original;
        try (DirectoryStream<Path> jars = Files.newDirectoryStream(Path.of(args[0]), "rocksdbjni-*[0-9].jar")) {
            original = jars.iterator().next();
        }
        Path trimmed = Path.of(original.toString().replaceFirst("\\.jar$", "-trimmed.jar"));
        Files.copy(original, trimmed, StandardCopyOption.REPLACE_EXISTING);
        removeLibraries(trimmed);
        if (args.length > 1) {
            replaceChecksums(Path.of(args[1]), Files.readAllBytes(original), Files.readAllBytes(trimmed));
        }
        Files.delete(original);
    }

    private static void removeLibraries(Path jar) throws IOException {
        try (FileSystem content = FileSystems.newFileSystem(jar);
                Stream<Path> files = Files.list(content.getPath("/"))) {
            for (Path file : files.toList()) {
                String name = file.getFileName().toString();
                if (name.startsWith("librocksdbjni-") && !name.startsWith("librocksdbjni-osx-")) {
                    Files.delete(file);
                }
            }
        }
    }

    private static void replaceChecksums(Path sbom, byte[] original, byte[] trimmed)
            throws IOException, NoSuchAlgorithmException {
        String text = Files.readString(sbom);
        for (String algorithm : CHECKSUMS) {
            MessageDigest digest = MessageDigest.getInstance(algorithm);
            HexFormat hex = HexFormat.of();
            text = text.replace(hex.formatHex(digest.digest(original)), hex.formatHex(digest.digest(trimmed)));
        }
        Files.writeString(sbom, text);
    }
}
