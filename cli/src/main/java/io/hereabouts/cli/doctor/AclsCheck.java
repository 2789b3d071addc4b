package io.hereabouts.cli.doctor;

import io.hereabouts.cli.common.KafkaDiagnosis;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.DescribeConsumerGroupsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.AuthorizationException;
import org.jspecify.annotations.Nullable;

/**
 * The check {@code acls} of {@code doctor}, which asks Kafka what this Kafka user may do. It finds a missing ACL before
 * the first feature needs it. The result is only a warning, because the processes may have another Kafka user.
 */
final class AclsCheck {

    private static final int SHOWN = 4;

    private final List<String> denied = new ArrayList<>();

    private AclsCheck() {}

    /**
     * Returns a warning that lists the denied operations, or empty if Kafka reports none.
     *
     * @param names the Kafka topics of the system; those that do not exist are ignored
     */
    static Optional<Check> run(Admin admin, TopicCatalogue topics, List<String> names) throws InterruptedException {
        AclsCheck check = new AclsCheck();
        var described = admin.describeTopics(names, new DescribeTopicsOptions().includeAuthorizedOperations(true))
                .topicNameValues();
        for (var topic : described.entrySet()) {
            check.require(
                    "topic " + topic.getKey(),
                    topic.getValue().thenApply(TopicDescription::authorizedOperations),
                    topic.getKey().startsWith(topics.deliveriesPrefix())
                            ? List.of(AclOperation.READ, AclOperation.WRITE, AclOperation.DELETE)
                            : List.of(AclOperation.READ, AclOperation.WRITE));
        }
        List<String> groups = List.of(
                topics.routerGroup(),
                topics.resolverGroup(),
                topics.trackerGroup(),
                topics.aggregatorGroup(),
                topics.eventForwarderGroup(),
                topics.recorderGroup(),
                topics.eventRecorderGroup());
        var options = new DescribeConsumerGroupsOptions().includeAuthorizedOperations(true);
        for (var group :
                admin.describeConsumerGroups(groups, options).describedGroups().entrySet()) {
            check.require(
                    "group " + group.getKey(),
                    group.getValue().thenApply(ConsumerGroupDescription::authorizedOperations),
                    List.of(AclOperation.READ));
        }
        // Kafka lists no operations for a transactional id, but it lets every user who may write also describe.
        List<String> ids = List.of(topics.prefix() + "world", topics.trackerGroup() + "-doctor");
        var transactions = admin.describeTransactions(ids);
        for (String id : ids) {
            check.require(
                    "transactional id " + id,
                    transactions.description(id).thenApply(_ -> null),
                    List.of(AclOperation.WRITE));
        }
        return check.warning(topics);
    }

    private void require(String resource, KafkaFuture<@Nullable Set<AclOperation>> answer, List<AclOperation> needed)
            throws InterruptedException {
        allowed(answer)
                .ifPresent(allowed -> needed.stream()
                        .filter(operation -> !allowed.contains(operation) && !allowed.contains(AclOperation.ALL))
                        .forEach(operation -> denied.add(operation + " on the " + resource)));
    }

    /** Returns empty if Kafka does not tell, for example because the resource does not exist yet. */
    private static Optional<Set<AclOperation>> allowed(KafkaFuture<@Nullable Set<AclOperation>> answer)
            throws InterruptedException {
        try {
            // An answer implies the right to describe, so an empty set means that the service does not list rights.
            return Optional.ofNullable(answer.get()).filter(operations -> !operations.isEmpty());
        } catch (ExecutionException e) {
            return e.getCause() instanceof AuthorizationException ? Optional.of(Set.of()) : Optional.empty();
        }
    }

    private Optional<Check> warning(TopicCatalogue topics) {
        if (denied.isEmpty()) {
            return Optional.empty();
        }
        String detail = "this Kafka user lacks "
                + String.join(", ", denied.stream().sorted().limit(SHOWN).toList())
                + (denied.size() > SHOWN ? " and " + (denied.size() - SHOWN) + " more" : "")
                + "; if your processes use it, " + KafkaDiagnosis.aclAdvice(topics);
        return Optional.of(new Check("acls", Check.State.WARNING, detail, 0));
    }
}
