package io.hereabouts.bridge.listener;

import io.hereabouts.bridge.config.Listeners;
import io.hereabouts.runtime.settings.InvalidDocumentException;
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
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;

/** Reads the keystore and the truststore of the encrypted listeners. A renewed file applies to new connections. */
final class TlsKeys implements WatchedFile.Format<SslContext> {

    private final Listeners.Tls settings;

    private TlsKeys(Listeners.Tls settings) {
        this.settings = settings;
    }

    /**
     * Reads the files, and reads them again whenever one of them has changed.
     *
     * @throws IllegalStateException if a file is unreadable, or its password is wrong
     */
    static WatchedFile<SslContext> watch(Listeners.Tls settings, Duration interval) {
        return new WatchedFile<>(
                "mqtt.tls.keystore", settings.keystore().file(), interval, new TlsKeys(settings), outcome -> {});
    }

    @Override
    public SslContext parse(byte[] keystore) throws InvalidDocumentException {
        try {
            KeyStore store = load(keystore, settings.keystore());
            if (!hasKey(store)) {
                throw new InvalidDocumentException("has no private key");
            }
            var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keys.init(store, settings.keyPassword().toCharArray());
            SslContextBuilder builder = SslContextBuilder.forServer(keys)
                    .protocols("TLSv1.3", "TLSv1.2")
                    .ciphers(settings.cipherSuites())
                    .clientAuth(
                            switch (settings.client()) {
                                case NONE -> ClientAuth.NONE;
                                case OPTIONAL -> ClientAuth.OPTIONAL;
                                case REQUIRED -> ClientAuth.REQUIRE;
                            });
            if (settings.truststore().isPresent()) {
                builder.trustManager(trust(settings.truststore().get()));
            }
            return builder.build();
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
    public Optional<Path> included(SslContext content) {
        return settings.truststore().map(Listeners.Store::file);
    }
}
