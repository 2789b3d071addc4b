package io.hereabouts.cli.common;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;

/** Loads PEM files as key and trust managers. No state. */
final class PemFiles {

    private static final Pattern KEY =
            Pattern.compile("-----BEGIN PRIVATE KEY-----([A-Za-z0-9+/=\\s]+)-----END PRIVATE KEY-----");

    /** Of key stores that exist in memory only. */
    private static final char[] NO_PASSWORD = {};

    private PemFiles() {}

    /** Trust in what these certificates vouch for, and in nothing else. */
    static TrustManagerFactory trust(Path authorities) throws InputException {
        try {
            KeyStore store = emptyStore();
            for (Certificate authority : certificates(authorities)) {
                store.setCertificateEntry("authority-" + store.size(), authority);
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(store);
            return trust;
        } catch (IOException e) {
            throw InputException.unreadable("--cafile " + authorities, e);
        } catch (GeneralSecurityException e) {
            throw new InputException("--cafile " + authorities + ": " + e.getMessage());
        }
    }

    /** @param chain the client's certificate first */
    static KeyManagerFactory identity(Path chain, Path key) throws InputException {
        try {
            Certificate[] certificates = certificates(chain);
            Matcher pem = KEY.matcher(Files.readString(key));
            if (!pem.find()) {
                throw new InputException("--key " + key + ": has no 'BEGIN PRIVATE KEY'; make one that has with"
                        + " 'openssl pkcs8 -topk8 -nocrypt'");
            }
            PrivateKey secret = KeyFactory.getInstance(
                            certificates[0].getPublicKey().getAlgorithm())
                    .generatePrivate(
                            new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(pem.group(1))));
            KeyStore store = emptyStore();
            store.setKeyEntry("client", secret, NO_PASSWORD, certificates);
            KeyManagerFactory identity = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            identity.init(store, NO_PASSWORD);
            return identity;
        } catch (IOException e) {
            throw InputException.unreadable("--cert " + chain + " --key " + key, e);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new InputException("--cert " + chain + " --key " + key + ": " + e.getMessage());
        }
    }

    private static Certificate[] certificates(Path file) throws IOException, GeneralSecurityException {
        Certificate[] found = CertificateFactory.getInstance("X.509")
                .generateCertificates(new ByteArrayInputStream(Files.readAllBytes(file)))
                .toArray(Certificate[]::new);
        if (found.length == 0) {
            throw new GeneralSecurityException("has no certificate");
        }
        return found;
    }

    private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, NO_PASSWORD);
        return store;
    }
}
