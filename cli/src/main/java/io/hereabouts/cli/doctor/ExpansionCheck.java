package io.hereabouts.cli.doctor;

import io.hereabouts.runtime.ops.Causes;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RetriableException;

/**
 * The check {@code expansion} of {@code doctor}. It lets Kafka validate the setting with which {@code topics expand}
 * closes a Kafka topic, so that users learn of a refusal while they can still choose their number of partitions.
 */
final class ExpansionCheck {

    private ExpansionCheck() {}

    /** Returns a hint if Kafka refuses that setting. Changes nothing. */
    static Optional<Check> run(Admin admin, TopicCatalogue topics) throws InterruptedException {
        ConfigEntry closed = new ConfigEntry(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, TopicCatalogue.CLOSED_BYTES);
        try {
            admin.incrementalAlterConfigs(
                            Map.of(
                                    new ConfigResource(ConfigResource.Type.TOPIC, topics.publications()),
                                    List.of(new AlterConfigOp(closed, AlterConfigOp.OpType.SET))),
                            new AlterConfigsOptions().validateOnly(true))
                    .all()
                    .get();
            return Optional.empty();
        } catch (ExecutionException e) {
            // Only the plan of an expansion has the ACL for this request.
            if (e.getCause() instanceof AuthorizationException || e.getCause() instanceof RetriableException) {
                return Optional.empty();
            }
            String detail = "'topics expand' cannot add partitions, because Kafka refuses " + closed.name() + "="
                    + closed.value() + " on " + topics.publications() + " ("
                    + Causes.rootOf(e).getMessage()
                    + "); have that value allowed, or install with enough topics.partitions";
            return Optional.of(new Check("expansion", Check.State.HINT, detail, 0));
        }
    }
}
