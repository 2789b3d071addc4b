package io.hereabouts.bridge;

import io.hereabouts.bridge.config.Listeners.Store;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** Creates keys and self-signed certificates with Bouncy Castle. */
public final class TestKeys {

    /**
     * The password of all key stores. It contains characters that are special in many formats.
     */
    public static final String PASSWORD = "p<&>\"'$\\{x}";

    static {
        // By default, each reading or writing of a key store hashes the password 30,000 times.
        for (String count : List.of("keyPbeIterationCount", "certPbeIterationCount", "macIterationCount")) {
            System.setProperty("keystore.pkcs12." + count, "1");
        }
    }

    private final Path directory;

    public TestKeys(Path directory) {
        this.directory = directory;
    }

    /**
     * Creates a key store with a key and a certificate for this common name. The certificate is valid for localhost.
     */
    public Store make(String commonName) {
        return make(commonName, Instant.now().plus(Duration.ofDays(1)));
    }

    /** Does the same as {@link #make(String)}, with a certificate that is valid for the two days before this time. */
    public Store make(String commonName, Instant end) {
        var name = new X500Name("O=Test,CN=" + commonName);
        var hosts = new GeneralNames(new GeneralName[] {
            new GeneralName(GeneralName.dNSName, "localhost"), new GeneralName(GeneralName.iPAddress, "127.0.0.1")
        });
        Date from = Date.from(end.minus(Duration.ofDays(2)));
        Date until = Date.from(end);
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(256);
            KeyPair pair = generator.generateKeyPair();
            var signed = new JcaX509v3CertificateBuilder(name, BigInteger.ONE, from, until, name, pair.getPublic())
                    .addExtension(Extension.subjectAlternativeName, false, hosts)
                    .build(new JcaContentSignerBuilder("SHA256withECDSA").build(pair.getPrivate()));
            Certificate[] chain = {new JcaX509CertificateConverter().getCertificate(signed)};
            KeyStore keys = emptyStore();
            keys.setKeyEntry("key", pair.getPrivate(), PASSWORD.toCharArray(), chain);
            return write(commonName, keys);
        } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Creates a trust store that contains only the certificates of the given stores. */
    public Store trusting(String name, Store... others) {
        try {
            KeyStore trust = emptyStore();
            for (Store other : others) {
                trust.setCertificateEntry(other.file().getFileName().toString(), certificate(other));
            }
            return write(name, trust);
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        return store;
    }

    private Store write(String name, KeyStore store) throws IOException, GeneralSecurityException {
        Path file = directory.resolve(name + ".p12");
        try (OutputStream out = Files.newOutputStream(file)) {
            store.store(out, PASSWORD.toCharArray());
        }
        return new Store(file, PASSWORD);
    }

    /** Writes the store's certificate to a PEM file, the format that Mosquitto's clients need, and returns the path. */
    public Path pem(Store store) {
        try {
            String text = "-----BEGIN CERTIFICATE-----\n"
                    + Base64.getMimeEncoder(64, new byte[] {'\n'})
                            .encodeToString(certificate(store).getEncoded())
                    + "\n-----END CERTIFICATE-----\n";
            return Files.writeString(directory.resolve("cert.pem"), text);
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the store's private key in PEM. */
    public static String pemKey(Store store) throws GeneralSecurityException {
        byte[] key = load(store).getKey("key", PASSWORD.toCharArray()).getEncoded();
        return "-----BEGIN PRIVATE KEY-----\n" + Base64.getMimeEncoder().encodeToString(key)
                + "\n-----END PRIVATE KEY-----\n";
    }

    public static TrustManagerFactory trust(Store store) {
        try {
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(load(store));
            return factory;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    public static KeyManagerFactory key(Store store) {
        try {
            KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            factory.init(load(store), PASSWORD.toCharArray());
            return factory;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Certificate certificate(Store store) throws GeneralSecurityException {
        return load(store).getCertificate("key");
    }

    private static KeyStore load(Store store) {
        try (InputStream in = Files.newInputStream(store.file())) {
            KeyStore keys = KeyStore.getInstance("PKCS12");
            keys.load(in, store.password().toCharArray());
            return keys;
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }
}
