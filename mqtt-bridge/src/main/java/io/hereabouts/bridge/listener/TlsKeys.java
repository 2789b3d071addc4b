package io.hereabouts.bridge.listener;

import io.hereabouts.bridge.config.Listeners;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.runtime.settings.PemFiles;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.WatchedFile;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509KeyManager;

/** Reads the certificates and the key of the encrypted listeners. Renewed files apply to new connections. */
final class TlsKeys implements WatchedFile.Format<SslContext> {

    private final Listeners.Tls settings;

    /** The end of the validity of the certificate in use. */
    private volatile Instant validUntil = Instant.MIN;

    private TlsKeys(Listeners.Tls settings) {
        this.settings = settings;
    }

    /**
     * Reads the files, and reads them again whenever one of them has changed.
     *
     * @throws IllegalStateException if a file is unreadable, if its password is wrong, or if the key does not match the
     *     certificate
     */
    static WatchedFile<SslContext> watch(Listeners.Tls settings, Duration interval) {
        var format = new TlsKeys(settings);
        return switch (settings.identity()) {
            case Listeners.PemPair pem ->
                new WatchedFile<>("mqtt.tls.cert", pem.cert(), interval, format, outcome -> {});
            case Listeners.Keystore keystore ->
                new WatchedFile<>("mqtt.tls.keystore", keystore.store().file(), interval, format, outcome -> {});
        };
    }

    @Override
    public SslContext parse(byte[] content) throws InvalidDocumentException {
        try {
            KeyManagerFactory keys = switch (settings.identity()) {
                case Listeners.PemPair pem -> identity(content, pem);
                case Listeners.Keystore keystore -> identity(content, keystore);
            };
            SslContextBuilder builder = SslContextBuilder.forServer(keys)
                    .protocols("TLSv1.3", "TLSv1.2")
                    .ciphers(settings.cipherSuites())
                    .clientAuth(
                            switch (settings.client()) {
                                case NONE -> ClientAuth.NONE;
                                case OPTIONAL -> ClientAuth.OPTIONAL;
                                case REQUIRED -> ClientAuth.REQUIRE;
                            });
            if (settings.authorities().isPresent()) {
                builder.trustManager(
                        switch (settings.authorities().get()) {
                            case Listeners.CaFile pem -> PemFiles.trust("mqtt.tls.cafile", pem.file());
                            case Listeners.Store truststore -> trust(truststore);
                        });
            }
            SslContext context = builder.build();
            validUntil = requireNoWorse(endOfValidity(keys));
            return context;
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            throw new InvalidDocumentException(String.valueOf(e.getMessage()));
        }
    }

    /** Refuses an expired certificate only in place of a valid one, so that the other listeners can still start. */
    private Instant requireNoWorse(Instant end) throws InvalidDocumentException {
        Instant now = Instant.now();
        if (end.isBefore(now) && validUntil.isAfter(now)) {
            throw new InvalidDocumentException("has a certificate that expired at " + end);
        }
        return end;
    }

    /** Returns the latest end of the server's own certificates. */
    private static Instant endOfValidity(KeyManagerFactory keys) {
        X509KeyManager manager = (X509KeyManager) keys.getKeyManagers()[0];
        return Stream.of("EC", "EdDSA", "RSA", "RSASSA-PSS")
                .flatMap(type -> Stream.ofNullable(manager.getServerAliases(type, null)))
                .flatMap(Stream::of)
                .map(alias ->
                        manager.getCertificateChain(alias)[0].getNotAfter().toInstant())
                .max(Comparator.naturalOrder())
                .orElse(Instant.MAX);
    }

    private static KeyManagerFactory identity(byte[] cert, Listeners.PemPair files)
            throws GeneralSecurityException, InvalidDocumentException {
        List<X509Certificate> certificates = PemFiles.certificates(cert);
        boolean isCombined = files.key().equals(files.cert());
        String ofKey =
                isCombined ? "mqtt.tls.key names no other file, and this one " : "mqtt.tls.key " + files.key() + " ";
        try {
            byte[] key = isCombined ? cert : Files.readAllBytes(files.key());
            return PemFiles.identity(certificates, PemFiles.privateKey(key, files.keyPassword()));
        } catch (IOException e) {
            throw new InvalidDocumentException(ofKey + "cannot be read: " + Settings.whyUnreadable(e));
        } catch (GeneralSecurityException e) {
            throw new InvalidDocumentException(ofKey + e.getMessage());
        }
    }

    private static KeyManagerFactory identity(byte[] content, Listeners.Keystore keystore)
            throws InvalidDocumentException {
        try {
            KeyStore store = load(content, keystore.store());
            if (!hasKey(store)) {
                throw new InvalidDocumentException("has no private key");
            }
            var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keys.init(store, keystore.keyPassword().toCharArray());
            return keys;
        } catch (IOException | GeneralSecurityException e) {
            throw new InvalidDocumentException(unreadable(e));
        }
    }

    private static boolean hasKey(KeyStore store) throws GeneralSecurityException {
        for (var aliases = store.aliases(); aliases.hasMoreElements(); ) {
            if (store.isKeyEntry(aliases.nextElement())) {
                return true;
            }
        }
        return false;
    }

    private static TrustManagerFactory trust(Listeners.Store truststore) throws InvalidDocumentException {
        try {
            var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(load(Files.readAllBytes(truststore.file()), truststore));
            return trust;
        } catch (IOException | GeneralSecurityException e) {
            throw new InvalidDocumentException("mqtt.tls.truststore " + truststore + " " + unreadable(e));
        }
    }

    private static String unreadable(Exception cause) {
        return "is not a PKCS #12 or JKS file with the given password"
                + (cause.getMessage() == null ? "" : ": " + cause.getMessage());
    }

    private static KeyStore load(byte[] content, Listeners.Store file) throws IOException, GeneralSecurityException {
        // Java's implementation of PKCS #12 also reads JKS.
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(new ByteArrayInputStream(content), file.password().toCharArray());
        return store;
    }

    @Override
    public List<Path> included() {
        Stream<Path> key = settings.identity() instanceof Listeners.PemPair pem ? Stream.of(pem.key()) : Stream.empty();
        return Stream.concat(key, settings.authorities().map(Listeners.Authorities::file).stream())
                .toList();
    }
}
