package io.hereabouts.console.state;

import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.Visibility;
import io.hereabouts.rules.store.RulesFollower;
import java.util.Optional;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/** Derives from the current rules what a reader of some entities may see. Thread-safe. */
public final class Visibilities implements AutoCloseable {

    private final ConsoleConfig config;

    /** Is started by the first limited reader, because a console must be able to start without Kafka. */
    private volatile @Nullable RulesFollower follower;

    public Visibilities(ConsoleConfig config) {
        this.config = config;
    }

    /**
     * Returns what a reader of these entities may see.
     *
     * @throws KafkaException if the rules are needed for the first time, and cannot be read
     */
    public Visibility of(EntityScope readable) {
        return readable.isAll() ? Visibility.ALL : Visibility.of(readable, rules());
    }

    private synchronized RuleSet rules() {
        if (follower == null) {
            follower = new RulesFollower(
                    config.kafka(), "hereabouts-console-rules", config.topics(), config.descriptors(), outcome -> {});
        }
        return follower.current().rules();
    }

    /** Returns the reason if the reader of the rules has failed permanently. */
    Optional<String> dead() {
        RulesFollower started = follower;
        return started == null ? Optional.empty() : started.dead();
    }

    @Override
    public synchronized void close() {
        if (follower != null) {
            follower.close();
        }
    }
}
