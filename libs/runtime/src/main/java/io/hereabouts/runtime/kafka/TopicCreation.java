package io.hereabouts.runtime.kafka;

import static java.util.Objects.requireNonNull;

import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TopicExistsException;

/**
 * One attempt to create the missing Kafka topics of a list, on a cluster that may have ACLs and a topic policy. Kafka
 * first only validates all topics, so that a refusal leaves none of them created. A policy gives its reason as free
 * text, so the refused tuning is found by validating one setting after the other. An instance is used once, by one
 * thread.
 */
final class TopicCreation {

    private final Admin admin;
    private final short replication;
    private final Consumer<String> warnings;
    private final Map<String, List<String>> topicsByWarning = new LinkedHashMap<>();

    TopicCreation(Admin admin, short replication, Consumer<String> warnings) {
        this.admin = admin;
        this.replication = replication;
        this.warnings = warnings;
    }

    /**
     * Creates the missing Kafka topics, and returns their names.
     *
     * @throws TopicRefusedException if Kafka refuses a missing Kafka topic even without its tuning
     */
    List<String> run(Collection<TopicSpec> topics) throws InterruptedException, ExecutionException {
        List<TopicSpec> missing = new ArrayList<>();
        List<String> unauthorized = new ArrayList<>();
        Map<String, ApiException> refusals = request(topics, /* validateOnly= */ true);
        for (TopicSpec topic : topics) {
            ApiException refusal = refusals.get(topic.name());
            if (refusal == null) {
                missing.add(topic);
            } else if (!(refusal instanceof TopicExistsException) && !exists(topic)) {
                if (refusal instanceof AuthorizationException) {
                    unauthorized.add(topic.name());
                } else {
                    missing.add(withAcceptedTuning(topic));
                }
            }
        }
        if (!unauthorized.isEmpty()) {
            throw new TopicRefusedException(String.join(", ", unauthorized)
                    + ": missing, and this Kafka user is not authorized to create topics; 'hereabouts topics plan'"
                    + " prints the commands for those who run Kafka");
        }
        List<String> created = new ArrayList<>();
        refusals = request(missing, /* validateOnly= */ false);
        for (TopicSpec topic : missing) {
            ApiException refusal = refusals.get(topic.name());
            if (refusal == null) {
                created.add(topic.name());
            } else if (!(refusal instanceof TopicExistsException)) {
                throw refused(topic, refusal);
            }
        }
        topicsByWarning.forEach((warning, names) -> warnings.accept(String.join(", ", names) + ": " + warning));
        return created;
    }

    /** Returns false also if this Kafka user may not know whether the Kafka topic exists. */
    private boolean exists(TopicSpec topic) throws InterruptedException, ExecutionException {
        try {
            return TopicAdmin.partitionsOf(admin, topic.name()).isPresent();
        } catch (ExecutionException e) {
            if (isRefusal(e)) {
                return false;
            }
            throw e;
        }
    }

    private TopicSpec withAcceptedTuning(TopicSpec topic) throws InterruptedException, ExecutionException {
        TopicSpec accepted = topic.with(topic.required());
        Optional<ApiException> refusal = validate(accepted);
        if (refusal.isPresent()) {
            throw refused(accepted, refusal.get());
        }
        for (Map.Entry<String, String> setting : topic.tuning().entrySet()) {
            Map<String, String> more = new LinkedHashMap<>(accepted.settings());
            more.put(setting.getKey(), setting.getValue());
            if (validate(topic.with(more)).isEmpty()) {
                accepted = topic.with(more);
            } else {
                topicsByWarning
                        .computeIfAbsent(
                                "created without " + setting + ", which Kafka refuses", first -> new ArrayList<>())
                        .add(topic.name());
            }
        }
        return accepted;
    }

    /** Returns why Kafka would refuse the topic. That another process has just created the topic is no refusal. */
    private Optional<ApiException> validate(TopicSpec topic) throws InterruptedException, ExecutionException {
        return Optional.ofNullable(
                        request(List.of(topic), /* validateOnly= */ true).get(topic.name()))
                .filter(refusal -> !(refusal instanceof TopicExistsException));
    }

    /** Sends one request, and returns the reason for each Kafka topic that is refused. */
    private Map<String, ApiException> request(Collection<TopicSpec> topics, boolean validateOnly)
            throws InterruptedException, ExecutionException {
        Map<String, KafkaFuture<Void>> results = admin.createTopics(
                        topics.stream()
                                .map(topic -> new NewTopic(topic.name(), topic.partitions(), replication)
                                        .configs(topic.settings()))
                                .toList(),
                        new CreateTopicsOptions().validateOnly(validateOnly))
                .values();
        Map<String, ApiException> refusals = new LinkedHashMap<>();
        for (Map.Entry<String, KafkaFuture<Void>> result : results.entrySet()) {
            try {
                result.getValue().get();
            } catch (ExecutionException e) {
                if (!isRefusal(e)) {
                    throw e;
                }
                refusals.put(result.getKey(), (ApiException) requireNonNull(e.getCause()));
            }
        }
        return refusals;
    }

    private static boolean isRefusal(ExecutionException e) {
        return e.getCause() instanceof ApiException cause
                && !(cause instanceof RetriableException || cause instanceof AuthenticationException);
    }

    private TopicRefusedException refused(TopicSpec topic, ApiException refusal) {
        return new TopicRefusedException("Kafka refuses to create the topic " + topic.name() + " with "
                + topic.partitions() + (topic.partitions() == 1 ? " partition" : " partitions")
                + ", topics.replication=" + replication + " and " + topic.required() + ": " + refusal.getMessage());
    }
}
