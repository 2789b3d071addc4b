package io.hereabouts.runtime.kafka;

import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthenticationException;

/**
 * Waits at startup until Kafka is reachable and the Kafka topics of Hereabouts exist. A process can therefore be
 * started before Kafka, or before {@code hereabouts topics init} has run.
 */
public final class TopicWait {

    private static final Duration RETRY = Duration.ofMillis(500);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);

    private TopicWait() {}

    /**
     * Blocks until Kafka answers and has all the Kafka topics that every process needs. Their partition counts and
     * settings are not checked here.
     *
     * @param waitingFor receives a description of what is missing, each time that description changes
     * @throws TimeoutException if the wait exceeds {@code timeout}; the message says what is missing and what to do
     */
    public static void await(
            KafkaConnection kafka, TopicCatalogue topics, Duration timeout, Consumer<String> waitingFor)
            throws InterruptedException, TimeoutException {
        long deadline = System.nanoTime() + timeout.toNanos();
        String last = "";
        try (Admin admin = Admin.create(KafkaPing.withShortTimeouts(kafka, "hereabouts-start"))) {
            while (true) {
                List<String> needed = new ArrayList<>();
                String now = missing(admin, kafka, topics, needed);
                if (now.isEmpty()) {
                    if (!last.isEmpty()) {
                        awaitProbes(admin, needed);
                    }
                    return;
                }
                if (!now.equals(last)) {
                    waitingFor.accept(now);
                    last = now;
                }
                if (System.nanoTime() - deadline > 0) {
                    throw new TimeoutException(now + "; waited " + timeout.toSeconds() + " s");
                }
                TimeUnit.MILLISECONDS.sleep(RETRY.toMillis());
            }
        }
    }

    /**
     * Waits until every partition of newly created Kafka topics contains its probe record, because an earlier write
     * could be lost (see {@link TopicAdmin}). Returns after 30 s regardless, because Kafka topics that were created by
     * other tools never get probes.
     */
    private static void awaitProbes(Admin admin, List<String> topics) throws InterruptedException {
        long deadline = System.nanoTime() + TopicAdmin.PROBE_TIMEOUT.toNanos();
        while (!areProbed(admin, topics) && System.nanoTime() - deadline < 0) {
            TimeUnit.MILLISECONDS.sleep(RETRY.toMillis());
        }
    }

    private static boolean areProbed(Admin admin, List<String> topics) throws InterruptedException {
        try {
            Map<TopicPartition, OffsetSpec> ends = new HashMap<>();
            for (TopicDescription topic :
                    admin.describeTopics(topics).allTopicNames().get().values()) {
                topic.partitions()
                        .forEach(p -> ends.put(new TopicPartition(topic.name(), p.partition()), OffsetSpec.latest()));
            }
            return admin.listOffsets(ends).all().get().values().stream().allMatch(end -> end.offset() > 0);
        } catch (ExecutionException e) {
            return false;
        }
    }

    /**
     * Returns a message that says why the process cannot start yet, or an empty string if all Kafka topics exist.
     *
     * @param needed an output parameter, to which the names of all required Kafka topics are added
     */
    private static String missing(Admin admin, KafkaConnection kafka, TopicCatalogue topics, List<String> needed)
            throws InterruptedException {
        try {
            Set<String> there = new HashSet<>(admin.listTopics().names().get());
            TopicCatalogue current = there.contains(topics.generations())
                    ? topics.at(
                            GenerationsTopic.read(kafka, topics, READ_TIMEOUT).current())
                    : topics;
            current.fixed().stream().map(TopicSpec::name).forEach(needed::add);
            List<String> missing =
                    needed.stream().filter(name -> !there.contains(name)).toList();
            return missing.isEmpty()
                    ? ""
                    : "Kafka at " + kafka.bootstrapServers() + " has no topic " + String.join(", ", missing)
                            + ": run 'hereabouts topics init', or see 'hereabouts topics plan' if somebody else creates"
                            + " the topics and ACLs";
        } catch (ExecutionException | TimeoutException e) {
            return "Kafka at " + kafka.bootstrapServers()
                    + (e.getCause() instanceof AuthenticationException refusal
                            ? " refused authentication: " + refusal.getMessage()
                            : " does not answer");
        }
    }
}
