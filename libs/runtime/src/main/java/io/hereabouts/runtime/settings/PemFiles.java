package io.hereabouts.runtime.settings;

import io.hereabouts.table.Texts;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.Reader;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECKey;
import java.security.interfaces.RSAKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.openssl.jcajce.JcePEMDecryptorProviderBuilder;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.pkcs.jcajce.JcePKCSPBEInputDecryptorProviderBuilder;
import org.bouncycastle.util.encoders.DecoderException;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemReader;
import org.jspecify.annotations.Nullable;

/**
 * Loads certificates and private keys for TLS from PEM files. One file may contain both, in any order. A key may have
 * the format PKCS #8, PKCS #1 or SEC 1.
 *
 * <p>A method that reads a file takes the name of the option or setting that specifies the file. If the file cannot be
 * loaded, the method throws an {@link IllegalArgumentException} whose message begins with that name.
 */
public final class PemFiles {

    private static final Set<String> CERTIFICATE_LABELS = Set.of("CERTIFICATE", "X509 CERTIFICATE", "PKCS7");

    /** The empty password of the key stores, which need no protection because they exist only in memory. */
    private static final char[] NO_PASSWORD = {};

    private interface Loader<T> {
        T load(byte[] content) throws IOException, GeneralSecurityException;
    }

    private PemFiles() {}

    /** Returns a key store that contains the certificates of a PEM file as trusted certificate authorities. */
    public static KeyStore authorities(String name, Path file) {
        return load(name, file, PemFiles::authorities);
    }

    private static KeyStore authorities(byte[] content) throws IOException, GeneralSecurityException {
        KeyStore store = emptyStore();
        for (X509Certificate authority : certificates(content)) {
            store.setCertificateEntry("authority-" + store.size(), authority);
        }
        return store;
    }

    /**
     * Returns a factory of trust managers that trust only the certificate authorities in a PEM file, and not Java's
     * default authorities.
     */
    public static TrustManagerFactory trust(String name, Path file) {
        return load(name, file, content -> {
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(authorities(content));
            return trust;
        });
    }

    /**
     * Returns a factory of key managers that present a certificate.
     *
     * @param chain a PEM file with the certificate and those of its issuers
     * @param key a PEM file with the certificate's unencrypted private key
     */
    public static KeyManagerFactory identity(String chainName, Path chain, String keyName, Path key) {
        List<X509Certificate> certificates = load(chainName, chain, PemFiles::certificates);
        return load(keyName, key, content -> identity(certificates, privateKey(content, "")));
    }

    /**
     * Returns a factory of key managers that present the certificate of a key, followed by those of its issuers.
     *
     * @throws InvalidKeyException if the key belongs to none of the certificates, or only to an issuer's
     */
    public static KeyManagerFactory identity(List<X509Certificate> certificates, PrivateKey key)
            throws IOException, GeneralSecurityException {
        for (X509Certificate certificate : certificates) {
            if (!isIssuer(certificate, certificates) && isPair(key, certificate.getPublicKey())) {
                KeyStore store = emptyStore();
                store.setKeyEntry("key", key, NO_PASSWORD, chainOf(certificate, certificates));
                KeyManagerFactory identity = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
                identity.init(store, NO_PASSWORD);
                return identity;
            }
        }
        throw new InvalidKeyException("has a private key that does not match the certificate of "
                + certificates.getFirst().getSubjectX500Principal());
    }

    private static boolean isIssuer(X509Certificate certificate, List<X509Certificate> all) {
        var name = certificate.getSubjectX500Principal();
        return all.stream()
                .anyMatch(other -> other.getIssuerX500Principal().equals(name)
                        && !other.getSubjectX500Principal().equals(name));
    }

    private static X509Certificate[] chainOf(X509Certificate own, List<X509Certificate> all) {
        List<X509Certificate> chain = new ArrayList<>();
        Optional<X509Certificate> next = Optional.of(own);
        while (next.isPresent()) {
            chain.add(next.get());
            var issuer = next.get().getIssuerX500Principal();
            next = all.stream()
                    .filter(other -> other.getSubjectX500Principal().equals(issuer) && !chain.contains(other))
                    .findFirst();
        }
        return chain.toArray(X509Certificate[]::new);
    }

    private static boolean isPair(PrivateKey secret, PublicKey known) throws GeneralSecurityException {
        if (secret instanceof RSAKey own) {
            return known instanceof RSAKey other && own.getModulus().equals(other.getModulus());
        }
        Signature signature =
                Signature.getInstance(secret instanceof ECKey ? "SHA256withECDSA" : secret.getAlgorithm());
        signature.initSign(secret);
        byte[] signed = signature.sign();
        try {
            signature.initVerify(known);
            return signature.verify(signed);
        } catch (InvalidKeyException | SignatureException otherTypeOfKey) {
            return false;
        }
    }

    /** Parses the certificates of a file in PEM, or in the binary form DER. The result is not empty. */
    public static List<X509Certificate> certificates(byte[] content) throws GeneralSecurityException {
        List<X509Certificate> found = new ArrayList<>();
        // DER begins with a long SEQUENCE, and must not be decoded as text.
        if (content.length > 1 && content[0] == 0x30 && content[1] < 0) {
            found.addAll(decode(content));
        } else {
            try (var blocks = new PemReader(text(content))) {
                for (PemObject block = blocks.readPemObject(); block != null; block = blocks.readPemObject()) {
                    if (CERTIFICATE_LABELS.contains(block.getType())) {
                        found.addAll(decode(block.getContent()));
                    }
                }
            } catch (IOException | DecoderException e) {
                throw new CertificateException("is not a valid PEM file: " + e.getMessage(), e);
            }
        }
        if (found.isEmpty()) {
            throw new CertificateException("has no certificate, expected '-----BEGIN CERTIFICATE-----'");
        }
        return found;
    }

    private static List<X509Certificate> decode(byte[] der) throws CertificateException {
        try {
            return CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(der)).stream()
                    .map(X509Certificate.class::cast)
                    .toList();
        } catch (CertificateException e) {
            throw new CertificateException("has an invalid certificate: " + e.getMessage(), e);
        }
    }

    /**
     * Parses the first private key of a PEM file.
     *
     * @param password decrypts the key if it is encrypted; empty if the user has given none
     */
    public static PrivateKey privateKey(byte[] content, String password) throws GeneralSecurityException {
        try (var keys = new KeyParser(text(content))) {
            PrivateKeyInfo key = switch (keys.readObject()) {
                case null ->
                    throw new InvalidKeyException(
                            "has no private key, expected a line such as '-----BEGIN PRIVATE KEY-----'");
                case PrivateKeyInfo pkcs8 -> pkcs8;
                case PEMKeyPair traditional -> traditional.getPrivateKeyInfo();
                case Object encrypted -> decrypt(encrypted, password.toCharArray());
            };
            return new JcaPEMKeyConverter().getPrivateKey(key);
        } catch (IOException | DecoderException e) {
            throw new InvalidKeyException("has no valid private key: " + e.getMessage(), e);
        }
    }

    private static PrivateKeyInfo decrypt(Object key, char[] password) throws InvalidKeyException {
        if (password.length == 0) {
            throw new InvalidKeyException("has an encrypted private key, but no password is given");
        }
        // Java's own providers lack some of OpenSSL's ways to derive a key from a password.
        var provider = new BouncyCastleProvider();
        try {
            return key instanceof PEMEncryptedKeyPair traditional
                    ? traditional
                            .decryptKeyPair(new JcePEMDecryptorProviderBuilder()
                                    .setProvider(provider)
                                    .build(password))
                            .getPrivateKeyInfo()
                    : ((PKCS8EncryptedPrivateKeyInfo) key)
                            .decryptPrivateKeyInfo(new JcePKCSPBEInputDecryptorProviderBuilder()
                                    .setProvider(provider)
                                    .build(password));
        } catch (IOException | PKCSException e) {
            throw new InvalidKeyException("has a private key that the given password does not decrypt", e);
        }
    }

    /** Skips all blocks but private keys, such as certificates and the parameters of a curve or of Diffie-Hellman. */
    private static final class KeyParser extends PEMParser {
        KeyParser(Reader text) {
            super(text);
        }

        @Override
        public @Nullable PemObject readPemObject() throws IOException {
            PemObject block = super.readPemObject();
            while (block != null && !block.getType().endsWith("PRIVATE KEY")) {
                block = super.readPemObject();
            }
            return block;
        }
    }

    /**
     * Returns the text of a PEM file, in which each block begins on a line of its own. The parser would silently skip a
     * block that is indented, or that {@code cat} has appended to a file without a final line break. A block after
     * {@code #} stays a comment.
     */
    private static Reader text(byte[] content) throws IOException {
        return new StringReader(Texts.decode(content, null)
                .replaceAll("(?<=-----|\uFEFF)-----BEGIN ", "\n$0")
                .lines()
                .map(String::strip)
                .collect(Collectors.joining("\n")));
    }

    /** Returns a problem if a setting has a file's content instead of its path. The problem omits that content. */
    public static Optional<String> problemOfPath(String name, Path file) {
        return file.toString().contains("-----BEGIN")
                ? Optional.of(name + " has the content of a PEM file, expected its path")
                : Optional.empty();
    }

    private static <T> T load(String name, Path file, Loader<T> loader) {
        problemOfPath(name, file).ifPresent(problem -> {
            throw new IllegalArgumentException(problem);
        });
        try {
            return loader.load(Files.readAllBytes(file));
        } catch (IOException e) {
            throw new IllegalArgumentException(name + " " + file + ": cannot be read: " + Settings.whyUnreadable(e), e);
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException(name + " " + file + ": " + e.getMessage(), e);
        }
    }

    private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, NO_PASSWORD);
        return store;
    }
}
