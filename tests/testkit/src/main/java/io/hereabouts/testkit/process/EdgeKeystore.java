package io.hereabouts.testkit.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/**
 * A self-signed TLS certificate and its key for a test server on localhost, such as an edge. {@code keytool} creates
 * them.
 *
 * @param keystore the PKCS #12 file with the key and the certificate
 * @param certificate the PEM file with the certificate
 * @param key the PEM file with the private key
 */
public record EdgeKeystore(Path keystore, Path passwordFile, Path certificate, Path key) {

    private static final String PASSWORD = "changeit";

    /** Generates a new key and certificate, and writes their files into a directory. */
    public static EdgeKeystore make(Path directory) throws IOException, GeneralSecurityException {
        EdgeKeystore key = new EdgeKeystore(
                directory.resolve("edge.p12"),
                Files.writeString(directory.resolve("password"), PASSWORD),
                directory.resolve("edge.pem"),
                directory.resolve("edge.key"));
        key.keytool(
                "-genkeypair",
                "-keyalg",
                "EC",
                "-dname",
                "CN=localhost",
                "-ext",
                "san=dns:localhost,ip:127.0.0.1",
                "-storetype",
                "PKCS12");
        key.keytool("-exportcert", "-rfc", "-file", key.certificate.toString());
        KeyStore store = KeyStore.getInstance(key.keystore.toFile(), PASSWORD.toCharArray());
        Files.writeString(
                key.key,
                "-----BEGIN PRIVATE KEY-----\n"
                        + Base64.getMimeEncoder()
                                .encodeToString(store.getKey("edge", PASSWORD.toCharArray())
                                        .getEncoded())
                        + "\n-----END PRIVATE KEY-----\n");
        return key;
    }

    /** Returns the settings that make an edge use this keystore for TLS. */
    public Map<String, String> settings() {
        return Map.of(
                "mqtt.tls.keystore", keystore.toString(),
                "mqtt.tls.keystore-password-file", passwordFile.toString());
    }

    private void keytool(String... arguments) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        command.addAll(List.of(arguments));
        command.addAll(List.of(
                "-alias", "edge", "-keystore", keystore.toString(), "-storepass:file", passwordFile.toString()));
        Command.run(command).requireSuccess();
    }
}
