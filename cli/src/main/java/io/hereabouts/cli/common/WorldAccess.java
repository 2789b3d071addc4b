package io.hereabouts.cli.common;

import io.hereabouts.cli.launcher.ExistingTopics;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.cli.launcher.WorldIdentity;
import io.hereabouts.cli.launcher.WorldSource;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.KafkaPing;
import io.hereabouts.runtime.release.ReleasesTopic;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.SchemaIds;
import io.hereabouts.schemas.record.SchemaSource;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.feed.EntitiesTopic;
import io.hereabouts.world.writing.WorldTarget;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.apache.kafka.common.KafkaException;

/**
 * Opens the world model for a command, and checks the connection to Kafka first. An unreachable Kafka therefore causes
 * a clear error within seconds, instead of a long timeout in a Kafka client. Stateless.
 */
public final class WorldAccess {

    /** The longest time that a command waits while the world model is read from Kafka. */
    private static final Duration READ_TIMEOUT = Duration.ofMinutes(5);

    private WorldAccess() {}

    /**
     * Checks that Kafka answers, and that this release can read its data.
     *
     * @throws FailedException with the cause and the remedy, if no broker is usable
     * @throws IllegalStateException if the data needs a newer release
     */
    public static void kafka(StackSettings settings) throws FailedException, InvalidSettingsException {
        KafkaConnection kafka = Settings.kafka(settings);
        TopicCatalogue topics = Settings.topics(settings);
        if (!answersQuickly(kafka)) {
            KafkaDiagnosis diagnosis = KafkaDiagnosis.of(kafka, topics);
            if (diagnosis.usableBrokers() == 0) {
                throw new FailedException(String.join(". ", diagnosis.problems()));
            }
        }
        new ReleasesTopic(kafka, topics).check();
    }

    /** Checks that Kafka answers, like {@link #kafka}, and returns the catalog of its {@link ExistingTopics}. */
    public static TopicCatalogue topics(StackSettings settings)
            throws FailedException, InvalidSettingsException, InterruptedException, ExecutionException {
        kafka(settings);
        return ExistingTopics.read(Settings.kafka(settings), settings);
    }

    /** Returns the catalog like {@link #topics}, and announces this release, for a command that writes records. */
    public static TopicCatalogue topicsForWriting(StackSettings settings)
            throws FailedException, InvalidSettingsException, InterruptedException, ExecutionException {
        TopicCatalogue topics = topics(settings);
        new ReleasesTopic(Settings.kafka(settings), topics).announce();
        return topics;
    }

    private static boolean answersQuickly(KafkaConnection kafka) {
        try (KafkaPing ping = new KafkaPing(kafka, "hereabouts-cli")) {
            return ping.problems().isEmpty();
        } catch (KafkaException e) {
            // The client cannot be created if a setting is invalid or no host name resolves.
            return false;
        }
    }

    /** Opens the world model for reading. A world model in PostGIS is read without Kafka. */
    public static WorldSource world(StackSettings settings, Wiring wiring)
            throws FailedException, InvalidSettingsException, WorldUnavailableException, InterruptedException {
        if (settings.world().kind() == StackSettings.Kind.MEMORY) {
            var _ = entitiesTopic(settings, wiring);
        }
        try (UnknownSchemas unknown = new UnknownSchemas()) {
            WorldSource world = WorldSource.open(settings, wiring, READ_TIMEOUT);
            try {
                unknown.requireNone();
            } catch (FailedException e) {
                world.close();
                throw e;
            }
            return world;
        }
    }

    /** Checks that Kafka answers and that the system keeps its world model in memory, and returns its Kafka topic. */
    public static EntitiesTopic entitiesTopic(StackSettings settings, Wiring wiring)
            throws FailedException, InvalidSettingsException {
        kafka(settings);
        WorldIdentity.MEMORY.check(wiring);
        return new EntitiesTopic(wiring.kafka(), wiring.topics());
    }

    /**
     * Reads one version of the world model without keeping it in memory, as change sets that the caller must apply in
     * order to an empty world model.
     */
    public static void replay(StackSettings settings, Wiring wiring, Consumer<ChangeSet> each)
            throws FailedException, InvalidSettingsException, WorldUnavailableException, InterruptedException {
        if (settings.world().kind() == StackSettings.Kind.POSTGIS) {
            try (WorldSource source = world(settings, wiring)) {
                source.world().scan(entity -> each.accept(ChangeSet.upsert(List.of(entity))));
            }
            return;
        }
        EntitiesTopic topic = entitiesTopic(settings, wiring);
        try (UnknownSchemas unknown = new UnknownSchemas()) {
            topic.replay(each);
            unknown.requireNone();
        } catch (KafkaException e) {
            throw new WorldUnavailableException("cannot read the world model from Kafka: " + e.getMessage(), e);
        }
    }

    /** Notes the schema ids that this release cannot read, until it is closed. A reader skips their records. */
    private static final class UnknownSchemas implements AutoCloseable {
        private final Set<Integer> ids = ConcurrentHashMap.newKeySet();
        private final SchemaSource source = ids::add;

        UnknownSchemas() {
            SchemaIds.addSource(source);
        }

        void requireNone() throws FailedException {
            if (!ids.isEmpty()) {
                throw new FailedException(
                        "the world model has entities that another release has written with the schema ids " + ids
                                + "; see 'Unknown schemas' in the guide to upgrading");
            }
        }

        @Override
        public void close() {
            SchemaIds.removeSource(source);
        }
    }

    /**
     * Opens the world model for writing. Kafka is needed even with PostGIS, because edges read a copy of the entities
     * from Kafka.
     */
    public static WorldTarget target(StackSettings settings, Wiring wiring)
            throws FailedException, InvalidSettingsException, WorldUnavailableException, InterruptedException,
                    ExecutionException {
        return wiring.with(topicsForWriting(settings)).worldTarget();
    }
}
