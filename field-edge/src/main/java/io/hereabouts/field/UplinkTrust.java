package io.hereabouts.field;

import io.netty.handler.ssl.util.TrustManagerFactoryWrapper;
import java.net.Socket;
import java.security.InvalidAlgorithmParameterException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.NoSuchAlgorithmException;
import java.security.cert.CertificateException;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A trust manager for the authorities in {@code field.cafile} that ignores the validity period of certificates. The
 * clock of a field edge may be wrong, and the edge may need its uplink to correct it.
 *
 * <p>The uplink's certificate chain is therefore validated for a time at which it is valid. Signatures and the host
 * name are checked as usual. Thread-safe.
 */
final class UplinkTrust extends X509ExtendedTrustManager {
    private static final Logger LOG = LoggerFactory.getLogger(UplinkTrust.class);

    private final KeyStore authorities;
    private final AtomicBoolean warned = new AtomicBoolean();

    private UplinkTrust(KeyStore authorities) {
        this.authorities = authorities;
    }

    static TrustManagerFactory of(KeyStore authorities) {
        return new TrustManagerFactoryWrapper(new UplinkTrust(authorities));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        Instant now = Instant.now();
        Instant time = now;
        for (X509Certificate each : chain) {
            time = Collections.max(List.of(time, each.getNotBefore().toInstant()));
            time = Collections.min(List.of(time, each.getNotAfter().toInstant()));
        }
        try {
            PKIXBuilderParameters rules = new PKIXBuilderParameters(authorities, new X509CertSelector());
            rules.setRevocationEnabled(false);
            rules.setDate(Date.from(time));
            TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(new CertPathTrustManagerParameters(rules));
            ((X509ExtendedTrustManager) factory.getTrustManagers()[0]).checkServerTrusted(chain, type, engine);
        } catch (KeyStoreException | NoSuchAlgorithmException | InvalidAlgorithmParameterException e) {
            throw new CertificateException(e);
        }
        if (!time.equals(now) && !warned.getAndSet(true)) {
            LOG.warn(
                    "The uplink's certificate is not valid at {}; accepting it, since this edge's clock may be wrong",
                    now);
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        throw unused();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        throw unused();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        throw unused();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        throw unused();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        throw unused();
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }

    private static CertificateException unused() {
        return new CertificateException("This trust manager verifies only the server certificate of an uplink");
    }
}
