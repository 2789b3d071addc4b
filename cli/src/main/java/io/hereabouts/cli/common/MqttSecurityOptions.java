package io.hereabouts.cli.common;

import com.hivemq.client.mqtt.MqttClientSslConfig;
import com.hivemq.client.mqtt.MqttClientSslConfigBuilder;
import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import io.hereabouts.runtime.settings.PemFiles;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options for the credentials and TLS of an MQTT connection, named as in mosquitto_pub. */
public final class MqttSecurityOptions {

    @Mixin
    CredentialOptions credentials = new CredentialOptions();

    @Option(
            names = {"--tls", "--tls-use-os-certs"},
            description = "connect with TLS, and trust the certificate authorities that Java trusts")
    private boolean tls;

    @Option(
            names = "--cafile",
            paramLabel = "FILE",
            description = "connect with TLS, and trust the certificates in this PEM file")
    private @Nullable Path authorities;

    @Option(names = "--cert", paramLabel = "FILE", description = "client certificate in PEM format; needs --key")
    private @Nullable Path certificate;

    @Option(names = "--key", paramLabel = "FILE", description = "unencrypted private key for --cert in PEM format")
    private @Nullable Path key;

    public boolean isEncrypted() {
        return tls || authorities != null || certificate != null || key != null;
    }

    public Mqtt5ClientBuilder applyTo(Mqtt5ClientBuilder client) throws InputException {
        return credentials.applyTo(
                isEncrypted() ? client.sslConfig(encryption("--", authorities, certificate, key)) : client);
    }

    /**
     * Reads the PEM files of a TLS client.
     *
     * @param prefix the beginning of the names of the three options, for error messages
     */
    public static MqttClientSslConfig encryption(
            String prefix, @Nullable Path authorities, @Nullable Path certificate, @Nullable Path key)
            throws InputException {
        MqttClientSslConfigBuilder config = MqttClientSslConfig.builder();
        if (authorities != null) {
            Path file = authorities;
            config = config.trustManagerFactory(
                    InputException.checked("", () -> PemFiles.trust(prefix + "cafile", file)));
        }
        if (certificate == null && key == null) {
            return config.build();
        }
        if (certificate == null || key == null) {
            throw new InputException("expected " + prefix + "cert and " + prefix + "key together");
        }
        Path chain = certificate;
        Path secret = key;
        return config.keyManagerFactory(InputException.checked(
                        "", () -> PemFiles.identity(prefix + "cert", chain, prefix + "key", secret)))
                .build();
    }
}
