package io.hereabouts.field.overlay.transport;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.ops.PrivateFiles;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.math.BigInteger;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.net.ssl.SSLException;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/**
 * The credentials of one edge in its group: a certificate with the edge id, signed by the group's certificate
 * authority, and the shared key with which the group authenticates datagrams. They are stored in one PKCS #12 file
 * without a password. The certificates are valid from 1970 to 9999, so that a wrong clock cannot lock an edge out.
 * Immutable.
 */
public final class GroupKeys {
    /**
     * The name of the keystore of the group's certificate authority. It is needed to add edges to a group, but not to
     * run them.
     */
    public static final String AUTHORITY_FILE = "authority.ca.p12";

    static final String MAC = "HmacSHA256";
    private static final String IDENTITY = "identity";
    private static final String SECRET = "group";
    private static final String NAME_PREFIX = "CN=";
    private static final char[] NO_PASSWORD = {};
    private static final Instant NEVER = Instant.parse("9999-12-31T23:59:59Z");

    private final PrivateKey key;

    /**
     * The edge's certificate, followed by the authority's. The keys of the authority itself have only one certificate.
     */
    private final X509Certificate[] chain;

    private final SecretKey secret;

    private GroupKeys(PrivateKey key, X509Certificate[] chain, SecretKey secret) {
        this.key = key;
        this.chain = chain;
        this.secret = secret;
    }

    /**
     * Writes a keystore {@code <edge>.p12} for each edge, readable only by its owner. The certificates are signed with
     * the directory's {@link #AUTHORITY_FILE}. If that file is missing, it is created, which starts a new group.
     *
     * @return the paths of the keystores, in the order of the edges
     * @throws FileAlreadyExistsException if one of the keystores exists; nothing is written in that case
     */
    public static List<Path> issue(Path directory, List<EdgeId> edges) throws IOException {
        Map<EdgeId, Path> files = new LinkedHashMap<>();
        for (EdgeId edge : edges) {
            Path file = directory.resolve(edge + ".p12");
            if (Files.exists(file) || file.endsWith(AUTHORITY_FILE)) {
                throw new FileAlreadyExistsException(file.toString());
            }
            files.put(edge, file);
        }
        Path authorityFile = PrivateFiles.createDirectory(directory).resolve(AUTHORITY_FILE);
        try {
            if (!Files.exists(authorityFile)) {
                create("hereabouts group " + UUID.randomUUID(), null).write(authorityFile);
            }
            GroupKeys authority = read(authorityFile);
            for (Map.Entry<EdgeId, Path> each : files.entrySet()) {
                create(each.getKey().value(), authority).write(each.getValue());
            }
            return List.copyOf(files.values());
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IOException("cannot create certificates: " + e.getMessage(), e);
        }
    }

    /**
     * Generates a key pair and a certificate with this common name.
     *
     * @param issuer the authority that signs the certificate; null to create a self-signed authority and a new group
     *     key
     */
    private static GroupKeys create(String name, @Nullable GroupKeys issuer)
            throws GeneralSecurityException, OperatorCreationException, IOException {
        KeyPair pair = KeyPairGenerator.getInstance("EC").generateKeyPair();
        X500Principal subject = new X500Principal(NAME_PREFIX + name);
        X509Certificate certificate = new JcaX509CertificateConverter()
                .getCertificate(new JcaX509v3CertificateBuilder(
                                issuer == null ? subject : issuer.chain[0].getSubjectX500Principal(),
                                new BigInteger(Long.SIZE, new SecureRandom()),
                                Date.from(Instant.EPOCH),
                                Date.from(NEVER),
                                subject,
                                pair.getPublic())
                        .addExtension(Extension.basicConstraints, true, new BasicConstraints(issuer == null))
                        .build(new JcaContentSignerBuilder("SHA256withECDSA")
                                .build(issuer == null ? pair.getPrivate() : issuer.key)));
        return issuer == null
                ? new GroupKeys(
                        pair.getPrivate(),
                        new X509Certificate[] {certificate},
                        KeyGenerator.getInstance(MAC).generateKey())
                : new GroupKeys(pair.getPrivate(), new X509Certificate[] {certificate, issuer.chain[0]}, issuer.secret);
    }

    private void write(Path file) throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, NO_PASSWORD);
        store.setKeyEntry(IDENTITY, key, NO_PASSWORD, chain);
        store.setEntry(SECRET, new KeyStore.SecretKeyEntry(secret), new KeyStore.PasswordProtection(NO_PASSWORD));
        // A temporary file is created with owner-only permissions, so the keys are never readable by other users.
        Path fresh = Files.createTempFile(file.getParent(), "keystore", null);
        try (OutputStream out = Files.newOutputStream(fresh)) {
            store.store(out, NO_PASSWORD);
        }
        Files.move(fresh, file);
    }

    /**
     * Reads the credentials from a keystore.
     *
     * @throws IOException if the file cannot be read, or was not written by {@link #issue}
     */
    public static GroupKeys read(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(in, NO_PASSWORD);
            if (store.getKey(IDENTITY, NO_PASSWORD) instanceof PrivateKey key
                    && store.getKey(SECRET, NO_PASSWORD) instanceof SecretKey secret) {
                Certificate[] chain = store.getCertificateChain(IDENTITY);
                return new GroupKeys(key, Arrays.copyOf(chain, chain.length, X509Certificate[].class), secret);
            }
            throw new IOException("the keystore lacks the private key or the group key");
        } catch (GeneralSecurityException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /**
     * Returns the edge id, which is the common name of the certificate.
     *
     * @throws IllegalArgumentException if these are the keys of the authority
     */
    public EdgeId edge() {
        return edgeOf(chain[0]);
    }

    static EdgeId edgeOf(Certificate certificate) {
        return EdgeId.of(((X509Certificate) certificate)
                .getSubjectX500Principal()
                .getName()
                .substring(NAME_PREFIX.length()));
    }

    SecretKey secret() {
        return secret;
    }

    /** Creates a TLS 1.3 context in which both ends must present a certificate signed by the group's authority. */
    SslContext tls(boolean isServer) throws SSLException {
        return (isServer
                        ? SslContextBuilder.forServer(key, chain).clientAuth(ClientAuth.REQUIRE)
                        : identify(SslContextBuilder.forClient()))
                .sslProvider(SslProvider.JDK)
                .protocols("TLSv1.3")
                .trustManager(chain[chain.length - 1])
                .build();
    }

    SslContextBuilder identify(SslContextBuilder client) {
        // A certificate names an edge id and no host, because the addresses of moving edges change.
        return client.keyManager(key, chain).endpointIdentificationAlgorithm(null);
    }
}
