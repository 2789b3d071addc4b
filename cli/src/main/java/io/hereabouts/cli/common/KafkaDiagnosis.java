package io.hereabouts.cli.common;

import static io.hereabouts.runtime.ops.Causes.isCausedBy;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.AddressAdvice;
import io.hereabouts.runtime.ops.Causes;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.IllegalSaslStateException;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.errors.UnsupportedSaslMechanismException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.Utils;

/**
 * The result of connecting to Kafka step by step, as a client does: name resolution, TCP, TLS, SASL and authorization
 * at a bootstrap server, and then the same at each broker that the bootstrap server advertises. Immutable.
 *
 * @param usableBrokers the number of brokers that this client can use
 * @param problems each failure with its cause and its remedy; not empty if no broker is usable
 */
public record KafkaDiagnosis(int usableBrokers, List<String> problems) {

    private static final String ADDRESS = "--kafka (kafka.bootstrap-servers)";

    public KafkaDiagnosis {
        problems = List.copyOf(problems);
    }

    /** Connects to Kafka, and changes nothing. Each server that does not answer costs up to 15 s. */
    public static KafkaDiagnosis of(KafkaConnection kafka, TopicCatalogue topics) {
        try (KafkaProbe probe = new KafkaProbe(kafka)) {
            List<String> problems = new ArrayList<>();
            for (String server : kafka.bootstrapServers().split(",", -1)) {
                // As in Kafka's clients, bootstrap servers have negative ids, because their real ids are unknown.
                Node node =
                        new Node(-1 - problems.size(), Utils.getHost(server.strip()), Utils.getPort(server.strip()));
                try {
                    return ofCluster(probe, connect(probe, node, topics, ADDRESS), topics);
                } catch (FailedException e) {
                    problems.add("cannot connect to Kafka at " + server.strip() + ": " + e.getMessage());
                }
            }
            return new KafkaDiagnosis(0, problems);
        } catch (KafkaException | IllegalArgumentException e) {
            return failed(MissingClasses.in(kafka.settings())
                    .orElse("a Kafka client setting is invalid: "
                            + Causes.rootOf(e).getMessage() + "; correct kafka.settings or kafka.settings-file"));
        }
    }

    /** Returns the remedy for a Kafka user who lacks an ACL. */
    public static String aclAdvice(TopicCatalogue topics) {
        return "give the Kafka user ACLs for the topics, groups and transactional ids with the prefix '"
                + topics.prefix()
                + "'; 'hereabouts topics plan' prints them (with --strimzi if a User Operator deletes other ACLs)";
    }

    private static KafkaDiagnosis failed(String problem) {
        return new KafkaDiagnosis(0, List.of(problem));
    }

    private static KafkaDiagnosis ofCluster(KafkaProbe probe, MetadataResponse cluster, TopicCatalogue topics) {
        if (cluster.errors().containsValue(Errors.TOPIC_AUTHORIZATION_FAILED)) {
            return failed(
                    "not authorized to describe the Kafka topic " + topics.generations() + "; " + aclAdvice(topics));
        }
        if (cluster.brokers().isEmpty()) {
            return failed("Kafka answers, but lists no broker; wait until a broker has joined the cluster");
        }
        List<String> problems = new ArrayList<>();
        for (Node broker : cluster.brokers()) {
            try {
                connect(probe, broker, topics, "advertised.listeners of that broker");
            } catch (FailedException e) {
                problems.add("the bootstrap server answers, but broker " + broker.id() + " advertises the address "
                        + broker.host() + ":" + broker.port() + ", and there " + e.getMessage());
            }
        }
        return new KafkaDiagnosis(cluster.brokers().size() - problems.size(), problems);
    }

    /**
     * Connects to one server, and returns its metadata.
     *
     * @param origin the setting that supplied the address of the server, for the remedy
     * @throws FailedException with the cause and the remedy
     */
    private static MetadataResponse connect(KafkaProbe probe, Node node, TopicCatalogue topics, String origin)
            throws FailedException {
        InetSocketAddress address = reach(node, origin);
        try {
            if (!probe.handshake(node)) {
                throw new FailedException(wrongProtocol(probe, address, origin));
            }
            return probe.metadata(node, topics.generations());
        } catch (SslAuthenticationException e) {
            throw new FailedException(
                    KafkaProbe.isTls(address) ? tlsFailure(e, node) : wrongProtocol(probe, address, origin));
        } catch (AuthenticationException e) {
            throw new FailedException(saslFailure(probe, e));
        } catch (IOException e) {
            // A SASL listener answers ApiVersions before the login, and closes the connection at any other request.
            throw new FailedException(
                    probe.usesSasl()
                            ? "the broker accepts the login, but does not answer a request; read the broker's log"
                            : "the broker drops the first request, so it probably requires a SASL login; "
                                    + setProtocol(probe.usesTls(), true)
                                    + ", and set sasl.mechanism and sasl.jaas.config in kafka.settings-file");
        }
    }

    private static InetSocketAddress reach(Node node, String origin) throws FailedException {
        try {
            return KafkaProbe.reach(node);
        } catch (UnknownHostException e) {
            throw new FailedException("the host name does not resolve; check DNS, or correct " + origin);
        } catch (SocketTimeoutException e) {
            throw new FailedException("the connection timed out after " + KafkaProbe.CONNECT_TIMEOUT.toSeconds()
                    + " s; check that the host is up and that no firewall blocks the port, or correct " + origin);
        } catch (ConnectException e) {
            throw new FailedException("the connection is refused; " + AddressAdvice.start("Kafka", node.host())
                    + ", or correct " + origin);
        } catch (IOException | IllegalArgumentException e) {
            throw new FailedException(
                    "the address is unreachable (" + e.getMessage() + "); check the network, or correct " + origin);
        }
    }

    private static String wrongProtocol(KafkaProbe probe, InetSocketAddress address, String origin) {
        if (KafkaProbe.isPlaintextKafka(address)) {
            return probe.usesTls()
                    ? "the listener does not use TLS; connect to a TLS listener, or "
                            + setProtocol(false, probe.usesSasl())
                    : "the broker does not complete the handshake; read the broker's log";
        }
        if (KafkaProbe.isTls(address)) {
            return probe.usesTls()
                    ? "the server uses TLS, but does not answer as Kafka; if the broker requires a client certificate,"
                            + " set ssl.keystore.location in kafka.settings-file; otherwise correct " + origin
                    : "the listener requires TLS; " + setProtocol(true, probe.usesSasl());
        }
        return "the port is open, but the server does not answer as Kafka; check that Kafka has finished starting,"
                + " or correct the port in " + origin;
    }

    private static String tlsFailure(SslAuthenticationException failure, Node node) {
        if (isCausedBy(failure, CertificateExpiredException.class)
                || isCausedBy(failure, CertificateNotYetValidException.class)) {
            return "the broker's certificate has expired or is not yet valid; renew it, or correct the local clock";
        }
        if (isCausedBy(failure, CertPathBuilderException.class)
                || isCausedBy(failure, CertPathValidatorException.class)) {
            return "the broker's certificate is not trusted; set kafka.settings.ssl.truststore.location to a file with"
                    + " its certificate authority, and for a PEM file kafka.settings.ssl.truststore.type=PEM";
        }
        String reason = Objects.requireNonNullElse(failure.getCause(), failure).getMessage();
        if (isCausedBy(failure, CertificateException.class)) {
            return "the broker's certificate is not valid for the host name " + node.host() + " (" + reason
                    + "); use a host name that the certificate lists, or add this name to the certificate";
        }
        return "the TLS handshake failed (" + reason + "); if the broker requires a client certificate, set"
                + " ssl.keystore.location in kafka.settings-file";
    }

    private static String saslFailure(KafkaProbe probe, AuthenticationException failure) {
        return switch (failure) {
            case IllegalSaslStateException _ ->
                "the listener does not use SASL; connect to a SASL listener, or " + setProtocol(probe.usesTls(), false);
            case UnsupportedSaslMechanismException _ ->
                "the SASL mechanism is wrong (" + failure.getMessage()
                        + "); correct sasl.mechanism and the login module in sasl.jaas.config";
            default ->
                "the login is rejected (" + failure.getMessage()
                        + "); correct the user name and password in sasl.jaas.config";
        };
    }

    private static String setProtocol(boolean tls, boolean sasl) {
        SecurityProtocol plain = sasl ? SecurityProtocol.SASL_PLAINTEXT : SecurityProtocol.PLAINTEXT;
        SecurityProtocol encrypted = sasl ? SecurityProtocol.SASL_SSL : SecurityProtocol.SSL;
        return "set kafka.settings.security.protocol=" + (tls ? encrypted : plain);
    }
}
