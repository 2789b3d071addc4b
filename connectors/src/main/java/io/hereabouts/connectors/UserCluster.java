package io.hereabouts.connectors;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.KafkaPing;
import io.hereabouts.runtime.ops.Causes;
import io.hereabouts.runtime.ops.Dependency;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RetriableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Kafka cluster that has the user's topic, as a running sink or source uses it. It is either the cluster of
 * Hereabouts or an {@link OtherCluster}. Thread-safe.
 */
public final class UserCluster implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(UserCluster.class);
    private static final int ATTEMPT_MILLIS = 10_000;

    private final KafkaConnection connection;
    private final TopicNaming naming;
    private final KafkaPing ping;

    /** Created once, because the topic's dependency remembers Kafka's last answer. */
    private final List<Dependency> dependencies;

    private UserCluster(KafkaConnection connection, TopicNaming naming, UserTopic topic) {
        this.connection = connection;
        this.naming = naming;
        this.ping = new KafkaPing(connection, "hereabouts-user-topic");
        this.dependencies = Stream.concat(
                        Stream.ofNullable(topic.cluster())
                                .map(other -> new Dependency(
                                        other.toString(), ping.dependency().problems())),
                        Stream.of(ping.topicDependency(topic.toString(), topic.name())))
                .toList();
    }

    /**
     * Returns the cluster of a topic, as soon as that cluster answers.
     *
     * @param own the cluster of Hereabouts
     * @throws ConnectorException if another cluster refuses the login, or does not answer within the timeout
     */
    public static UserCluster of(UserTopic topic, KafkaConnection own, TopicCatalogue topics, Duration timeout)
            throws ConnectorException, InterruptedException {
        OtherCluster other = topic.cluster();
        if (other == null) {
            return new UserCluster(own, TopicNaming.ONE_CLUSTER, topic);
        }
        TopicNaming naming = new TopicNaming(
                awaitId(own, "Kafka at " + own.bootstrapServers(), timeout),
                awaitId(other.connection(), other.toString(), timeout));
        if (naming.isOneCluster() && topics.reserves(topic.name())) {
            throw new ConnectorException("Kafka topic " + topic.name() + " is Hereabouts' own, because " + other
                    + " is the cluster that Hereabouts runs on; choose another topic");
        }
        return new UserCluster(other.connection(), naming, topic);
    }

    /** Returns the id of a cluster, which needs no ACL, in the characters that a topic name may have. */
    private static String awaitId(KafkaConnection kafka, String name, Duration timeout)
            throws ConnectorException, InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        DescribeClusterOptions attempt = new DescribeClusterOptions().timeoutMs(ATTEMPT_MILLIS);
        try (Admin admin = Admin.create(kafka.base("hereabouts-connect"))) {
            for (boolean waited = false; ; waited = true) {
                try {
                    String id = admin.describeCluster(attempt).clusterId().get();
                    if (waited) {
                        LOG.warn("Connected to {}", name);
                    }
                    return String.valueOf(id).replaceAll("[^A-Za-z0-9._-]", "_");
                } catch (ExecutionException e) {
                    if (!(e.getCause() instanceof RetriableException)) {
                        throw unusable(name, e);
                    }
                }
                String silent = name + " does not answer; check its address and security.protocol";
                if (System.nanoTime() - deadline > 0) {
                    throw new ConnectorException(
                            silent + "; waited " + timeout.toSeconds() + " s (kafka.start-timeout)");
                }
                if (!waited) {
                    LOG.warn("Waiting, because {}", silent);
                }
                TimeUnit.SECONDS.sleep(1);
            }
        } catch (KafkaException e) {
            throw unusable(name, e);
        }
    }

    /** Returns an error without a cause, because Kafka's parser of {@code sasl.jaas.config} quotes passwords. */
    private static ConnectorException unusable(String name, Exception failure) {
        Throwable root = Causes.rootOf(failure);
        return new ConnectorException("cannot connect to " + name + ": "
                + (root instanceof IllegalArgumentException
                        ? "a client property is missing or malformed; a login with SASL needs sasl.jaas.config"
                        : root.toString()));
    }

    public KafkaConnection connection() {
        return connection;
    }

    public TopicNaming naming() {
        return naming;
    }

    /**
     * Returns the user's topic and another cluster as dependencies, so that their outages are logged. The process
     * checks its own cluster.
     */
    public Stream<Dependency> dependencies() {
        return dependencies.stream();
    }

    /** Probes the {@link #dependencies} for a few seconds at most, and returns the first problem. */
    public Optional<String> problem() {
        return dependencies()
                .flatMap(each -> each.problems().get().stream().map(cause -> each.name() + ": " + cause))
                .findFirst();
    }

    @Override
    public void close() {
        ping.close();
    }
}
