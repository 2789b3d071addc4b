package io.hereabouts.cli.doctor;

import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RetriableException;

/**
 * The check {@code expansion} of {@code doctor}. It lets Kafka validate the setting with which {@code topics expand}
 * closes a Kafka topic, so that users learn of a refusal while they can still choose their number of partitions. The
 * request names an unused topic, because a service that ignored {@code validateOnly} would close one that is in use.
 */
final class ExpansionCheck {

    private static final String KEY = TopicConfig.MAX_MESSAGE_BYTES_CONFIG;

    private ExpansionCheck() {}

    /** Returns a line if Kafka refuses that setting, or if it does not allow the check. Changes nothing. */
    static Optional<Check> run(Admin admin, TopicCatalogue topics) throws InterruptedException {
        String unused = topics.prefix() + "expansion-check";
        Optional<Throwable> refusal = refusal(admin, unused, Map.of(KEY, TopicCatalogue.CLOSED_BYTES));
        // Other checks report a broker that does not answer.
        if (refusal.isEmpty() || refusal.get() instanceof RetriableException) {
            return Optional.empty();
        }
        String setting = KEY + "=" + TopicCatalogue.CLOSED_BYTES;
        // A refusal says something about the setting only if Kafka accepts the same topic without it.
        Optional<Throwable> obstacle = refusal(admin, unused, Map.of());
        if (obstacle.isPresent()) {
            String reason = obstacle.get() instanceof AuthorizationException
                    ? "this Kafka user may not create topics"
                    : "Kafka refuses a trial topic (" + obstacle.get().getMessage() + ")";
            String detail = "not checked, because " + reason + "; 'topics expand' needs a Kafka that allows " + setting;
            return Optional.of(new Check("expansion", Check.State.SKIPPED, detail, 0));
        }
        String detail = "'topics expand' cannot add partitions, because Kafka refuses " + setting + " ("
                + refusal.get().getMessage() + "); have that value allowed, or install with enough topics.partitions";
        return Optional.of(new Check("expansion", Check.State.HINT, detail, 0));
    }

    /** Returns why Kafka would not create a topic with these settings, or empty if it would. */
    private static Optional<Throwable> refusal(Admin admin, String name, Map<String, String> settings)
            throws InterruptedException {
        NewTopic trial = new NewTopic(name, Optional.of(1), Optional.empty()).configs(settings);
        try {
            admin.createTopics(List.of(trial), new CreateTopicsOptions().validateOnly(true))
                    .all()
                    .get();
            return Optional.empty();
        } catch (ExecutionException e) {
            return Optional.of(Objects.requireNonNullElse(e.getCause(), e));
        }
    }
}
