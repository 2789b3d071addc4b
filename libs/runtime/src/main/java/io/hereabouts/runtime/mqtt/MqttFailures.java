package io.hereabouts.runtime.mqtt;

import static io.hereabouts.runtime.ops.Causes.isCausedBy;

import com.hivemq.client.mqtt.MqttClientConfig;
import com.hivemq.client.mqtt.datatypes.MqttUtf8String;
import com.hivemq.client.mqtt.exceptions.ConnectionClosedException;
import com.hivemq.client.mqtt.exceptions.ConnectionFailedException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5DisconnectException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5MessageException;
import com.hivemq.client.mqtt.mqtt5.message.Mqtt5Message;
import com.hivemq.client.mqtt.mqtt5.message.Mqtt5ReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.connect.connack.Mqtt5ConnAck;
import com.hivemq.client.mqtt.mqtt5.message.connect.connack.Mqtt5ConnAckReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5Disconnect;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.puback.Mqtt5PubAck;
import com.hivemq.client.mqtt.mqtt5.message.publish.pubrec.Mqtt5PubRec;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAck;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAckReasonCode;
import io.hereabouts.runtime.ops.AddressAdvice;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import javax.net.ssl.SSLException;

/**
 * Interprets the exceptions of the HiveMQ MQTT client: extracts the broker's reason code and reason string, and decides
 * whether reconnecting can help.
 */
public final class MqttFailures {

    /**
     * The DISCONNECT reason codes for temporary conditions. After any other reason code, a new connection would be
     * disconnected again.
     */
    private static final Set<Mqtt5ReasonCode> TRANSIENT = Set.of(
            Mqtt5DisconnectReasonCode.SERVER_BUSY,
            Mqtt5DisconnectReasonCode.SERVER_SHUTTING_DOWN,
            Mqtt5DisconnectReasonCode.KEEP_ALIVE_TIMEOUT,
            Mqtt5DisconnectReasonCode.CONNECTION_RATE_EXCEEDED,
            Mqtt5DisconnectReasonCode.QUOTA_EXCEEDED);

    private static final Set<Mqtt5ConnAckReasonCode> PERMANENT_REFUSALS = Set.of(
            Mqtt5ConnAckReasonCode.BAD_USER_NAME_OR_PASSWORD,
            Mqtt5ConnAckReasonCode.NOT_AUTHORIZED,
            Mqtt5ConnAckReasonCode.CLIENT_IDENTIFIER_NOT_VALID,
            Mqtt5ConnAckReasonCode.IMPLEMENTATION_SPECIFIC_ERROR);

    private MqttFailures() {}

    /** Returns whether a broker that has refused a CONNECT with this code would refuse the same CONNECT again. */
    public static boolean isPermanent(Mqtt5ConnAckReasonCode refusal) {
        return PERMANENT_REFUSALS.contains(refusal);
    }

    /**
     * Returns whether reconnecting may help. That is the case unless the broker sent a DISCONNECT with a reason code
     * for a permanent condition.
     */
    public static boolean isTransient(Throwable failure) {
        return !(cause(failure) instanceof Mqtt5DisconnectException disconnect)
                || TRANSIENT.contains(disconnect.getMqttMessage().getReasonCode());
    }

    /**
     * Describes a failure by the broker's reason code and reason string. For a SUBACK, the reason code is that of the
     * first refused topic filter. If the failure has no reason code, returns the message of the exception.
     */
    public static String of(Throwable failure) {
        Throwable cause = cause(failure);
        return answerIn(cause)
                .map(answer -> code(answer.code())
                        + answer.reason().map(text -> ": " + text).orElse(""))
                .orElseGet(() -> cause.getMessage() == null ? cause.toString() : cause.getMessage());
    }

    /** Returns the reason code that {@link #of} describes, or empty if the broker has sent none. */
    public static Optional<ReasonCode> reasonCode(Throwable failure) {
        return answerIn(cause(failure))
                .map(answer -> ReasonCode.of(answer.code().getCode()));
    }

    /** Returns whether the broker has refused the user name or the password, or has not authorized the request. */
    public static boolean isAccessDenied(Throwable failure) {
        return reasonCode(failure)
                .filter(code -> code == ReasonCode.BAD_USER_NAME_OR_PASSWORD || code == ReasonCode.NOT_AUTHORIZED)
                .isPresent();
    }

    private record BrokerAnswer(Mqtt5ReasonCode code, Optional<MqttUtf8String> reason) {}

    private static Optional<BrokerAnswer> answerIn(Throwable cause) {
        Mqtt5Message packet = cause instanceof Mqtt5MessageException refused ? refused.getMqttMessage() : null;
        return switch (packet) {
            case Mqtt5SubAck ack -> {
                List<Mqtt5SubAckReasonCode> codes = ack.getReasonCodes();
                yield Optional.of(new BrokerAnswer(
                        codes.stream()
                                .filter(Mqtt5ReasonCode::isError)
                                .findFirst()
                                .orElse(codes.get(0)),
                        ack.getReasonString()));
            }
            case Mqtt5PubAck ack -> Optional.of(new BrokerAnswer(ack.getReasonCode(), ack.getReasonString()));
            case Mqtt5PubRec ack -> Optional.of(new BrokerAnswer(ack.getReasonCode(), ack.getReasonString()));
            case Mqtt5ConnAck ack -> Optional.of(new BrokerAnswer(ack.getReasonCode(), ack.getReasonString()));
            case Mqtt5Disconnect disconnect ->
                Optional.of(new BrokerAnswer(disconnect.getReasonCode(), disconnect.getReasonString()));
            case null, default -> Optional.empty();
        };
    }

    /**
     * Describes why a command cannot connect to an edge. If the edge is not running or TLS is set up wrongly, the text
     * includes the remedy and names the options of the command. Otherwise the text is that of {@link #of}.
     *
     * @param hostOption the option with which the user has named the host, such as {@code -h}
     */
    public static String ofConnect(Throwable failure, MqttClientConfig client, String hostOption) {
        Throwable cause = cause(failure);
        String host = client.getServerHost();
        boolean usesTls = client.getSslConfig().isPresent();
        if (isCausedBy(cause, ConnectException.class, "refused")) {
            return "the connection is refused; " + AddressAdvice.start("the edge", host)
                    + ", or correct the host and the port"
                    + (usesTls ? "" : "; if the edge accepts only TLS, add --tls or --cafile");
        }
        if (isCausedBy(cause, CertificateExpiredException.class)
                || isCausedBy(cause, CertificateNotYetValidException.class)) {
            return "the edge's certificate has expired or is not yet valid; renew it, or correct the local clock";
        }
        if (isCausedBy(cause, CertPathBuilderException.class) || isCausedBy(cause, CertPathValidatorException.class)) {
            return "the edge's certificate is not trusted; give --cafile with the certificate of the authority that"
                    + " has signed it";
        }
        if (isCausedBy(cause, CertificateException.class, "No subject alternative")
                || isCausedBy(cause, CertificateException.class, "No name matching")) {
            return "the edge's certificate is not valid for the host " + host + "; give " + hostOption
                    + " with a name that is in the certificate";
        }
        boolean isClosed = cause instanceof ConnectionClosedException
                || cause instanceof ClosedChannelException
                || isCausedBy(cause, IOException.class, "Connection reset");
        if (!isClosed && !isCausedBy(cause, SSLException.class)) {
            return of(failure);
        }
        return (isClosed ? "the server closed the connection" : "TLS failed (" + of(failure) + ")")
                + (usesTls
                        ? "; this port may not use TLS, or may require a client certificate (--cert and --key)"
                        : "; this port may require TLS (--tls or --cafile)");
    }

    /** Formats a reason code as its hexadecimal value and its name, such as {@code 0x87 NOT_AUTHORIZED}. */
    public static String code(Mqtt5ReasonCode code) {
        return String.format("0x%02X %s", code.getCode(), code);
    }

    private static Throwable cause(Throwable failure) {
        Throwable cause = failure;
        while ((cause instanceof CompletionException
                        || cause instanceof ExecutionException
                        || cause instanceof ConnectionFailedException)
                && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }
}
