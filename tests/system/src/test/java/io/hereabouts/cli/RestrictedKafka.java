package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.process.Jvm;
import io.hereabouts.testkit.process.ParentProcess;
import io.hereabouts.testkit.process.Ports;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * A Kafka 3.9 broker as another team would run it, with ACLs and a {@linkplain RestrictedKafkaMain.Policy topic
 * policy}. The Kafka user {@code hereabouts} has no rights at first. Not thread-safe.
 */
final class RestrictedKafka implements AutoCloseable {

    /** The directory to which Maven copies the dependencies of {@code src/test/kafka-3/pom.xml}. */
    private static final Path JARS = Path.of("target", "kafka-3");

    private static final String LOGIN = "org.apache.kafka.common.security.plain.PlainLoginModule required";

    private static final Pattern DENIAL = Pattern.compile("is Denied operation = (\\w+) .* on resource = (\\S+)");

    private static final String SETTINGS = """
            process.roles=broker,controller
            node.id=1
            log.dirs=%1$s
            listeners=TEAM://127.0.0.1:%2$d,USERS://127.0.0.1:%3$d,CONTROLLER://127.0.0.1:%4$d
            advertised.listeners=TEAM://127.0.0.1:%2$d,USERS://127.0.0.1:%3$d
            controller.quorum.voters=1@127.0.0.1:%4$d
            controller.listener.names=CONTROLLER
            inter.broker.listener.name=TEAM
            listener.security.protocol.map=TEAM:PLAINTEXT,USERS:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
            sasl.enabled.mechanisms=PLAIN
            listener.name.users.plain.sasl.jaas.config=%5$s user_hereabouts="sesame";
            authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
            super.users=User:ANONYMOUS
            create.topic.policy.class.name=%6$s
            alter.config.policy.class.name=%6$s
            auto.create.topics.enable=false
            offsets.topic.num.partitions=1
            offsets.topic.replication.factor=1
            transaction.state.log.num.partitions=1
            transaction.state.log.replication.factor=1
            transaction.state.log.min.isr=1
            group.initial.rebalance.delay.ms=0
            log.cleaner.dedupe.buffer.size=2097152
            """;

    /** Runs a script with tools that only print their arguments. As with the policy, every change of settings fails. */
    private static final String RECORD_CALLS = """
            kafka-topics.sh() { printf '%s\\t' kafka-topics.sh "$@"; echo; }
            kafka-acls.sh() { printf '%s\\t' kafka-acls.sh "$@"; echo; }
            kafka-configs.sh() { printf '%s\\t' kafka-configs.sh "$@"; echo; return 1; }
            . "$0"
            """;

    private final int teamPort = Ports.free();
    private final int userPort = Ports.free();
    private final Path directory;
    private final Path toolCall;
    private final ChildProcess broker;

    RestrictedKafka(Path directory) throws Exception {
        assertThat(JARS).as("the jars of Kafka 3.9, which ./verify copies").isDirectory();
        this.directory = Files.createDirectories(directory);
        this.toolCall = directory.resolve("tool-call");
        Path settings = Files.writeString(
                directory.resolve("server.properties"),
                SETTINGS.formatted(
                        directory.resolve("log"),
                        teamPort,
                        userPort,
                        Ports.free(),
                        LOGIN,
                        RestrictedKafkaMain.Policy.class.getName()));
        String classPath = String.join(
                File.pathSeparator, JARS + "/*", location(RestrictedKafkaMain.class), location(ParentProcess.class));
        this.broker = Jvm.of("kafka-3", RestrictedKafkaMain.class)
                .small(384)
                .options(List.of(
                        "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
                        "-Dorg.slf4j.simpleLogger.log.kafka.authorizer.logger=info"))
                .classPath(classPath)
                .arguments(settings, toolCall)
                .quiet()
                .start();
        assertThat(broker.endpoint("version")).startsWith("3.9.");
    }

    private static String location(Class<?> type) throws Exception {
        return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI())
                .toString();
    }

    /** Returns the settings with which Hereabouts connects as the team that runs Kafka, which has all rights. */
    Map<String, String> asTeam() {
        return Map.of("kafka.bootstrap-servers", teamServers());
    }

    String teamServers() {
        return "127.0.0.1:" + teamPort;
    }

    /** Returns the settings with which Hereabouts connects as the Kafka user {@code hereabouts}. */
    Map<String, String> asUser() {
        return Map.of(
                "kafka.bootstrap-servers",
                "127.0.0.1:" + userPort,
                "kafka.settings.security.protocol",
                "SASL_PLAINTEXT",
                "kafka.settings.sasl.mechanism",
                "PLAIN",
                "kafka.settings.sasl.jaas.config",
                LOGIN + " username=\"hereabouts\" password=\"sesame\";");
    }

    /**
     * Runs a shell script as the team would, with the tools of Kafka 3.9. Asserts that all calls succeed, except that
     * the policy refuses each call of {@code kafka-configs.sh}.
     */
    void runScript(String script) throws IOException, InterruptedException {
        Path file = Files.writeString(directory.resolve("script.sh"), script);
        String calls = Command.run(
                        List.of("bash", "-c", RECORD_CALLS, file.toString(), "--bootstrap-server", teamServers()))
                .requireSuccess();
        for (String call : calls.lines().toList()) {
            Files.writeString(toolCall, call.strip().replace('\t', '\n'));
            String exitCode = broker.ask().get("exit");
            assertThat(exitCode).as(call).isEqualTo(call.startsWith("kafka-configs.sh") ? "1" : "0");
        }
        if (calls.contains("kafka-configs.sh")) {
            await().untilAsserted(() -> assertThat(broker.output()).contains("the policy forbids a setting"));
        }
    }

    /** Returns each request that the ACLs have denied so far, such as {@code WRITE Topic:LITERAL:events}. */
    List<String> denials() {
        return DENIAL.matcher(broker.output())
                .results()
                .map(denial -> denial.group(1) + " " + denial.group(2))
                .distinct()
                .toList();
    }

    @Override
    public void close() {
        broker.close();
    }
}
