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
 * A key of an edge on localhost, made by {@code keytool}.
 *
 * @param certificate file in PEM
 * @param key its key, in PEM
 */
public record EdgeKeystore(Path keystore, Path passwordFile, Path certificate, Path key) {

    private static final String PASSWORD = "changeit";

    /** A new one in this directory. */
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

    /** With these the edge uses it. */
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
