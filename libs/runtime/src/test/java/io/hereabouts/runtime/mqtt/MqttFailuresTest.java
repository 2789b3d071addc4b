package io.hereabouts.runtime.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.client.mqtt.exceptions.ConnectionClosedException;
import com.hivemq.client.mqtt.exceptions.ConnectionFailedException;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import java.net.ConnectException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Test;

class MqttFailuresTest {

    private static String describe(Throwable cause, String host, boolean usesTls) {
        Mqtt5ClientBuilder client = Mqtt5Client.builder().serverHost(host);
        return MqttFailures.ofConnect(
                new ConnectionFailedException(cause),
                (usesTls ? client.sslWithDefaultConfig() : client).build().getConfig(),
                "-h");
    }

    private static String describeHandshake(Exception cause) {
        return describe(new SSLException("handshake", cause), "127.0.0.1", true);
    }

    @Test
    void shouldSuggestUpOnlyForALocalAddressAndTlsOnlyIfItIsOff() {
        ConnectException refused = new ConnectException("Connection refused: /127.0.0.1:1883");

        assertThat(describe(refused, "localhost", false)).contains("'hereabouts up'", "--tls or --cafile");
        assertThat(describe(refused, "192.0.2.1", true))
                .contains("start the edge")
                .doesNotContain("up'", "--tls");
        assertThat(describe(new ConnectException("connection timed out"), "localhost", false))
                .isEqualTo("connection timed out");
    }

    @Test
    void shouldNameTheRemedyForEachProblemOfACertificate() {
        assertThat(describeHandshake(new CertPathBuilderException("no path"))).contains("give --cafile");
        assertThat(describeHandshake(new CertificateExpiredException())).contains("has expired");
        assertThat(describeHandshake(new CertificateException("No subject alternative names present")))
                .contains("not valid for the host 127.0.0.1; give -h");
    }

    @Test
    void shouldSuspectTheWrongProtocolIfTheServerClosesTheConnection() {
        ConnectionClosedException closed = new ConnectionClosedException("Server closed connection");

        assertThat(describe(closed, "localhost", false)).contains("may require TLS");
        assertThat(describe(closed, "localhost", true)).contains("may not use TLS", "--cert");
    }
}
