package io.hereabouts.testkit.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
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
        return make(directory, "dns:localhost,ip:127.0.0.1");
    }

    /** Generates a certificate that is valid only for these hosts, in keytool's syntax: {@code dns:localhost}. */
    public static EdgeKeystore make(Path directory, String hosts) throws IOException, GeneralSecurityException {
        return make(directory, hosts, "EC");
    }

    /** Like {@link #make(Path)}, but with an RSA key, which takes longer to generate. */
    public static EdgeKeystore makeRsa(Path directory) throws IOException, GeneralSecurityException {
        return make(directory, "dns:localhost,ip:127.0.0.1", "RSA");
    }

    private static EdgeKeystore make(Path directory, String hosts, String algorithm)
            throws IOException, GeneralSecurityException {
        EdgeKeystore key = new EdgeKeystore(
                directory.resolve("edge.p12"),
                Files.writeString(directory.resolve("password"), PASSWORD),
                directory.resolve("edge.pem"),
                directory.resolve("edge.key"));
        Command.run(List.of(
                        Path.of(System.getProperty("java.home"), "bin", "keytool")
                                .toString(),
                        "-J-XX:TieredStopAtLevel=1",
                        // By default, each reading or writing of a key store hashes the password 30,000 times.
                        "-J-Dkeystore.pkcs12.keyPbeIterationCount=1",
                        "-J-Dkeystore.pkcs12.certPbeIterationCount=1",
                        "-J-Dkeystore.pkcs12.macIterationCount=1",
                        "-genkeypair",
                        "-keyalg",
                        algorithm,
                        "-dname",
                        "CN=localhost",
                        "-ext",
                        "san=" + hosts,
                        "-storetype",
                        "PKCS12",
                        "-alias",
                        "edge",
                        "-keystore",
                        key.keystore.toString(),
                        "-storepass:file",
                        key.passwordFile.toString()))
                .requireSuccess();
        KeyStore store = KeyStore.getInstance(key.keystore.toFile(), PASSWORD.toCharArray());
        writePem(key.certificate, "CERTIFICATE", store.getCertificate("edge").getEncoded());
        writePem(
                key.key,
                "PRIVATE KEY",
                store.getKey("edge", PASSWORD.toCharArray()).getEncoded());
        return key;
    }

    private static void writePem(Path file, String label, byte[] content) throws IOException {
        String base64 = Base64.getMimeEncoder().encodeToString(content);
        Files.writeString(file, "-----BEGIN " + label + "-----\n" + base64 + "\n-----END " + label + "-----\n");
    }

    /** Returns the settings that make an edge use this keystore for TLS. */
    public Map<String, String> settings() {
        return Map.of(
                "mqtt.tls.keystore", keystore.toString(),
                "mqtt.tls.keystore-password-file", passwordFile.toString());
    }
}
