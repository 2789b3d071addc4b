package io.hereabouts.cli;

import io.hereabouts.testkit.process.ParentProcess;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.utils.AppInfoParser;
import org.apache.kafka.common.utils.Exit;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.policy.AlterConfigPolicy;
import org.apache.kafka.server.policy.CreateTopicPolicy;

/**
 * The child process of {@link RestrictedKafka}, which runs on the class path of Kafka 3.9. It runs the broker, and also
 * Kafka's command-line tools, because a JVM for each call of a tool would take a minute in total.
 */
public final class RestrictedKafkaMain {

    /** The main classes of the tools in Kafka 3.9. */
    private static final Map<String, String> TOOLS = Map.of(
            "kafka-storage.sh", "kafka.tools.StorageTool",
            "kafka-topics.sh", "org.apache.kafka.tools.TopicCommand",
            "kafka-configs.sh", "kafka.admin.ConfigCommand",
            "kafka-acls.sh", "kafka.admin.AclCommand");

    private RestrictedKafkaMain() {}

    /**
     * A topic policy like that of a managed service. It allows no settings of segments or compaction, records of at
     * most 8 MiB, and a retention of at most 7 days.
     */
    public static final class Policy implements CreateTopicPolicy, AlterConfigPolicy {

        private static final Set<String> ALLOWED = Set.of(
                "cleanup.policy", "max.message.bytes", "message.timestamp.type", "retention.ms", "retention.bytes");
        private static final Map<String, Long> MAXIMA =
                Map.of("max.message.bytes", 8L << 20, "retention.ms", 604_800_000L);

        @Override
        public void validate(CreateTopicPolicy.RequestMetadata request) {
            validate(request.topic(), request.configs());
        }

        @Override
        public void validate(AlterConfigPolicy.RequestMetadata request) {
            validate(request.resource().name(), request.configs());
        }

        private static void validate(String topic, Map<String, String> settings) {
            if ("0".equals(settings.get("max.message.bytes"))) {
                throw new PolicyViolationException("max.message.bytes must be positive, as on Redpanda");
            }
            if (!topic.startsWith("__")) {
                settings.forEach(Policy::validate);
            }
        }

        private static void validate(String key, String value) {
            if (!ALLOWED.contains(key)) {
                throw new PolicyViolationException("the policy forbids a setting");
            }
            if (MAXIMA.containsKey(key) && Long.compareUnsigned(Long.parseLong(value), MAXIMA.get(key)) > 0) {
                throw new PolicyViolationException("the policy forbids such a high " + key);
            }
        }

        @Override
        public void configure(Map<String, ?> settings) {}

        @Override
        public void close() {}
    }

    /**
     * Starts the broker. Whenever the parent asks, runs a tool and replies with its exit code.
     *
     * @param args the broker's properties file, and a file with the tool's name and arguments, one on each line
     */
    public static void main(String[] args) throws Exception {
        run(List.of("kafka-storage.sh", "format", "--cluster-id=" + Uuid.randomUuid(), "--config", args[0]));
        Properties settings = Utils.loadProps(args[0]);
        new KafkaRaftServer(KafkaConfig.fromProps(settings), Time.SYSTEM).startup();
        ParentProcess.reportReady(Map.of("version", AppInfoParser.getVersion()));
        while (ParentProcess.awaitLine()) {
            ParentProcess.reply(Map.of("exit", run(Files.readAllLines(Path.of(args[1])))));
        }
        Runtime.getRuntime().halt(0);
    }

    private static int run(List<String> command) throws ReflectiveOperationException {
        AtomicInteger exitCode = new AtomicInteger();
        Exit.setExitProcedure((code, message) -> exitCode.compareAndSet(0, code));
        try {
            Object arguments = command.subList(1, command.size()).toArray(String[]::new);
            Class.forName(TOOLS.get(command.get(0)))
                    .getMethod("main", String[].class)
                    .invoke(null, arguments);
        } catch (InvocationTargetException e) {
            // The tools that are written in Scala throw an AssertionError if the exit procedure returns.
            if (!(e.getCause() instanceof AssertionError)) {
                throw e;
            }
        } finally {
            Exit.resetExitProcedure();
        }
        return exitCode.get();
    }
}
