package io.hereabouts.field;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigInteger;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UplinkTrustTest {
    private static final X500Principal AUTHORITY = new X500Principal("CN=authority");

    private static X509Certificate certificate(X500Principal subject, KeyPair keys, KeyPair issuer, Instant from)
            throws Exception {
        return new JcaX509CertificateConverter()
                .getCertificate(new JcaX509v3CertificateBuilder(
                                AUTHORITY,
                                BigInteger.ONE,
                                Date.from(from),
                                Date.from(from.plus(Duration.ofDays(90))),
                                subject,
                                keys.getPublic())
                        .addExtension(Extension.basicConstraints, true, new BasicConstraints(subject.equals(AUTHORITY)))
                        .build(new JcaContentSignerBuilder("SHA256withECDSA").build(issuer.getPrivate())));
    }

    @ParameterizedTest
    @ValueSource(ints = {-365, -1, 365})
    void shouldTrustItsAuthorityAtAnyTimeAndNoOther(int days) throws Exception {
        KeyPairGenerator keys = KeyPairGenerator.getInstance("EC");
        KeyPair ours = keys.generateKeyPair();
        Instant from = Instant.now().plus(Duration.ofDays(days));
        KeyStore authorities = KeyStore.getInstance("PKCS12");
        authorities.load(null, null);
        authorities.setCertificateEntry("ours", certificate(AUTHORITY, ours, ours, from));
        var trust = (X509ExtendedTrustManager) UplinkTrust.of(authorities).getTrustManagers()[0];
        X500Principal edge = new X500Principal("CN=edge");
        X509Certificate[] signed = {certificate(edge, keys.generateKeyPair(), ours, from)};
        X509Certificate[] forged = {certificate(edge, keys.generateKeyPair(), keys.generateKeyPair(), from)};

        trust.checkServerTrusted(signed, "UNKNOWN", (SSLEngine) null);

        assertThatThrownBy(() -> trust.checkServerTrusted(forged, "UNKNOWN", (SSLEngine) null))
                .isInstanceOf(CertificateException.class);
    }
}
